package io.blockdb.raft.simulation;

import io.blockdb.raft.group.GroupMembers;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;

/** What must hold at each step. It sees all machines, and remembers what they may forget. */
final class Invariants {
    private final World world;
    private final Map<RaftGroupId, Entry> commits = new HashMap<>();

    /** They have served with their present log. */
    private final Set<Machine> served = new HashSet<>();

    /** They have entered a group in place of a member. */
    private final Set<Machine> replacing = new HashSet<>();

    /** They have entered a group, which has not committed a list with them since. */
    private final Map<Machine, RaftPeer> newcomers = new HashMap<>();

    /** They have left a group, and have not entered one since. */
    private final Set<Machine> removed = new HashSet<>();

    /** The operator has asked them to join, and they have not served since. */
    private final Set<Machine> invited = new HashSet<>();

    /** The group since the last recovery; null until it is formed. */
    private RaftGroupId cluster;

    private Ledger acknowledged = Ledger.EMPTY;

    Invariants(World world) {
        this.world = world;
    }

    static void require(boolean holds, String violation) {
        if (!holds) {
            throw new AssertionError(violation);
        }
    }

    // ---- No id votes again after it has lost its log

    void votes(ModelGroup voter, Entry.Members list) {
        require(list.logs().get(voter.server.self) == voter.log.number(), "an id votes after it has lost its log");
    }

    void committed(RaftGroupId group, Entry entry) {
        Entry before = commits.put(group, entry);
        require(before == null || entry.contains(before), "a group takes back what it has committed");
        newcomers.values().removeIf(entry.list()::has);
    }

    // ---- No two clusters form from the same founders

    void formed(Server founder) {
        world.trace(founder, "forms a group");
        require(cluster == null, "a second cluster forms without a recovery");
        require(founder.machine.ledger.contains(acknowledged), "a cluster forms without an acknowledged write");
        cluster = founder.group.id();
    }

    boolean isGivenUp(RaftGroupId group) {
        return group != null && !group.equals(cluster);
    }

    void giveUpCluster() {
        cluster = null;
    }

    // ---- Nothing is deleted that may be the only copy

    void acknowledged(Ledger ledger) {
        require(ledger.contains(acknowledged), "a leader lacks an acknowledged write");
        acknowledged = ledger;
    }

    /** What an operator learns from {@code cluster compare}. */
    boolean hasAllWrites(Machine machine) throws IOException {
        return machine.holds(acknowledged);
    }

    void check() throws IOException {
        require(isHeldBy(world.machines), "the only copy of an acknowledged write is deleted");
    }

    private boolean isHeldBy(List<Machine> machines) throws IOException {
        for (Machine machine : machines) {
            if (machine.ledger.contains(acknowledged)) {
                return true;
            }
        }
        for (Machine machine : machines) {
            if (machine.holds(acknowledged)) {
                return true;
            }
        }
        return false;
    }

    /** The operator has destroyed something. The product answers only for what is left. */
    void forgiveLosses() throws IOException {
        while (!isHeldBy(world.machines)) {
            acknowledged = acknowledged.withoutLast();
        }
    }

    /** The server deletes its log next. That of a shard would also delete its ledger. */
    void left(Server server) throws IOException {
        require(!isVoter(server), "a member gives up its log while the group counts on it");
        // 'cluster add' would cure this, but nobody has removed the server. Only a replacement can be called off.
        require(
                !server.self.equals(newcomers.get(server.machine)) || replaces(server),
                "a server takes itself for removed before it was added");
        removed.add(server.machine);
    }

    boolean isVoter(Server server) {
        Entry commit = commits.get(server.group.id());
        return commit != null && commit.list().has(server.self);
    }

    // ---- Only the operator undoes a removal

    void mayJoin(Machine machine) {
        invited.add(machine);
        replacing.remove(machine);
    }

    void entered(Server server) throws IOException {
        Machine machine = server.machine;
        world.trace(server, "enters the group");
        require(!removed.remove(machine) || invited.contains(machine), "a removed server enters without an invitation");
        newcomers.put(machine, server.self);
        served.remove(machine);
        replacing.remove(machine);
        if (replaces(server)) {
            replacing.add(machine);
        }
    }

    private static boolean replaces(Server server) throws IOException {
        return server.disk.exists(Machine.RAFT.resolve("REPLACING"));
    }

    void added(Server server, GroupMembers before) {
        Machine machine = server.machine;
        require(!served.contains(machine), "a removed member comes back by itself");
        require(!replacing.contains(machine) || before.find(machine.name) != null, "a replacement undoes a removal");
    }

    void serves(Server server) {
        served.add(server.machine);
        List.of(replacing, removed, invited).forEach(machines -> machines.remove(server.machine));
    }
}
