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
 * The file {@code raft/PEER}, which has a member's Raft peer ID and its Raft address, each on one line. Its presence
 * marks a data directory as a cluster member's, to which only the cluster may write.
 *
 * @param peerId the node ID, a tilde and a random suffix
 * @param raftAddress the host and port; empty if the file has no second line
 */
public record PeerFile(String peerId, String raftAddress) {
    /** Generates a new random peer ID for a node, without writing the file. */
    public static PeerFile generate(String nodeId, String raftAddress, Environment environment) {
        byte[] random = new byte[Integer.BYTES];
        environment.randomness().fill(random);
        return new PeerFile(nodeId + "~" + HexFormat.of().formatHex(random), raftAddress);
    }

    /**
     * Reads the peer file of a data directory. Returns null if there is none, because no member has used the directory.
     *
     * @throws IOException if the file is corrupt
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

    /** Returns the member's node ID, which is the peer ID without its random suffix. */
    public String nodeId() {
        return Voter.nameOf(RaftPeerId.valueOf(peerId));
    }
}
