package io.blockdb.cli.output;

import io.blockdb.service.ReadNotes;
import io.blockdb.text.Text;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;

/**
 * Writes errors, warnings, notes and progress to standard error, in UTF-8 and one line each. A message that cannot be
 * written is dropped, because there is nowhere else to report it.
 *
 * <p>Threading: not thread-safe.
 */
public final class ErrorOutput {
    private final PrintStream target;
    private Style style = Style.PLAIN;

    public ErrorOutput(Streams streams) {
        this.target = new PrintStream(streams.err(), true, StandardCharsets.UTF_8);
    }

    /** Returns the underlying stream, for code that writes to standard error directly. */
    public PrintStream stream() {
        return target;
    }

    public Style style() {
        return style;
    }

    public void style(Style chosen) {
        this.style = chosen;
    }

    /** Prints an error: one line that begins with {@code Error:}. */
    public void error(String message) {
        line(style.bad("Error:") + " " + Text.printable(message));
    }

    /** Prints a line that begins with {@code Warning:}, for a result that may not be what the user expects. */
    public void warning(String message) {
        line("Warning: " + Text.printable(message));
    }

    /** Prints a line that begins with {@code Note:}, for information when nothing went wrong. */
    public void note(String message) {
        line("Note: " + Text.printable(message));
    }

    /** Prints why a read's result may be incomplete: notes about expired records, and warnings about recording gaps. */
    public void notes(ReadNotes notes) {
        notes.expiry().forEach(this::note);
        notes.breaks().forEach(this::warning);
    }

    /**
     * Prints a line without a prefix or escaping. The caller must pass keys and values through {@link Text#printable}.
     */
    public void line(String text) {
        target.print(text + "\n");
        target.flush();
    }
}
