package io.blockdb.server.redis;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An incremental parser that splits a connection's input into Redis commands, which are arrays of bulk strings or
 * inline commands. It retains only unparsed input, so an idle connection holds no buffer.
 *
 * <p>Threading: used by one thread at a time.
 */
final class RedisRequestReader {
    /** The maximum length in bytes of an inline command, or of the header line of an array or bulk string. */
    static final int LINE_MAX = 64 << 10;

    /** The maximum number of words (name and arguments) in a command. */
    static final int WORDS_MAX = 1 << 20;

    /** The maximum number of words in a command from a client that has not authenticated. */
    private static final int UNAUTHENTICATED_WORDS_MAX = 10;

    private static final int UNAUTHENTICATED_BYTES_MAX = 16 << 10;
    private static final byte[] NOTHING = {};

    private final int bytesMax;

    private byte[] source = NOTHING;
    private int position;
    private int end;
    /** Whether {@link #source} is the caller's read buffer, which will be reused for other connections. */
    private boolean borrowed;

    private List<byte[]> words = new ArrayList<>(4);
    /** How many words of the current array are still to be read, or 0 between commands. */
    private int remainingWords;
    /** The length of the next bulk string in bytes, or -1 if its header has not been read. */
    private int length = -1;

    /** The total length of the current command's words read so far, in bytes. */
    private long bytes;

    private boolean unauthenticated;

    /**
     * Creates a reader without input.
     *
     * @param bytesMax the maximum total length of a command's words, in bytes
     */
    RedisRequestReader(int bytesMax) {
        this.bytesMax = bytesMax;
    }

    /** Sets whether the stricter size limits for unauthenticated clients apply. */
    void limitToEarly(boolean limited) {
        this.unauthenticated = limited;
    }

    /**
     * Appends the first {@code count} bytes of {@code received} to the input. The reader may refer to the array until
     * {@link #keep} is called.
     */
    void add(byte[] received, int count) {
        if (position == end) {
            source = received;
            position = 0;
            end = count;
            borrowed = true;
            return;
        }
        int left = end - position;
        if (borrowed || source.length - end < count) {
            // Grow by doubling, so that a long value is not copied again for each chunk that arrives.
            byte[] larger = new byte[Math.max(left + count, Math.min(2 * left, left + expected()))];
            System.arraycopy(source, position, larger, 0, left);
            source = larger;
            position = 0;
            end = left;
            borrowed = false;
        }
        System.arraycopy(received, 0, source, end, count);
        end += count;
    }

    private int expected() {
        return Math.max(0, length) + LINE_MAX;
    }

    /**
     * Copies the unparsed input if necessary, so that the caller can reuse the array that it passed to {@link #add}.
     */
    void keep() {
        if (position == end) {
            source = NOTHING;
            position = 0;
            end = 0;
            borrowed = false;
        } else if (borrowed || (position > LINE_MAX && position > end - position)) {
            source = Arrays.copyOfRange(source, position, end);
            end -= position;
            position = 0;
            borrowed = false;
        }
    }

    /** Discards the unparsed input and the words of an incomplete command. */
    void clear() {
        position = end;
        words = new ArrayList<>(0);
        bytes = 0;
        keep();
    }

    /** Returns whether the reader has unparsed input, or is in the middle of a command. */
    boolean isWithin() {
        return position < end || remainingWords > 0;
    }

    /** Returns the memory of the input buffer and the incomplete command, in bytes. */
    long held() {
        return source.length + bytes + (long) RedisRequest.WORD_OVERHEAD * words.size();
    }

    /**
     * Parses the next command, or returns null if it has not arrived completely.
     *
     * @throws ProtocolException if the input is malformed, or exceeds a limit
     */
    @Nullable
    RedisRequest next() throws ProtocolException {
        while (true) {
            if (remainingWords == 0) {
                if (position == end) {
                    return null;
                }
                if (source[position] != '*') {
                    int lineEnd = lineEnd("too big inline request");
                    if (lineEnd < 0) {
                        return null;
                    }
                    byte[][] inline = InlineCommandParser.split(source, position, lineEnd);
                    position = lineEnd + 1;
                    if (inline.length > 0) {
                        return new RedisRequest(inline);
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
                if (unauthenticated && count > UNAUTHENTICATED_WORDS_MAX) {
                    throw new ProtocolException("unauthenticated multibulk length");
                }
                remainingWords = (int) Math.max(0, count);
                continue;
            }
            if (!word()) {
                return null;
            }
            if (--remainingWords == 0) {
                RedisRequest complete = new RedisRequest(words.toArray(new byte[0][]));
                words = new ArrayList<>(4);
                bytes = 0;
                return complete;
            }
        }
    }

    /** Reads the next bulk string of the current array. Returns false if it has not arrived completely. */
    private boolean word() throws ProtocolException {
        if (length < 0) {
            if (position == end) {
                return false;
            }
            if (source[position] != '$') {
                throw new ProtocolException("expected '$', got '" + shown(source[position]) + "'");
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
            if (unauthenticated && announced > UNAUTHENTICATED_BYTES_MAX) {
                throw new ProtocolException("unauthenticated bulk length");
            }
            length = (int) announced;
        }
        if (end - position < length + 2) {
            return false;
        }
        words.add(Arrays.copyOfRange(source, position, position + length));
        position += length + 2;
        bytes += length;
        length = -1;
        return true;
    }

    private static String shown(byte character) {
        return character > ' ' && character < 127 ? String.valueOf((char) character) : "\\x%02x".formatted(character);
    }

    /** Returns the index of the line feed that ends the current line, or -1 if it has not arrived. */
    private int lineEnd(String tooLong) throws ProtocolException {
        for (int i = position; i < end; i++) {
            if (source[i] == '\n') {
                return i;
            }
        }
        if (end - position > LINE_MAX) {
            throw new ProtocolException(tooLong);
        }
        return -1;
    }

    /** Parses the integer in a header line such as {@code *3} or {@code $5}, and advances past the line. */
    private long number(int lineEnd, String errorMessage) throws ProtocolException {
        int to = lineEnd > position && source[lineEnd - 1] == '\r' ? lineEnd - 1 : lineEnd;
        try {
            long number = RedisRequest.number(Arrays.copyOfRange(source, position + 1, to), "");
            position = lineEnd + 1;
            return number;
        } catch (CommandException e) {
            throw new ProtocolException(errorMessage);
        }
    }
}
