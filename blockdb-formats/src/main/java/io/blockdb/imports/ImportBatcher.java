package io.blockdb.imports;

import io.blockdb.imports.rows.AmbiguousCellException;
import io.blockdb.imports.rows.InputLine;
import io.blockdb.imports.rows.OperationInput;
import io.blockdb.imports.rows.OperationLine;
import io.blockdb.imports.rows.SkippedLine;
import io.blockdb.imports.rows.TableLine;
import io.blockdb.text.UsageException;
import io.blockdb.text.WriteLimits;
import java.io.IOException;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Divides the input of an import into batches.
 *
 * <p>A batch ends when it is full, or before a key that it already contains. The database rejects a batch that writes a
 * key twice, whereas two batches add two revisions to a versioned table. A table definition gets a batch of its own. A
 * batch also ends before a footer row. The saved resume position then precedes the footer, so a later run can handle
 * the footer with other options.
 *
 * <p>Not thread-safe.
 */
public final class ImportBatcher {
    private final OperationInput input;
    private final LongSupplier bytesRead;
    private final InstantSource clock;
    private final int batchSize;
    private final long batchBytes;
    private final DuplicateLineDetector duplicates = new DuplicateLineDetector();
    private final Queue<ImportBatch> finished = new ArrayDeque<>();
    private ImportBatch batch = new ImportBatch();
    private boolean exhausted;

    /**
     * Creates a batcher that reads from the input's current position.
     *
     * @param bytesRead returns how many bytes of the file have been read, for progress reports
     * @param batchSize the maximum number of lines in a batch
     * @param batchBytes the maximum size of a batch's keys and values, which only a single large operation may exceed
     */
    public ImportBatcher(
            OperationInput input, LongSupplier bytesRead, InstantSource clock, int batchSize, long batchBytes) {
        this.input = input;
        this.bytesRead = bytesRead;
        this.clock = clock;
        this.batchSize = batchSize;
        this.batchBytes = batchBytes;
    }

    /**
     * Returns the next batch, or null at the end of the input. If reading throws an exception, the following calls
     * return the lines read before the failure, and then null.
     */
    public @Nullable ImportBatch next() throws IOException {
        while (finished.isEmpty() && !exhausted) {
            exhausted = true;
            if (input.next()) {
                readLine();
                exhausted = false;
            }
        }
        if (exhausted) {
            finishBatch();
        }
        return finished.poll();
    }

    private void readLine() throws IOException {
        InputLine line;
        try {
            line = input.read();
        } catch (UsageException | AmbiguousCellException e) {
            batch.refuse(input.line(), String.valueOf(e.getMessage()));
            endLine();
            return;
        }
        if (line instanceof SkippedLine other) {
            addSkipped(other);
            return;
        }
        if (line instanceof TableLine table) {
            finishBatch();
            batch.table(table);
            batch.end(input.offset(), input.linesEnded(), bytesRead.getAsLong());
            finishBatch();
            return;
        }
        OperationLine operation = (OperationLine) line;
        if (operation.expiresAt() != 0 && operation.expiresAt() <= now()) {
            batch.expire(operation.line());
        } else {
            if (!batch.takes(operation, batchBytes)) {
                finishBatch();
            }
            batch.add(operation);
            long earlier = duplicates.earlier(operation);
            if (earlier != 0) {
                batch.repeats(operation, earlier);
            }
        }
        endLine();
    }

    private void addSkipped(SkippedLine line) {
        if (line.kind() != SkippedLine.Kind.SKIPPED && !batch.operations().isEmpty()
                || batch.skipped().size() >= WriteLimits.BATCH_OPERATIONS) {
            finishBatch();
        }
        if (line.kind() == SkippedLine.Kind.DOUBTFUL) {
            batch.refuse(line.line(), line.reason());
            endLine();
        } else {
            batch.skip(line);
        }
    }

    private long now() {
        return ChronoUnit.MICROS.between(Instant.EPOCH, clock.instant());
    }

    private void endLine() {
        batch.end(input.offset(), input.linesEnded(), bytesRead.getAsLong());
        if (batch.lines() == batchSize) {
            finishBatch();
        }
    }

    private void finishBatch() {
        if (batch.lines() > 0 || !batch.skipped().isEmpty()) {
            finished.add(batch);
            batch = new ImportBatch();
        }
    }
}
