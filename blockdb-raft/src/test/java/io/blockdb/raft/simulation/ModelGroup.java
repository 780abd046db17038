package io.blockdb.raft.simulation;

import io.blockdb.raft.group.GroupMembers;
import io.blockdb.raft.group.LogState;
import io.blockdb.raft.group.ReplicationGroup;
import io.blockdb.raft.log.LogFiles;
import io.blockdb.raft.simulation.Entry.Members;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;

/**
 * A server's part of a group: Raft in which an election, or one round of appends, is a single event. {@code GroupContract} has
 * what it assumes of Ratis.
 */
final class ModelGroup extends ReplicationGroup {
    private static final int ROUNDS_FOR_A_CHANGE = 4;

    final Server server;
    ModelLog log;
    Entry committed;

    private final World world;
    private RaftGroupId id;
    private ModelGroup leader;
    private boolean hasTimer;

    /** The list of a founder, which is not on disk before its first election. */
    private Members initial = Members.NONE;

    ModelGroup(Server server) {
        super(0);
        this.server = server;
        this.world = server.world;
    }

    // ---- Starting and ending

    /** Takes part in the group whose log is on the disk. */
    void start() throws IOException {
        for (Path directory : LogFiles.all(server.disk, server.files.groups)) {
            Invariants.require(id == null, "a server has the logs of two groups");
            Invariants.require(ModelLog.isWhole(server.disk, directory), "Raft does not start with half a log");
            syncNames();
            begin(LogFiles.groupOf(directory), ModelLog.read(world, server.disk, directory));
        }
    }

    /** As {@code LogSegments.recover}. */
    private void syncNames() throws IOException {
        server.disk.createDirectories(server.files.groups);
        for (Path path = server.files.groups; path != null; path = path.getParent()) {
            server.disk.syncDirectory(path);
        }
    }

    private void begin(RaftGroupId group, ModelLog found) {
        id = group;
        log = found;
        committed = found.base();
        hasTimer = listsSelf();
    }

    private void create(RaftGroupId group, Entry base) throws IOException {
        Invariants.require(id == null, "a server enters a second group");
        syncNames();
        begin(group, new ModelLog(world.nextNumber(), 0, base, base));
        ModelLog.format(server.disk, directory());
        log.write(world, server.disk, directory());
    }

    private Path directory() {
        return server.files.groups.resolve(id.getUuid().toString());
    }

    @Override
    public void form(RaftPeer self, long generation) throws IOException {
        UUID uuid = new UUID((generation << 16) | 0x7000, world.nextNumber());
        create(RaftGroupId.valueOf(uuid), new Entry(null, 0, -1, Members.NONE, server.machine.ledger));
        initial = new Members(new GroupMembers(List.of(self), List.of()), List.of(), -1, Map.of(self, log.number()));
        world.invariants.formed(server);
        server.mayCrash();
    }

    @Override
    public synchronized void enter(RaftGroup group) throws IOException {
        create(group.getGroupId(), server.replica.recordedPoint);
        world.invariants.entered(server);
        server.mayCrash();
    }

    @Override
    public synchronized void leave() throws IOException {
        server.mayCrash();
        if (id != null) {
            world.invariants.left(server);
        }
        id = null;
        leader = null;
        initial = Members.NONE;
    }

    // ---- What this member knows

    Members list() {
        return id != null && log.last().list().index() > log.base().index()
                ? log.last().list()
                : initial;
    }

    @Override
    public RaftGroupId id() {
        return id;
    }

    @Override
    public Collection<RaftPeer> peers() {
        return list().voters();
    }

    @Override
    public boolean listsSelf() {
        return world.regression == Regression.WAITS_FOR_THE_TIMER || peers().contains(server.self);
    }

    @Override
    public GroupMembers members() {
        return list().members();
    }

    @Override
    public boolean isSelf(RaftPeer peer) {
        return peer.equals(server.self);
    }

    @Override
    public RaftPeer leader() {
        return leader != null && list().has(leader.server.self) ? leader.server.self : null;
    }

    @Override
    public boolean isElected() {
        return server.takesPart() && equals(leader);
    }

    @Override
    public boolean leads() {
        return isElected() && committed.term() == log.term();
    }

    @Override
    public boolean isChanging() {
        return !list().former().isEmpty();
    }

    @Override
    public boolean isLost(RaftPeer follower) {
        return reach(follower) == null;
    }

    @Override
    public LogState logState() {
        long commit = leads() ? committed.index() : LogState.NO_LEADER;
        return new LogState(server.files.peerId(), log.term(), log.last().index(), list().index(), commit);
    }

    // ---- Raft

    private ModelGroup reach(RaftPeer peer) {
        Server other = world.reach(server, peer.getAddress());
        return other != null && other.takesPart() && other.self.equals(peer) && other.group.id.equals(id)
                ? other.group
                : null;
    }

    /** The members that get a message now, this one included. Those that leave come last. */
    private List<ModelGroup> receivers() {
        List<RaftPeer> all = new ArrayList<>(peers());
        list().former().stream().filter(peer -> !peers().contains(peer)).forEach(all::add);
        List<ModelGroup> reached = new ArrayList<>();
        for (RaftPeer peer : all) {
            ModelGroup other = isSelf(peer) || !world.losesMessage() ? reach(peer) : null;
            if (other != null) {
                reached.add(other);
            }
        }
        return reached;
    }

    /** A heartbeat, or the end of an election timeout. */
    void tick() {
        if (isElected()) {
            if (!replicate() && !world.strikes(2)) {
                leader = null;
            }
        } else if (server.takesPart() && !hearsLeader()) {
            if (peers().contains(server.self)) {
                leader = null;
                elect(false);
            } else if (hasTimer) {
                leader = null;
            }
        }
    }

    private boolean hearsLeader() {
        return leader != null && leader.isElected() && leader.list().has(server.self) && !leader.isLost(server.self);
    }

    /** Ratis asks for pre-votes, so a candidate that would lose changes no term. */
    private void elect(boolean despiteLeader) {
        List<ModelGroup> voters = receivers();
        voters.removeIf(voter -> log.last().isBehind(voter.log.last()) || (!despiteLeader && voter.hearsLeader()));
        voters.forEach(voter -> world.invariants.votes(voter, list()));
        if (list().hasMajority(peer -> voters.stream().anyMatch(voter -> voter.isSelf(peer)))) {
            long term = 1
                    + voters.stream().mapToLong(voter -> voter.log.term()).max().orElseThrow();
            for (ModelGroup voter : voters) {
                voter.store(term, voter.log.last());
                voter.leader = null;
            }
            leader = this;
            world.trace(server, "is elected");
            // A new leader uses the new list alone, even if the joint one was never committed.
            appendList(members(), List.of(), list().logs());
            if (!world.strikes(2)) {
                replicate();
            }
        }
    }

    private void store(long term, Entry last) {
        if (term != log.term()
                || last.index() != log.last().index()
                || last.term() != log.last().term()) {
            log = new ModelLog(log.number(), term, log.base(), last);
            try {
                log.write(world, server.disk, directory());
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    private void append(Members list, Ledger ledger) {
        store(log.term(), new Entry(log.last(), log.term(), log.last().index() + 1, list, ledger));
    }

    private void appendList(GroupMembers members, List<RaftPeer> former, Map<RaftPeer, Integer> logs) {
        append(
                new Members(members, former, log.last().index() + 1, logs),
                log.last().ledger());
    }

    /** Returns whether this member leads, and a majority has its whole log. The followers learn of the commit next time. */
    boolean replicate() {
        List<RaftPeer> confirmed = new ArrayList<>();
        for (ModelGroup other : receivers()) {
            // Change "leaving member last".
            boolean due =
                    peers().contains(other.server.self) || Members.isMajority(list().voters(), confirmed::contains);
            if (due && isElected() && other.accept(this) && (equals(other) || !world.losesMessage())) {
                world.invariants.votes(other, list());
                confirmed.add(other.server.self);
            }
        }
        if (!isElected() || !list().hasMajority(confirmed::contains)) {
            return false;
        }
        apply(log.last());
        world.invariants.committed(id, committed);
        if (isChanging()) {
            appendList(members(), List.of(), list().logs());
        }
        return true;
    }

    private boolean accept(ModelGroup sender) {
        if (log.term() > sender.log.term()) {
            sender.store(log.term(), sender.log.last());
            sender.leader = null;
            return false;
        }
        if (!sender.log.last().contains(log.base())) {
            return false;
        }
        store(sender.log.term(), sender.log.last());
        leader = sender;
        // FaultMonitor may restart the part of a member that is leaving. It then has no timer.
        hasTimer = peers().contains(server.self) || (hasTimer && !world.strikes(2));
        apply(sender.committed);
        return true;
    }

    private void apply(Entry entry) {
        if (entry.index() > committed.index()) {
            committed = entry;
            server.machine.extendLedger(entry.ledger());
        }
    }

    /** A client's write on the leader. Returns whether it is acknowledged. */
    boolean write() {
        append(list(), log.last().ledger().plus(world.nextNumber()));
        return replicate();
    }

    /** Whether a leader that a majority confirms has sent this member all that was committed. */
    boolean becomeCurrent() {
        ModelGroup asked = leader() == null ? null : reach(leader());
        if (!server.takesPart() || asked == null || !asked.replicate()) {
            return false;
        }
        long wanted = asked.committed.index();
        return committed.index() >= wanted || (asked.replicate() && committed.index() >= wanted);
    }

    @Override
    public void campaign(RaftPeerId formerLeader) throws IOException {
        server.mayCrash();
        if (!isElected()) {
            elect(true);
        }
    }

    @Override
    public void transferLeadership(RaftPeer follower) throws IOException {
        ModelGroup next = reach(follower);
        if (next != null && isStable() && next.accept(this)) {
            next.elect(true);
        }
        if (next == null || !next.isElected()) {
            throw new IOException("the lead was not handed over");
        }
    }

    private boolean isStable() {
        return leads() && !isChanging() && list().index() <= committed.index();
    }

    @Override
    public GroupMembers committedMembers() throws IOException {
        if (!isStable()) {
            throw new IOException("this member does not lead, or another change of the members is under way");
        }
        return members();
    }

    @Override
    public void setMembers(GroupMembers current, GroupMembers next) throws IOException {
        server.mayCrash();
        if (!committedMembers().equals(current)) {
            throw new IOException("the members have changed meanwhile");
        }
        List<RaftPeer> added =
                next.voters().stream().filter(peer -> !peers().contains(peer)).toList();
        int removed = peers().size() + added.size() - next.voters().size();
        Invariants.require(added.size() + removed <= 1, "more than one id changes at once");
        Map<RaftPeer, Integer> logs = new HashMap<>(list().logs());
        for (RaftPeer peer : added) {
            ModelGroup newcomer = reach(peer);
            if (newcomer == null || !newcomer.accept(this)) {
                throw new IOException("the new member does not catch up");
            }
            world.invariants.added(newcomer.server, current);
            logs.put(peer, newcomer.log.number());
        }
        world.trace(server, "proposes", next);
        appendList(next, current.voters(), logs);
        long term = log.term();
        for (int round = 0; round < ROUNDS_FOR_A_CHANGE; round++) {
            server.waitForOthers();
            if (log.term() == term && replicate() && isStable()) {
                return;
            }
        }
        throw new IOException("the change of the members is not committed");
    }
}
