package io.blockdb.server.redis;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;

/**
 * A command as a client sent it: its name and its arguments.
 *
 * <p>Threading: immutable. The arrays are not copied.
 */
final class RedisRequest {
    /** What a word takes in memory beside its bytes. */
    static final int WORD_OVERHEAD = 32;

    private static final int DIGITS_MAX = 20;
    private static final int SHOWN_MAX = 128;

    private final byte[][] words;
    private final String name;
    private final long bytes;

    /** @param words at least one */
    RedisRequest(byte[][] words) {
        this.words = words;
        this.name = new String(words[0], 0, Math.min(words[0].length, SHOWN_MAX), ISO_8859_1).toLowerCase(Locale.ROOT);
        long sum = 0;
        for (byte[] word : words) {
            sum += word.length;
        }
        this.bytes = sum;
    }

    private static String latin(byte[] bytes) {
        return new String(bytes, ISO_8859_1);
    }

    /** The name in lower case. */
    String name() {
        return name;
    }

    /** Number of words, including the name. */
    int size() {
        return words.length;
    }

    /** The bytes of all words. */
    long bytes() {
        return bytes;
    }

    /** About how many bytes of memory it takes, with the objects that hold it. */
    long memory() {
        return bytes + (long) WORD_OVERHEAD * (words.length + 4);
    }

    /** The beginning of a word, for an error reply. */
    String shown(int index) {
        return new String(words[index], 0, Math.min(words[index].length, SHOWN_MAX), UTF_8);
    }

    /** A word; the name is word 0. */
    byte[] at(int index) {
        return words[index];
    }

    /** A word as text, with one character for each byte. */
    String latin(int index) {
        return latin(words[index]);
    }

    /** A word as text. */
    String text(int index) {
        return new String(words[index], UTF_8);
    }

    /** Whether a word is this one, in upper or lower case. */
    boolean is(int index, String word) {
        return words[index].length == word.length() && latin(words[index]).equalsIgnoreCase(word);
    }

    /** The words from an index on. */
    List<byte[]> from(int index) {
        return Arrays.asList(words).subList(index, words.length);
    }

    /**
     * A word as a number.
     *
     * @throws CommandException if it is none
     */
    long number(int index) {
        return number(words[index], CommandException.NOT_AN_INTEGER);
    }

    /**
     * Text as a signed number of 64 bits, written as Redis writes it: without plus sign, spaces and leading zeros.
     *
     * @param otherwise the error reply if it is none
     */
    static long number(byte[] text, String otherwise) {
        boolean negative = text.length > 1 && text[0] == '-';
        int first = negative ? 1 : 0;
        boolean zero = text.length == 1 && text[0] == '0';
        if (text.length == 0 || text.length > DIGITS_MAX || (text[first] == '0' && !zero)) {
            throw new CommandException(otherwise);
        }
        for (int i = first; i < text.length; i++) {
            if (text[i] < '0' || text[i] > '9') {
                throw new CommandException(otherwise);
            }
        }
        try {
            return Long.parseLong(latin(text));
        } catch (NumberFormatException e) {
            throw new CommandException(otherwise);
        }
    }
}
