package io.blockdb.imports;

import io.blockdb.imports.rows.OperationLine;
import io.blockdb.imports.rows.SkippedLine;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the lines that the report of an import shows: the first records, and every line that is not written. It hands
 * them on in order after each batch, so its memory is bounded.
 *
 * <p>Threading: one thread at a time.
 */
public final class ReportLineSelector implements Importer.Listener {
    private static final int RECORDS_SHOWN = 5;

    /**
     * What happens to a line.
     *
     * @param action put, delete, skip or fail
     * @param operation null if it is not written
     */
    public record Outcome(
            long line, String action, @Nullable OperationLine operation, String reason) {}

    /** Takes the lines. */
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

    /** Shows the first records, and the first one that reveals a wrong encoding. */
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

    /** Hands on the lines that no batch has completed. */
    public void flush() throws IOException {
        outcomes.sort(Comparator.comparingLong(Outcome::line));
        for (Outcome outcome : outcomes) {
            report.add(outcome);
        }
        outcomes.clear();
    }
}
