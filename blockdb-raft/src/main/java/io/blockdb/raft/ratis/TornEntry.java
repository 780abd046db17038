package io.blockdb.raft.ratis;

import io.blockdb.raft.log.LogCopies;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.zip.CRC32C;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLogFormat;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ratis patch "torn entry": truncates a torn write at the end of a Raft log segment. The entry was never acknowledged
 * as durable, but Ratis does not open a log that ends with it.
 *
 * <p>An entry consists of its length as a varint, its bytes, and a CRC32C of both. Zeros follow the last entry. If a
 * valid entry follows the invalid one, the log is corrupt, and nothing is truncated.
 */
final class TornEntry {
    private static final Logger LOG = LoggerFactory.getLogger(TornEntry.class);

    /** The first byte of every serialised entry: the protobuf tag of its term field. */
    private static final byte TERM_TAG = 0x08;

    private static final int VARINT_MAX = 5;

    private TornEntry() {}

    /**
     * Truncates an open segment if it ends with a torn write, after copying the original file.
     *
     * @param directory where the copy is stored
     */
    static void cut(Path segment, Path directory) throws IOException {
        byte[] bytes = Files.readAllBytes(segment);
        int end = Math.min(SegmentedRaftLogFormat.getHeaderLength(), bytes.length);
        for (int length; (length = entryLength(bytes, end)) > 0; ) {
            end += length;
        }
        if (isZero(bytes, end) || hasEntry(bytes, end + 1)) {
            return;
        }
        Path copy = LogCopies.keepTorn(directory, segment, bytes);
        try (FileChannel file = FileChannel.open(segment, StandardOpenOption.WRITE)) {
            file.truncate(end);
            file.force(true);
        }
        LOG.warn(
                "{} ended with an entry that was not written to its end; it was cut off at byte {}, and {} has the file"
                        + " as it was",
                segment,
                end,
                copy);
    }

    /**
     * Returns the length in bytes of the entry at an offset, including its framing, or 0 if no valid entry starts
     * there.
     */
    private static int entryLength(byte[] bytes, int offset) {
        int content = 0;
        int at = offset;
        for (int shift = 0; ; shift += 7) {
            if (at >= bytes.length || at - offset >= VARINT_MAX) {
                return 0;
            }
            byte next = bytes[at++];
            content |= (next & 0x7f) << shift;
            if (next >= 0) {
                break;
            }
        }
        if (content <= 0 || content > bytes.length - at - Integer.BYTES || bytes[at] != TERM_TAG) {
            return 0;
        }
        int length = at - offset + content;
        CRC32C checksum = new CRC32C();
        checksum.update(bytes, offset, length);
        int expected = ByteBuffer.wrap(bytes).getInt(offset + length);
        return (int) checksum.getValue() == expected ? length + Integer.BYTES : 0;
    }

    private static boolean isZero(byte[] bytes, int from) {
        for (int offset = from; offset < bytes.length; offset++) {
            if (bytes[offset] != 0) {
                return false;
            }
        }
        return true;
    }

    private static boolean hasEntry(byte[] bytes, int from) {
        for (int offset = from; offset < bytes.length; offset++) {
            if (entryLength(bytes, offset) > 0) {
                return true;
            }
        }
        return false;
    }
}
