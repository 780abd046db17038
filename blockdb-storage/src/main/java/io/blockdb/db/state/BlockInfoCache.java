package io.blockdb.db.state;

import io.blockdb.db.BlockInfo;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.proof.BlockHeader;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * Finds the header data of blocks by height or by sequence, and caches it. Parsing a block of a thousand entries takes
 * about ten times as long as finding the entry. Each cache slot serves a run of sequences, or some heights, and holds
 * the last block requested there. A run has two slots, because a block often ends in it. Smaller blocks share these and are read again, which is cheap.
 *
 * <p>Threading: any thread. A published block never changes.
 */
public final class BlockInfoCache {
    private static final int SLOTS = 1 << 13;

    /** Base-2 logarithm of the number of sequences in a run. */
    private static final int RUN_BITS = 5;

    private final LedgerState state;
    private final AtomicReferenceArray<Run> kept = new AtomicReferenceArray<>(2 * SLOTS);
    private final AtomicReferenceArray<BlockInfo> keptByHeight = new AtomicReferenceArray<>(SLOTS);

    /** @param author the author of the block's entries in one run of sequences; null if they have several */
    private record Run(
            BlockInfo block, long number, @Nullable String author) {}

    public BlockInfoCache(LedgerState state) {
        this.state = state;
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
        int slot = (int) height & (SLOTS - 1);
        BlockInfo block = keptByHeight.get(slot);
        if (block == null || block.height() != height) {
            block = info(state.ledger().bodyAtHeight(height).header());
            keptByHeight.set(slot, block);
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
        long number = sequence >>> RUN_BITS;
        int slot = 2 * ((int) number & (SLOTS - 1));
        for (int i = slot; i < slot + 2; i++) {
            Run run = kept.get(i);
            if (run != null
                    && run.number == number
                    && sequence >= run.block.firstSequence()
                    && sequence - run.block.firstSequence() < run.block.entryCount()) {
                return run;
            }
        }
        Run run = read(state.ledger().bodyOfSequence(sequence), number);
        kept.set(slot + (int) (run.block.height() & 1), run);
        return run;
    }

    private static Run read(LedgerBlock body, long number) throws IOException {
        BlockInfo block = info(body.header());
        long first = Math.max(block.firstSequence(), number << RUN_BITS);
        long end = Math.min(block.firstSequence() + block.entryCount(), (number + 1) << RUN_BITS);
        boolean same = body.hasOneAuthor((int) (first - block.firstSequence()), (int) (end - block.firstSequence()));
        return new Run(block, number, same ? author(body, first) : null);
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
