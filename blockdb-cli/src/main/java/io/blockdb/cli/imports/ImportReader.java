package io.blockdb.cli.imports;

import io.blockdb.imports.ImportBatch;
import io.blockdb.imports.ImportBatcher;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import org.jspecify.annotations.Nullable;

/**
 * Reads the input of an import in its own thread. The next batches are parsed while one is
 * committed. At most {@link #AHEAD} + 2 batches are in memory.
 *
 * <p>Threading: one thread calls {@link #take} and {@link #close}, and does not use the input meanwhile.
 */
final class ImportReader implements AutoCloseable {
    private static final int AHEAD = 4;

    private static final int CLOSE_WAIT_MILLIS_MAX = 1000;

    /** Marks the end of the queue. {@link #take} returns null for it. */
    private static final ImportBatch END = new ImportBatch();

    private final ImportBatcher batcher;
    private final BlockingQueue<ImportBatch> queue = new ArrayBlockingQueue<>(AHEAD);
    private final Thread thread = new Thread(this::run, "blockdb-import");
    private volatile boolean closed;
    private volatile @Nullable Throwable failure;

    /** Starts to read. */
    ImportReader(ImportBatcher batcher) {
        this.batcher = batcher;
        thread.setDaemon(true);
        thread.start();
    }

    /**
     * The next batch; null at the end.
     *
     * @throws IOException if the input could not be read; all batches before that place were returned
     */
    @Nullable
    ImportBatch take() throws IOException {
        try {
            ImportBatch next = queue.take();
            if (next != END) {
                return next;
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted");
        }
        Throwable thrown = failure;
        if (thrown instanceof IOException e) {
            throw e;
        }
        if (thrown != null) {
            throw new IllegalStateException("reading failed: " + thrown, thrown);
        }
        return null;
    }

    /** Stops the reader's thread. Does not wait long for it, because it may be blocked in an input without an end. */
    @Override
    public void close() {
        closed = true;
        boolean interrupted = false;
        for (int waited = 0; thread.isAlive() && waited < CLOSE_WAIT_MILLIS_MAX; waited++) {
            queue.clear();
            try {
                thread.join(1);
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    private void run() {
        while (!closed) {
            try {
                ImportBatch next = batcher.next();
                if (next == null) {
                    break;
                }
                put(next);
            } catch (IOException | RuntimeException | Error e) {
                failure = e;
            }
        }
        put(END);
    }

    private void put(ImportBatch full) {
        boolean interrupted = false;
        while (!closed) {
            try {
                queue.put(full);
                break;
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
