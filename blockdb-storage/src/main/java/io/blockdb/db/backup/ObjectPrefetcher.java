package io.blockdb.db.backup;

import io.blockdb.base.DaemonThreads;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.ToIntFunction;

/**
 * Reads numbered objects in order. Most are small, and a request takes longer than their bytes. So it fetches several
 * small ones at once. It fetches a large one alone, which bounds the memory.
 *
 * <p>Threading: one thread.
 */
final class ObjectPrefetcher<T> implements AutoCloseable {
    private static final int SMALL = 1 << 20;

    /** A small object of tiny records takes about four times its size in the heap. All may take a quarter of it. */
    private static final int AHEAD =
            (int) Math.max(1, Math.min(16, Runtime.getRuntime().maxMemory() / (16L * SMALL)));

    private final ExecutorService threads =
            Executors.newFixedThreadPool(AHEAD, DaemonThreads.named("blockdb-backup-read"));
    private final Queue<CompletableFuture<T>> coming = new ArrayDeque<>();
    private final Reader<T> reader;
    private final ToIntFunction<T> size;
    private long next;
    private boolean large;

    interface Reader<T> {
        /** Fails if the object takes more bytes than the limit. */
        T read(long number, int limit) throws IOException;
    }

    ObjectPrefetcher(Reader<T> reader, ToIntFunction<T> size) {
        this.reader = reader;
        this.size = size;
    }

    /** @param end the number of the first object that is not needed */
    T get(long wanted, long end) throws IOException {
        if (wanted != next) {
            coming.clear();
            next = wanted;
        }
        while (!large && coming.size() < AHEAD && next + coming.size() < end) {
            long number = next + coming.size();
            coming.add(CompletableFuture.supplyAsync(() -> readSmall(number), threads));
        }
        T object = take(next++);
        large = size.applyAsInt(object) > SMALL;
        return object;
    }

    private T readSmall(long number) {
        try {
            return reader.read(number, SMALL);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private T take(long number) throws IOException {
        try {
            return coming.isEmpty()
                    ? reader.read(number, BucketFormat.LENGTH_MAX)
                    : coming.remove().join();
        } catch (CompletionException largeOrFailed) {
            return reader.read(number, BucketFormat.LENGTH_MAX);
        }
    }

    @Override
    public void close() {
        threads.shutdownNow();
    }
}
