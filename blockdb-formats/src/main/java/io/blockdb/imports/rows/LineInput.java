package io.blockdb.imports.rows;

import io.blockdb.base.Utf8;
import io.blockdb.imports.json.JsonInput;
import io.blockdb.text.Sizes;
import io.blockdb.text.UsageException;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Splits a UTF-8 stream into lines at each LF, in memory bounded by the maximum line length. It skips a byte-order mark
 * before the first line. A CR before the LF remains part of the line's text.
 *
 * <p>Not thread-safe.
 */
public final class LineInput implements Closeable {
    /** The maximum length of a line, in bytes. */
    public static final int LINE_MAX = JsonInput.LINE_MAX;

    private static final int READ_SIZE = 64 << 10;

    private final InputStream in;
    private final byte[] chunk = new byte[READ_SIZE];
    private int position;
    private int end;
    private byte[] line = new byte[1 << 10];
    private int length;
    private boolean tooLong;
    private long number;

    public LineInput(InputStream in) {
        this.in = in;
    }

    /** Advances to the next line. Returns false at the end of the input. */
    public boolean next() throws IOException {
        length = 0;
        tooLong = false;
        while (fill()) {
            int stop = position;
            while (stop < end && chunk[stop] != '\n') {
                stop++;
            }
            append(stop);
            if (stop < end) {
                position = stop + 1;
                number++;
                return true;
            }
            position = end;
        }
        if (length == 0 && !tooLong) {
            return false;
        }
        number++;
        return true;
    }

    /** Returns the 1-based number of the current line. */
    public long number() {
        return number;
    }

    /**
     * Returns the text of the current line.
     *
     * @throws UsageException if the line is too long, or not valid UTF-8
     */
    public String text() {
        if (tooLong) {
            throw new UsageException("the line is longer than " + Sizes.format(LINE_MAX));
        }
        int begin = begin();
        @Nullable String text = Utf8.decode(line, begin, length - begin);
        if (text == null) {
            throw new UsageException("the line is not valid UTF-8");
        }
        return text;
    }

    /**
     * Returns the index at which the current line's text starts: 3 if the first line has a byte-order mark, and
     * otherwise 0.
     */
    private int begin() {
        return number == 1
                        && length >= 3
                        && (line[0] & 0xff) == 0xef
                        && (line[1] & 0xff) == 0xbb
                        && (line[2] & 0xff) == 0xbf
                ? 3
                : 0;
    }

    @Override
    public void close() throws IOException {
        in.close();
    }

    private boolean fill() throws IOException {
        if (position < end) {
            return true;
        }
        position = 0;
        end = Math.max(0, in.read(chunk, 0, chunk.length));
        return end > 0;
    }

    /**
     * Appends {@code chunk[position, stop)} to the current line. If the line would exceed the maximum length, it is
     * marked as too long and its content is discarded.
     */
    private void append(int stop) {
        int count = stop - position;
        if (tooLong || length + count > LINE_MAX) {
            tooLong = true;
            length = 0;
            return;
        }
        if (length + count > line.length) {
            line = Arrays.copyOf(line, Math.min(LINE_MAX, Math.max(2 * line.length, length + count)));
        }
        System.arraycopy(chunk, position, line, length, count);
        length += count;
    }
}
