package io.blockdb.imports.rows;

import io.blockdb.text.UsageException;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * How the rows of a file are written.
 *
 * @param separator the character between two fields; ASCII
 * @param escapes whether a backslash begins an escape; else a field may be in quotes, as in CSV
 * @param spaced whether to skip the blanks after each separator
 */
public record Dialect(byte separator, boolean escapes, boolean spaced) {
    /** CSV as in RFC 4180. */
    static final Dialect CSV = quoted(',');

    /** What {@code export --format tsv} writes. */
    static final Dialect EXPORTED_TSV = new Dialect((byte) '\t', true, false);

    /** The separators that are recognized without an option. */
    static final List<Character> SEPARATORS = List.of(',', ';', '\t', '|');

    private static final Map<String, Character> NAMES =
            Map.of("comma", ',', "semicolon", ';', "tab", '\t', "\\t", '\t', "pipe", '|', "space", ' ', "colon", ':');

    /** CSV with another separator. */
    static Dialect quoted(char separator) {
        return new Dialect((byte) separator, false, false);
    }

    /**
     * The separator that an option names: the character itself, or a word such as {@code tab}.
     *
     * @throws UsageException if it cannot separate fields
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

    /** The separator in words, with its article. */
    public String separatorName() {
        return name((char) separator);
    }

    /** A separator in words, with its article. */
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
