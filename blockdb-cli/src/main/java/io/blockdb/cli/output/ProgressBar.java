package io.blockdb.cli.output;

import io.blockdb.text.Sizes;
import java.util.Locale;

/**
 * Shows the progress of a long command: as a bar on a terminal, elsewhere not at all or as a line from time to time.
 */
public final class ProgressBar implements AutoCloseable {
    private static final int CELLS = 20;
    private static final long REDRAW_NANOS = 100_000_000;
    private static final long LINE_NANOS = 10_000_000_000L;

    /** After how many nanoseconds the remaining time can be estimated. */
    private static final long ESTIMATE_NANOS = 1_000_000_000;

    private final Streams streams;
    private final ErrorOutput messages;
    private final Cancellation cancellation;
    private final boolean terminal;
    private final boolean visible;
    private final String title;
    private final long begunAt;
    /** What was done before this command began, which does not count for its rate. */
    private long doneBefore;

    private long shownAt;
    private boolean drawn;
    /** The width of the terminal; 0 if it is not known yet. */
    private int columns;

    /** A bar on a terminal, nothing elsewhere. */
    public ProgressBar(Console console, String title) {
        this(console, title, false);
    }

    /** @param lines whether to print a line every ten seconds if there is no terminal */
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
     * Draws the bar, at most ten times a second, unless the command was cancelled.
     *
     * @param total the whole, of which {@code done} is done; 0 if it is not known
     * @param detail text to show after the bar
     */
    public void show(long done, long total, String detail) {
        if (due()) {
            print(bar(done, total, detail));
        }
    }

    /** Shows the state of work that has no known end. */
    public void show(String detail) {
        if (due()) {
            print(title + ": " + detail);
        }
    }

    /** Sets what was done before this command began. */
    public void startAt(long done) {
        doneBefore = done;
    }

    /** Like {@link #show}, with the remaining time. */
    public void showWithTimeLeft(long done, long total, String detail) {
        if (due()) {
            print(bar(done, total, detail + timeLeft(done, total)));
        }
    }

    /**
     * Whether {@link #show} would print anything now. If not, the caller can skip formatting the text. Throws if the
     * command was cancelled.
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
            // If the bar continued on the next line, only that line could be erased.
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
