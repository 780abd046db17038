package io.blockdb.raft.membership;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.raft.calls.Voter;
import io.blockdb.raft.group.MemberInfo;
import io.blockdb.raft.group.PeerDirectory;
import io.blockdb.raft.group.ReplicationGroup;
import io.blockdb.raft.log.DurableFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.apache.ratis.protocol.RaftPeer;
import org.jspecify.annotations.Nullable;

/**
 * Records that a joining server replaces the member of its name. If an operator removes that member meanwhile, the server must
 * not join as a new one, also after a restart.
 *
 * <p>The first line of the file is the id of the group. The others are the addresses of its members, because the one that the
 * server was told to join may fail before the replacement ends.
 *
 * <p>Threading: any thread.
 */
final class ReplacementMark {
    static final String NAME = "REPLACING";

    private final Path file;
    private final Voter self;
    private final PeerDirectory peerDirectory;

    /** Empty without the file. */
    private volatile List<String> lines;

    ReplacementMark(Path directory, RaftPeer self, PeerDirectory peerDirectory) throws IOException {
        this.file = directory.resolve(NAME);
        this.self = Voter.of(self);
        this.peerDirectory = peerDirectory;
        this.lines = Files.exists(file) ? Files.readAllLines(file, UTF_8) : List.of();
    }

    /**
     * Sets the mark if the leader lists this server's name under an id that does not answer. Returns whether the mark is set.
     *
     * @throws IOException if the server at the address does not lead. Its list might have a member that was removed long ago
     */
    boolean update(String leaderAddress) throws IOException {
        MemberInfo leader = peerDirectory.infoAt(leaderAddress);
        if (leader == null || !leader.leads()) {
            throw new IOException(
                    "the leader at " + leaderAddress + (leader == null ? " does not answer" : " no longer leads"));
        }
        List<Voter> members = leader.details().voters();
        if (!isSetFor(leader.group()) && members.stream().anyMatch(this::isLostPredecessor)) {
            write(Stream.concat(
                            Stream.of(String.valueOf(leader.group())),
                            members.stream().map(Voter::raftAddress))
                    .toList());
        }
        return isSetFor(leader.group());
    }

    private boolean isSetFor(@Nullable UUID group) {
        return lines.indexOf(String.valueOf(group)) == 0;
    }

    private boolean isLostPredecessor(Voter member) {
        return member.nodeId().equals(self.nodeId())
                && !member.peerId().equals(self.peerId())
                && (member.raftAddress().equals(self.raftAddress())
                        || peerDirectory.fetchInfo(ReplicationGroup.peer(member.peerId(), member.raftAddress()))
                                == null);
    }

    private synchronized void write(List<String> content) throws IOException {
        DurableFile.replace(file, String.join("\n", content).getBytes(UTF_8));
        lines = content;
    }

    /** Raft addresses of the members when the mark was set; none without the mark. */
    List<String> addresses() {
        return lines.stream().skip(1).toList();
    }

    synchronized void clear() throws IOException {
        DurableFile.delete(file);
        lines = List.of();
    }
}
