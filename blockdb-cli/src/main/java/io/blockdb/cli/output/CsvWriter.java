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
 * <p>Output for spreadsheets begins with a byte-order mark, without which they assume another encoding, and uses CRLF
 * line endings. To prevent formula injection, text that looks like a formula is prefixed with an apostrophe. So is an
 * integer whose digits a spreadsheet would drop or round.
 *
 * <p>Threading: not thread-safe.
 */
public final class CsvWriter {
    /**
     * Matches the positions in a field at which a spreadsheet could see the start of a formula. Besides the field's
     * start, these are the positions after a semicolon, tab or line break. A spreadsheet that expects semicolons or
     * tabs as separators begins a new cell there, regardless of quoting.
     */
    private static final Pattern FORMULA =
            Pattern.compile("^(?=[\\t\\r\\n\\x00])|(?<=^|[;\\t\\r\\n])(?=[ \"]*+[=+\\-@＝＋－＠])");

    private static final Pattern NEGATIVE_NUMBER = Pattern.compile("-\\d++(?:[.,]\\d++)*+");

    /** A spreadsheet drops leading zeros, keeps only 15 digits, and reads an id such as 12E3 as 12,000. */
    private static final Pattern LOSES_DIGITS = Pattern.compile("-?0\\d+|-?\\d{16,}|\\d+[eE]\\d+");

    private final OutputStream out;
    private final boolean forSpreadsheet;
    private boolean begun;

    public CsvWriter(OutputStream out, boolean forSpreadsheet) {
        this.out = out;
        this.forSpreadsheet = forSpreadsheet;
    }

    /** Writes one line, and quotes the fields that need it. */
    public void line(List<String> fields) throws IOException {
        StringJoiner line =
                new StringJoiner(",", forSpreadsheet && !begun ? "\ufeff" : "", forSpreadsheet ? "\r\n" : "\n");
        begun = true;
        for (String field : fields) {
            String text = forSpreadsheet ? guarded(field) : field;
            boolean plain = text.chars().noneMatch(c -> c == ',' || c == '"' || c == '\n' || c == '\r');
            line.add(plain ? text : '"' + text.replace("\"", "\"\"") + '"');
        }
        out.write(line.toString().getBytes(StandardCharsets.UTF_8));
    }

    private static String guarded(String field) {
        if (LOSES_DIGITS.matcher(field).matches()) {
            return "'" + field;
        }
        return NEGATIVE_NUMBER.matcher(field).matches()
                ? field
                : FORMULA.matcher(field).replaceAll("'");
    }
}
