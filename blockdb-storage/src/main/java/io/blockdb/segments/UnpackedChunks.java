package io.blockdb.segments;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.memory.HeapBudget;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * An LRU cache of decompressed chunks of compressed segments. The cached bytes exclude value frames, so erasures need
 * not invalidate them. The newest chunk is kept regardless of its size, because a reader fetches one frame in several
 * calls.
 *
 * <p>Threading: thread-safe.
 */
final class UnpackedChunks {
    /**
     * The cache that all files of the process share, so that shards and multiple databases do not multiply its memory.
     */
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
     * Returns how many bytes one reader may decompress in advance. That is an eighth of the cache, so that several such
     * readers do not evict each other's chunks.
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
