package io.blockdb.db.index;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.base.LedgerPoint;
import io.blockdb.ledger.Ledger;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.memory.SortedCache;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Caches the recently used {@link LedgerChunk}s, so that scans of different tables share their ledger reads. A chunk
 * can contain erasable values, so such chunks are dropped after each erasure ({@link #forgetErasableValues}).
 *
 * <p>Threading: thread-safe. No lock is held during a ledger read, so two threads may read the same blocks at once.
 */
final class ChunkCache {
    /**
     * The size of the run of consecutive chunks that a shared scan reads per round. The cache holds eight such windows,
     * so one stays cached while a few other scans run.
     */
    static final long WINDOW_BYTES = 1 << 20;

    private static final long BYTES_MAX = 8 * WINDOW_BYTES;

    /** The memory limit of {@link #firstSequences}: enough for a cache that is full of small chunks. */
    private static final long HEIGHTS_BYTES_MAX = 1 << 20;

    /**
     * If a requested sequence lies at most this many entries after a cached chunk, reading continues from the end of
     * that chunk. Locating a block costs more than reading some small ones, and the next scan probably needs those.
     */
    private static final long NEAR_ENTRIES = 2000;

    private final Ledger ledger;
    private final SortedCache<LedgerChunk> bySequence;

    /** Maps the height of each chunk's first block to the chunk's first sequence. It may still list evicted chunks. */
    private final SortedCache<Long> firstSequences;

    /** The number of calls of {@link #forgetErasableValues}. It detects an erasure that raced with a read. */
    @GuardedBy("this")
    private long erasures;

    ChunkCache(Ledger ledger) {
        this.ledger = ledger;
        this.bySequence = ledger.caches().newSortedCache(BYTES_MAX);
        this.firstSequences = ledger.caches().newSortedCache(HEIGHTS_BYTES_MAX);
    }

    /**
     * Returns the chunk that contains a sequence, and reads it from the ledger if it is not cached.
     *
     * @param end the exclusive end of the sequences needed. Blocks that begin at or after it are not read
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

    /** Returns the block at a height, or null if no cached chunk contains it. */
    @Nullable
    LedgerBlock blockAt(long height) {
        Long sequence = firstSequences.floor(height);
        LedgerChunk chunk = sequence == null ? null : bySequence.get(sequence);
        return chunk != null && height < chunk.end().blocks() ? chunk.blockAt(height) : null;
    }

    private synchronized long erasures() {
        return erasures;
    }

    /**
     * Caches a chunk, unless it has erasable values and an erasure may have overwritten them since the read began.
     *
     * @param erasuresBefore the value of {@link #erasures} before the chunk was read
     */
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
