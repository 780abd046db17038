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
 * Looks up and caches block headers, by height or by sequence, and the authors of entries. This matters because parsing
 * a block of a thousand entries takes about ten times as long as finding one entry.
 *
 * <p>Look-ups by sequence cache <i>runs</i> of consecutive sequences. A block with a single author is one run, however
 * large it is. Any other block has a run for every 32 sequences or, in a compressed segment, for each stretch with the
 * same author.
 *
 * <p>Threading: thread-safe. A published block never changes.
 */
public final class BlockInfoCache implements BlockSummaries {
    private static final int BLOCKS_MAX = 1 << 13;
    private static final long RUNS_MAX = 1 << 14;

    /** The estimated heap size of a {@link BlockInfo} with its hashes, in bytes. */
    private static final int BLOCK_BYTES = 160;

    /**
     * The estimated heap size of a {@link Run} with its {@link BlockInfo}, in bytes, excluding the characters of the
     * author.
     */
    private static final int RUN_BYTES = BLOCK_BYTES + 80;

    /**
     * A block with several authors is cached in ranges of sequences. This is the base-2 logarithm of a range's length.
     */
    private static final int RUN_BITS = 5;

    private final LedgerState state;

    private final Cache<Long, BlockInfo> byHeight;

    /**
     * The cached sequence ranges, each within one block, keyed by first sequence. Two ranges overlap only if their
     * ledger segment was compressed between the two look-ups, and then both are correct.
     */
    private final SortedCache<Run> runs;

    /**
     * A range of sequences within one block, from {@code first} (inclusive) to {@code end} (exclusive).
     *
     * @param author the author of all those entries, or null if they have several
     */
    private record Run(
            BlockInfo block, long first, long end, @Nullable String author) {}

    public BlockInfoCache(LedgerState state) {
        this.state = state;
        this.byHeight = state.ledger().caches().newCacheOfEntries(BLOCKS_MAX);
        this.runs = state.ledger().caches().newSortedCache(RUNS_MAX * (RUN_BYTES + Cache.ENTRY_BYTES));
    }

    /**
     * Returns the header data of the published block with the given height.
     *
     * @throws IllegalArgumentException if there is no such block
     */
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

    /**
     * Returns the header data of the published block that contains a sequence.
     *
     * @throws IllegalArgumentException if there is no such entry
     */
    public BlockInfo of(long sequence) throws IOException {
        return run(sequence).block;
    }

    /**
     * Returns the author of the published entry with the given sequence.
     *
     * @throws IllegalArgumentException if there is no such entry
     */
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
            cache(run);
        }
        return run;
    }

    /**
     * Returns the block and author information for a sequence, without reading the block's body. It comes from the
     * cache, or from the summary (outline) of the block in a compressed segment. Returns null if neither has it.
     */
    private @Nullable Run runWithoutBody(long sequence) throws IOException {
        Run run = cached(sequence);
        BlockOutline outline = run != null ? null : state.ledger().packed().outline(sequence);
        if (outline != null) {
            run = read(outline, sequence);
            cache(run);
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
            cache(read(block, sequence));
        }
    }

    private void cache(Run run) {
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
