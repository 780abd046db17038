package io.blockdb.raft.simulation;

import io.blockdb.db.format.MemberList;
import io.blockdb.raft.calls.MemberRefusedException;
import io.blockdb.raft.group.MemberInfo;
import io.blockdb.raft.log.AppliedPoint;
import io.blockdb.raft.log.LogFiles;
import io.blockdb.raft.membership.LifecycleRunner;
import io.blockdb.raft.membership.RaftDirectory.Marker;
import io.blockdb.raft.recovery.ForkRecords;
import io.blockdb.raft.recovery.FormerLog;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;

/** Does to a {@link Ledger} what {@code JoiningReplica} does to a real one. */
final class ModelReplica implements LifecycleRunner.Replica {
    /** Where the next log begins. */
    Entry recordedPoint;

    private final Server server;
    private final Machine machine;
    private Entry copied;
    private Entry former;
    private String formerGroup;
    private List<RaftPeer> recordedMembers = List.of();

    ModelReplica(Server server) throws IOException {
        this.server = server;
        this.machine = server.machine;
        for (Path directory : server.files.formerLogs(0)) {
            ModelLog log = ModelLog.read(server.world, server.disk, directory);
            former = log == null ? new Entry(null, 0, -1, Entry.Members.NONE, Ledger.EMPTY) : log.last();
            formerGroup = LogFiles.groupOf(directory).getUuid().toString();
        }
    }

    FormerLog.End formerEnd() {
        return former == null ? null : new FormerLog.End(formerGroup, former.term(), former.index(), !canReplay());
    }

    private boolean canReplay() {
        return former.ledger().size() > machine.ledger.size() && former.ledger().contains(machine.ledger);
    }

    @Override
    public void watch(Collection<String> addresses) throws IOException {
        server.mayCrash();
    }

    @Override
    public void replayFormerLog() throws IOException {
        server.mayCrash();
        machine.extendLedger(former.ledger());
    }

    @Override
    public void initializeLedger() throws IOException {
        server.waitForOthers();
        if (machine.ledger.size() == 0) {
            server.files.eraseId();
            machine.extendLedger(Ledger.EMPTY.plus(server.world.nextNumber()));
        }
    }

    @Override
    public void assist() throws IOException {
        server.mayCrash();
    }

    @Override
    public long nextGeneration() {
        return server.world.nextNumber();
    }

    /** The hash of a block is the whole ledger up to it. */
    @Override
    public boolean hasHeadOf(MemberInfo other) {
        return machine.ledger.contains(new Ledger(other.lastHash()));
    }

    @Override
    public void requireBeginningOf(MemberInfo member) throws IOException {
        Ledger other = server.calls.call(member.raftAddress(), source -> source.machine.ledger);
        if (!machine.ledger.contains(other)) {
            requireBeginningOf(other);
        }
    }

    private void requireBeginningOf(Ledger other) throws IOException {
        if (!other.contains(machine.ledger)) {
            throw new MemberRefusedException("the ledgers differ. " + ForkRecords.ADVICE);
        }
    }

    @Override
    public AppliedPoint copy(MemberInfo member, Set<String> others) throws IOException {
        RaftGroupId group = RaftGroupId.valueOf(member.group());
        copied = server.calls.call(
                member.leader(), source -> group.equals(source.group.id()) ? source.group.committed : null);
        if (copied == null || copied.index() < 0) {
            throw new World.Fault("the leader has no blocks of its group");
        }
        requireBeginningOf(copied.ledger());
        machine.extendLedger(copied.ledger());
        return new AppliedPoint(copied.term(), copied.index(), copied.ledger().size());
    }

    @Override
    public void recordPoint(RaftGroupId group, AppliedPoint point) throws IOException {
        server.mayCrash();
        recordedPoint = copied;
    }

    @Override
    public void catchUp() throws IOException {
        server.waitForOthers();
        if (!server.group.becomeCurrent()) {
            throw new World.Fault(Server.NO_LEADER);
        }
        // In this model, a generation that the operator has given up always loses.
        if (server.world.invariants.isGivenUp(server.group.id())) {
            server.files.mark(0, Marker.SUPERSEDED);
            server.lifecycle.stop("another cluster has this ledger. " + ForkRecords.ADVICE);
            throw new World.Fault("this generation has lost");
        }
        server.waitForOthers();
        former = null;
        recordMembers();
    }

    /** As {@code GenerationMonitor.recordMembers}. */
    void recordMembers() throws IOException {
        List<RaftPeer> members = server.group.list().voters();
        if (!members.isEmpty() && !members.equals(recordedMembers)) {
            List<String> addresses = members.stream().map(RaftPeer::getAddress).toList();
            new MemberList(machine.ledger.id(), addresses).write(server.disk, Machine.DATA);
            recordedMembers = members;
        }
    }

    @Override
    public void beginServing() {
        if (server.alive) {
            server.world.invariants.serves(server);
        }
    }

    @Override
    public void forgetKeys() {
        server.world.trace(server, "has left");
    }
}
