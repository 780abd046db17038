package io.blockdb.raft;

import io.blockdb.base.LedgerPoint;
import io.blockdb.db.Engine;
import io.blockdb.raft.calls.MemberRefusedException;
import io.blockdb.raft.catchup.BlockTransfer;
import io.blockdb.raft.group.MemberCalls;
import io.blockdb.raft.group.MemberInfo;
import io.blockdb.raft.group.MemberService;
import io.blockdb.raft.group.MemberStatus;
import io.blockdb.raft.log.AppliedPoint;
import io.blockdb.raft.log.Generation;
import io.blockdb.raft.membership.LifecycleRunner;
import io.blockdb.raft.recovery.FormerLog;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import org.apache.ratis.protocol.RaftGroupId;
import org.jspecify.annotations.Nullable;

/**
 * Performs the ledger operations that {@link LifecycleRunner} needs while a replica forms, joins or recovers a Raft
 * group: replaying a former Raft log, copying blocks and catching up.
 */
final class JoiningReplica implements LifecycleRunner.Replica {
    private final RaftMember replica;
    private final RaftMember.LedgerInitializer initializer;
    private final RaftHost host;
    private final int shard;

    /** This replica's Raft log from before {@code cluster recover}; null unless a recovery is in progress. */
    private volatile @Nullable FormerLog formerLog;

    JoiningReplica(RaftMember replica, RaftMember.LedgerInitializer initializer) throws IOException {
        this.replica = replica;
        this.initializer = initializer;
        this.host = replica.host();
        this.shard = replica.group().shard();
        for (Path log : host.files.formerLogs(shard)) {
            try {
                formerLog = new FormerLog(log, host.files.directoryOf(shard), replica.engine());
            } catch (IOException | IllegalStateException e) {
                throw new IOException(
                        "the former Raft log cannot be read: " + e.getMessage()
                                + ". To recover without the writes that only it has, move " + log
                                + " away. It holds values that no erasure reaches there, so delete it afterwards",
                        e);
            }
        }
    }

    /** Returns the end of this replica's Raft log from before a recovery, or null if there is no such log. */
    FormerLog.@Nullable End formerEnd() {
        FormerLog log = formerLog;
        return log == null ? null : log.end();
    }

    @Override
    public void watch(Collection<String> addresses) throws IOException {
        host.generations.watch(addresses);
    }

    @Override
    public void replayFormerLog() throws IOException {
        FormerLog log = formerLog;
        if (log != null) {
            replica.engine().abandonCopy();
            log.replay(replica.engine());
        }
    }

    @Override
    public void initializeLedger() throws IOException {
        replica.clocks.requireTimeOfFounders();
        replica.engine().abandonCopy();
        host.config.founderCheck().run(shard, replica.openDatabase());
        initializer.initializeLedger(replica);
        recordLoss();
    }

    /**
     * Stores a recording gap if this replica is about to form a group in a recovery that may have lost acknowledged
     * writes. See {@link MemberBreaks#beforeForming}.
     */
    void recordLoss() throws IOException {
        host.breaks.beforeForming(replica, formerLog);
    }

    @Override
    public void assist() throws IOException {
        initializer.assist();
    }

    /**
     * Returns the generation for a new cluster: a time in milliseconds since the epoch that is later than the clock,
     * the newest block and the generation being recovered.
     */
    @Override
    public long nextGeneration() {
        LedgerPoint head = replica.engine().head();
        FormerLog.End former = formerEnd();
        long micros = Math.max(host.config.clock().micros(), head == null ? 0 : head.timestamp());
        return 1 + Math.max(micros / 1000, former == null ? 0 : Generation.of(former.groupId()));
    }

    @Override
    public boolean hasHeadOf(MemberInfo server) throws IOException {
        Engine own = replica.engine();
        boolean has = own.pointAt(server.blocks()).lastHash().toString().equals(server.lastHash());
        if (!has) {
            host.breaks.recordChoice(own, BlockTransfer.findFork(server, replica.channels, own));
        }
        return has;
    }

    @Override
    public void requireBeginningOf(MemberInfo member) throws IOException {
        try {
            BlockTransfer.requireBeginningOf(member, replica.channels, replica.engine());
        } catch (MemberRefusedException e) {
            recordFork(member);
            throw e;
        }
    }

    @Override
    public AppliedPoint copy(MemberInfo member, Set<String> others) throws IOException {
        Engine ledger = replica.engine();
        long bytesPerSecond = host.settings.moveBytesPerSecond();
        try {
            inheritPacking(ledger, member.leader());
            // Copy from a follower first, to offload the leader. Finish with the leader, because only the leader is
            // sure to have every block and erasure.
            if (!member.leads() && BlockTransfer.blocks(ledger) < member.blocks()) {
                BlockTransfer.fetch(replica.channels, member.raftAddress(), others, ledger, bytesPerSecond);
            }
            AppliedPoint point = BlockTransfer.fetch(replica.channels, member.leader(), others, ledger, bytesPerSecond);
            if (point.index() < 0) {
                throw new IOException("waiting for " + member.nodeId() + " to form the cluster");
            }
            host.settings.check(replica.openDatabase().shard().layout());
            Set<String> names = new HashSet<>(member.names()); // Older releases send no details.
            member.details().voters().forEach(each -> names.add(each.nodeId()));
            replica.keys.dropKeysOfOthers(names, member);
            host.breaks.beforeJoining(replica, member.leader());
            return point;
        } catch (MemberRefusedException e) {
            recordFork(member);
            throw e;
        }
    }

    /**
     * Enables compression on an empty replica if the leader compresses its ledger; a replica with blocks keeps its own
     * setting. Must precede the first copied block, or an interrupted copy would leave compression off.
     */
    private void inheritPacking(Engine ledger, String leader) throws IOException {
        if (ledger.head() == null && MemberService.isPacking(replica.channels.to(leader), MemberCalls.ANSWER_MILLIS)) {
            ledger.packByDefault();
        }
    }

    /**
     * Records where this replica forks from the leader of {@code member}'s cluster, after that cluster has rejected the
     * replica's ledger. Does nothing if the ledger IDs differ or the fork is already recorded.
     */
    private void recordFork(MemberInfo member) throws IOException {
        boolean forked =
                member.ledgerId().equals(String.valueOf(replica.engine().ledgerId()));
        MemberInfo leader = !forked || host.forks.has(shard) || member.leader().isEmpty()
                ? null
                : replica.peerDirectory.infoAt(member.leader());
        if (leader != null) {
            host.recordFork(shard, leader);
        }
    }

    @Override
    public void recordPoint(RaftGroupId group, AppliedPoint point) throws IOException {
        point.write(host.files.directoryOf(shard), group);
    }

    @Override
    public void catchUp() throws IOException {
        // Poll the members to detect a newer generation. Catching up would not reveal it, because a replaced generation
        // may still have a quorum of its own.
        List<MemberStatus> unused = replica.members();
        replica.clocks.vote();
        try {
            replica.awaitCurrent().get();
        } catch (ExecutionException e) {
            throw e.getCause() instanceof IOException cause ? cause : new IOException(e.getCause());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted while this member caught up", e);
        }
        replica.divergenceDetector.requireLeaderHasAll();
        replica.divergenceDetector.requireMajority();
        host.generations.requireNotReplaced();
        host.forks.clear(shard);
        formerLog = null;
        if (shard == 0) {
            host.generations.recordMembers();
        }
    }

    @Override
    public void beginServing() {
        replica.clocks.vote();
        replica.maintainKeys();
    }

    @Override
    public void forgetKeys() {
        replica.keys.forget();
    }
}
