package io.blockdb.segments;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.memory.HeapBudget;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The bodies of the chunks that were read last. They have no byte of a slot, so an erasure need not look here. The
 * newest one stays whatever its size, because a reader asks for a frame in several pieces.
 *
 * <p>Threading: any thread.
 */
final class UnpackedChunks {
    /** For all files of the process, so that shards and several databases do not multiply the memory. */
    static final UnpackedChunks SHARED = new UnpackedChunks(HeapBudget.PROCESS.decompressedChunks());

    private final long bytesMax;

    @GuardedBy("this")
    private final Map<Key, byte[]> chunks = new LinkedHashMap<>(16, 0.75f, true);

    @GuardedBy("this")
    private long bytes;

    private record Key(Object file, int chunk) {}

    UnpackedChunks(long bytesMax) {
        this.bytesMax = bytesMax;
    }

    /**
     * How much one reader may unpack before it needs it. Several such readers then do not displace each other's chunks.
     */
    long bytesAhead() {
        return bytesMax / 8;
    }

    synchronized byte @Nullable [] get(Object file, int chunk) {
        return chunks.get(new Key(file, chunk));
    }

    synchronized void put(Object file, int chunk, byte[] bodies) {
        if (chunks.putIfAbsent(new Key(file, chunk), bodies) == null) {
            bytes += bodies.length;
        }
        for (Iterator<byte[]> oldest = chunks.values().iterator(); bytes > bytesMax && chunks.size() > 1; ) {
            bytes -= oldest.next().length;
            oldest.remove();
        }
    }

    synchronized void forget(Object file) {
        for (Iterator<Map.Entry<Key, byte[]>> all = chunks.entrySet().iterator(); all.hasNext(); ) {
            Map.Entry<Key, byte[]> each = all.next();
            if (each.getKey().file.equals(file)) {
                bytes -= each.getValue().length;
                all.remove();
            }
        }
    }
}
