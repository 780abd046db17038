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
 * Finds the breaks that only a cluster can know of, and gives the waiting ones to all members.
 *
 * <p>A server stores its break before it forms a group. Every other server fetches the leader's breaks before it joins.
 * So whoever leads knows of a loss, also after the restored server is gone. Later breaks are passed on until they are
 * written.
 *
 * <p>Threading: any thread.
 */
final class MemberBreaks {
    private static final Logger LOG = LoggerFactory.getLogger(MemberBreaks.class);

    private final RaftHost host;

    /** As {@link RaftMember#reportAuthentication}. */
    volatile Supplier<@Nullable Boolean> authenticates = () -> null;

    MemberBreaks(RaftHost host) {
        this.host = host;
    }

    private static Breaks of(RaftMember replica) {
        return replica.openDatabase().shard().breaks();
    }

    private RaftMember first() {
        return Objects.requireNonNull(host.member(0));
    }

    /** Sets up a database that was just opened. Shard 0 has the principals, and its losses concern every shard. */
    BlockDb watching(int shard, BlockDb opened) {
        opened.shard().breaks().watch(() -> {
            Boolean on = authenticates.get();
            return on == null ? null : of(first()).accessOf(on);
        });
        if (shard > 0) {
            opened.retention().pauseWhile(this::whyFirstShardWaits);
        }
        return opened;
    }

    private @Nullable String whyFirstShardWaits() {
        try {
            return of(first()).whyErasureWaits();
        } catch (IOException e) {
            return "the breaks of shard 0 cannot be read: " + e.getMessage();
        }
    }

    /** Called once a second. A server outside a group knows no others, and so keeps its breaks to itself. */
    void share(RaftMember replica) {
        try {
            Breaks breaks = of(replica);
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
     * A replica has copied all blocks of a leader. What its own ledger had lost is then no loss, unless the cluster has
     * lost it too. A leader of an older release cannot tell, so the breaks stay.
     */
    void beforeJoining(RaftMember replica, String leader) throws IOException {
        List<Break> ofLeader = MemberService.breaks(replica.channels.to(leader), MemberCalls.ANSWER_MILLIS);
        if (ofLeader != null) {
            Breaks breaks = of(replica);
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
     * A replica is about to form its group. A recovery is a break, unless a majority of the former group brings its
     * logs.
     */
    void beforeForming(RaftMember replica, @Nullable FormerLog log) throws IOException {
        Breaks breaks = of(replica);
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

    /** A replica has met another history. If clients have written to its own since, a later choice is a break. */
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

    /** Two founders hold different histories, so no cluster forms unless one is given up. */
    void recordChoice(Engine own, LedgerFork fork) throws IOException {
        of(first()).add(List.of(choice(own, fork)));
    }

    /** It depends only on the ledgers, so the members of one side make the same entry. */
    private Break choice(Engine own, LedgerFork fork) throws IOException {
        LedgerPoint common = own.pointAt(Math.max(1, fork.commonBlocks()));
        BlockDb first = first().openDatabase();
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
