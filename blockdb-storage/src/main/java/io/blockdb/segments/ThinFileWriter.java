package io.blockdb.segments;

import static io.blockdb.segments.ThinFormat.PAGE;

import io.blockdb.io.ReadableFile;
import io.blockdb.io.WritableFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Writes a segment as a thin file ({@link ThinFormat}), which omits long runs of zeros and so reclaims the space of
 * erased values.
 */
public final class ThinFileWriter {
    private ThinFileWriter() {}

    /**
     * Writes the first {@code size} bytes of a segment as a thin file, and returns that file's length in bytes. Does
     * not sync.
     *
     * @param out the target file, or null to only compute the length
     * @param progress receives each increment of bytes read
     */
    public static long write(ReadableFile from, long size, @Nullable WritableFile out, LongConsumer progress)
            throws IOException {
        ByteBuffer front = ByteBuffer.allocate(ThinFormat.TABLE_AT + ThinFormat.tableLength(size));
        long position = front.position(ThinFormat.TABLE_AT).capacity();
        for (long offset = 0; offset < size; offset += PAGE) {
            byte[] page = ThinFormat.encodePage((int) (offset / PAGE), ThinFormat.readPadded(from, offset, PAGE));
            if (out != null) {
                out.write(position, page, 0, page.length);
            }
            front.putLong(position);
            position += page.length;
            progress.accept(Math.min(PAGE, size - offset));
        }
        if (out != null) {
            byte[] header = ThinFormat.header(size, position);
            out.write(0, front.rewind().put(header).put(header).array(), 0, front.capacity());
        }
        return position;
    }
}
