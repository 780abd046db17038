package io.blockdb.base;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.regex.Pattern;

/**
 * Escapes an arbitrary login name to a valid end user, as specified in LEDGER.md. Stored authors are never rewritten,
 * so this mapping must never change. The JavaScript and Python clients implement it too.
 */
final class SubstituteName {

    static final int BYTES_MAX = 128;

    private static final String SPACE = "[ \\u1680\\u2000-\\u2006\\u2008-\\u200a\\u2028\\u2029\\u205f\\u3000]";

    /**
     * Matches what must be percent-encoded: characters that are invalid in an end user, a percent sign that looks like
     * an escape, and the space in the reserved name "several users".
     */
    private static final Pattern ESCAPED = Pattern.compile(
            "[/#\\p{Cc}\\ufffd]|\\A" + SPACE + "|" + SPACE + "\\z|%(?=[0-9A-F]{2})|(?<=\\Aseveral) (?=users\\z)");

    /**
     * The marker between a truncated name and its hash. The byte 0xFF never occurs in UTF-8, so a truncated name cannot
     * equal a complete one.
     */
    private static final String SHORTENED = "%FF";

    private static final int HASH_DIGITS = 40;
    private static final HexFormat ESCAPES = HexFormat.of().withPrefix("%").withUpperCase();

    private SubstituteName() {}

    static String of(String login) {
        StringBuilder escaped = new StringBuilder();
        ESCAPED.matcher(login)
                .replaceAll(found -> ESCAPES.formatHex(found.group().getBytes(UTF_8)))
                .codePoints()
                .forEach(each -> append(escaped, each));
        byte[] bytes = escaped.toString().getBytes(UTF_8);
        return bytes.length <= BYTES_MAX ? escaped.toString() : shortened(bytes);
    }

    /**
     * Appends a code point, and escapes it if it is a lone surrogate. UTF-8 encoding would otherwise turn all lone
     * surrogates into the same question mark.
     */
    private static void append(StringBuilder text, int codePoint) {
        if (Character.getType(codePoint) == Character.SURROGATE) {
            text.append("%FE").append(ESCAPES.toHexDigits((char) codePoint));
        } else {
            text.appendCodePoint(codePoint);
        }
    }

    private static String shortened(byte[] escaped) {
        int kept = BYTES_MAX - SHORTENED.length() - HASH_DIGITS;
        while ((escaped[kept] & 0xC0) == 0x80) {
            kept--;
        }
        try {
            byte[] hash = MessageDigest.getInstance("SHA-256").digest(escaped);
            return new String(escaped, 0, kept, UTF_8)
                    + SHORTENED
                    + HexFormat.of().formatHex(hash, 0, HASH_DIGITS / 2);
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every JDK has SHA-256", e);
        }
    }
}
