package io.blockdb.segments;

import io.blockdb.io.ReadableFile;
import io.blockdb.io.WritableFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Reads a <i>thin file</i>, a sparse encoding of a segment that omits the long runs of zeros left by erased values. The
 * file has two copies of its header, the 8-byte position of each page, and the pages. A page represents 32 KiB of the
 * segment. It stores only the ranges that it lists as <i>runs</i>, and all other bytes are zero. All numbers are
 * big-endian.
 *
 * <pre>
 * header, 96 bytes                        page
 *   0  8  magic "BLOCKDBL"                  0  4  CRC32C of bytes 4 to the end of the list, xor the page's number
 *   8  4  CRC32C of bytes 12 to 95          4  2  number of runs
 *  12  4  format version, 3                 6  .  for each run: start and length, 2 bytes each
 *  16  4  magic "THIN"                      .  .  the bytes of the runs
 *  20  8  length of the segment
 *  28  8  length of this file
 *  36 60  zeros
 * </pre>
 *
 * <p>The segment's own checksums cover the bytes of the runs. A page whose position or run list is corrupt reads as
 * {@code ff} bytes, so the same checksums detect that, and the other pages stay readable.
 *
 * <p>Threading: thread-safe if the underlying file is.
 */
final class ThinFormat implements SegmentLayout {
    static final int PAGE = 32 << 10;
    static final int HEADER_LENGTH = 96;
    static final int TABLE_AT = 2 * HEADER_LENGTH;
    static final int VERSION_AT = 12;

    /**
     * The first eight bytes of a segment file in any format, "BLOCKDBL". Part of the file format, so it must never
     * change.
     */
    static final long MAGIC = 0x424c4f434b44424cL;

    private static final int THIN_MAGIC = 0x5448494e;
    private static final int VERSION = 3;
    private static final int GAP_MIN = 64;
    private static final int LIST_AT = 6;
    private static final int LIST_END_MAX = LIST_AT + 4 * (PAGE / GAP_MIN + 1);

    private final ReadableFile file;
    private final long size;
    private final long fileSize;
    private final boolean headersAgree;
    private final ByteBuffer table;

    /**
     * A stored range of the segment: {@code length} bytes from segment offset {@code offset}, which the file has at
     * {@code position}.
     */
    record Run(long offset, long position, int length) {}

    private ThinFormat(ReadableFile file, long size, long fileSize, boolean headersAgree) throws IOException {
        this.file = file;
        this.size = size;
        this.fileSize = fileSize;
        this.headersAgree = headersAgree;
        this.table = readPadded(file, TABLE_AT, tableLength(size));
    }

    /** Reads a thin file's header and page table. Returns null if neither header copy is that of a thin file. */
    static @Nullable ThinFormat of(ReadableFile file) throws IOException {
        ByteBuffer both = readPadded(file, 0, TABLE_AT);
        ByteBuffer first = both.slice(0, HEADER_LENGTH);
        ByteBuffer second = both.slice(HEADER_LENGTH, HEADER_LENGTH);
        for (ByteBuffer found : List.of(first, second)) {
            long size = found.getLong(20);
            long fileSize = found.getLong(28);
            if (found.equals(ByteBuffer.wrap(header(size, fileSize))) && size > 0 && size / PAGE < file.size()) {
                return new ThinFormat(file, size, fileSize, first.equals(second));
            }
        }
        return null;
    }

    /**
     * Reads {@code length} bytes from {@code position} into a new buffer. Bytes beyond the end of the file read as
     * zeros.
     */
    static ByteBuffer readPadded(ReadableFile file, long position, int length) throws IOException {
        byte[] bytes = new byte[length];
        file.read(position, bytes, 0, length);
        return ByteBuffer.wrap(bytes);
    }

    static int tableLength(long size) {
        return Math.toIntExact((size + PAGE - 1) / PAGE * Long.BYTES);
    }

    static byte[] header(long size, long fileSize) {
        ByteBuffer header = ByteBuffer.allocate(HEADER_LENGTH);
        header.putLong(MAGIC)
                .putInt(0)
                .putInt(VERSION)
                .putInt(THIN_MAGIC)
                .putLong(size)
                .putLong(fileSize);
        return header.putInt(8, crc(header, VERSION_AT, HEADER_LENGTH)).array();
    }

    /**
     * Encodes one page as its list of runs, followed by their bytes. Runs consist of whole 8-byte words. So the word
     * that holds a value frame's state and lengths is always stored, and a later erasure can overwrite it in place.
     */
    static byte[] encodePage(int number, ByteBuffer page) {
        ByteBuffer encoded = ByteBuffer.allocate(LIST_END_MAX + PAGE).position(LIST_AT);
        for (int start = 0; start < PAGE; start += Long.BYTES) {
            if (page.getLong(start) != 0) {
                int end = start;
                for (int at = start; at < PAGE && at - end < GAP_MIN; at += Long.BYTES) {
                    end = page.getLong(at) == 0 ? end : at + Long.BYTES;
                }
                encoded.putChar((char) start).putChar((char) (end - start));
                start = end;
            }
        }
        int listEnd = encoded.position();
        encoded.putChar(4, (char) ((listEnd - LIST_AT) / 4)).putInt(0, crc(encoded, 4, listEnd) ^ number);
        for (int at = LIST_AT; at < listEnd; at += 4) {
            encoded.put(page.slice(encoded.getChar(at), encoded.getChar(at + 2)));
        }
        return Arrays.copyOf(encoded.array(), encoded.position());
    }

    static int crc(ByteBuffer bytes, int from, int to) {
        CRC32C crc = new CRC32C();
        crc.update(bytes.slice(from, to - from));
        return (int) crc.getValue();
    }

    /**
     * Returns the length of the original segment, plus any stray bytes that were appended to the file, so that
     * verification notices them.
     */
    @Override
    public long size() throws IOException {
        return size + Math.max(0, file.size() - fileSize);
    }

    @Override
    public long fileSize() {
        return fileSize;
    }

    /**
     * Returns the stored runs within the segment range from {@code from} to {@code to} (exclusive), which must lie in
     * one page. Returns null if the page's position or run list is corrupt.
     */
    @Nullable
    List<Run> runs(long from, long to) throws IOException {
        int number = (int) (from / PAGE);
        long position = table.getLong(number * Long.BYTES);
        if (position < 0 || position > fileSize) {
            return null;
        }
        ByteBuffer list = readPadded(file, position, LIST_END_MAX);
        int listEnd = LIST_AT + 4 * list.getChar(4);
        if (listEnd > LIST_END_MAX || list.getInt(0) != (crc(list, 4, listEnd) ^ number)) {
            return null;
        }
        List<Run> runs = new ArrayList<>();
        position += listEnd;
        long before = 0;
        for (int at = LIST_AT; at < listEnd; at += 4) {
            long start = (long) number * PAGE + list.getChar(at);
            long end = start + list.getChar(at + 2);
            long first = Math.max(from, start);
            if (start < before) {
                return null;
            } else if (first < Math.min(to, end)) {
                runs.add(new Run(first, position + first - start, (int) (Math.min(to, end) - first)));
            }
            position += end - start;
            before = end;
        }
        return runs;
    }

    static long nextPage(long offset) {
        return (offset / PAGE + 1) * PAGE;
    }

    @Override
    public int read(long offset, byte[] target, int at, int least, int most) throws IOException {
        long end = Math.max(offset, Math.min(size, offset + most));
        for (long from = offset; from < end; from = nextPage(from)) {
            int count = (int) (Math.min(end, nextPage(from)) - from);
            int into = at + (int) (from - offset);
            List<Run> runs = runs(from, from + count);
            Arrays.fill(target, into, into + count, runs == null ? UNKNOWN : 0);
            if (runs != null && !runs.isEmpty()) {
                long first = runs.get(0).position;
                byte[] stored = new byte[runs.stream().mapToInt(Run::length).sum()];
                Arrays.fill(stored, file.read(first, stored, 0, stored.length), stored.length, UNKNOWN);
                for (Run run : runs) {
                    System.arraycopy(
                            stored, (int) (run.position - first), target, at + (int) (run.offset - offset), run.length);
                }
            }
        }
        if (!headersAgree && offset == 0 && end > 0) {
            target[at] = UNKNOWN;
        }
        return (int) (end - offset);
    }

    @Override
    public void overwrite(WritableFile out, long offset, byte[] erased) throws IOException {
        long end = offset + erased.length;
        for (long from = offset; from < end; from = nextPage(from)) {
            List<Run> runs = runs(from, Math.min(end, nextPage(from)));
            for (Run run : runs == null ? List.<Run>of() : runs) {
                out.write(run.position, erased, (int) (run.offset - offset), run.length);
            }
        }
    }

    @Override
    public boolean isDamaged() throws IOException {
        for (long from = 0; from < size; from += PAGE) {
            if (runs(from, from) == null) {
                return true;
            }
        }
        return !headersAgree || file.size() != fileSize;
    }
}
