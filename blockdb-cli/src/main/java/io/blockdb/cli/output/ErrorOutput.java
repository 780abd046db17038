package io.blockdb.cli.output;

import io.blockdb.service.ReadNotes;
import io.blockdb.text.Text;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;

/**
 * Standard error: errors, notes and progress, in UTF-8, one line each. A message that cannot be written is dropped,
 * because there is nowhere else to report it.
 *
 * <p>Threading: one thread at a time.
 */
public final class ErrorOutput {
    private final PrintStream target;
    private Style style = Style.PLAIN;

    public ErrorOutput(Streams streams) {
        this.target = new PrintStream(streams.err(), true, StandardCharsets.UTF_8);
    }

    /** The stream, for code that writes to it directly. */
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

    /** Prints why a result may not be what the user expects. */
    public void warning(String message) {
        line("Warning: " + Text.printable(message));
    }

    /** Prints something that the user should know, although nothing went wrong. */
    public void note(String message) {
        line("Note: " + Text.printable(message));
    }

    /** Prints why the answer to a read may lack something. */
    public void notes(ReadNotes notes) {
        notes.expiry().forEach(this::note);
        notes.breaks().forEach(this::warning);
    }

    /** Prints a line as it is. Keys and values in it must be {@link Text#printable}. */
    public void line(String text) {
        target.print(text + "\n");
        target.flush();
    }
}
