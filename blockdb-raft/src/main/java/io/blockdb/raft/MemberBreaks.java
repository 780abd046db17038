package io.blockdb.raft;

import io.blockdb.base.LedgerPoint;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Engine;
import io.blockdb.db.LedgerFork;
import io.blockdb.db.format.Break;
import io.blockdb.db.state.Breaks;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.ledger.LedgerCursor;
import io.blockdb.raft.group.MemberCalls;
import io.blockdb.raft.group.MemberInfo;
import io.blockdb.raft.group.MemberService;
import io.blockdb.raft.recovery.FormerLog;
import io.blockdb.raft.recovery.FoundWrites;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects the recording gaps ({@link Break}) that arise from cluster recovery and split brain, and distributes pending
 * gaps to all members. A gap is pending while it is stored in a local file but is not yet a ledger entry.
 *
 * <p>A server stores its gap before it forms a Raft group, and every other server fetches the leader's pending gaps
 * before it joins. Any later leader therefore has the gap, even after the restored server is gone. Gaps that arise
 * later are sent to the other members until they are in the ledger.
 *
 * <p>Threading: thread-safe.
 */
final class MemberBreaks {
    private static final Logger LOG = LoggerFactory.getLogger(MemberBreaks.class);

    private final RaftHost host;

    /**
     * Supplies whether the cluster authenticates its clients, or null while that is unknown. Set by
     * {@link RaftMember#reportAuthentication}.
     */
    volatile Supplier<@Nullable Boolean> authenticates = () -> null;

    MemberBreaks(RaftHost host) {
        this.host = host;
    }

    private static Breaks breaksOf(RaftMember replica) {
        return replica.openDatabase().shard().breaks();
    }

    private RaftMember shardZero() {
        return Objects.requireNonNull(host.member(0));
    }

    /**
     * Configures a newly opened replica, and returns it. The replica will record a gap when authentication is switched
     * on or off, judging by the principals in shard 0. A data loss in shard 0 also pauses background erasure in every
     * other shard.
     */
    BlockDb watching(int shard, BlockDb opened) {
        opened.shard().breaks().watch(() -> {
            Boolean on = authenticates.get();
            return on == null ? null : breaksOf(shardZero()).accessOf(on);
        });
        if (shard > 0) {
            opened.retention().pauseWhile(this::erasurePauseOfShardZero);
        }
        return opened;
    }

    private @Nullable String erasurePauseOfShardZero() {
        try {
            return breaksOf(shardZero()).whyErasureWaits();
        } catch (IOException e) {
            return "the breaks of shard 0 cannot be read: " + e.getMessage();
        }
    }

    /**
     * Sends a replica's pending recording gaps to the other members of its Raft group, if it has a group. Called once a
     * second.
     */
    void share(RaftMember replica) {
        try {
            Breaks breaks = breaksOf(replica);
            breaks.settle();
            List<Break> waiting = breaks.waiting();
            if (!waiting.isEmpty()) {
                MemberService.share(replica.channels, replica.group().others(), waiting);
            }
        } catch (IOException | IllegalStateException e) {
            LOG.debug("the breaks are passed on later", e);
        }
    }

    /**
     * Adopts the leader's pending recording gaps, after a joining replica has copied all of the leader's blocks. The
     * copy has restored any blocks that this replica had lost, so its own gaps for those blocks are discarded, unless
     * the leader has the same gap. A leader of an older release cannot report its gaps, so nothing changes then.
     */
    void beforeJoining(RaftMember replica, String leader) throws IOException {
        List<Break> ofLeader = MemberService.breaks(replica.channels.to(leader), MemberCalls.ANSWER_MILLIS);
        if (ofLeader != null) {
            Breaks breaks = breaksOf(replica);
            breaks.add(ofLeader);
            Set<String> regained = breaks.waiting().stream()
                    .filter(each ->
                            each.kind().isLoss() && each.kind() != Break.Kind.CHOSEN && !ofLeader.contains(each))
                    .map(Break::key)
                    .collect(Collectors.toSet());
            breaks.discard(each -> regained.contains(each.key()) || regained.contains(each.subject()));
        }
    }

    /**
     * Stores a recording gap if a replica is about to form its Raft group in a recovery. No gap is needed if a majority
     * of the former members take part and still have their Raft logs, because no committed entry is lost then.
     */
    void beforeForming(RaftMember replica, @Nullable FormerLog log) throws IOException {
        Breaks breaks = breaksOf(replica);
        LedgerPoint head = Objects.requireNonNull(replica.engine().head());
        if (breaks.unresumed().stream().anyMatch(each -> each.blocks() == head.blocks())) {
            return;
        }
        boolean recovers = host.files.isRecovering();
        Set<String> survivors = new HashSet<>(Set.of(host.config.nodeId()));
        for (String peer : host.config.peers()) {
            MemberInfo other = MemberService.infoIfHeld(replica.channels.to(peer), MemberCalls.ANSWER_MILLIS);
            FormerLog.End former = other == null ? null : other.details().former();
            if (other != null && former != null) {
                recovers = true;
                if (log != null && former.group().equals(log.end().group())) {
                    survivors.add(other.nodeId());
                }
            }
        }
        if (recovers && (log == null || !log.isMajority(survivors))) {
            breaks.add(List.of(
                    Break.after(Break.Kind.RECOVERED, head, host.config.clock().micros())));
        }
    }

    /**
     * Prepares the recording gap that {@code cluster choose} stores when it resolves a fork. No gap is needed unless
     * the local ledger has client writes after the fork.
     */
    void prepareChoice(Engine own, LedgerFork fork) throws IOException {
        if (fork.ownEntries() == 0) {
            return;
        }
        try (LedgerCursor blocks = own.blocksFrom(fork.commonBlocks())) {
            for (LedgerBlock block; (block = blocks.next()) != null; ) {
                if (FoundWrites.areIn(block)) {
                    host.forks.prepare(choice(own, fork));
                    return;
                }
            }
        }
    }

    /**
     * Stores a recording gap for the case that two founding servers hold forked histories. A cluster can then form only
     * by discarding one history.
     */
    void recordChoice(Engine own, LedgerFork fork) throws IOException {
        breaksOf(shardZero()).add(List.of(choice(own, fork)));
    }

    /**
     * Builds the recording gap for discarding one side of a fork, positioned in the ledger of shard 0. The gap depends
     * only on the ledgers, so all members with the same history build the same entry.
     */
    private Break choice(Engine own, LedgerFork fork) throws IOException {
        LedgerPoint common = own.pointAt(Math.max(1, fork.commonBlocks()));
        BlockDb first = shardZero().openDatabase();
        if (!own.equals(first.engine())) {
            long time = Math.max(
                    first.block(0).timestamp(),
                    Math.min(common.timestamp(), first.snapshot().timeMicros()));
            common = first.engine().pointAt(first.snapshotAtTime(time).height() + 1);
        }
        return Break.after(
                Break.Kind.CHOSEN, common, Objects.requireNonNull(own.head()).timestamp());
    }
}
