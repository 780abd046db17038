package io.blockdb.server.redis;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;

/**
 * A Redis command as the client sent it: a list of <i>words</i>, which are the command's name and its arguments.
 *
 * <p>Threading: immutable. The arrays are not copied, so callers must not modify them.
 */
final class RedisRequest {
    /** The approximate memory of a word in addition to its content, in bytes. */
    static final int WORD_OVERHEAD = 32;

    private static final int DIGITS_MAX = 20;
    private static final int SHOWN_MAX = 128;

    private final byte[][] words;
    private final String name;
    private final long bytes;

    /**
     * Wraps the words of a command.
     *
     * @param words the name and the arguments; must not be empty
     */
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

    /** Returns the command's name in lower case. */
    String name() {
        return name;
    }

    /** Returns the number of words: the arguments, plus one for the command's name. */
    int size() {
        return words.length;
    }

    /** Returns the total length of the name and the arguments, in bytes. */
    long bytes() {
        return bytes;
    }

    /** Returns the request's approximate heap size in bytes, including object overhead. */
    long memory() {
        return bytes + (long) WORD_OVERHEAD * (words.length + 4);
    }

    /** Returns at most the first 128 bytes of the word at {@code index} as UTF-8, for quoting in an error reply. */
    String shown(int index) {
        return new String(words[index], 0, Math.min(words[index].length, SHOWN_MAX), UTF_8);
    }

    /** Returns the word at {@code index}. The command's name is at 0, and its first argument at 1. */
    byte[] at(int index) {
        return words[index];
    }

    /** Returns the word at {@code index} decoded as ISO 8859-1, so that each byte is one character. */
    String latin(int index) {
        return latin(words[index]);
    }

    /** Returns the word at {@code index} decoded as UTF-8. */
    String text(int index) {
        return new String(words[index], UTF_8);
    }

    /** Returns whether the word at {@code index} equals {@code word}, ignoring case. */
    boolean is(int index, String word) {
        return words[index].length == word.length() && latin(words[index]).equalsIgnoreCase(word);
    }

    /** Returns a view of the words from {@code index} to the end. */
    List<byte[]> from(int index) {
        return Arrays.asList(words).subList(index, words.length);
    }

    /**
     * Parses the word at {@code index} as a signed 64-bit integer.
     *
     * @throws CommandException if it is not one
     */
    long number(int index) {
        return number(words[index], CommandException.NOT_AN_INTEGER);
    }

    /**
     * Parses a signed 64-bit integer as strictly as Redis does: without a plus sign, spaces or leading zeros.
     *
     * @param errorReply the message of the {@link CommandException} that is thrown for invalid text
     */
    static long number(byte[] text, String errorReply) {
        boolean negative = text.length > 1 && text[0] == '-';
        int first = negative ? 1 : 0;
        boolean zero = text.length == 1 && text[0] == '0';
        if (text.length == 0 || text.length > DIGITS_MAX || (text[first] == '0' && !zero)) {
            throw new CommandException(errorReply);
        }
        for (int i = first; i < text.length; i++) {
            if (text[i] < '0' || text[i] > '9') {
                throw new CommandException(errorReply);
            }
        }
        try {
            return Long.parseLong(latin(text));
        } catch (NumberFormatException e) {
            throw new CommandException(errorReply);
        }
    }
}
