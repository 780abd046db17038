package io.blockdb.cli.imports;

import io.blockdb.cli.output.ErrorOutput;
import io.blockdb.cli.output.ProgressBar;
import io.blockdb.imports.ImportBatch;
import io.blockdb.imports.Importer;
import io.blockdb.imports.rows.SkippedLine;
import io.blockdb.text.CountFormat;

/**
 * Displays the progress bar of an import, and prints the first failed lines and skipped footer rows.
 *
 * <p>Not thread-safe.
 */
final class ImportProgress implements Importer.Listener {
    /** The maximum number of skipped footer rows that are reported individually. */
    private static final int FOOTERS_SHOWN_MAX = 20;

    private final ErrorOutput messages;
    private final ProgressBar bar;
    private final long size;
    private final long begun = System.nanoTime();
    private final FailureFilter filter = new FailureFilter();
    private boolean hidesFailures;
    private long lines;
    private long failures;
    private long footers;

    /**
     * Creates a listener that prints to the given outputs.
     *
     * @param size the size of the file in bytes, or 0 if unknown
     */
    ImportProgress(ErrorOutput messages, ProgressBar bar, long size) {
        this.messages = messages;
        this.bar = bar;
        this.size = size;
    }

    @Override
    public void failed(long line, String reason) {
        failures++;
        if (filter.shows(reason)) {
            bar.clear();
            messages.error("line " + line + ": " + reason);
        } else if (!hidesFailures) {
            hidesFailures = true;
            note("further failing lines are counted but not shown");
        }
    }

    @Override
    public void skipped(SkippedLine line) {
        if (line.kind() == SkippedLine.Kind.FOOTER && ++footers <= FOOTERS_SHOWN_MAX) {
            note("line " + line.line() + " is left out: " + line.reason());
        }
    }

    @Override
    public void reached(ImportBatch batch) {
        lines += batch.lines();
        if (batch.lines() > 0 && bar.due()) {
            double seconds = (System.nanoTime() - begun) / 1e9;
            String speed = CountFormat.format((long) (lines / Math.max(seconds, 0.001)));
            String detail = CountFormat.format(lines, "line") + ", " + speed + "/s";
            bar.showWithTimeLeft(batch.bytesRead(), size, detail);
        }
    }

    /**
     * Prints the total numbers of failed lines and of skipped footer rows, if not all of them were reported
     * individually.
     */
    void end() {
        if (hidesFailures) {
            note("%s could not be written in total".formatted(CountFormat.format(failures, "line")));
        }
        if (footers > FOOTERS_SHOWN_MAX) {
            note("--skip-footer left out %s in total".formatted(CountFormat.format(footers, "row")));
        }
    }

    private void note(String text) {
        bar.clear();
        messages.note(text);
    }
}
