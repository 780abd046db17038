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
 * Reads consecutively numbered objects with read-ahead. Most objects are small, so request latency dominates, and
 * several are fetched in parallel. A large object is fetched alone, which bounds the memory.
 *
 * <p>Not thread-safe, although it uses its own thread pool.
 */
final class ObjectPrefetcher<T> implements AutoCloseable {
    private static final int SMALL_BYTES = 1 << 20;

    /**
     * The number of objects fetched in parallel. A small object of tiny records takes about four times its size in the
     * heap, and all prefetched objects together may take a quarter of the heap.
     */
    private static final int READ_AHEAD =
            (int) Math.max(1, Math.min(16, Runtime.getRuntime().maxMemory() / (16L * SMALL_BYTES)));

    private final ExecutorService threads =
            Executors.newFixedThreadPool(READ_AHEAD, DaemonThreads.named("blockdb-backup-read"));
    private final Queue<CompletableFuture<T>> prefetched = new ArrayDeque<>();
    private final Reader<T> reader;
    private final ToIntFunction<T> size;
    private long next;
    private boolean lastWasLarge;

    interface Reader<T> {
        /** Reads the object with the given number, and fails if it is larger than {@code limit} bytes. */
        T read(long number, int limit) throws IOException;
    }

    ObjectPrefetcher(Reader<T> reader, ToIntFunction<T> size) {
        this.reader = reader;
        this.size = size;
    }

    /**
     * Returns the object with the number {@code wanted}, and prefetches the following ones.
     *
     * @param end the number of the first object that is not needed
     */
    T get(long wanted, long end) throws IOException {
        if (wanted != next) {
            prefetched.clear();
            next = wanted;
        }
        while (!lastWasLarge && prefetched.size() < READ_AHEAD && next + prefetched.size() < end) {
            long number = next + prefetched.size();
            prefetched.add(CompletableFuture.supplyAsync(() -> readSmall(number), threads));
        }
        T object = take(next++);
        lastWasLarge = size.applyAsInt(object) > SMALL_BYTES;
        return object;
    }

    private T readSmall(long number) {
        try {
            return reader.read(number, SMALL_BYTES);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private T take(long number) throws IOException {
        try {
            return prefetched.isEmpty()
                    ? reader.read(number, BucketFormat.LENGTH_MAX)
                    : prefetched.remove().join();
        } catch (CompletionException largeOrFailed) {
            return reader.read(number, BucketFormat.LENGTH_MAX);
        }
    }

    @Override
    public void close() {
        threads.shutdownNow();
    }
}
