package io.blockdb.cli.output;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.text.Text;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Escapes the control characters in CSV and TSV output, so that stored values cannot inject escape sequences into a
 * terminal. Tabs and line endings are kept. Each write must consist of whole UTF-8 characters.
 */
public final class PrintableLines extends FilterOutputStream {
    /**
     * Matches the text to pass through {@link Text#printable}: everything except tabs and line endings. A carriage
     * return without a line feed is no line ending, because a value could use it to overwrite its row.
     */
    private static final Pattern TEXT = Pattern.compile("[^\\t\\r\\n]+|\\r(?!\\n)");

    private PrintableLines(OutputStream out) {
        super(out);
    }

    /**
     * Wraps a stream so that it escapes control characters if standard output is a terminal. For a pipe or a file,
     * returns the stream unchanged.
     *
     * @param out a stream that writes to standard output
     */
    public static OutputStream onTerminal(Console console, OutputStream out) {
        return console.streams().outIsTerminal() ? new PrintableLines(out) : out;
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
        out.write(TEXT.matcher(new String(bytes, offset, length, UTF_8))
                .replaceAll(text -> Matcher.quoteReplacement(Text.printable(text.group())))
                .getBytes(UTF_8));
    }
}
