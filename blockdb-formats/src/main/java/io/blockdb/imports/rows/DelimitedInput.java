package io.blockdb.imports.rows;

import io.blockdb.base.Utf8;
import io.blockdb.text.Sizes;
import io.blockdb.text.Text;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A streaming parser for the rows and fields of CSV and TSV, whose memory use is bounded by the maximum row length.
 *
 * <p>A dialect with quotes follows RFC 4180. A field that begins with a quote ends at the next quote that is not
 * doubled, and may contain separators and line breaks. Spaces and tabs after the closing quote are skipped. A quote
 * anywhere else is an ordinary character. A row ends with LF, CR or CR LF.
 *
 * <p>A dialect with escapes supports {@code \t}, {@code \n}, {@code \r} and {@code \\}, and the rarer escapes that
 * MySQL and PostgreSQL write. A field that consists of {@code \N} is empty. Any other backslash is an ordinary
 * character, and so are quotes. A row ends with LF or CR LF.
 *
 * <p>Empty lines are skipped. A byte-order mark is skipped at the start of any row, because files may have been
 * concatenated.
 *
 * <p>After a syntax error, the rest of that line is skipped, and the next row starts on the following line.
 *
 * <p>Not thread-safe.
 */
final class DelimitedInput implements Closeable {
    static final int READ_SIZE = 256 << 10;

    private static final int END = 0;
    private static final int MORE = 1;
    private static final int ROW = 2;

    private final InputStream in;
    private final Dialect dialect;
    private final byte delimiter;
    private final boolean quotes;
    private final int rowMax;

    private byte[] buffer;
    /** The byte offset in the input that corresponds to {@code buffer[0]}. */
    private long base;
    /**
     * The buffer index at which the current row starts. The row is {@code buffer[begin, after)}, and the buffer is
     * filled up to {@code end}, exclusive.
     */
    private int begin;

    private int after;
    private int end;
    /** Whether the underlying stream has reached its end. The buffer may still contain rows. */
    private boolean ended;

    /**
     * Whether an earlier row has ended with LF. In such a file, a lone CR may be part of a field instead of a line
     * terminator.
     */
    private boolean seenLineFeed;

    private int count;
    private int[] starts = new int[32];
    private int[] ends = new int[32];
    private boolean[] escaped = new boolean[32];

    private long line = 1;
    private int lineBreaks;
    private @Nullable String problem;

    DelimitedInput(InputStream in, Dialect dialect) {
        this(in, dialect, READ_SIZE, LineInput.LINE_MAX);
    }

    /** Creates a parser with the given initial buffer size and maximum row length, both in bytes. */
    DelimitedInput(InputStream in, Dialect dialect, int readSize, int rowMax) {
        this.in = in;
        this.dialect = dialect;
        this.delimiter = dialect.separator();
        this.quotes = !dialect.escapes();
        this.buffer = new byte[readSize];
        this.rowMax = rowMax;
    }

    /** Advances to the next row that is not an empty line. Returns false at the end of the input. */
    boolean next() throws IOException {
        for (; ; ) {
            line += lineBreaks;
            lineBreaks = 0;
            begin = after;
            int found = scan();
            while (found == MORE) {
                found = refill() ? scan() : skipTooLong();
            }
            if (found == END) {
                return false;
            }
            if (problem != null || count > 1 || ends[0] > starts[0] || buffer[begin] == '"') {
                unescape();
                return true;
            }
        }
    }

    /**
     * Returns the syntax error in the current row, with its location, or null if there is none. The fields of a row
     * with an error must not be used.
     */
    @Nullable
    String problem() {
        return problem;
    }

    /** Returns the number of fields in the current row. */
    int count() {
        return count;
    }

    /** Appends empty fields to the current row until it has {@code width} fields. */
    void pad(int width) {
        while (count < width) {
            add(after, after, false);
        }
    }

    /** Returns whether all fields from the given index onwards contain only spaces and tabs. */
    boolean isBlankFrom(int field) {
        for (int i = field; i < count; i++) {
            for (int at = starts[i]; at < ends[i]; at++) {
                if (buffer[at] != ' ' && buffer[at] != '\t') {
                    return false;
                }
            }
        }
        return true;
    }

    /**
     * Returns the internal buffer, in which field i of the current row is the range {@code [start(i), end(i))}. The
     * content is valid until the next row is read.
     */
    byte[] array() {
        return buffer;
    }

    int start(int field) {
        return starts[field];
    }

    int end(int field) {
        return ends[field];
    }

    /** Returns a field of the current row as a string, or null if the field is not valid UTF-8. */
    @Nullable
    String text(int field) {
        return Utf8.isValid(buffer, starts[field], ends[field])
                ? new String(buffer, starts[field], ends[field] - starts[field], StandardCharsets.UTF_8)
                : null;
    }

    /** Returns the 1-based number of the line on which the current row starts. */
    long line() {
        return line;
    }

    /** Returns the 1-based number of the line on which the current row ends. */
    long lastLine() {
        return line + Math.max(0, lineBreaks - 1);
    }

    /** Returns the byte offset in the input just after the current row and its line terminator. */
    long offset() {
        return base + after;
    }

    /** Returns the number of input lines that end at or before {@link #offset}. */
    long linesEnded() {
        return line - 1 + lineBreaks;
    }

    /**
     * Skips forward to the start of a row.
     *
     * @param offset the row's byte offset from the start of the input, which must not lie before the current row
     * @param lines the number of lines that end at or before that offset
     */
    void skipTo(long offset, long lines) throws IOException {
        while (base + end < offset && !ended) {
            base += end;
            begin = 0;
            end = 0;
            refill();
        }
        after = (int) Math.min(end, offset - base);
        seenLineFeed = after > 0 && buffer[after - 1] == '\n';
        begin = after;
        line = lines + 1;
        lineBreaks = 0;
    }

    @Override
    public void close() throws IOException {
        in.close();
    }

    /**
     * Reads more input into the buffer, after compacting or growing the buffer if necessary. Returns false if the
     * current row exceeds the maximum length.
     */
    private boolean refill() throws IOException {
        if (begin > 0) {
            System.arraycopy(buffer, begin, buffer, 0, end - begin);
            base += begin;
            end -= begin;
            after -= begin;
            begin = 0;
        } else if (end > rowMax) {
            return false;
        } else if (end == buffer.length) {
            buffer = Arrays.copyOf(buffer, 2 * buffer.length);
        }
        int read = in.read(buffer, end, buffer.length - end);
        ended = read < 0;
        end += Math.max(0, read);
        return true;
    }

    /**
     * Parses the row that starts at {@link #begin}, and records its field boundaries. Returns {@code ROW} if the row is
     * complete, {@code MORE} if more input is needed, or {@code END} if no row is left.
     */
    private int scan() {
        count = 0;
        lineBreaks = 0;
        problem = null;
        if (begin < end && buffer[begin] == (byte) 0xef) {
            if (begin + 3 > end && !ended) {
                return MORE;
            }
            boolean mark = begin + 3 <= end && buffer[begin + 1] == (byte) 0xbb && buffer[begin + 2] == (byte) 0xbf;
            begin += mark ? 3 : 0;
        }
        if (begin == end) {
            return ended ? END : MORE;
        }
        int at = begin;
        for (; ; ) {
            if (dialect.spaced()) {
                at = skipBlanks(at);
            }
            int stop = quotes && at < end && buffer[at] == '"' ? scanQuoted(at) : scanUnquoted(at);
            if (stop < 0) {
                return MORE;
            }
            if (stop == end || buffer[stop] != delimiter || problem != null) {
                return endRow(stop);
            }
            at = stop + 1;
        }
    }

    private int skipBlanks(int from) {
        int at = from;
        while (at < end && buffer[at] == ' ') {
            at++;
        }
        return at;
    }

    /**
     * Consumes the line terminator (LF, CR or CR LF) at a buffer index, which completes the row. Returns {@code ROW},
     * or {@code MORE} if more input is needed to decide.
     */
    private int endRow(int stop) {
        after = stop;
        if (stop == end) {
            return ROW;
        }
        boolean alone = buffer[stop] == '\r';
        if (alone) {
            if (stop + 1 == end && !ended) {
                return MORE;
            }
            alone = stop + 1 == end || buffer[stop + 1] != '\n';
            after += alone ? 0 : 1;
        }
        if (alone && seenLineFeed && problem == null && count > 1) {
            return handleLoneReturn(stop);
        }
        seenLineFeed |= !alone;
        lineBreaks++;
        after++;
        return ROW;
    }

    /**
     * Handles a lone CR in a file whose lines otherwise end with LF. The CR ends the row if the following text may be a
     * complete row. Otherwise the CR belongs to a cell that lacks its quotes, and the row gets an error. Returns
     * {@code ROW}, or {@code MORE} if more input is needed.
     */
    private int handleLoneReturn(int at) {
        int fields = 1;
        boolean quoted = false;
        int stop = at + 1;
        while (stop < end && buffer[stop] != '\n' && buffer[stop] != '\r') {
            fields += buffer[stop] == delimiter ? 1 : 0;
            quoted |= buffer[stop] == '"';
            stop++;
        }
        if (stop == end && !ended) {
            return MORE;
        }
        lineBreaks++;
        after++;
        if (stop == at + 1 || quoted || fields >= count) {
            return ROW;
        }
        problem = location(at)
                + "found a carriage return without a complete row after it; a cell with a carriage return needs quotes";
        return endRow(stop);
    }

    /** Returns whether the byte at a buffer index ends a line. In a CR LF pair, only the LF does. */
    private boolean isLineEnd(int at) {
        return buffer[at] == '\n' || buffer[at] == '\r' && quotes && at + 1 < end && buffer[at + 1] != '\n';
    }

    /**
     * Parses the unquoted field that starts at a buffer index, and adds it to the row. Returns the index at which the
     * field ends, or -1 if more input is needed.
     */
    private int scanUnquoted(int start) {
        byte[] bytes = buffer;
        byte separator = delimiter;
        boolean returnEnds = quotes;
        int limit = end;
        int at = start;
        while (at < limit) {
            byte b = bytes[at];
            if (b == separator || b == '\n' || b == '\r' && returnEnds) {
                break;
            }
            at++;
        }
        if (at == limit && !ended) {
            return -1;
        }
        boolean returnBefore = !quotes && at > start && bytes[at - 1] == '\r' && (at == limit || bytes[at] == '\n');
        add(start, returnBefore ? at - 1 : at, !quotes);
        return at;
    }

    /**
     * Parses the quoted field whose opening quote is at a buffer index, and adds it to the row. Returns the index of
     * the following separator or line end, or -1 if more input is needed.
     */
    private int scanQuoted(int start) {
        byte[] bytes = buffer;
        boolean doubled = false;
        int at = start + 1;
        for (; ; at++) {
            if (at == end) {
                return ended ? rejectUnclosedQuote(start) : -1;
            }
            if (bytes[at] == '\n' || bytes[at] == '\r') {
                if (at + 1 == end && !ended) {
                    return -1;
                }
                lineBreaks += isLineEnd(at) ? 1 : 0;
            } else if (bytes[at] == '"') {
                if (at + 1 == end && !ended) {
                    return -1;
                }
                if (at + 1 == end || bytes[at + 1] != '"') {
                    break;
                }
                doubled = true;
                at++;
            }
        }
        add(start + 1, at, doubled);
        at++;
        while (at < end && bytes[at] != delimiter && (bytes[at] == ' ' || bytes[at] == '\t')) {
            at++;
        }
        if (at == end) {
            return ended ? at : -1;
        }
        return bytes[at] == delimiter || bytes[at] == '\n' || bytes[at] == '\r' ? at : rejectTextAfterQuote(at);
    }

    private int rejectUnclosedQuote(int quote) {
        long last = line + lineBreaks - (isLineEnd(end - 1) ? 1 : 0);
        problem = location(quote)
                + "the quoted field that begins here is not closed: expected \", found the end of the input"
                + (last > line ? "; everything up to line " + last + " is left out" : "");
        return end;
    }

    private int rejectTextAfterQuote(int at) {
        int stop = at;
        while (stop < end && buffer[stop] != '\n' && buffer[stop] != '\r') {
            stop++;
        }
        if (stop == end && !ended) {
            return -1;
        }
        int character = at + 1;
        while (character < end && (buffer[character] & 0xc0) == 0x80) {
            character++;
        }
        String found = Text.shown(Arrays.copyOfRange(buffer, at, character));
        problem = location(at) + "expected " + dialect.separatorName()
                + " or the end of the line after a closing quote, found '" + found + "'"
                + (lineBreaks > 0 ? "; lines " + line + " to " + (line + lineBreaks) + " are left out" : "");
        return stop;
    }

    /**
     * Records an error for a row that exceeds the maximum length, and discards the input up to the first line end
     * beyond the buffered bytes.
     */
    private int skipTooLong() throws IOException {
        lineBreaks = 0;
        for (int i = begin; i < end; i++) {
            lineBreaks += isLineEnd(i) ? 1 : 0;
        }
        problem = "the row that begins here is longer than " + Sizes.format(rowMax) + ": is a quote not closed?"
                + (lineBreaks > 0 ? " Lines " + line + " to " + (line + lineBreaks) + " are left out" : "");
        for (; ; ) {
            base += end;
            begin = 0;
            end = 0;
            after = 0;
            refill();
            for (int i = 0; i < end; i++) {
                if (isLineEnd(i)) {
                    lineBreaks++;
                    after = i + 1;
                    return ROW;
                }
            }
            if (ended) {
                return ROW;
            }
        }
    }

    /**
     * Formats the location of a buffer index as the prefix of an error message: the column in characters, preceded by
     * the line number if that is not the row's first line.
     */
    private String location(int at) {
        int lineStart = at;
        while (lineStart > begin && !isLineEnd(lineStart - 1)) {
            lineStart--;
        }
        int before = 0;
        for (int i = begin; i < lineStart; i++) {
            before += isLineEnd(i) ? 1 : 0;
        }
        int column = 1 + Utf8.characters(buffer, lineStart, at);
        return (before > 0 ? "line " + (line + before) + ", " : "") + "column " + column + ": ";
    }

    private void add(int from, int to, boolean mayBeEscaped) {
        if (count == starts.length) {
            starts = Arrays.copyOf(starts, 2 * count);
            ends = Arrays.copyOf(ends, 2 * count);
            escaped = Arrays.copyOf(escaped, 2 * count);
        }
        starts[count] = from;
        ends[count] = to;
        escaped[count] = mayBeEscaped;
        count++;
    }

    /**
     * Decodes doubled quotes or backslash escapes in the current row's fields. This works in place, because decoding
     * never lengthens a field.
     */
    private void unescape() {
        for (int i = 0; i < count && problem == null; i++) {
            if (escaped[i]) {
                ends[i] = quotes ? halveQuotes(starts[i], ends[i]) : replaceEscapes(starts[i], ends[i]);
            }
        }
    }

    private int halveQuotes(int from, int to) {
        int target = from;
        for (int i = from; i < to; i++) {
            buffer[target++] = buffer[i];
            i += buffer[i] == '"' ? 1 : 0;
        }
        return target;
    }

    private int replaceEscapes(int from, int to) {
        if (to - from == 2 && buffer[from] == '\\' && buffer[from + 1] == 'N') {
            return from;
        }
        int target = from;
        for (int i = from; i < to; i++) {
            byte b = buffer[i];
            if (b == '\\' && i + 1 < to) {
                int decoded = unescaped(buffer[i + 1]);
                i += decoded < 0 ? 0 : 1;
                b = decoded < 0 ? b : (byte) decoded;
            }
            buffer[target++] = b;
        }
        return target;
    }

    private static int unescaped(byte escape) {
        return switch (escape) {
            case 't' -> '\t';
            case 'n' -> '\n';
            case 'r' -> '\r';
            case '\\' -> '\\';
            case 'b' -> '\b';
            case 'f' -> '\f';
            case 'v' -> 0x0b;
            case '0' -> 0;
            default -> -1;
        };
    }
}
