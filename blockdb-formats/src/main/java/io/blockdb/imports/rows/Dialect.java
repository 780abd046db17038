package io.blockdb.imports.rows;

import io.blockdb.text.UsageException;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * The syntax of a CSV or TSV file.
 *
 * @param separator the ASCII character between two fields
 * @param escapes true if fields use backslash escapes; false if they may be quoted, as in CSV
 * @param spaced whether spaces at the start of a field are skipped
 */
public record Dialect(byte separator, boolean escapes, boolean spaced) {
    /** Standard CSV, as in RFC 4180. */
    static final Dialect CSV = quoted(',');

    /** The dialect that {@code export --format tsv} writes: tabs and backslash escapes. */
    static final Dialect EXPORTED_TSV = new Dialect((byte) '\t', true, false);

    /** The separators that an import detects automatically, if {@code --separator} is not given. */
    static final List<Character> SEPARATORS = List.of(',', ';', '\t', '|');

    private static final Map<String, Character> NAMES =
            Map.of("comma", ',', "semicolon", ';', "tab", '\t', "\\t", '\t', "pipe", '|', "space", ' ', "colon", ':');

    /** Returns the dialect with CSV quoting and the given separator. */
    static Dialect quoted(char separator) {
        return new Dialect((byte) separator, false, false);
    }

    /**
     * Parses the value of {@code --separator}, which is either the character itself or a name such as {@code tab}.
     *
     * @throws UsageException if the value is not a usable separator
     */
    static char separator(String given) {
        Character named = NAMES.get(given.toLowerCase(Locale.ROOT));
        char separator = named != null ? named : given.length() == 1 ? given.charAt(0) : 0;
        boolean usable = separator == '\t' || separator >= ' ' && separator < 0x7f && separator != '"';
        if (!usable || Character.isLetterOrDigit(separator)) {
            throw new UsageException("--separator '" + given
                    + "': expected one character such as ';' or '|', or one of tab, comma, semicolon, pipe, space");
        }
        return separator;
    }

    /** Returns the name of this dialect's separator for messages, such as "a comma". */
    public String separatorName() {
        return name((char) separator);
    }

    /**
     * Returns the name of a separator for messages, such as "a comma", or the character in quotes if it has no name.
     */
    static String name(char separator) {
        return switch (separator) {
            case ',' -> "a comma";
            case ';' -> "a semicolon";
            case '\t' -> "a tab";
            case ' ' -> "a space";
            default -> "'" + separator + "'";
        };
    }
}
