package io.blockdb.base;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.regex.Pattern;

/**
 * Turns any login name into an end user, as LEDGER.md defines it. Authors are never rewritten, so this mapping must
 * never change. The clients for JavaScript and Python have it too.
 */
final class SubstituteName {

    static final int BYTES_MAX = 128;

    private static final String SPACE = "[ \\u1680\\u2000-\\u2006\\u2008-\\u200a\\u2028\\u2029\\u205f\\u3000]";

    /** What no end user may have, what looks like an escape, and the space of the reserved end user. */
    private static final Pattern ESCAPED = Pattern.compile(
            "[/#\\p{Cc}\\ufffd]|\\A" + SPACE + "|" + SPACE + "\\z|%(?=[0-9A-F]{2})|(?<=\\Aseveral) (?=users\\z)");

    /** No character has this byte in UTF-8, so a shortened name equals no whole one. */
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

    /** UTF-8 would turn each lone surrogate into the same question mark. */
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
