package io.blockdb.io;

import java.io.IOException;
import java.util.function.LongConsumer;

/** A source of bytes that can be read at any offset, such as an open file or a segment. */
@FunctionalInterface
public interface RandomAccessBytes {
    /**
     * Reads {@code length} bytes from {@code offset} into {@code target} at {@code at}. Returns the number of bytes
     * read, which is smaller only at the end of the data.
     */
    int read(long offset, byte[] target, int at, int length) throws IOException;

    /**
     * Copies the bytes from {@code start} to {@code end} (exclusive) to the same offsets of a file.
     *
     * @param progress receives each increment of copied bytes
     * @return the offset at which the copy ended: {@code end}, or less if the source is shorter
     */
    static long copy(RandomAccessBytes from, long start, long end, WritableFile to, LongConsumer progress)
            throws IOException {
        byte[] bytes = new byte[(int) Math.max(1, Math.min(1 << 20, end - start))];
        long at = start;
        while (at < end) {
            int length = from.read(at, bytes, 0, (int) Math.min(bytes.length, end - at));
            if (length <= 0) {
                break;
            }
            to.write(at, bytes, 0, length);
            at += length;
            progress.accept(length);
        }
        return at;
    }
}
