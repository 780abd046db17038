package io.blockdb.server.redis;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Splits the bytes of a connection into commands: arrays of bulk strings, or lines that somebody types. What is not
 * complete yet is kept, and nothing else, so that an idle connection takes no memory.
 *
 * <p>Threading: one thread at a time.
 */
final class RedisRequestReader {
    /** The longest line: a typed command, or the head of an array or a string. */
    static final int LINE_MAX = 64 << 10;

    /** The most words of a command. */
    static final int WORDS_MAX = 1 << 20;

    /** What a client may send before it has authenticated. */
    private static final int EARLY_WORDS_MAX = 10;

    private static final int EARLY_BYTES_MAX = 16 << 10;
    private static final byte[] NOTHING = {};

    private final int bytesMax;

    private byte[] source = NOTHING;
    private int at;
    private int end;
    /** Whether {@link #source} belongs to the caller, who will use it for other connections. */
    private boolean borrowed;

    private List<byte[]> words = new ArrayList<>(4);
    /** Words of the current array that are missing; 0: there is no current array. */
    private int missing;
    /** Length of the next word; -1: not read yet. */
    private int length = -1;

    /** Bytes of the current command's words. */
    private long bytes;

    private boolean early;

    /** @param bytesMax the most bytes of a command */
    RedisRequestReader(int bytesMax) {
        this.bytesMax = bytesMax;
    }

    /** Sets whether the client still has to authenticate. Until then, only short commands are read. */
    void limitToEarly(boolean limited) {
        this.early = limited;
    }

    /** Adds bytes that were received. The array is used until {@link #keep} is called. */
    void add(byte[] received, int count) {
        if (at == end) {
            source = received;
            at = 0;
            end = count;
            borrowed = true;
            return;
        }
        int left = end - at;
        if (borrowed || source.length - end < count) {
            // Doubles, so that a long value is not copied for each part that arrives.
            byte[] larger = new byte[Math.max(left + count, Math.min(2 * left, left + expected()))];
            System.arraycopy(source, at, larger, 0, left);
            source = larger;
            at = 0;
            end = left;
            borrowed = false;
        }
        System.arraycopy(received, 0, source, end, count);
        end += count;
    }

    private int expected() {
        return Math.max(0, length) + LINE_MAX;
    }

    /** Copies what is left, so that the array given to {@link #add} can be used for something else. */
    void keep() {
        if (at == end) {
            source = NOTHING;
            at = 0;
            end = 0;
            borrowed = false;
        } else if (borrowed || (at > LINE_MAX && at > end - at)) {
            source = Arrays.copyOfRange(source, at, end);
            end -= at;
            at = 0;
            borrowed = false;
        }
    }

    /** Drops what is left. */
    void clear() {
        at = end;
        words = new ArrayList<>(0);
        bytes = 0;
        keep();
    }

    /** Whether a command has begun that is not complete. */
    boolean isWithin() {
        return at < end || missing > 0;
    }

    /** Bytes of memory that the incomplete command takes. */
    long held() {
        return source.length + bytes + (long) RedisRequest.WORD_OVERHEAD * words.size();
    }

    /**
     * The next command; null if it is not complete.
     *
     * @throws ProtocolException if the bytes are no command, or exceed a limit
     */
    @Nullable
    RedisRequest next() throws ProtocolException {
        while (true) {
            if (missing == 0) {
                if (at == end) {
                    return null;
                }
                if (source[at] != '*') {
                    int lineEnd = lineEnd("too big inline request");
                    if (lineEnd < 0) {
                        return null;
                    }
                    byte[][] typed = InlineCommandParser.split(source, at, lineEnd);
                    at = lineEnd + 1;
                    if (typed.length > 0) {
                        return new RedisRequest(typed);
                    }
                    continue;
                }
                int lineEnd = lineEnd("too big mbulk count string");
                if (lineEnd < 0) {
                    return null;
                }
                long count = number(lineEnd, "invalid multibulk length");
                if (count > WORDS_MAX) {
                    throw new ProtocolException(
                            "invalid multibulk length: a command has at most " + WORDS_MAX + " words");
                }
                if (early && count > EARLY_WORDS_MAX) {
                    throw new ProtocolException("unauthenticated multibulk length");
                }
                missing = (int) Math.max(0, count);
                continue;
            }
            if (!word()) {
                return null;
            }
            if (--missing == 0) {
                RedisRequest complete = new RedisRequest(words.toArray(new byte[0][]));
                words = new ArrayList<>(4);
                bytes = 0;
                return complete;
            }
        }
    }

    /** Reads the next word of an array. Returns false if it is not complete. */
    private boolean word() throws ProtocolException {
        if (length < 0) {
            if (at == end) {
                return false;
            }
            if (source[at] != '$') {
                throw new ProtocolException("expected '$', got '" + shown(source[at]) + "'");
            }
            int lineEnd = lineEnd("too big bulk count string");
            if (lineEnd < 0) {
                return false;
            }
            long announced = number(lineEnd, "invalid bulk length");
            if (announced < 0 || bytes + announced > bytesMax) {
                throw new ProtocolException(
                        "invalid bulk length: a command has at most " + bytesMax + " bytes (limits.body_size)");
            }
            if (early && announced > EARLY_BYTES_MAX) {
                throw new ProtocolException("unauthenticated bulk length");
            }
            length = (int) announced;
        }
        if (end - at < length + 2) {
            return false;
        }
        words.add(Arrays.copyOfRange(source, at, at + length));
        at += length + 2;
        bytes += length;
        length = -1;
        return true;
    }

    private static String shown(byte character) {
        return character > ' ' && character < 127 ? String.valueOf((char) character) : "\\x%02x".formatted(character);
    }

    /** Index of the line feed that ends the current line; -1 if it has not arrived. */
    private int lineEnd(String tooLong) throws ProtocolException {
        for (int i = at; i < end; i++) {
            if (source[i] == '\n') {
                return i;
            }
        }
        if (end - at > LINE_MAX) {
            throw new ProtocolException(tooLong);
        }
        return -1;
    }

    /** The number between the first character of a line and its end. Moves behind the line. */
    private long number(int lineEnd, String otherwise) throws ProtocolException {
        int to = lineEnd > at && source[lineEnd - 1] == '\r' ? lineEnd - 1 : lineEnd;
        try {
            long number = RedisRequest.number(Arrays.copyOfRange(source, at + 1, to), "");
            at = lineEnd + 1;
            return number;
        } catch (CommandException e) {
            throw new ProtocolException(otherwise);
        }
    }
}
