package io.blockdb.server.redis;

import java.io.ByteArrayOutputStream;
import java.util.Arrays;
import java.util.BitSet;
import java.util.function.IntConsumer;

/**
 * A compiled Redis glob pattern, which matches bytes. {@code *} matches any sequence, {@code ?} any one byte,
 * {@code [a-c]} one byte of a class, and {@code [^a]} one byte outside it. A backslash escapes the next character.
 *
 * <p>Threading: immutable.
 */
final class Glob {
    /** The maximum length of a pattern in bytes, which is enough for the longest key. */
    private static final int LENGTH_MAX = 64 << 10;

    /** The number of matching steps between two calls of the progress callback. */
    private static final int STEPS_REPORTED = 4_096;

    /**
     * The number that represents the first character class in a compiled pattern. Numbers from 0 to 255 are literal
     * bytes, and {@code FIRST_CLASS + n} is class {@code n} of {@link #classes}.
     */
    private static final int FIRST_CLASS = 256;

    private static final int ANY = -1;
    private static final int STAR = -2;

    private final int[] elements;

    /** The members of all character classes, as 256 consecutive bits per class. */
    private final BitSet classes = new BitSet(0);

    /**
     * Compiles a pattern.
     *
     * @throws CommandException if the pattern is too long
     */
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

    /**
     * Parses the character class whose content begins at {@code from}, and stores it in {@link #classes} at offset
     * {@code bit}. Returns the index of the closing bracket, or the pattern's length if there is none.
     */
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

    /** Returns the approximate memory of the compiled pattern, in bytes. */
    int memory() {
        return Integer.BYTES * elements.length + classes.size() / Byte.SIZE;
    }

    /** Returns the pattern's literal prefix, with which every match begins. */
    byte[] prefix() {
        ByteArrayOutputStream prefix = new ByteArrayOutputStream();
        for (int p = 0; p < elements.length && elements[p] >= 0 && elements[p] < FIRST_CLASS; p++) {
            prefix.write(elements[p]);
        }
        return prefix.toByteArray();
    }

    /**
     * Returns whether the whole text matches. The matcher backtracks only to the last star, so it takes O(n * min(n,
     * m)) steps for n bytes of text and m pattern elements.
     *
     * @param steps receives the number of steps since its last call, periodically and at the end. It can throw to abort
     *     the match
     */
    boolean matches(byte[] text, IntConsumer steps) {
        int p = 0;
        int t = 0;
        int star = -1;
        int resume = 0;
        int unreportedSteps = 1;
        // Stop early at a trailing star, which matches the remaining text.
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
            if (++unreportedSteps == STEPS_REPORTED) {
                steps.accept(unreportedSteps);
                unreportedSteps = 0;
            }
        }
        steps.accept(unreportedSteps);
        return star == elements.length
                || (t == text.length && (p == elements.length || (p == elements.length - 1 && elements[p] == STAR)));
    }

    private boolean accepts(int element, int character) {
        return element < FIRST_CLASS
                ? element == character || element == ANY
                : classes.get((element - FIRST_CLASS) * FIRST_CLASS + character);
    }
}
