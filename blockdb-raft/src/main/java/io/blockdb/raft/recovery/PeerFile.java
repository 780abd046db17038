package io.blockdb.raft.recovery;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.db.format.DataDirectory;
import io.blockdb.io.Environment;
import io.blockdb.io.FileSystem;
import io.blockdb.raft.calls.Voter;
import io.blockdb.raft.log.DurableFile;
import io.blockdb.raft.log.LogFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import org.apache.ratis.protocol.RaftPeerId;
import org.jspecify.annotations.Nullable;

/**
 * The file {@code raft/PEER}: a member's id in Raft, and the address that the others know it by, a line each. It marks
 * a data directory as that of a member, to which nothing but the cluster may write.
 *
 * @param peerId the member's name, a tilde and a random part
 * @param raftAddress host and port; empty if the file does not have them
 */
public record PeerFile(String peerId, String raftAddress) {
    /** A member with a new id. */
    public static PeerFile generate(String nodeId, String raftAddress, Environment environment) {
        byte[] random = new byte[Integer.BYTES];
        environment.randomness().fill(random);
        return new PeerFile(nodeId + "~" + HexFormat.of().formatHex(random), raftAddress);
    }

    /**
     * Reads the file of a data directory. Returns null if no member has used the directory.
     *
     * @throws IOException if the file is damaged
     */
    public static @Nullable PeerFile read(FileSystem disk, Path dataDirectory) throws IOException {
        Path file = path(dataDirectory);
        if (!disk.exists(file)) {
            return null;
        }
        List<String> lines = DurableFile.read(disk, file).lines().toList();
        String id = lines.isEmpty() ? "" : lines.get(0).strip();
        if (!id.contains("~")) {
            throw LogFiles.unusable(
                    DataDirectory.raftIn(dataDirectory),
                    new IOException(file + " does not begin with this member's id"));
        }
        return new PeerFile(id, lines.size() < 2 ? "" : lines.get(1).strip());
    }

    public static Path path(Path dataDirectory) {
        return DataDirectory.memberMarkIn(dataDirectory);
    }

    public void write(FileSystem disk, Path dataDirectory) throws IOException {
        DurableFile.replace(disk, path(dataDirectory), (peerId + "\n" + raftAddress + "\n").getBytes(UTF_8));
    }

    /** The member's name. */
    public String nodeId() {
        return Voter.nameOf(RaftPeerId.valueOf(peerId));
    }
}
