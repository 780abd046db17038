package io.blockdb.proof;

import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.charset.Charset;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Repairs the text of a proof after mail programs, editors or shells have re-encoded, wrapped or quoted it
 * (docs/internals/proof-files.md). The result still goes through the strict parsers, and every hash and signature is
 * checked afterwards, so a wrong repair cannot make a false proof valid.
 *
 * <p>{@code tools/verify_receipt.py} and the server's {@code saved.js} follow the same rules.
 *
 * <p>Threading: thread-safe.
 */
public final class SavedText {
    /**
     * Matches the em dash that begins a signature line, also after a code page conversion or retyping has mangled it.
     * The dash is not signed.
     */
    private static final String DASH = "(?:(?:[-?]|[^ -~\\n]){1,9} |[^ -~\\n]{1,9})";

    /**
     * Matches the key name in the signature line of a ledger, a time stamp or a witness. The space after the name may
     * have been lost, so the name's end is found by a lookahead for the base64 signature.
     */
    private static final String NAME = "([!-~]{1,999}?/[0-9a-f]{32}(?=\\h*[A-Za-z0-9+/]{91}=)|rfc3161(?=\\h*AAAAA)"
            + "|[!-\\[\\]-~]{1,200}?(?=\\h*[A-Za-z0-9+/]{102}==))";

    /**
     * Matches the start of a mangled signature line, in a note or in a JSON string. Line wrapping may have removed its
     * spaces.
     */
    private static final Pattern SIGNATURE =
            Pattern.compile("(\\n|(?<!\\\\)\\\\n)(?!\u2014 [!-~]+ [!-~])" + DASH + " *" + NAME + "\\h*");

    private static final Pattern SIGNATURE_START = Pattern.compile(DASH);
    private static final Pattern TABLE = Pattern.compile("\"table\" *: *\"([^\"\\\\]{1,999})\"");
    private static final Pattern WRAPPED_TABLE = Pattern.compile("\"table\" *: *\"[^\"\\r\\n]{0,999}[\\r\\n]");
    private static final Pattern ENTRY = Pattern.compile("\"entry\" *: *\"([^\"]++)\"");

    /**
     * Matches the separator between verifier keys. A comma separates only at the end of a key or after white space,
     * because a ledger's name may contain commas.
     */
    private static final Pattern KEY_SEPARATOR = Pattern.compile("(?<=\\+[A-Za-z0-9+/]{44}),|[\\s\\h\uFEFF]+,?");

    /** The number of lines in a checkpoint's text without extensions: origin, size and root. */
    private static final int TEXT_LINES = 3;

    private SavedText() {}

    /**
     * Detects UTF-8 or UTF-16 from the first bytes of a file. A proof begins with an ASCII character, so UTF-16 is
     * recognised even without a byte-order mark.
     */
    public static Charset charset(byte[] start) {
        if (start.length < 2) {
            return UTF_8;
        }
        if (start[0] == 0 || start[0] == (byte) 0xfe) {
            return UTF_16BE;
        }
        return start[1] == 0 || start[0] == (byte) 0xff ? UTF_16LE : UTF_8;
    }

    /**
     * Decodes a file in the encoding that {@link #charset} detects. Undecodable bytes, such as those of a legacy code
     * page, become U+FFFD.
     */
    public static String decode(byte[] file) {
        return new String(file, charset(file));
    }

    /**
     * Splits a text into its non-empty lines, without a byte-order mark, surrounding spaces or the {@code >} marks of a
     * quoted mail.
     */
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

    private static String repairSignatureLines(String text) {
        return SIGNATURE.matcher(text).replaceAll("$1\u2014 $2 ");
    }

    /**
     * Parses a saved checkpoint, and repairs its text if it does not parse as it is.
     *
     * @throws MalformedException if the text is not a checkpoint even after the repair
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
        return repairSignatureLines(note + "\n");
    }

    /** Repairs the saved JSON of a receipt, a bundle or a consistency proof, and returns it in UTF-8. */
    public static byte[] json(String text) {
        String joined = String.join("", lines(text));
        String json = repairSignatureLines(joined);
        boolean mangled = !json.equals(joined) || WRAPPED_TABLE.matcher(text).find();
        return (mangled ? withTableOfEntry(json) : json).getBytes(UTF_8);
    }

    /**
     * Restores a mangled table name from the entry's leaf data, which is in base64 and so survives. Apart from
     * signature lines, the table name is the only text that code pages and line wrapping can alter.
     */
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
            return stableCharacters(name).equals(stableCharacters(table.group(1)))
                    ? json.substring(0, table.start(1)) + name + json.substring(table.end(1))
                    : json;
        } catch (MalformedException e) {
            return json; // the verifier reports the malformed entry
        }
    }

    /**
     * Keeps only the characters that survive every code page and line wrapping: printable ASCII except space and
     * {@code ?}.
     */
    private static String stableCharacters(String name) {
        return name.replaceAll("[^!-~]|\\?", "");
    }

    /**
     * Splits a text into verifier keys, without parsing them. Keys are separated by white space, or by a comma after a
     * key.
     */
    public static List<String> keys(String text) {
        return KEY_SEPARATOR
                .splitAsStream(String.join(" ", lines(text)))
                .filter(key -> !key.isEmpty())
                .toList();
    }
}
