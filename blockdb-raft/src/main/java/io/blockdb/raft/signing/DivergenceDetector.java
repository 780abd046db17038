package io.blockdb.raft.signing;

import io.blockdb.base.Hash;
import io.blockdb.base.LedgerPoint;
import io.blockdb.db.CannotSignException;
import io.blockdb.db.Engine;
import io.blockdb.raft.calls.BlockingCalls;
import io.blockdb.raft.calls.MemberChannels;
import io.blockdb.raft.calls.QuorumReplies;
import io.blockdb.raft.calls.Voter;
import io.blockdb.raft.catchup.BlockTransfer;
import io.blockdb.raft.group.MemberInfo;
import io.blockdb.raft.group.MemberService;
import io.blockdb.raft.group.MemberService.LedgerHashes;
import io.blockdb.raft.group.PeerDirectory;
import io.blockdb.raft.group.ReplicaHost;
import io.blockdb.raft.group.ReplicationGroup;
import io.blockdb.raft.group.RootReport;
import io.blockdb.raft.log.AppliedPoint;
import io.blockdb.raft.recovery.DivergedHistoryException;
import io.blockdb.service.Task;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.thirdparty.io.grpc.Channel;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects whether this member's ledger has diverged from those of the other members. The ledgers are compared before
 * this member serves, before it signs, and when a block differs from the leader's. The member stops if no majority can
 * agree with its ledger. It merely pauses if unreachable members could still provide that majority.
 *
 * <p>Threading: thread-safe.
 */
public final class DivergenceDetector {
    private static final Logger LOG = LoggerFactory.getLogger(DivergenceDetector.class);

    /** How long a request for a block's hashes waits for this member to apply that block. */
    private static final long APPLY_MILLIS = 2_000;

    private static final long RESPONSE_TIMEOUT_MILLIS = 3_000;

    /** The requests from other members that are waiting for this member to apply more of the log. */
    public final ApplyWaiters waiters = new ApplyWaiters();

    private final ReplicaHost host;
    private final ReplicationGroup group;
    private final MemberChannels channels;
    private final PeerDirectory peerDirectory;
    private final Executor workers;
    private final Supplier<Engine> engine;
    private final Supplier<@Nullable AppliedPoint> applied;
    private final Consumer<DivergedHistoryException> outvoted;
    private final AtomicBoolean comparing = new AtomicBoolean();

    /** The members whose divergence has already been logged, so that it is reported only once. */
    private final Set<RaftPeer> reported = ConcurrentHashMap.newKeySet();

    /** The most recent Merkle root that each member has reported during signing, by Raft id. */
    private final Map<String, RootReport> roots = new ConcurrentHashMap<>();

    private volatile String pauseReason = "";

    /** The last term whose leader was verified to have all of this member's blocks, or -1 for none. */
    private volatile long checkedTerm = -1;

    /**
     * Whether this member has stopped because the others disagree with its ledger, and has yet to record where that
     * ledger forks from the leader's.
     */
    private volatile boolean seeksFork;

    /**
     * The result of comparing another member's ledger with this member's.
     *
     * @param blocks how many blocks were compared
     * @param difference a description of the divergence, or an empty string if the ledgers agree
     */
    private record Comparison(long blocks, String difference) {
        boolean agrees() {
            return difference.isEmpty();
        }
    }

    /**
     * Creates the detector of one replica.
     *
     * @param outvoted called when this member's ledger cannot have a majority
     */
    public DivergenceDetector(
            ReplicaHost host,
            ReplicationGroup group,
            MemberChannels channels,
            PeerDirectory peerDirectory,
            Executor workers,
            Supplier<Engine> engine,
            Supplier<@Nullable AppliedPoint> applied,
            Consumer<DivergedHistoryException> outvoted) {
        this.host = host;
        this.group = group;
        this.channels = channels;
        this.peerDirectory = peerDirectory;
        this.workers = workers;
        this.engine = engine;
        this.applied = applied;
        this.outvoted = outvoted;
    }

    /**
     * Returns the last block hash and the Merkle root of this ledger's first {@code blocks} blocks. Waits briefly for
     * those blocks, because the requesting member may be ahead.
     */
    public LedgerHashes at(long blocks) throws IOException {
        if (!waiters.await(() -> BlockTransfer.blocks(engine.get()) >= blocks, APPLY_MILLIS)) {
            throw new IOException("this member does not have " + blocks + " blocks yet");
        }
        return new LedgerHashes(
                engine.get().pointAt(blocks).lastHash(), engine.get().rootAt(blocks));
    }

    /** Returns this member's block count and Merkle root, covering all blocks that it has applied. */
    RootReport ownRoot() throws IOException {
        long blocks = engine.get().publishedBlocks();
        return new RootReport(host.peerId(), blocks, engine.get().rootAt(blocks));
    }

    /**
     * Remembers another member's Merkle root, so that {@link #requireSameRoot} need not request it for the same tree.
     */
    public void record(RootReport report) {
        roots.put(report.member(), report);
    }

    /**
     * Makes the leader send its commit index to a follower at once, instead of after 20 ms. The follower cannot report
     * on the newest blocks until it learns that they are committed.
     */
    void announceCommit(RaftPeer follower) {
        RaftServer.Division division = group.activeDivision();
        if (division != null) {
            host.awaitedCommits(group.shard())
                    .reads(follower.getId().toString(), division.getRaftLog().getLastCommittedIndex());
        }
    }

    /**
     * Blocks until a majority of the members, including this one, have reported the same Merkle root for the first
     * {@code blocks} blocks.
     *
     * @throws CannotSignException if there is currently no such majority
     */
    public void requireSameRoot(long blocks, Hash root) throws IOException {
        if (group.peers().isEmpty()) {
            throw new CannotSignException("this server belongs to no cluster now, so it signs nothing");
        }
        List<RaftPeer> unknown = new ArrayList<>(group.others());
        int members = unknown.size() + 1;
        unknown.removeIf(peer -> {
            String id = peer.getId().toString();
            return new RootReport(id, blocks, root).equals(roots.get(id));
        });
        int known = members - unknown.size();
        if (known > members / 2) {
            return;
        }
        List<CompletableFuture<Boolean>> requests = new ArrayList<>();
        for (RaftPeer peer : unknown) {
            announceCommit(peer);
            requests.add(MemberService.state(channels.to(peer), blocks, RESPONSE_TIMEOUT_MILLIS)
                    .thenApply(state -> {
                        if (!state.root().equals(root)) {
                            compare();
                        }
                        return state.root().equals(root);
                    }));
        }
        QuorumReplies.await(requests, same -> same, members / 2 + 1 - known);
        long same = known
                + requests.stream()
                        .filter(each -> QuorumReplies.arrived(each) && each.join())
                        .count();
        if (same <= members / 2) {
            throw new CannotSignException("nothing is signed without a majority: " + same + " of " + members
                    + " members report the same root for the first " + blocks + " blocks");
        }
    }

    /**
     * Returns why this member is paused, or an empty string if it is not. A member pauses while its ledger differs from
     * another member's, and neither ledger has a majority.
     */
    public String pauseReason() {
        return pauseReason;
    }

    /** Repeats the comparison while this member is paused. Called once a second. */
    public void tick() {
        if (!pauseReason.isEmpty()) {
            compare();
        }
    }

    /**
     * Starts comparing this member's ledger with all others in the background, unless a comparison is running. Called
     * when a difference is suspected.
     */
    public void compare() {
        if (!group.isHalted() && comparing.compareAndSet(false, true)) {
            workers.execute(() -> {
                try {
                    requireMajority();
                } catch (IOException | RuntimeException e) {
                    LOG.debug("the ledgers are compared again", e);
                } finally {
                    comparing.set(false);
                }
            });
        }
    }

    /**
     * Blocks until a majority of the members, including this one, agree with the ledger that this member has applied.
     * Stops or pauses this member if others disagree.
     *
     * @throws IOException if there is currently no such majority
     */
    public void requireMajority() throws IOException {
        AppliedPoint own = applied.get();
        if (own == null) {
            throw new IOException("this member has applied nothing yet");
        }
        Map<RaftPeer, CompletableFuture<Comparison>> requests = new LinkedHashMap<>();
        for (RaftPeer peer : group.others()) {
            requests.put(peer, BlockingCalls.start(workers, () -> compareWithPeer(peer, own)));
        }
        int members = requests.size() + 1;
        QuorumReplies.await(requests.values(), Comparison::agrees, members / 2);
        List<Comparison> comparisons = requests.values().stream()
                .filter(QuorumReplies::arrived)
                .map(CompletableFuture::join)
                .toList();
        List<String> differences = comparisons.stream()
                .filter(comparison -> !comparison.agrees())
                .map(Comparison::difference)
                .toList();
        if (comparisons.size() - differences.size() >= members / 2) {
            pauseReason = "";
            requests.forEach(this::reportIfDifferent);
            return;
        }
        if (2 * differences.size() >= members) {
            throw stop(String.join("; ", differences));
        }
        if (!differences.isEmpty() && pauseReason.isEmpty()) {
            pauseReason = "the ledgers of this cluster differ, and none has a majority: "
                    + String.join("; ", differences) + ". Start the members that do not answer";
            LOG.error("{}", pauseReason);
        }
        throw new IOException(
                pauseReason.isEmpty() ? "waiting until a majority confirms this member's ledger" : pauseReason);
    }

    private DivergedHistoryException stop(String differences) {
        DivergedHistoryException stop = new DivergedHistoryException(differences);
        LOG.error("{}", stop.getMessage());
        outvoted.accept(stop);
        seeksFork = true;
        return stop;
    }

    /**
     * Checks this member's ledger against the leader's or, if this member was outvoted, records where they fork. Called
     * once a second, even before this member serves, and may block for seconds.
     */
    public void checkLeader() {
        try {
            if (seeksFork) {
                MemberInfo leader = otherLeader();
                if (leader != null) {
                    host.recordFork(group.shard(), leader);
                    seeksFork = false;
                }
            } else if (!group.isHalted()) {
                // Compare on a leader too, if it has a problem. After a majority was rolled back to old disks, this
                // member may win an election and then commit nothing.
                boolean follows = group.leads() || checkedTerm == group.term();
                if (!follows || host.hasProblem(group.shard())) {
                    compare();
                }
                requireLeaderHasAll();
            }
        } catch (IOException e) {
            LOG.debug("the ledger is compared with the leader's later", e);
        }
    }

    /**
     * Checks once per term that the leader has all of this member's blocks, and stops this member if it does not. Raft
     * guarantees that a leader has every committed entry. A majority that was rolled back to old disks breaks that
     * guarantee, and the only symptom in Ratis is a failure to catch up.
     */
    public void requireLeaderHasAll() throws IOException {
        if (group.leader() == null) {
            checkedTerm = -1;
        }
        long term = group.term();
        LedgerPoint own = engine.get().head();
        MemberInfo leader = term == checkedTerm || group.leads() ? null : otherLeader();
        if (own == null || leader == null) {
            return;
        }
        Channel channel = channels.to(leader.raftAddress());
        // A leader with fewer blocks may only be slow to apply them. Once a majority has confirmed its leadership, it
        // has applied everything committed before this request.
        long blocks = leader.blocks() >= own.blocks()
                ? leader.blocks()
                : MemberService.confirm(channel, RESPONSE_TIMEOUT_MILLIS).blocks();
        if (blocks < own.blocks()) {
            if (leader.details().peerId().isEmpty()) {
                return; // An older release, which reports no id, cannot confirm its leadership either.
            }
            throw stop(leader.nodeId() + " leads with " + blocks + " blocks, and this member has " + own.blocks()
                    + ". The others may have been set back to older copies");
        }
        if (!Task.await(MemberService.state(channel, own.blocks(), RESPONSE_TIMEOUT_MILLIS))
                .lastHash()
                .equals(own.lastHash())) {
            requireMajority();
        }
        checkedTerm = term;
    }

    /** Returns the status of this Raft group's leader, or null if no other member is found to lead it. */
    private @Nullable MemberInfo otherLeader() {
        RaftPeer known = group.leader();
        RaftGroupId id = group.id();
        for (RaftPeer peer : group.others()) {
            MemberInfo info = known == null || known.equals(peer) ? peerDirectory.infoAt(peer.getAddress()) : null;
            if (id != null && info != null && info.leads() && id.getUuid().equals(info.group())) {
                return info;
            }
        }
        return null;
    }

    private void reportIfDifferent(RaftPeer peer, CompletableFuture<Comparison> response) {
        CompletableFuture<?> unused = response.thenAccept(comparison -> {
            if (comparison.agrees()) {
                reported.remove(peer);
            } else {
                if (reported.add(peer)) {
                    LOG.error("a ledger differs from that of the majority: {}", comparison.difference());
                }
                MemberService.compare(channels.to(peer), comparison.blocks(), RESPONSE_TIMEOUT_MILLIS);
            }
        });
    }

    /**
     * Compares another member's ledger and applied log position with this member's.
     *
     * @throws IOException if that member does not respond
     */
    private Comparison compareWithPeer(RaftPeer peer, AppliedPoint own) throws IOException {
        CompletableFuture<Boolean> otherLog = MemberService.applied(channels.to(peer), RESPONSE_TIMEOUT_MILLIS)
                .thenApplyAsync(other -> contradicts(own, other), workers)
                .exceptionally(silentOrOlderRelease -> false);
        Comparison ledgers = compareLedgers(peer, own);
        return ledgers.agrees() && otherLog.join()
                ? new Comparison(
                        ledgers.blocks(), Voter.nameOf(peer.getId()) + " has committed other entries of the Raft log")
                : ledgers;
    }

    /**
     * Returns whether two applied points cannot belong to the same Raft log, in which each index has one term and terms
     * never decrease.
     */
    private boolean contradicts(AppliedPoint own, AppliedPoint other) {
        if (other.index() < 0 || own.index() < 0) {
            return false;
        }
        if (other.index() >= own.index()) {
            return other.index() == own.index() ? other.term() != own.term() : other.term() < own.term();
        }
        RaftServer.Division division = group.division();
        TermIndex entry = division == null ? null : division.getRaftLog().getTermIndex(other.index());
        return entry == null ? other.term() > own.term() : other.term() != entry.getTerm();
    }

    private Comparison compareLedgers(RaftPeer peer, AppliedPoint own) throws IOException {
        try {
            LedgerHashes state =
                    Task.await(MemberService.state(channels.to(peer), own.blocks(), RESPONSE_TIMEOUT_MILLIS));
            return compareWithPeer(peer, own.blocks(), state.lastHash());
        } catch (IOException notThere) {
            MemberInfo info = peerDirectory.fetchInfo(peer);
            if (info == null || info.blocks() == 0 || info.blocks() >= own.blocks()) {
                throw notThere;
            }
            MemberInfo.Details details = info.details();
            if (details.appliedIndex() >= own.index() && details.appliedBlocks() < own.blocks()) {
                return new Comparison(
                        details.appliedBlocks(),
                        info.nodeId() + " has " + details.appliedBlocks() + " blocks after the same writes, and this"
                                + " member has " + own.blocks());
            }
            // The other member is only behind, perhaps with a full disk, so compare at its height.
            return compareWithPeer(peer, info.blocks(), Hash.parse(info.lastHash()));
        }
    }

    private Comparison compareWithPeer(RaftPeer peer, long blocks, Hash other) throws IOException {
        Hash own = engine.get().pointAt(blocks).lastHash();
        return new Comparison(
                blocks,
                other.equals(own)
                        ? ""
                        : "block " + (blocks - 1) + " has hash " + other + " on " + Voter.nameOf(peer.getId()) + " and "
                                + own + " here");
    }
}
