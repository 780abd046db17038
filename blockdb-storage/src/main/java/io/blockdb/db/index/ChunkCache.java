package io.blockdb.db.index;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.base.LedgerPoint;
import io.blockdb.ledger.Ledger;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.memory.SortedCache;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * The {@link LedgerChunk}s that were used last. Chunks contain erasable values, so those are dropped after each erasure
 * ({@link #forgetErasableValues}).
 *
 * <p>Threading: any thread. No lock is held during a read, so two threads may read the same blocks at once.
 */
final class ChunkCache {
    /** This many bytes of consecutive chunks stay in the cache together, also while a few other scans run. */
    static final long WINDOW_BYTES = 1 << 20;

    private static final long BYTES_MAX = 8 * WINDOW_BYTES;

    /** The limit of {@link #firstSequences}, enough for a cache full of small chunks. */
    private static final long HEIGHTS_BYTES_MAX = 1 << 20;

    /**
     * A read continues the chunk before it if it begins up to this many entries later. Finding a block costs more than
     * reading some small ones, and the next scan probably wants those.
     */
    private static final long NEAR_ENTRIES = 2000;

    private final Ledger ledger;
    private final SortedCache<LedgerChunk> bySequence;

    /** The first sequence of each chunk, by its first height. It may name chunks that were evicted. */
    private final SortedCache<Long> firstSequences;

    /** How often {@link #forgetErasableValues} was called. */
    @GuardedBy("this")
    private long erasures;

    ChunkCache(Ledger ledger) {
        this.ledger = ledger;
        this.bySequence = ledger.caches().newSortedCache(BYTES_MAX);
        this.firstSequences = ledger.caches().newSortedCache(HEIGHTS_BYTES_MAX);
    }

    /**
     * A chunk that has a sequence.
     *
     * @param end a read goes no further than the block before this sequence
     */
    LedgerChunk chunkOf(long sequence, long end) throws IOException {
        assert sequence < end : sequence + " " + end;
        LedgerChunk chunk = bySequence.floor(sequence);
        for (long bridged = 0; chunk == null || sequence >= chunk.end().entries(); bridged += chunk.bytes()) {
            LedgerPoint before = chunk == null ? Ledger.GENESIS : chunk.end();
            boolean near = sequence - before.entries() <= NEAR_ENTRIES && bridged < WINDOW_BYTES;
            long erasuresBefore = erasures();
            chunk = LedgerChunk.read(
                    ledger, sequence, near ? before : null, Math.min(end, bySequence.keyAbove(sequence)));
            add(chunk, erasuresBefore);
        }
        return chunk;
    }

    /** The block of a height, if a chunk in the cache has it. */
    @Nullable
    LedgerBlock blockAt(long height) {
        Long sequence = firstSequences.floor(height);
        LedgerChunk chunk = sequence == null ? null : bySequence.get(sequence);
        return chunk != null && height < chunk.end().blocks() ? chunk.blockAt(height) : null;
    }

    private synchronized long erasures() {
        return erasures;
    }

    /** @param erasuresBefore {@link #erasures} before the read. A later erasure may have overwritten what was read */
    private synchronized void add(LedgerChunk chunk, long erasuresBefore) {
        if (erasures == erasuresBefore || !chunk.hasErasableValues()) {
            firstSequences.put(chunk.firstHeight(), chunk.firstSequence(), Long.BYTES);
            bySequence.put(chunk.firstSequence(), chunk, chunk.bytes());
        }
    }

    /** Drops the chunks with erasable values. Call this after values were overwritten in the ledger. */
    synchronized void forgetErasableValues() {
        erasures++;
        bySequence.removeIf(LedgerChunk::hasErasableValues);
    }
}
