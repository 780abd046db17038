package io.blockdb.cli.output;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.text.Text;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Escapes the control characters in rows of CSV and TSV, so that no value can give commands to a terminal. Tabs and the
 * ends of lines stay. Each write must be whole characters of UTF-8.
 */
public final class PrintableLines extends FilterOutputStream {
    /** A carriage return is harmless only before a line feed. Elsewhere it lets a value overwrite its row. */
    private static final Pattern TEXT = Pattern.compile("[^\\t\\r\\n]+|\\r(?!\\n)");

    private PrintableLines(OutputStream out) {
        super(out);
    }

    /** @param out leads to standard output. If that is a pipe or a file, it gets every byte as it is */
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
