package io.blockdb.raft.log;

import io.blockdb.base.CorruptionException;
import io.blockdb.io.FileSystem;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.zip.CRC32C;
import org.apache.ratis.protocol.RaftGroupId;
import org.jspecify.annotations.Nullable;

/**
 * How far a member has applied the log of its group, with the ledger synced that far. Ratis calls this a snapshot: it
 * replays the log from the next entry on, and may delete what comes before.
 *
 * <p>The file {@code APPLIED} holds the group's id (16 bytes), term, index and blocks (8 bytes each), and a CRC32C of
 * these (4 bytes). It is replaced as a whole.
 *
 * @param term term of the last entry that was applied
 * @param index its index in the log
 * @param blocks how many blocks the ledger has with it
 */
public record AppliedPoint(long term, long index, long blocks) {
    private static final String FILE_NAME = "APPLIED";
    private static final int GROUP_LENGTH = 16;
    private static final int LENGTH = GROUP_LENGTH + 3 * Long.BYTES + Integer.BYTES;

    /** The point in a directory, or null if there is none, or one of another group. */
    public static @Nullable AppliedPoint read(Path directory, RaftGroupId group) throws IOException {
        Path path = directory.resolve(FILE_NAME);
        if (!Files.exists(path)) {
            return null;
        }
        byte[] bytes = Files.readAllBytes(path);
        if (bytes.length != LENGTH || ByteBuffer.wrap(bytes).getInt(LENGTH - Integer.BYTES) != checksum(bytes)) {
            throw new CorruptionException(path.toString(), 0, bytes.length, "checksum mismatch");
        }
        ByteBuffer in = ByteBuffer.wrap(bytes);
        byte[] id = new byte[GROUP_LENGTH];
        in.get(id);
        return RaftGroupId.valueOf(org.apache.ratis.thirdparty.com.google.protobuf.ByteString.copyFrom(id))
                        .equals(group)
                ? new AppliedPoint(in.getLong(), in.getLong(), in.getLong())
                : null;
    }

    /** Replaces the file; safe against power failure when this returns. */
    public void write(Path directory, RaftGroupId group) throws IOException {
        byte[] bytes = new byte[LENGTH];
        ByteBuffer out = ByteBuffer.wrap(bytes)
                .put(group.toByteString().toByteArray())
                .putLong(term)
                .putLong(index)
                .putLong(blocks);
        out.putInt(checksum(bytes));
        DurableFile.replace(directory.resolve(FILE_NAME), bytes);
    }

    /** The three numbers, as members send them. */
    public byte[] encode() {
        return ByteBuffer.allocate(3 * Long.BYTES)
                .putLong(term)
                .putLong(index)
                .putLong(blocks)
                .array();
    }

    public static AppliedPoint decode(byte[] bytes) {
        ByteBuffer in = ByteBuffer.wrap(bytes);
        return new AppliedPoint(in.getLong(), in.getLong(), in.getLong());
    }

    public static void delete(FileSystem disk, Path directory) throws IOException {
        DurableFile.delete(disk, directory.resolve(FILE_NAME));
    }

    private static int checksum(byte[] bytes) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, 0, LENGTH - Integer.BYTES);
        return (int) crc.getValue();
    }
}
