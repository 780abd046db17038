package io.blockdb.raft.group;

import io.blockdb.raft.calls.Voter;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.ratis.protocol.RaftPeer;
import org.jspecify.annotations.Nullable;

/**
 * The configuration of a Raft group: its voters and vacancies, as one log entry lists them.
 *
 * <p>A <i>vacancy</i> is a member between the two steps of its replacement: its old peer ID has been removed, and its
 * new one is not added yet. It counts in no Raft quorum. In all other respects it is a member that is down, so it keeps
 * its signing keys and its shards.
 *
 * <p>The vacancies must change atomically with the voters. They are therefore encoded in each voter's data stream
 * address. BlockDB uses no Ratis data streams, and older releases copy that field without reading it.
 *
 * @param voters the voting members
 * @param vacancies the members being replaced, each with its node ID, the address of its new server, and a placeholder
 *     peer ID
 */
public record GroupMembers(List<RaftPeer> voters, List<RaftPeer> vacancies) {
    /** Decodes the voters and vacancies from the peers of a Ratis configuration. */
    public static GroupMembers decode(Collection<RaftPeer> peers) {
        GroupMembers voters = new GroupMembers(List.copyOf(peers), List.of());
        List<RaftPeer> vacancies = peers.stream()
                .flatMap(peer ->
                        Objects.toString(peer.getDataStreamAddress(), "").lines())
                .map(line -> line.split(" ", 2))
                // Skip filled vacancies: a leader of an older release does not delete their lines.
                .filter(words -> voters.find(words[1]) == null)
                .map(words -> vacancy(words[1], words[0]))
                .distinct()
                .toList();
        return new GroupMembers(voters.voters, vacancies);
    }

    /** Returns the peers for a Ratis configuration, with the vacancies encoded in each voter's data stream address. */
    List<RaftPeer> encode() {
        String lines = vacancies.stream()
                .map(vacancy -> vacancy.getAddress() + " " + nameOf(vacancy))
                .collect(Collectors.joining("\n"));
        return voters.stream()
                .map(voter ->
                        RaftPeer.newBuilder(voter).setDataStreamAddress(lines).build())
                .toList();
    }

    private static RaftPeer vacancy(String nodeId, String raftAddress) {
        return ReplicationGroup.peer(nodeId + "~vacant", raftAddress);
    }

    private static String nameOf(RaftPeer member) {
        return Voter.nameOf(member.getId());
    }

    /** Returns the voters, followed by the vacancies. */
    public List<RaftPeer> all() {
        return Stream.concat(voters.stream(), vacancies.stream()).toList();
    }

    /** Returns the voter or vacancy with a node ID, or null if there is none. */
    public @Nullable RaftPeer find(String nodeId) {
        return all().stream()
                .filter(member -> nameOf(member).equals(nodeId))
                .findFirst()
                .orElse(null);
    }

    /** Returns a copy without the voter or vacancy that has this node ID. */
    public GroupMembers without(String nodeId) {
        return new GroupMembers(except(voters, nodeId), except(vacancies, nodeId));
    }

    /** Returns a copy with an additional voter, which replaces any vacancy with the same node ID. */
    public GroupMembers withVoter(RaftPeer voter) {
        return new GroupMembers(plus(voters, voter), except(vacancies, nameOf(voter)));
    }

    /** Returns a copy in which a voter has become a vacancy, whose new server is at {@code newAddress}. */
    public GroupMembers withVacancy(RaftPeer voter, String newAddress) {
        String nodeId = nameOf(voter);
        return new GroupMembers(except(voters, nodeId), plus(vacancies, vacancy(nodeId, newAddress)));
    }

    /** Returns how many peers are voters in exactly one of the two configurations. */
    long changedVoters(GroupMembers other) {
        long common = voters.stream().filter(other.voters::contains).count();
        return voters.size() + other.voters.size() - 2 * common;
    }

    private static List<RaftPeer> except(List<RaftPeer> members, String nodeId) {
        return members.stream().filter(member -> !nameOf(member).equals(nodeId)).toList();
    }

    private static List<RaftPeer> plus(List<RaftPeer> members, RaftPeer added) {
        return Stream.concat(members.stream(), Stream.of(added)).toList();
    }
}
