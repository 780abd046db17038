package io.blockdb.imports;

import io.blockdb.imports.rows.OperationLine;
import io.blockdb.imports.rows.SkippedLine;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Selects the input lines that an import report shows: the first few records, and every line that is not written. It
 * passes them to the report after each batch, in line order, so its memory use is bounded.
 *
 * <p>Not thread-safe.
 */
public final class ReportLineSelector implements Importer.Listener {
    private static final int RECORDS_SHOWN = 5;

    /**
     * What the import does with one input line.
     *
     * @param action "put", "delete", "skip" or "fail"
     * @param operation null if the line is not written
     * @param reason why the line is not written; empty if it is written
     */
    public record Outcome(
            long line, String action, @Nullable OperationLine operation, String reason) {}

    /** Receives the outcomes of the selected input lines. */
    public interface Report {
        void add(Outcome outcome) throws IOException;
    }

    private final Report report;
    private final List<Outcome> outcomes = new ArrayList<>();
    private int records;
    private boolean beyondAsciiShown;

    public ReportLineSelector(Report report) {
        this.report = report;
    }

    @Override
    public void failed(long line, String reason) {
        outcomes.add(new Outcome(line, "fail", null, reason));
    }

    @Override
    public void skipped(SkippedLine line) {
        outcomes.add(new Outcome(line.line(), "skip", null, line.reason()));
    }

    /**
     * Reports the batch's outcomes. Only a few written records are reported: the first five of the import, and the
     * first record with non-ASCII text, which would reveal a wrong character encoding.
     */
    @Override
    public void reached(ImportBatch batch) throws IOException {
        for (OperationLine operation : batch.operations()) {
            boolean firstBeyondAscii = !beyondAsciiShown && !(isAscii(operation.key()) && isAscii(operation.value()));
            if (records < RECORDS_SHOWN || firstBeyondAscii) {
                records++;
                beyondAsciiShown |= firstBeyondAscii;
                outcomes.add(new Outcome(operation.line(), operation.delete() ? "delete" : "put", operation, ""));
            }
        }
        flush();
    }

    private static boolean isAscii(byte[] bytes) {
        for (byte b : bytes) {
            if (b < 0) {
                return false;
            }
        }
        return true;
    }

    /**
     * Passes all buffered outcomes to the report, in line order. This happens automatically after each batch, so
     * callers need it only for lines that are reported outside a completed batch.
     */
    public void flush() throws IOException {
        outcomes.sort(Comparator.comparingLong(Outcome::line));
        for (Outcome outcome : outcomes) {
            report.add(outcome);
        }
        outcomes.clear();
    }
}
