package io.blockdb.raft;

import io.blockdb.db.Engine;
import io.blockdb.raft.group.MemberInfo;
import io.blockdb.raft.group.MemberStatus;
import io.blockdb.raft.health.ClockSkewMonitor;
import io.blockdb.raft.membership.GroupJoiner;
import io.blockdb.raft.signing.DivergenceDetector;
import io.blockdb.raft.signing.MemberKeys;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ExecutionException;

/** What a replica does at each step of its way into a group. */
record JoiningReplica(
        RaftMember replica,
        RaftMember.LedgerInitializer initializer,
        ClockSkewMonitor clocks,
        MemberKeys keys,
        DivergenceDetector divergenceDetector)
        implements GroupJoiner.Replica {
    @Override
    public Engine ledger() {
        return replica.openDatabase().engine();
    }

    @Override
    public void initializeLedger() throws IOException {
        clocks.requireTimeOfFounders();
        initializer.initializeLedger(replica);
    }

    @Override
    public void assist() throws IOException {
        initializer.assist();
    }

    @Override
    public void copied(MemberInfo member) throws IOException {
        replica.host().settings.check(replica.openDatabase().shard().layout());
        Set<String> names = new HashSet<>(member.names()); // An older release tells no details.
        member.details().voters().forEach(each -> names.add(each.nodeId()));
        keys.dropKeysOfOthers(names, member);
    }

    @Override
    public void catchUp() throws IOException, InterruptedException {
        // The members of a former generation may have a majority, so each first looks for a newer one.
        List<MemberStatus> unused = replica.members();
        clocks.vote();
        try {
            replica.awaitCurrent().get();
        } catch (ExecutionException e) {
            throw e.getCause() instanceof IOException cause ? cause : new IOException(e.getCause());
        }
        divergenceDetector.requireLeaderHasAll();
        divergenceDetector.requireMajority();
    }

    @Override
    public void entered() {
        clocks.vote();
        replica.maintainKeys();
    }

    @Override
    public void left() {
        keys.forget();
    }
}
