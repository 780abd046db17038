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
 * The point up to which a member has applied its Raft log. Once stored, with the ledger synced up to that point, it
 * serves as Ratis's snapshot: Ratis replays the log from the next entry, and may purge the earlier ones.
 *
 * <p>The file {@code APPLIED} holds the group's id (16 bytes), the term, index and block count (8 bytes each), and a
 * CRC32C of these (4 bytes). It is replaced atomically.
 *
 * @param term the term of the last applied entry
 * @param index the log index of that entry
 * @param blocks the number of blocks in the ledger after that entry
 */
public record AppliedPoint(long term, long index, long blocks) {
    private static final String FILE_NAME = "APPLIED";
    private static final int GROUP_LENGTH = 16;
    private static final int LENGTH = GROUP_LENGTH + 3 * Long.BYTES + Integer.BYTES;

    /**
     * Reads the file {@code APPLIED} in a directory. Returns null if it does not exist or belongs to another Raft
     * group.
     */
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

    /** Atomically and durably replaces the file {@code APPLIED} in a directory. */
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

    /** Encodes the term, index and block count for a message to another member. */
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
