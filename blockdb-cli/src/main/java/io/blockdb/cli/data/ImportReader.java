package io.blockdb.cli.data;

import io.blockdb.cli.frame.Limits;
import io.blockdb.cli.input.InputLine;
import io.blockdb.cli.input.OperationInput;
import io.blockdb.cli.input.OperationLine;
import io.blockdb.cli.input.OtherLine;
import io.blockdb.cli.input.TableLine;
import io.blockdb.cli.input.UndecidedException;
import io.blockdb.cli.output.Failure;
import io.blockdb.cli.output.UsageException;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads the input of an import in its own thread and divides it into batches. The next batches are parsed while one is
 * committed. At most {@link #AHEAD} + 2 batches are in memory.
 *
 * <p>A batch ends when it is full, and before a key that it already has. A batch with the same key twice would be
 * refused, but in a versioned table two puts of a key are two revisions. It also ends before a footer. So the journal
 * does not count the footer as read, and the next run can treat it in another way.
 *
 * <p>Threading: one thread calls {@link #take} and {@link #close}, and does not use the input meanwhile.
 */
final class ImportReader implements AutoCloseable {
    private static final int AHEAD = 4;

    private static final int CLOSE_WAIT_MILLIS_MAX = 1000;

    /** Marks the end of the queue. {@link #take} returns null for it. */
    private static final ImportBatch END = new ImportBatch();

    private final OperationInput input;
    private final LongSupplier bytesRead;
    private final InstantSource clock;
    private final int batchSize;
    private final BlockingQueue<ImportBatch> queue = new ArrayBlockingQueue<>(AHEAD);
    private final Thread thread = new Thread(this::run, "blockdb-import");
    private volatile boolean closed;
    private volatile @Nullable Throwable failure;
    private ImportBatch batch = new ImportBatch();
    private final RecentLines recent = new RecentLines();

    /**
     * Starts to read.
     *
     * @param bytesRead returns how many bytes of the file were read, for the progress; called by the reader's thread
     * @param batchSize the most lines in a batch
     */
    ImportReader(OperationInput input, LongSupplier bytesRead, InstantSource clock, int batchSize) {
        this.input = input;
        this.bytesRead = bytesRead;
        this.clock = clock;
        this.batchSize = batchSize;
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
        try {
            while (!closed && input.next()) {
                line();
            }
            cut();
        } catch (IOException | RuntimeException | Error e) {
            failure = e;
            cut();
        }
        put(END);
    }

    private void line() throws IOException {
        InputLine line;
        try {
            line = input.read();
        } catch (UsageException | UndecidedException e) {
            batch.refuse(input.line(), Failure.text(e));
            ended();
            return;
        }
        if (line instanceof OtherLine other) {
            leaveOut(other);
            return;
        }
        if (line instanceof TableLine table) {
            cut();
            batch.table(table);
            batch.end(input.offset(), input.linesEnded(), bytesRead.getAsLong());
            cut();
            return;
        }
        OperationLine operation = (OperationLine) line;
        if (operation.expiresAt() != 0 && operation.expiresAt() <= now()) {
            batch.expire(operation.line());
        } else {
            if (!batch.takes(operation)) {
                cut();
            }
            batch.add(operation);
            long earlier = recent.earlier(operation);
            if (earlier != 0) {
                batch.repeats(operation, earlier);
            }
        }
        ended();
    }

    private void leaveOut(OtherLine line) {
        if (line.kind() != OtherLine.Kind.SKIPPED && !batch.operations().isEmpty()
                || batch.skipped().size() >= Limits.BATCH_OPERATIONS) {
            cut();
        }
        if (line.kind() == OtherLine.Kind.DOUBTFUL) {
            batch.refuse(line.line(), line.reason());
            ended();
        } else {
            batch.skip(line);
        }
    }

    private long now() {
        return ChronoUnit.MICROS.between(Instant.EPOCH, clock.instant());
    }

    private void ended() {
        batch.end(input.offset(), input.linesEnded(), bytesRead.getAsLong());
        if (batch.lines() == batchSize) {
            cut();
        }
    }

    private void cut() {
        if (batch.lines() > 0 || !batch.skipped().isEmpty()) {
            put(batch);
            batch = new ImportBatch();
        }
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
