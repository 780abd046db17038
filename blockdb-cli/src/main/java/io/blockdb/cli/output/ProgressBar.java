package io.blockdb.cli.output;

import io.blockdb.text.Sizes;
import java.util.Locale;

/**
 * Shows the progress of a long command on standard error. On a terminal it draws a bar. Elsewhere it prints nothing or,
 * optionally, a line every ten seconds.
 */
public final class ProgressBar implements AutoCloseable {
    private static final int CELLS = 20;
    private static final long REDRAW_NANOS = 100_000_000;
    private static final long LINE_NANOS = 10_000_000_000L;

    /** How long a command must have run before its remaining time is estimated. */
    private static final long ESTIMATE_NANOS = 1_000_000_000;

    private final Streams streams;
    private final ErrorOutput messages;
    private final Cancellation cancellation;
    private final boolean terminal;
    private final boolean visible;
    private final String title;
    private final long begunAt;
    /**
     * The amount of work that was done before this command began. It is excluded from the rate that estimates the
     * remaining time.
     */
    private long doneBefore;

    private long shownAt;
    private boolean drawn;
    /** The terminal's width in columns; 0 until the bar is first drawn. */
    private int columns;

    /** Creates a progress bar that is shown only on a terminal. */
    public ProgressBar(Console console, String title) {
        this(console, title, false);
    }

    /**
     * Creates a progress bar.
     *
     * @param lines whether to print a line every ten seconds if there is no terminal
     */
    public ProgressBar(Console console, String title, boolean lines) {
        this.streams = console.streams();
        this.messages = console.messages();
        this.cancellation = console.cancellation();
        this.terminal = console.streams().errIsTerminal()
                && !console.streams().variable("TERM").equals("dumb");
        this.visible = terminal || lines;
        this.title = title;
        this.begunAt = System.nanoTime();
        this.shownAt = terminal ? begunAt - REDRAW_NANOS / 2 : begunAt;
    }

    /**
     * Draws the bar, at most ten times a second. Throws if the command was cancelled.
     *
     * @param total the total amount of work, in the unit of {@code done}; 0 if unknown, in which case {@code done} is
     *     shown as a size in bytes
     * @param detail text to show after the bar
     */
    public void show(long done, long total, String detail) {
        if (due()) {
            print(bar(done, total, detail));
        }
    }

    /** Shows a status message without a bar, for work whose total is unknown. */
    public void show(String detail) {
        if (due()) {
            print(title + ": " + detail);
        }
    }

    /**
     * Sets the amount of work that was done before this command began, so that it does not distort the estimate of the
     * remaining time.
     */
    public void startAt(long done) {
        doneBefore = done;
    }

    /**
     * Draws the bar, followed by an estimate of the remaining time. The parameters are those of
     * {@link #show(long, long, String)}.
     */
    public void showWithTimeLeft(long done, long total, String detail) {
        if (due()) {
            print(bar(done, total, detail + timeLeft(done, total)));
        }
    }

    /**
     * Returns whether {@link #show} would print anything now. If not, the caller can skip formatting the text. Throws
     * if the command was cancelled.
     */
    public boolean due() {
        cancellation.check();
        return visible && System.nanoTime() - shownAt >= (terminal ? REDRAW_NANOS : LINE_NANOS);
    }

    private String bar(long done, long total, String detail) {
        if (total <= 0) {
            return title + " " + Sizes.format(done) + ", " + detail;
        }
        double part = Math.min(1, (double) done / total);
        int full = (int) (part * CELLS);
        String percent = String.format(Locale.ROOT, "%3d %%, %s", (int) (part * 100), detail);
        return terminal
                ? "%s [%s%s] %s".formatted(title, "#".repeat(full), ".".repeat(CELLS - full), percent)
                : title + " " + percent;
    }

    private String timeLeft(long done, long total) {
        long elapsed = System.nanoTime() - begunAt;
        long sofar = done - doneBefore;
        if (total <= 0 || sofar <= 0 || elapsed < ESTIMATE_NANOS) {
            return "";
        }
        long seconds = (long) Math.ceil((double) elapsed / sofar * Math.max(0, total - done) / 1e9);
        return ", " + time(seconds) + " left";
    }

    private static String time(long seconds) {
        return seconds < 3600
                ? String.format(Locale.ROOT, "%d:%02d", seconds / 60, seconds % 60)
                : String.format(Locale.ROOT, "%d:%02d:%02d", seconds / 3600, seconds / 60 % 60, seconds % 60);
    }

    private void print(String text) {
        shownAt = System.nanoTime();
        if (terminal) {
            drawn = true;
            if (columns == 0) {
                columns = TerminalWidth.columns(streams);
            }
            // Truncate the bar to one line, because only the last line of a wrapped bar could be erased.
            messages.stream().print("\r\u001b[K" + TerminalWidth.cut(text, columns - 1));
            messages.stream().flush();
        } else {
            messages.line(text.strip());
        }
    }

    /** Erases the bar, so that the next output replaces it. */
    public void clear() {
        if (drawn) {
            messages.stream().print("\r\u001b[K");
            messages.stream().flush();
            drawn = false;
        }
    }

    @Override
    public void close() {
        clear();
    }
}
