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
 * Change "torn entry": cuts off an entry that was being written when the machine stopped. Nobody was told that it is
 * durable, but Ratis does not open a log that ends with it.
 *
 * <p>An entry is its length as a varint, its bytes, and a CRC32C of both. Zeros follow the last one. If a valid entry
 * follows the bad one, the log is damaged, and nothing is cut.
 */
final class TornEntry {
    private static final Logger LOG = LoggerFactory.getLogger(TornEntry.class);

    /** First byte of every entry: the tag of its term. */
    private static final byte TERM_TAG = 0x08;

    private static final int VARINT_MAX = 5;

    private TornEntry() {}

    /**
     * Cuts a segment that is being written, and keeps a copy of it as it was.
     *
     * @param directory for the copy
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

    /** How many bytes the entry at an offset takes, or 0 if there is no valid one. */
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
