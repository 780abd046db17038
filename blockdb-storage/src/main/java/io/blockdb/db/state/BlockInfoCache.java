package io.blockdb.db.state;

import io.blockdb.db.BlockInfo;
import io.blockdb.db.signing.BlockSummaries;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.memory.Cache;
import io.blockdb.memory.SortedCache;
import io.blockdb.proof.BlockHeader;
import io.blockdb.segments.BlockOutline;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Finds the header data of blocks by height or by sequence, and caches it. Parsing a block of a thousand entries takes
 * about ten times as long as finding the entry. A block with one author is one item of the cache, however large it is.
 * Any other block has an item for each run of 32 sequences, or of one author if it is packed.
 *
 * <p>Threading: any thread. A published block never changes.
 */
public final class BlockInfoCache implements BlockSummaries {
    private static final int BLOCKS_MAX = 1 << 13;
    private static final long RUNS_MAX = 1 << 14;

    /** The heap of a {@link BlockInfo} with its hashes. */
    private static final int BLOCK_BYTES = 160;

    /** The heap of a {@link Run} with its block, besides the characters of its author. */
    private static final int RUN_BYTES = BLOCK_BYTES + 80;

    /** Base-2 logarithm of the number of sequences in a run, if the block has several authors. */
    private static final int RUN_BITS = 5;

    private final LedgerState state;

    private final Cache<Long, BlockInfo> byHeight;

    /** By first sequence. Runs overlap only if their segment was packed in between, and then both are right. */
    private final SortedCache<Run> runs;

    /**
     * The sequences of a block from {@code first} up to, but not including, {@code end}.
     *
     * @param author null if they have several
     */
    private record Run(
            BlockInfo block, long first, long end, @Nullable String author) {}

    public BlockInfoCache(LedgerState state) {
        this.state = state;
        this.byHeight = state.ledger().caches().newCacheOfEntries(BLOCKS_MAX);
        this.runs = state.ledger().caches().newSortedCache(RUNS_MAX * (RUN_BYTES + Cache.ENTRY_BYTES));
    }

    /** As {@code BlockDb.block}. */
    public BlockInfo at(long height) throws IOException {
        long blocks = state.published().blocks();
        if (height >= blocks) {
            state.requireWhole();
        }
        if (height < 0 || height >= blocks) {
            throw new IllegalArgumentException(
                    "there is no block " + height + ": the newest has height " + (blocks - 1));
        }
        BlockInfo block = byHeight.get(height);
        if (block == null) {
            block = info(state.ledger().bodyAtHeight(height).header());
            byHeight.put(height, block, BLOCK_BYTES);
        }
        return block;
    }

    /** As {@code BlockDb.blockOf}. */
    public BlockInfo of(long sequence) throws IOException {
        return run(sequence).block;
    }

    /** As {@code BlockDb.authorOf}. */
    public String author(long sequence) throws IOException {
        String author = run(sequence).author;
        return author != null ? author : author(state.ledger().bodyOfSequence(sequence), sequence);
    }

    private static String author(LedgerBlock block, long sequence) throws IOException {
        return block.leaf((int) (sequence - block.header().firstSequence())).author();
    }

    private Run run(long sequence) throws IOException {
        long entries = state.published().entries();
        if (sequence >= entries) {
            state.requireWhole();
        }
        if (sequence < 0 || sequence >= entries) {
            throw new IllegalArgumentException(
                    "there is no entry " + sequence + ": the newest has sequence " + (entries - 1));
        }
        Run run = runWithoutBody(sequence);
        if (run == null) {
            run = read(state.ledger().bodyOfSequence(sequence), sequence);
            keep(run);
        }
        return run;
    }

    /** The run from the cache, or from the outline in a packed segment; null if neither has it. */
    private @Nullable Run runWithoutBody(long sequence) throws IOException {
        Run run = cached(sequence);
        BlockOutline outline = run != null ? null : state.ledger().packed().outline(sequence);
        if (outline != null) {
            run = read(outline, sequence);
            keep(run);
        }
        return run;
    }

    private @Nullable Run cached(long sequence) {
        Run before = runs.floor(sequence);
        return before != null && sequence < before.end ? before : null;
    }

    @Override
    public @Nullable Summary summaryOf(long sequence) throws IOException {
        Run run = sequence >= 0 && sequence < state.entries() ? runWithoutBody(sequence) : null;
        return run == null || run.author == null ? null : new Summary(run.block, run.author);
    }

    @Override
    public void remember(LedgerBlock block, long sequence) throws IOException {
        if (sequence < state.entries() && cached(sequence) == null) {
            keep(read(block, sequence));
        }
    }

    private void keep(Run run) {
        runs.put(run.first, run, RUN_BYTES + (run.author == null ? 0L : run.author.length()));
    }

    private static Run read(BlockOutline outline, long sequence) {
        BlockOutline.Run run = outline.runOf(sequence);
        return new Run(info(outline.header()), run.first(), run.end(), run.author());
    }

    private static Run read(LedgerBlock body, long sequence) throws IOException {
        BlockInfo block = info(body.header());
        long base = block.firstSequence();
        if (body.hasOneAuthor(0, body.entryCount())) {
            return new Run(block, base, base + block.entryCount(), author(body, base));
        }
        long number = sequence >>> RUN_BITS;
        long first = Math.max(base, number << RUN_BITS);
        long end = Math.min(base + block.entryCount(), (number + 1) << RUN_BITS);
        boolean same = body.hasOneAuthor((int) (first - base), (int) (end - base));
        return new Run(block, first, end, same ? author(body, first) : null);
    }

    private static BlockInfo info(BlockHeader header) {
        return new BlockInfo(
                header.height(),
                header.hash(),
                header.previousHash(),
                header.firstSequence(),
                header.entryCount(),
                header.timestamp());
    }
}
