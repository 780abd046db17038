package io.blockdb.sstable;

import io.blockdb.base.DaemonThreads;
import io.blockdb.io.WritableFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;

/**
 * A file that a background thread fsyncs every few megabytes while it is being written. The disk then works in parallel
 * with the writer, and {@link #sync} waits only for the last few megabytes. Otherwise the operating system would keep
 * the whole file dirty in memory until then.
 *
 * <p>The operating system reports a failed fsync only once. So after a failure no further fsync begins, and
 * {@link #sync} throws that failure.
 *
 * <p>Threading: not thread-safe, not even {@link #sync}.
 */
final class IncrementalSyncFile implements WritableFile {
    /** The number of written bytes after which a background fsync begins, unless the previous one is still running. */
    static final int SYNC_BYTES = 4 << 20;

    /** Starts a thread for each fsync. A thread costs far less than an fsync, and this way none outlives its file. */
    private static final Executor THREADS = task -> DaemonThreads.start("blockdb-sstable-sync", task);

    private final WritableFile file;
    private final Executor threads;
    private CompletableFuture<Void> lastSync = CompletableFuture.allOf();

    /** The number of bytes written since {@link #lastSync} began. */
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

    /** Waits uninterruptibly for the last background fsync, and rethrows its failure. */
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

    /**
     * Waits for a running fsync, and closes the file. A failure of that fsync is ignored, because closing does not
     * promise durability.
     */
    @Override
    public void close() throws IOException {
        lastSync.handle((done, failure) -> true).join();
        file.close();
    }
}
