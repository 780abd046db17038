package io.blockdb.proof;

import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.charset.Charset;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Undoes what mail, editors and shells do to the text of a proof (docs/internals/proof-files.md). The result goes to
 * the strict parsers, and every hash and signature is checked afterwards. So a wrong guess here cannot prove anything
 * false.
 *
 * <p>{@code tools/verify_receipt.py} and the server's {@code saved.js} follow the same rules.
 *
 * <p>Threading: any thread.
 */
public final class SavedText {
    /** What a code page or a typist leaves of the em dash that begins a signature line. The dash is not signed. */
    private static final String DASH = "(?:(?:[-?]|[^ -~\\n]){1,9} |[^ -~\\n]{1,9})";

    /** The name in the line of a ledger, of a time stamp or of a witness. What follows it shows where it ends. */
    private static final String NAME = "([!-~]{1,999}?/[0-9a-f]{32}(?=\\h*[A-Za-z0-9+/]{91}=)|rfc3161(?=\\h*AAAAA)"
            + "|[!-\\[\\]-~]{1,200}?(?=\\h*[A-Za-z0-9+/]{102}==))";

    /** The start of a harmed signature line, in a note or in a JSON string. Wrapping may have taken its spaces. */
    private static final Pattern SIGNATURE =
            Pattern.compile("(\\n|(?<!\\\\)\\\\n)(?!\u2014 [!-~]+ [!-~])" + DASH + " *" + NAME + "\\h*");

    private static final Pattern SIGNATURE_START = Pattern.compile(DASH);
    private static final Pattern TABLE = Pattern.compile("\"table\" *: *\"([^\"\\\\]{1,999})\"");
    private static final Pattern WRAPPED_TABLE = Pattern.compile("\"table\" *: *\"[^\"\\r\\n]{0,999}[\\r\\n]");
    private static final Pattern ENTRY = Pattern.compile("\"entry\" *: *\"([^\"]++)\"");

    /** The name of a ledger may have commas. */
    private static final Pattern KEY_SEPARATOR = Pattern.compile("(?<=\\+[A-Za-z0-9+/]{44}),|[\\s\\h\uFEFF]+,?");

    /** Lines of a checkpoint before its signatures: origin, size and root. */
    private static final int TEXT_LINES = 3;

    private SavedText() {}

    /** The encoding of a file that begins with these bytes. A proof begins with ASCII, so UTF-16 needs no mark. */
    public static Charset charset(byte[] start) {
        if (start.length < 2) {
            return UTF_8;
        }
        if (start[0] == 0 || start[0] == (byte) 0xfe) {
            return UTF_16BE;
        }
        return start[1] == 0 || start[0] == (byte) 0xff ? UTF_16LE : UTF_8;
    }

    /** The text of a file. Bytes of a code page become U+FFFD. */
    public static String decode(byte[] file) {
        return new String(file, charset(file));
    }

    /** The lines without the spaces and the quote marks of a mail around them. Empty lines are left out. */
    private static List<String> lines(String text) {
        List<String> lines = text.replaceFirst("^\uFEFF+", "")
                .lines()
                .filter(line -> !line.isBlank())
                .toList();
        boolean quoted = lines.stream().allMatch(line -> line.strip().startsWith(">"));
        return lines.stream()
                .map(line -> (quoted ? line.replaceFirst("^[>\\h]+", "") : line).replaceAll("^\\h+|(?<!\\h)\\h++$", ""))
                .filter(line -> !line.isEmpty())
                .toList();
    }

    private static String withSignatureLines(String text) {
        return SIGNATURE.matcher(text).replaceAll("$1\u2014 $2 ");
    }

    /**
     * Parses a checkpoint as it was saved.
     *
     * @throws MalformedException if the text is no checkpoint even so
     */
    public static Checkpoint checkpoint(String text) throws MalformedException {
        try {
            return Checkpoint.parse(text);
        } catch (MalformedException changed) {
            return Checkpoint.parse(note(lines(text)));
        }
    }

    private static String note(List<String> lines) {
        StringBuilder note = new StringBuilder();
        boolean signatures = false;
        for (int i = 0; i < lines.size(); i++) {
            if (i >= TEXT_LINES && SIGNATURE_START.matcher(lines.get(i)).lookingAt()) {
                note.append('\n');
                signatures = true;
            }
            note.append(lines.get(i)).append(signatures ? "" : "\n");
        }
        return withSignatureLines(note + "\n");
    }

    /** The JSON of a receipt, a bundle or a consistency proof as it was before it was saved, in UTF-8. */
    public static byte[] json(String text) {
        String joined = String.join("", lines(text));
        String json = withSignatureLines(joined);
        boolean harmed = !json.equals(joined) || WRAPPED_TABLE.matcher(text).find();
        return (harmed ? withTableOfEntry(json) : json).getBytes(UTF_8);
    }

    /** The name of the table is the only other text that code pages and wrapping harm. The entry has it in base64. */
    private static String withTableOfEntry(String json) {
        Matcher table = TABLE.matcher(json);
        Matcher entry = ENTRY.matcher(json);
        if (!table.find() || !entry.find()) {
            return json;
        }
        try {
            String name = Bundle.leaf(CanonicalBase64.decode(entry.group(1), "entry"))
                    .table()
                    .toString();
            return unharmed(name).equals(unharmed(table.group(1)))
                    ? json.substring(0, table.start(1)) + name + json.substring(table.end(1))
                    : json;
        } catch (MalformedException e) {
            return json; // the verifier reports it
        }
    }

    /** The characters that survive every code page and every wrapping. */
    private static String unharmed(String name) {
        return name.replaceAll("[^!-~]|\\?", "");
    }

    /** The verifier keys in a text, unparsed. White space separates them, or a comma after a key. */
    public static List<String> keys(String text) {
        return KEY_SEPARATOR
                .splitAsStream(String.join(" ", lines(text)))
                .filter(key -> !key.isEmpty())
                .toList();
    }
}
