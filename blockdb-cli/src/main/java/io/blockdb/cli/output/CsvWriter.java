package io.blockdb.cli.output;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.StringJoiner;
import java.util.regex.Pattern;

/**
 * Writes lines of comma-separated values (RFC 4180) in UTF-8.
 *
 * <p>For spreadsheets it begins with a byte-order mark, because they assume another encoding without one, and ends
 * lines with a carriage return too. What looks like a formula gets an apostrophe before it.
 *
 * <p>Threading: one thread at a time.
 */
public final class CsvWriter {
    /** A spreadsheet that expects semicolons or tabs begins a new cell behind these, whatever the quotes say. */
    private static final Pattern FORMULA =
            Pattern.compile("^(?=[\\t\\r\\n\\x00])|(?<=^|[;\\t\\r\\n])(?=[ \"]*+[=+\\-@＝＋－＠])");

    private static final Pattern NEGATIVE_NUMBER = Pattern.compile("-\\d++(?:[.,]\\d++)*+");

    private final OutputStream out;
    private final boolean forSpreadsheet;
    private boolean begun;

    public CsvWriter(OutputStream out, boolean forSpreadsheet) {
        this.out = out;
        this.forSpreadsheet = forSpreadsheet;
    }

    /** Writes one line. */
    public void line(List<String> fields) throws IOException {
        StringJoiner line =
                new StringJoiner(",", forSpreadsheet && !begun ? "\ufeff" : "", forSpreadsheet ? "\r\n" : "\n");
        begun = true;
        for (String field : fields) {
            String text = forSpreadsheet && !NEGATIVE_NUMBER.matcher(field).matches()
                    ? FORMULA.matcher(field).replaceAll("'")
                    : field;
            boolean plain = text.chars().noneMatch(c -> c == ',' || c == '"' || c == '\n' || c == '\r');
            line.add(plain ? text : '"' + text.replace("\"", "\"\"") + '"');
        }
        out.write(line.toString().getBytes(StandardCharsets.UTF_8));
    }
}
