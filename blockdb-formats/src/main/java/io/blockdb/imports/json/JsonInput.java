package io.blockdb.imports.json;

import io.blockdb.base.Utf8;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * Splits UTF-8 text into JSON objects without parsing them, in memory bounded by the maximum object length. It detects
 * whether the input has one object per line, objects that span lines, or an array of objects. Text that is not an
 * object is returned up to the end of its line.
 *
 * <p>With one object per line, a truncated line does not affect the following lines.
 *
 * <p>Not thread-safe.
 */
public final class JsonInput implements Closeable {
    /**
     * The maximum length of a line or JSON object, in bytes. It is enough for the largest operation: a 4 MiB value with
     * every byte written as a six-character escape.
     */
    public static final int LINE_MAX = 26 << 20;

    private static final int READ_SIZE = 256 << 10;

    /** The byte that precedes each JSON text in a JSON text sequence (RFC 7464). */
    private static final byte RECORD_SEPARATOR = 0x1e;

    private final InputStream in;
    private final int lineMax;
    private byte[] buffer;
    /** The byte offset in the input that corresponds to {@code buffer[0]}. */
    private long base;
    /**
     * The buffer index at which the current object starts. The object is {@code buffer[begin, begin + length)}, and the
     * buffer is filled up to {@code end}, exclusive.
     */
    private int begin;

    private int length;
    private int end;
    private boolean ended;
    /** The length in bytes of the line terminator consumed after the current object: 0, 1 or 2. */
    private int terminatorLength;

    /** The number of input lines that end before the current object. */
    private long linesBefore;

    /** The number of line terminators inside the current object or directly after it. */
    private int lineBreaks;

    private boolean inArray;
    /**
     * Whether reading has just resumed in the middle of the input, so that it is not yet known whether the objects are
     * elements of an array.
     */
    private boolean resumed;
    /** Whether the input has objects that span several lines. */
    private boolean multiLine;

    private boolean tooLong;

    /** Creates a splitter that reads from a stream, with objects of at most {@link #LINE_MAX} bytes. */
    public JsonInput(InputStream in) {
        this.in = in;
        this.lineMax = LINE_MAX;
        this.buffer = new byte[READ_SIZE];
    }

    /**
     * Creates a splitter that reads {@code text[from, to)} without copying it. The text must be valid JSON, and its
     * objects may have any length. Reported offsets are indexes into the array.
     */
    public JsonInput(byte[] text, int from, int to) {
        this.in = InputStream.nullInputStream();
        this.lineMax = Integer.MAX_VALUE;
        this.buffer = text;
        this.begin = from;
        this.end = to;
        this.ended = true;
        this.multiLine = true;
    }

    /** Advances to the next object. Returns false at the end of the input. */
    public boolean next() throws IOException {
        begin += length + terminatorLength;
        linesBefore += lineBreaks;
        length = 0;
        terminatorLength = 0;
        lineBreaks = 0;
        tooLong = false;
        if (!skipBetween()) {
            return false;
        }
        if (buffer[begin] == '{' || inArray) {
            scanValue();
        } else {
            restOfLine();
        }
        return true;
    }

    /** Returns the 1-based number of the line on which the current object starts. */
    public long line() {
        return linesBefore + 1;
    }

    /** Returns the byte offset in the input at which the current object starts. */
    public long start() {
        return base + begin;
    }

    /** Returns the length of the current object in bytes, excluding its line terminator. */
    public int length() {
        return length;
    }

    /** Returns the byte offset in the input just after the current object and its line terminator. */
    public long offset() {
        return base + begin + length + terminatorLength;
    }

    /** Returns the number of input lines that end at or before {@link #offset}. */
    public long linesEnded() {
        return linesBefore + lineBreaks;
    }

    /**
     * Returns whether the objects are in an array or span several lines. In such input, reading cannot recover after a
     * malformed object.
     */
    public boolean isDocument() {
        return inArray || multiLine;
    }

    /**
     * Returns the current object as a string. If the object spans several lines, the white space outside its strings is
     * removed, which puts it on one line.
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
     * Skips to a position that an earlier read of the same input has reported. Must be called before anything is read.
     *
     * @param offset the number of bytes to skip, as returned by {@link #offset}
     * @param lines the number of lines that end in those bytes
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

    /** Reads input until {@code buffer[begin + index]} is available. Returns false if the input ends first. */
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

    /** Returns whether {@code buffer[begin + index]} ends a line. In a CR LF pair, only the LF does. */
    private boolean isLineEnd(int index) throws IOException {
        byte b = buffer[begin + index];
        return b == '\n' || b == '\r' && !(has(index + 1) && buffer[begin + index + 1] == '\n');
    }

    private static boolean isBlank(byte b) {
        return b == ' ' || b == '\t' || b == '\n' || b == '\r';
    }

    /**
     * Skips the bytes between two objects: white space, record separators, byte-order marks, and the brackets and
     * commas of an enclosing array. Returns false at the end of the input.
     */
    private boolean skipBetween() throws IOException {
        while (has(0)) {
            byte b = buffer[begin];
            if (isBlank(b) || b == RECORD_SEPARATOR) {
                linesBefore += isLineEnd(0) ? 1 : 0;
            } else if (b == (byte) 0xef && has(2) && buffer[begin + 1] == (byte) 0xbb) {
                begin += 2; // a byte-order mark, which concatenated files may also have in the middle
            } else {
                inArray |= resumed && (b == ',' || b == ']');
                resumed = false;
                if (b == '[' && !inArray) {
                    inArray = true;
                } else if (b == ']' && inArray) {
                    inArray = false;
                } else if (b != ',' || !inArray) {
                    return true;
                }
            }
            begin++;
        }
        return false;
    }

    /**
     * Scans the JSON value at {@code begin}, and sets {@code length}. The value ends at its closing bracket or, if it
     * is a scalar in an array, before the next comma or bracket.
     */
    private void scanValue() throws IOException {
        int depth = 0;
        boolean quoted = false;
        for (int i = 0; ; i++) {
            if (!has(i)) {
                length = i;
                return;
            }
            byte b = buffer[begin + i];
            if (b == '\n' || b == '\r') {
                if (isLineEnd(i) && isTruncatedAt(i, quoted)) {
                    length = i;
                    restOfLine();
                    return;
                }
                lineBreaks += isLineEnd(i) ? 1 : 0;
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
                skipTooLong();
                return;
            }
        }
    }

    /**
     * Returns whether an object whose closing brace is still missing at a line break is truncated there, rather than
     * continued on the next line. If the object continues, the input is treated as multi-line from then on.
     */
    private boolean isTruncatedAt(int index, boolean quoted) throws IOException {
        if (quoted && isDocument()) {
            throw new IOException("line " + (linesBefore + lineBreaks + 1)
                    + ": not valid JSON: a string is not closed at the end of the line");
        }
        if (isDocument()) {
            return false;
        }
        int next = index + 1;
        while (has(next) && isBlank(buffer[begin + next])) {
            next++;
        }
        // With one object per line, the next object starts at the left margin. An indented brace is a nested object.
        boolean atMargin = !has(next)
                || buffer[begin + next] == RECORD_SEPARATOR
                || buffer[begin + next] == '{' && isBlankLineEnd(buffer[begin + next - 1]);
        multiLine = !quoted && !atMargin;
        return !multiLine;
    }

    private static boolean isBlankLineEnd(byte b) {
        return b == '\n' || b == '\r';
    }

    /**
     * Consumes the rest of the line after a complete object, unless the object is in an array or another object follows
     * on the same line. Any other trailing text becomes part of the current object, which then fails to parse.
     */
    private void afterValue() throws IOException {
        if (inArray) {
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

    /** Extends the current object to the end of its line, and counts the line terminator separately. */
    private void restOfLine() throws IOException {
        while (has(length) && buffer[begin + length] != '\n' && buffer[begin + length] != '\r') {
            length++;
            if (length > lineMax) {
                skipTooLong();
                return;
            }
        }
        if (has(length)) {
            terminatorLength = !isLineEnd(length) ? 2 : 1;
            lineBreaks++;
        }
    }

    /**
     * Handles an object that exceeds the maximum length, by skipping the rest of its line. Throws if the input is an
     * array or has multi-line objects, because reading cannot recover there.
     */
    private void skipTooLong() throws IOException {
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
