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
 * <p>A batch ends when it is full, and before a key that it already has. A batch with the same key twice would be
 * refused, but in a versioned table two puts of a key are two revisions. It also ends before a footer. So the journal
 * does not count the footer as read, and the next run can treat it in another way.
 *
 * <p>Threading: one thread at a time.
 */
public final class ImportBatcher {
    private final OperationInput input;
    private final LongSupplier bytesRead;
    private final InstantSource clock;
    private final int batchSize;
    private final long batchBytes;
    private final DuplicateLineDetector recent = new DuplicateLineDetector();
    private final Queue<ImportBatch> full = new ArrayDeque<>();
    private ImportBatch batch = new ImportBatch();
    private boolean exhausted;

    /**
     * @param bytesRead returns how many bytes of the file were read, for the progress
     * @param batchSize the most lines in a batch
     * @param batchBytes the most bytes of keys and values in a batch of several operations
     */
    public ImportBatcher(
            OperationInput input, LongSupplier bytesRead, InstantSource clock, int batchSize, long batchBytes) {
        this.input = input;
        this.bytesRead = bytesRead;
        this.clock = clock;
        this.batchSize = batchSize;
        this.batchBytes = batchBytes;
    }

    /** The next batch; null at the end. If it fails, the next call returns the lines before the failure. */
    public @Nullable ImportBatch next() throws IOException {
        while (full.isEmpty() && !exhausted) {
            exhausted = true;
            if (input.next()) {
                line();
                exhausted = false;
            }
        }
        if (exhausted) {
            cut();
        }
        return full.poll();
    }

    private void line() throws IOException {
        InputLine line;
        try {
            line = input.read();
        } catch (UsageException | AmbiguousCellException e) {
            batch.refuse(input.line(), String.valueOf(e.getMessage()));
            ended();
            return;
        }
        if (line instanceof SkippedLine other) {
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
            if (!batch.takes(operation, batchBytes)) {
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

    private void leaveOut(SkippedLine line) {
        if (line.kind() != SkippedLine.Kind.SKIPPED && !batch.operations().isEmpty()
                || batch.skipped().size() >= WriteLimits.BATCH_OPERATIONS) {
            cut();
        }
        if (line.kind() == SkippedLine.Kind.DOUBTFUL) {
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
            full.add(batch);
            batch = new ImportBatch();
        }
    }
}
