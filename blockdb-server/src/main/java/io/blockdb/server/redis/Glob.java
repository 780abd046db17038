package io.blockdb.server.redis;

import java.io.ByteArrayOutputStream;
import java.util.Arrays;
import java.util.BitSet;
import java.util.function.IntConsumer;

/**
 * A pattern of Redis: {@code *} is any text, {@code ?} any character, {@code [a-c]} one of some and {@code [^a]} one of
 * the others. A backslash takes the next character as it is.
 *
 * <p>Threading: immutable.
 */
final class Glob {
    /** A pattern can be as long as any key. */
    private static final int LENGTH_MAX = 64 << 10;

    /** Matching reports its progress after this many steps. */
    private static final int STEPS_REPORTED = 4_096;

    /** Elements below this are characters. Those from it on are numbers of {@link #classes}. */
    private static final int FIRST_CLASS = 256;

    private static final int ANY = -1;
    private static final int STAR = -2;

    private final int[] elements;

    /** For each class, one bit for each character. */
    private final BitSet classes = new BitSet(0);

    /** @throws CommandException if the pattern is too long */
    Glob(byte[] pattern) {
        if (pattern.length > LENGTH_MAX) {
            throw new CommandException(
                    "ERR a pattern has at most " + LENGTH_MAX + " bytes, this one has " + pattern.length);
        }
        int[] found = new int[pattern.length];
        int count = 0;
        int number = 0;
        for (int p = 0; p < pattern.length; p++) {
            if (pattern[p] == '[') {
                p = addClass(pattern, p + 1, number * FIRST_CLASS);
                found[count++] = FIRST_CLASS + number++;
            } else if (pattern[p] == '\\' && p + 1 < pattern.length) {
                found[count++] = pattern[++p] & 0xff;
            } else if (pattern[p] != '*') {
                found[count++] = pattern[p] == '?' ? ANY : pattern[p] & 0xff;
            } else if (count == 0 || found[count - 1] != STAR) {
                found[count++] = STAR;
            }
        }
        this.elements = Arrays.copyOf(found, count);
    }

    /** Sets the bits of a class from {@code bit} on. Returns the index of its closing bracket. */
    private int addClass(byte[] pattern, int from, int bit) {
        boolean not = from < pattern.length && pattern[from] == '^';
        int p = not ? from + 1 : from;
        for (; p < pattern.length && pattern[p] != ']'; p++) {
            int first = pattern[p] & 0xff;
            int last = first;
            if (first == '\\' && p + 1 < pattern.length) {
                first = pattern[++p] & 0xff;
                last = first;
            } else if (p + 2 < pattern.length && pattern[p + 1] == '-') {
                p += 2;
                last = pattern[p] & 0xff;
            }
            classes.set(bit + Math.min(first, last), bit + Math.max(first, last) + 1);
        }
        if (not) {
            classes.flip(bit, bit + FIRST_CLASS);
        }
        return p;
    }

    /** The bytes of memory that its elements take. */
    int memory() {
        return Integer.BYTES * elements.length + classes.size() / Byte.SIZE;
    }

    /** The text with which everything that matches begins. */
    byte[] prefix() {
        ByteArrayOutputStream prefix = new ByteArrayOutputStream();
        for (int p = 0; p < elements.length && elements[p] >= 0 && elements[p] < FIRST_CLASS; p++) {
            prefix.write(elements[p]);
        }
        return prefix.toByteArray();
    }

    /**
     * Whether a text matches. That takes at most the length of the text times the shorter of both lengths.
     *
     * @param steps receives the number of further steps, regularly and at the end. An exception ends the matching
     */
    boolean matches(byte[] text, IntConsumer steps) {
        int p = 0;
        int t = 0;
        int star = -1;
        int resume = 0;
        int made = 1;
        // After a star at the end, any rest of the text matches.
        while (t < text.length && star < elements.length) {
            if (p < elements.length && elements[p] == STAR) {
                star = ++p;
                resume = t;
            } else if (p < elements.length && accepts(elements[p], text[t] & 0xff)) {
                p++;
                t++;
            } else if (star >= 0) {
                p = star;
                t = ++resume;
            } else {
                break;
            }
            if (++made == STEPS_REPORTED) {
                steps.accept(made);
                made = 0;
            }
        }
        steps.accept(made);
        return star == elements.length
                || (t == text.length && (p == elements.length || (p == elements.length - 1 && elements[p] == STAR)));
    }

    private boolean accepts(int element, int character) {
        return element < FIRST_CLASS
                ? element == character || element == ANY
                : classes.get((element - FIRST_CLASS) * FIRST_CLASS + character);
    }
}
