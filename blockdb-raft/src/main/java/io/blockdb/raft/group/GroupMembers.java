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
 * The members of a group, as one entry of its log lists them.
 *
 * <p>A <i>vacancy</i> is a member between the two steps of its replacement: its old id has gone, and its new one is not
 * added yet. It counts in no majority of Raft. In all other respects it is a member that is down, so it keeps its keys
 * and its shards.
 *
 * <p>The vacancies must change in the same entry as the voters. So each voter carries them as its address for data
 * streams. BlockDB has no such streams, and older releases copy that field without reading it.
 *
 * @param voters the members in Raft
 * @param vacancies each has a name, the address of its new server, and an id that no server has
 */
public record GroupMembers(List<RaftPeer> voters, List<RaftPeer> vacancies) {
    /** Reads the list of Ratis. */
    public static GroupMembers decode(Collection<RaftPeer> peers) {
        GroupMembers voters = new GroupMembers(List.copyOf(peers), List.of());
        List<RaftPeer> vacancies = peers.stream()
                .flatMap(peer ->
                        Objects.toString(peer.getDataStreamAddress(), "").lines())
                .map(line -> line.split(" ", 2))
                // A leader of an older release fills a vacancy without deleting its line.
                .filter(words -> voters.find(words[1]) == null)
                .map(words -> vacancy(words[1], words[0]))
                .distinct()
                .toList();
        return new GroupMembers(voters.voters, vacancies);
    }

    /** The list for Ratis. */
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

    /** The voters, and then the vacancies. */
    public List<RaftPeer> all() {
        return Stream.concat(voters.stream(), vacancies.stream()).toList();
    }

    /** The voter or the vacancy of a name, or null. */
    public @Nullable RaftPeer find(String nodeId) {
        return all().stream()
                .filter(member -> nameOf(member).equals(nodeId))
                .findFirst()
                .orElse(null);
    }

    /** This list without the member of a name. */
    public GroupMembers without(String nodeId) {
        return new GroupMembers(except(voters, nodeId), except(vacancies, nodeId));
    }

    /** This list with one more voter, which fills the vacancy of its name. */
    public GroupMembers withVoter(RaftPeer voter) {
        return new GroupMembers(plus(voters, voter), except(vacancies, nameOf(voter)));
    }

    /** This list with a vacancy in place of a voter. */
    public GroupMembers withVacancy(RaftPeer voter, String newAddress) {
        String nodeId = nameOf(voter);
        return new GroupMembers(except(voters, nodeId), plus(vacancies, vacancy(nodeId, newAddress)));
    }

    /** How many ids vote in only one of two lists. */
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
