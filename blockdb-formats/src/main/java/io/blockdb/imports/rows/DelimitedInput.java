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
 * Reads the rows and fields of CSV and TSV, in memory bounded by the longest row allowed.
 *
 * <p>A dialect with quotes follows RFC 4180. A field that begins with a quote ends at the next quote that is not
 * doubled, and may contain separators and line breaks. Blanks and tabs after it are skipped. A quote elsewhere is an
 * ordinary character. A row ends with a line feed, a carriage return, or both.
 *
 * <p>A dialect with escapes has {@code \t}, {@code \n}, {@code \r} and {@code \\}, and the rarer ones that MySQL and
 * PostgreSQL write. A field with only {@code \N} is empty. Any other backslash is an ordinary character, and so are
 * quotes. A row ends with a line feed, with or without a carriage return before it.
 *
 * <p>Empty lines are skipped. So is a byte-order mark before any row, because files may have been joined.
 *
 * <p>A malformed row is skipped up to the end of the line where the error is found. The next row begins there.
 *
 * <p>Threading: one thread at a time.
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
    /** Offset in the input of {@code buffer[0]}. */
    private long base;
    /** The row is {@code buffer[begin, after)}; the buffer is filled up to {@code end}. */
    private int begin;

    private int after;
    private int end;
    /** Whether the end of the input was reached. */
    private boolean ended;

    /** Whether a line has ended with a line feed. Then a carriage return alone may belong to a field. */
    private boolean lineFeeds;

    private int count;
    private int[] starts = new int[32];
    private int[] ends = new int[32];
    private boolean[] escaped = new boolean[32];

    private long line = 1;
    private int breaks;
    private @Nullable String problem;

    DelimitedInput(InputStream in, Dialect dialect) {
        this(in, dialect, READ_SIZE, LineInput.LINE_MAX);
    }

    /** Sets the first size of the buffer and the length of the longest row. */
    DelimitedInput(InputStream in, Dialect dialect, int readSize, int rowMax) {
        this.in = in;
        this.dialect = dialect;
        this.delimiter = dialect.separator();
        this.quotes = !dialect.escapes();
        this.buffer = new byte[readSize];
        this.rowMax = rowMax;
    }

    /** Reads the next row; false at the end of the input. */
    boolean next() throws IOException {
        for (; ; ) {
            line += breaks;
            breaks = 0;
            begin = after;
            int found = scan();
            while (found == MORE) {
                found = refill() ? scan() : tooLong();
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

    /** The error in the row, with its place; null if there is none. A row with an error has no fields. */
    @Nullable
    String problem() {
        return problem;
    }

    /** Number of the row's fields. */
    int count() {
        return count;
    }

    /** Adds empty fields at the end of the row. */
    void pad(int width) {
        while (count < width) {
            add(after, after, false);
        }
    }

    /** Whether this field and all after it have only blanks and tabs. */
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

    /** Contains the fields until the next row is read: field i is {@code [start(i), end(i))}. */
    byte[] array() {
        return buffer;
    }

    int start(int field) {
        return starts[field];
    }

    int end(int field) {
        return ends[field];
    }

    /** The text of a field; null if it is not valid UTF-8. */
    @Nullable
    String text(int field) {
        return Utf8.isValid(buffer, starts[field], ends[field])
                ? new String(buffer, starts[field], ends[field] - starts[field], StandardCharsets.UTF_8)
                : null;
    }

    /** Number of the row's first line, from 1. */
    long line() {
        return line;
    }

    /** Number of the row's last line. */
    long lastLine() {
        return line + Math.max(0, breaks - 1);
    }

    /** How many bytes of the input end with this row. */
    long offset() {
        return base + after;
    }

    /** How many lines of the input end in these bytes. */
    long linesEnded() {
        return line - 1 + breaks;
    }

    /**
     * Continues after a row.
     *
     * @param offset bytes of the input to skip, counted from its beginning; not before the current row
     * @param lines how many lines end in these bytes
     */
    void skipTo(long offset, long lines) throws IOException {
        while (base + end < offset && !ended) {
            base += end;
            begin = 0;
            end = 0;
            refill();
        }
        after = (int) Math.min(end, offset - base);
        lineFeeds = after > 0 && buffer[after - 1] == '\n';
        begin = after;
        line = lines + 1;
        breaks = 0;
    }

    @Override
    public void close() throws IOException {
        in.close();
    }

    /** Reads more of the row; false if the row is too long. */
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

    /** Finds the fields and the end of the row that begins at {@link #begin}. */
    private int scan() {
        count = 0;
        breaks = 0;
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
            int stop = quotes && at < end && buffer[at] == '"' ? quoted(at) : plain(at);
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

    /** Ends the row at a line end of one or two characters. */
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
        if (alone && lineFeeds && problem == null && count > 1) {
            return afterReturn(stop);
        }
        lineFeeds |= !alone;
        breaks++;
        after++;
        return ROW;
    }

    /**
     * Decides whether a carriage return ends the row, or belongs to a cell that should be in quotes. In the second
     * case, no complete row follows.
     */
    private int afterReturn(int at) {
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
        breaks++;
        after++;
        if (stop == at + 1 || quoted || fields >= count) {
            return ROW;
        }
        problem = place(at)
                + "found a carriage return without a complete row after it; a cell with a carriage return needs quotes";
        return endRow(stop);
    }

    /** Whether this byte ends a line. If a line ends with two bytes, the second one does. */
    private boolean isLineEnd(int at) {
        return buffer[at] == '\n' || buffer[at] == '\r' && quotes && at + 1 < end && buffer[at + 1] != '\n';
    }

    /** Adds the field without quotes that begins at an index. Returns its end, or -1 if more input is needed. */
    private int plain(int start) {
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

    /** As {@link #plain}, but for a field in quotes. */
    private int quoted(int start) {
        byte[] bytes = buffer;
        boolean doubled = false;
        int at = start + 1;
        for (; ; at++) {
            if (at == end) {
                return ended ? neverClosed(start) : -1;
            }
            if (bytes[at] == '\n' || bytes[at] == '\r') {
                if (at + 1 == end && !ended) {
                    return -1;
                }
                breaks += isLineEnd(at) ? 1 : 0;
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
        return bytes[at] == delimiter || bytes[at] == '\n' || bytes[at] == '\r' ? at : afterQuote(at);
    }

    private int neverClosed(int quote) {
        long last = line + breaks - (isLineEnd(end - 1) ? 1 : 0);
        problem = place(quote)
                + "the quoted field that begins here is not closed: expected \", found the end of the input"
                + (last > line ? "; everything up to line " + last + " is left out" : "");
        return end;
    }

    private int afterQuote(int at) {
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
        problem = place(at) + "expected " + dialect.separatorName()
                + " or the end of the line after a closing quote, found '" + found + "'"
                + (breaks > 0 ? "; lines " + line + " to " + (line + breaks) + " are left out" : "");
        return stop;
    }

    /** Skips the row up to the end of the line in which the buffer ends. */
    private int tooLong() throws IOException {
        breaks = 0;
        for (int i = begin; i < end; i++) {
            breaks += isLineEnd(i) ? 1 : 0;
        }
        problem = "the row that begins here is longer than " + Sizes.format(rowMax) + ": is a quote not closed?"
                + (breaks > 0 ? " Lines " + line + " to " + (line + breaks) + " are left out" : "");
        for (; ; ) {
            base += end;
            begin = 0;
            end = 0;
            after = 0;
            refill();
            for (int i = 0; i < end; i++) {
                if (isLineEnd(i)) {
                    breaks++;
                    after = i + 1;
                    return ROW;
                }
            }
            if (ended) {
                return ROW;
            }
        }
    }

    /** A place for a message: the column in characters, and the line if it is not the first of the row. */
    private String place(int at) {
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

    /** Replaces quotes and escapes in place, because the result is never longer. */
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
                int meant = unescaped(buffer[i + 1]);
                i += meant < 0 ? 0 : 1;
                b = meant < 0 ? b : (byte) meant;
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
