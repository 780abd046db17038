package io.blockdb.sstable;

import io.blockdb.base.DaemonThreads;
import io.blockdb.io.WritableFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;

/**
 * A file that another thread syncs while it is written. The disk then works beside the writer, and {@link #sync} waits
 * only for the last few megabytes. Otherwise the system would keep the whole file in memory until then.
 *
 * <p>The system reports a failed sync only once. So after one has failed, no other begins, and {@link #sync} throws
 * that failure.
 *
 * <p>Threading: one thread at a time, also for {@link #sync}.
 */
final class IncrementalSyncFile implements WritableFile {
    /** A sync begins after this many bytes, unless the previous one still runs. */
    static final int SYNC_BYTES = 4 << 20;

    /** A thread costs far less than its sync, and none outlives its file. */
    private static final Executor THREADS = task -> DaemonThreads.start("blockdb-sstable-sync", task);

    private final WritableFile file;
    private final Executor threads;
    private CompletableFuture<Void> lastSync = CompletableFuture.allOf();

    /** What was written since {@link #lastSync} began. */
    private long unsyncedBytes;

    IncrementalSyncFile(WritableFile file) {
        this(file, THREADS);
    }

    IncrementalSyncFile(WritableFile file, Executor threads) {
        this.file = file;
        this.threads = threads;
    }

    @Override
    public void write(long position, byte[] source, int offset, int length) throws IOException {
        file.write(position, source, offset, length);
        unsyncedBytes += length;
        if (unsyncedBytes >= SYNC_BYTES && lastSync.isDone()) {
            awaitLastSync();
            lastSync = CompletableFuture.runAsync(this::syncUnchecked, threads);
            unsyncedBytes = 0;
        }
    }

    private void syncUnchecked() {
        try {
            file.sync();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Waits even if the thread is interrupted, and throws what the sync has thrown. */
    private void awaitLastSync() throws IOException {
        try {
            lastSync.join();
        } catch (CompletionException e) {
            if (e.getCause() instanceof UncheckedIOException failed) {
                throw failed.getCause();
            }
            if (e.getCause() instanceof Error error) {
                throw error;
            }
            throw e;
        }
    }

    @Override
    public void truncate(long size) throws IOException {
        awaitLastSync();
        file.truncate(size);
    }

    @Override
    public void sync() throws IOException {
        awaitLastSync();
        file.sync();
    }

    @Override
    public long size() throws IOException {
        return file.size();
    }

    /** Waits for a running sync. Its failure does not matter, because closing promises nothing about the content. */
    @Override
    public void close() throws IOException {
        lastSync.handle((done, failure) -> true).join();
        file.close();
    }
}
