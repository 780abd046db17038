package io.blockdb.db.index;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.base.LedgerPoint;
import io.blockdb.ledger.Ledger;
import io.blockdb.ledger.LedgerBlock;
import java.io.IOException;
import java.lang.ref.SoftReference;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The {@link LedgerChunk}s that were used last. It gives them up if the heap is short.
 *
 * <p>Threading: any thread. No lock is held during a read, so two threads may read the same blocks at once.
 */
final class ChunkCache {
    /** This many bytes of consecutive chunks stay in the cache together, also while a few other scans run. */
    static final long WINDOW_BYTES = 1 << 20;

    private static final long BYTES_MAX = 8 * WINDOW_BYTES;

    /**
     * A read continues the chunk before it if it begins up to this many entries later. Finding a block costs more than reading
     * some small ones, and the next scan probably wants those.
     */
    private static final long NEAR_ENTRIES = 2000;

    private final Ledger ledger;

    @GuardedBy("this")
    private final NavigableMap<Long, Cached> bySequence = new TreeMap<>();

    @GuardedBy("this")
    private final NavigableMap<Long, Cached> byHeight = new TreeMap<>();

    /** The one that was not used for the longest time comes first. */
    @GuardedBy("this")
    private final Set<Cached> byUse = new LinkedHashSet<>();

    @GuardedBy("this")
    private long bytes;

    /** @param bytes at most a window. Otherwise one huge block would push out the others of its window */
    private record Cached(SoftReference<LedgerChunk> chunk, long sequence, long height, LedgerPoint end, long bytes) {}

    ChunkCache(Ledger ledger) {
        this.ledger = ledger;
    }

    /**
     * A chunk that has a sequence.
     *
     * @param end a read goes no further than the block before this sequence
     */
    LedgerChunk chunkOf(long sequence, long end) throws IOException {
        assert sequence < end : sequence + " " + end;
        for (long bridged = 0; ; ) {
            LedgerPoint before = Ledger.GENESIS;
            long readEnd;
            synchronized (this) {
                Map.Entry<Long, Cached> floor = bySequence.floorEntry(sequence);
                if (floor != null) {
                    Cached cached = floor.getValue();
                    LedgerChunk chunk = sequence < cached.end.entries() ? use(cached) : null;
                    if (chunk != null) {
                        return chunk;
                    }
                    before = cached.end;
                }
                Long next = bySequence.higherKey(sequence);
                readEnd = next == null ? end : Math.min(end, next);
            }
            long gap = sequence - before.entries();
            boolean near = gap >= 0 && gap <= NEAR_ENTRIES && bridged < WINDOW_BYTES;
            LedgerChunk chunk = LedgerChunk.read(ledger, sequence, near ? before : null, readEnd);
            add(chunk);
            if (sequence < chunk.end().entries()) {
                return chunk;
            }
            bridged += chunk.bytes();
        }
    }

    /** The block of a height, if a chunk in the cache has it. */
    synchronized @Nullable LedgerBlock blockAt(long height) {
        Map.Entry<Long, Cached> floor = byHeight.floorEntry(height);
        LedgerChunk chunk = floor != null && height < floor.getValue().end.blocks() ? use(floor.getValue()) : null;
        return chunk == null ? null : chunk.blockAt(height);
    }

    @GuardedBy("this")
    private @Nullable LedgerChunk use(Cached cached) {
        LedgerChunk chunk = cached.chunk.get();
        if (chunk == null) {
            remove(cached);
        } else {
            byUse.remove(cached);
            byUse.add(cached);
        }
        return chunk;
    }

    private synchronized void add(LedgerChunk chunk) {
        Cached added = new Cached(
                new SoftReference<>(chunk),
                chunk.firstSequence(),
                chunk.firstHeight(),
                chunk.end(),
                Math.min(WINDOW_BYTES, chunk.bytes()));
        Cached same = bySequence.get(added.sequence);
        if (same != null) {
            remove(same);
        }
        bySequence.put(added.sequence, added);
        byHeight.put(added.height, added);
        byUse.add(added);
        bytes += added.bytes;
        while (bytes > BYTES_MAX) {
            remove(byUse.iterator().next());
        }
    }

    @GuardedBy("this")
    private void remove(Cached cached) {
        bySequence.remove(cached.sequence);
        byHeight.remove(cached.height);
        byUse.remove(cached);
        bytes -= cached.bytes;
    }
}
