package io.blockdb.db.find;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.stream.IntStream;

/**
 * Case-insensitive substring search in keys and in authors' references. Only the case of A to Z is ignored, so that all
 * programming languages and their versions give the same result.
 */
public final class TextSearch {
    private TextSearch() {}

    public static boolean contains(byte[] bytes, String part) {
        return folded(bytes).contains(folded(part.getBytes(UTF_8)));
    }

    /**
     * Returns whether {@code words} occurs in {@code text} as whole words: with no ASCII letter or digit directly
     * before or after it.
     */
    public static boolean hasWords(String text, String words) {
        String all = " " + folded(text.getBytes(UTF_8)) + " ";
        String part = folded(words.getBytes(UTF_8));
        return IntStream.range(1, all.length() - part.length())
                .anyMatch(at -> all.startsWith(part, at)
                        && !isWordCharacter(all.charAt(at - 1))
                        && !isWordCharacter(all.charAt(at + part.length())));
    }

    private static boolean isWordCharacter(char each) {
        return each < 0x80 && Character.isLetterOrDigit(each);
    }

    /** Converts bytes to a string with one character per byte, and ASCII letters in lower case. */
    private static String folded(byte[] bytes) {
        char[] folded = new char[bytes.length];
        for (int i = 0; i < bytes.length; i++) {
            char each = (char) Byte.toUnsignedInt(bytes[i]);
            folded[i] = each < 0x80 ? Character.toLowerCase(each) : each;
        }
        return new String(folded);
    }
}
