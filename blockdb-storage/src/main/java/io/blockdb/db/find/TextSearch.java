package io.blockdb.db.find;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.stream.IntStream;

/**
 * Looks for a text in keys and references. It ignores only the case of A to Z, on which all languages and their
 * versions agree.
 */
public final class TextSearch {
    private TextSearch() {}

    public static boolean contains(byte[] bytes, String part) {
        return folded(bytes).contains(folded(part.getBytes(UTF_8)));
    }

    /** Whether a text has another one, with no letter or digit of ASCII directly before or after it. */
    public static boolean hasWords(String text, String words) {
        String all = " " + folded(text.getBytes(UTF_8)) + " ";
        String part = folded(words.getBytes(UTF_8));
        return IntStream.range(1, all.length() - part.length())
                .anyMatch(at -> all.startsWith(part, at)
                        && !isOfWord(all.charAt(at - 1))
                        && !isOfWord(all.charAt(at + part.length())));
    }

    private static boolean isOfWord(char each) {
        return each < 0x80 && Character.isLetterOrDigit(each);
    }

    /** One character for each byte. */
    private static String folded(byte[] bytes) {
        char[] folded = new char[bytes.length];
        for (int i = 0; i < bytes.length; i++) {
            char each = (char) Byte.toUnsignedInt(bytes[i]);
            folded[i] = each < 0x80 ? Character.toLowerCase(each) : each;
        }
        return new String(folded);
    }
}
