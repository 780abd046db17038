package io.blockdb.cli.imports;

import io.blockdb.imports.ImportBatch;
import io.blockdb.imports.ImportBatcher;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import org.jspecify.annotations.Nullable;

/**
 * Reads ahead in an import's input on a background thread, so that the next batches are parsed while one is being
 * committed. At most {@link #AHEAD} + 2 batches are in memory.
 *
 * <p>A single consumer thread calls {@link #take} and {@link #close}. It must not use the underlying input while the
 * reader is open.
 */
final class ImportReader implements AutoCloseable {
    private static final int AHEAD = 4;

    private static final int CLOSE_WAIT_MILLIS_MAX = 1000;

    /** The sentinel that marks the end of the input in the queue. {@link #take} returns null instead of it. */
    private static final ImportBatch END = new ImportBatch();

    private final ImportBatcher batcher;
    private final BlockingQueue<ImportBatch> queue = new ArrayBlockingQueue<>(AHEAD);
    private final Thread thread = new Thread(this::run, "blockdb-import");
    private volatile boolean closed;
    private volatile @Nullable Throwable failure;

    /** Starts the background thread that reads batches from the batcher. */
    ImportReader(ImportBatcher batcher) {
        this.batcher = batcher;
        thread.setDaemon(true);
        thread.start();
    }

    /**
     * Waits for the next batch and returns it, or returns null at the end of the input.
     *
     * @throws IOException if reading the input has failed; all batches before the failure have already been returned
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

    /**
     * Stops the background thread. It waits for only about a second, because the thread may be blocked reading from a
     * pipe that never ends.
     */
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
