package io.blockdb.imports.json;

import io.blockdb.base.Utf8;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * Splits a text into JSON objects, in memory bounded by the longest object allowed. It recognizes whether there is one
 * object per line, objects over several lines, or an array of objects. Text that is not an object is returned up to the
 * end of its line.
 *
 * <p>If there is one object per line, a truncated line does not affect the next ones.
 *
 * <p>Threading: one thread at a time.
 */
public final class JsonInput implements Closeable {
    /** Longer than any operation: a value of 4 MiB, each byte written as an escape of six characters. */
    public static final int LINE_MAX = 26 << 20;

    private static final int READ_SIZE = 256 << 10;

    /** Begins each text in a JSON text sequence (RFC 7464). */
    private static final byte RECORD_SEPARATOR = 0x1e;

    private final InputStream in;
    private final int lineMax;
    private byte[] buffer;
    /** Offset in the input of {@code buffer[0]}. */
    private long base;
    /** The object is {@code buffer[begin, begin + length)}; the buffer is filled up to {@code end}. */
    private int begin;

    private int length;
    private int end;
    private boolean ended;
    /** Bytes of the line end after the object. */
    private int trailing;

    /** Lines that end before the object. */
    private long linesBefore;

    /** Lines that end in the object or directly after it. */
    private int breaks;

    private boolean array;
    /** Whether reading continues in the middle of the input, and so perhaps in an array. */
    private boolean resumed;
    /** Whether objects span several lines. */
    private boolean spread;

    private boolean tooLong;

    /** Reads a stream. */
    public JsonInput(InputStream in) {
        this.in = in;
        this.lineMax = LINE_MAX;
        this.buffer = new byte[READ_SIZE];
    }

    /**
     * Reads the valid JSON {@code text[from, to)} in place, with objects of any length. Offsets are indexes of the
     * array.
     */
    public JsonInput(byte[] text, int from, int to) {
        this.in = InputStream.nullInputStream();
        this.lineMax = Integer.MAX_VALUE;
        this.buffer = text;
        this.begin = from;
        this.end = to;
        this.ended = true;
        this.spread = true;
    }

    /** Reads the next object; false at the end of the input. */
    public boolean next() throws IOException {
        begin += length + trailing;
        linesBefore += breaks;
        length = 0;
        trailing = 0;
        breaks = 0;
        tooLong = false;
        if (!skipBetween()) {
            return false;
        }
        if (buffer[begin] == '{' || array) {
            value();
        } else {
            restOfLine();
        }
        return true;
    }

    /** Number of the object's first line, from 1. */
    public long line() {
        return linesBefore + 1;
    }

    /** Offset of the object in the input. */
    public long start() {
        return base + begin;
    }

    /** The bytes of the object, without its line end. */
    public int length() {
        return length;
    }

    /** How many bytes of the input end with the object and its line end. */
    public long offset() {
        return base + begin + length + trailing;
    }

    /** How many lines of the input end in these bytes. */
    public long linesEnded() {
        return linesBefore + breaks;
    }

    /** Whether objects are in an array or span several lines. Then nothing after a damaged object can be read. */
    public boolean isDocument() {
        return array || spread;
    }

    /**
     * The text of the object. If it spans several lines, they are joined.
     *
     * @throws InputException if the object is too long, or not valid UTF-8
     */
    public String text() {
        if (tooLong) {
            throw new InputException("the line is longer than " + (LINE_MAX >> 20) + " MB");
        }
        if (!Utf8.isValid(buffer, begin, begin + length)) {
            throw new InputException("the line is not valid UTF-8");
        }
        String text = new String(buffer, begin, length, StandardCharsets.UTF_8);
        return text.indexOf('\n') < 0 && text.indexOf('\r') < 0 ? text : onOneLine(text);
    }

    private static String onOneLine(String text) {
        StringBuilder line = new StringBuilder(text.length());
        boolean quoted = false;
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if (quoted || c != ' ' && c != '\t' && c != '\n' && c != '\r') {
                line.append(c);
            }
            if (c == '"') {
                quoted = !quoted;
            } else if (c == '\\' && i + 1 < text.length()) {
                line.append(text.charAt(++i));
            }
        }
        return line.toString();
    }

    /**
     * Continues after an object. Called before anything is read.
     *
     * @param offset bytes of the input to skip
     * @param lines how many lines end in these bytes
     */
    public void skipTo(long offset, long lines) throws IOException {
        in.skipNBytes(offset);
        base = offset;
        linesBefore = lines;
        resumed = offset > 0;
    }

    @Override
    public void close() throws IOException {
        in.close();
    }

    /** Reads until {@code buffer[begin + index]} is filled; false if the input ends before. */
    private boolean has(int index) throws IOException {
        while (begin + index >= end) {
            if (ended) {
                return false;
            }
            if (begin > 0) {
                System.arraycopy(buffer, begin, buffer, 0, end - begin);
                base += begin;
                end -= begin;
                begin = 0;
            } else if (end == buffer.length) {
                buffer = Arrays.copyOf(buffer, 2 * buffer.length);
            }
            int read = in.read(buffer, end, buffer.length - end);
            ended = read < 0;
            end += Math.max(0, read);
        }
        return true;
    }

    /** Whether the byte at an index ends a line. If a line ends with two bytes, the second one does. */
    private boolean isLineEnd(int index) throws IOException {
        byte b = buffer[begin + index];
        return b == '\n' || b == '\r' && !(has(index + 1) && buffer[begin + index + 1] == '\n');
    }

    private static boolean isBlank(byte b) {
        return b == ' ' || b == '\t' || b == '\n' || b == '\r';
    }

    /** Skips what is between two objects: white space, record separators, and the brackets and commas of an array. */
    private boolean skipBetween() throws IOException {
        while (has(0)) {
            byte b = buffer[begin];
            if (isBlank(b) || b == RECORD_SEPARATOR) {
                linesBefore += isLineEnd(0) ? 1 : 0;
            } else if (b == (byte) 0xef && has(2) && buffer[begin + 1] == (byte) 0xbb) {
                begin += 2; // a byte-order mark, at the beginning or between joined files
            } else {
                array |= resumed && (b == ',' || b == ']');
                resumed = false;
                if (b == '[' && !array) {
                    array = true;
                } else if (b == ']' && array) {
                    array = false;
                } else if (b != ',' || !array) {
                    return true;
                }
            }
            begin++;
        }
        return false;
    }

    /** Finds the end of a value: its last bracket, or in an array the next comma. */
    private void value() throws IOException {
        int depth = 0;
        boolean quoted = false;
        for (int i = 0; ; i++) {
            if (!has(i)) {
                length = i;
                return;
            }
            byte b = buffer[begin + i];
            if (b == '\n' || b == '\r') {
                if (isLineEnd(i) && endsHere(i, quoted)) {
                    length = i;
                    restOfLine();
                    return;
                }
                breaks += isLineEnd(i) ? 1 : 0;
            } else if (quoted) {
                if (b == '\\') {
                    i += has(i + 1) && buffer[begin + i + 1] >= ' ' ? 1 : 0;
                }
                quoted = b != '"';
            } else if (b == '"') {
                quoted = true;
            } else if (b == '{' || b == '[') {
                depth++;
            } else if (depth > 0 && (b == '}' || b == ']')) {
                depth--;
                if (depth == 0) {
                    length = i + 1;
                    afterValue();
                    return;
                }
            } else if (depth == 0 && (b == ',' || b == ']')) {
                length = i;
                return;
            }
            if (i > lineMax) {
                tooLong();
                return;
            }
        }
    }

    /**
     * Whether an object that is open at the end of a line is truncated there, and does not continue on the next line.
     */
    private boolean endsHere(int index, boolean quoted) throws IOException {
        if (quoted && isDocument()) {
            throw new IOException("line " + (linesBefore + breaks + 1)
                    + ": not valid JSON: a string is not closed at the end of the line");
        }
        if (isDocument()) {
            return false;
        }
        int next = index + 1;
        while (has(next) && isBlank(buffer[begin + next])) {
            next++;
        }
        // If there is one object per line, the next one begins without a blank before it.
        boolean atMargin = !has(next)
                || buffer[begin + next] == RECORD_SEPARATOR
                || buffer[begin + next] == '{' && isBlankLineEnd(buffer[begin + next - 1]);
        spread = !quoted && !atMargin;
        return !spread;
    }

    private static boolean isBlankLineEnd(byte b) {
        return b == '\n' || b == '\r';
    }

    /** Includes the line end. Other text on the line is the next object, or an error that is reported with this one. */
    private void afterValue() throws IOException {
        if (array) {
            return;
        }
        int at = length;
        while (has(at) && (buffer[begin + at] == ' ' || buffer[begin + at] == '\t')) {
            at++;
        }
        if (has(at) && buffer[begin + at] == '{') {
            return;
        }
        if (has(at) && !isBlank(buffer[begin + at])) {
            length = at;
        }
        restOfLine();
    }

    /** Extends the text to the end of the line, without the line end. */
    private void restOfLine() throws IOException {
        while (has(length) && buffer[begin + length] != '\n' && buffer[begin + length] != '\r') {
            length++;
            if (length > lineMax) {
                tooLong();
                return;
            }
        }
        if (has(length)) {
            trailing = !isLineEnd(length) ? 2 : 1;
            breaks++;
        }
    }

    /** Skips the line. */
    private void tooLong() throws IOException {
        if (isDocument()) {
            throw new IOException(
                    "line " + line() + ": the JSON object that begins here is longer than " + (LINE_MAX >> 20) + " MB");
        }
        tooLong = true;
        length = 0;
        while (has(0) && buffer[begin] != '\n' && buffer[begin] != '\r') {
            begin++;
        }
        restOfLine();
    }
}
