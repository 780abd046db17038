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
 * Compares this member's ledger with those of the others: before it serves, before it signs, and when a block differs
 * from the leader's. A member whose ledger cannot have a majority stops. While silent members could still give it one,
 * it only pauses.
 *
 * <p>Threading: any thread.
 */
public final class DivergenceDetector {
    private static final Logger LOG = LoggerFactory.getLogger(DivergenceDetector.class);

    /** How long a member waits until it has applied the block that it is asked for. */
    private static final long APPLY_MILLIS = 2_000;

    private static final long ANSWER_MILLIS = 3_000;

    /** The calls of members that are ahead of this one. */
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

    /** The members whose difference is in the log. */
    private final Set<RaftPeer> reported = ConcurrentHashMap.newKeySet();

    /** The last root that each member has reported without being asked for it. */
    private final Map<String, RootReport> roots = new ConcurrentHashMap<>();

    private volatile String doubt = "";

    /** The term whose leader was found to have all blocks of this member; -1 for none. */
    private volatile long checkedTerm = -1;

    /** Whether this member was outvoted, and has yet to find where its ledger leaves the leader's. */
    private volatile boolean seeksFork;

    /**
     * What another member's ledger is beside this one's.
     *
     * @param blocks how many blocks were compared
     * @param difference what it has instead; empty if it has the same
     */
    private record Comparison(long blocks, String difference) {
        boolean agrees() {
            return difference.isEmpty();
        }
    }

    /** @param outvoted called when this member's ledger cannot have a majority */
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

    /** This member's ledger after its first blocks. Waits for them for a while, because another member may be ahead. */
    public LedgerHashes at(long blocks) throws IOException {
        if (!waiters.await(() -> BlockTransfer.blocks(engine.get()) >= blocks, APPLY_MILLIS)) {
            throw new IOException("this member does not have " + blocks + " blocks yet");
        }
        return new LedgerHashes(
                engine.get().pointAt(blocks).lastHash(), engine.get().rootAt(blocks));
    }

    /** This member's report of all that it has applied. */
    RootReport ownRoot() throws IOException {
        long blocks = engine.get().publishedBlocks();
        return new RootReport(host.peerId(), blocks, engine.get().rootAt(blocks));
    }

    /** Takes the report of another member, so that {@link #requireSameRoot} need not ask it for the same tree. */
    public void record(RootReport report) {
        roots.put(report.member(), report);
    }

    /** A follower answers once it knows of the commit. A leader would otherwise announce that after 20 ms. */
    void announceCommit(RaftPeer follower) {
        RaftServer.Division division = group.activeDivision();
        if (division != null) {
            host.awaitedCommits(group.shard())
                    .reads(follower.getId().toString(), division.getRaftLog().getLastCommittedIndex());
        }
    }

    /**
     * Returns as soon as a majority of the members, this one included, has the same root.
     *
     * @throws CannotSignException if there is no such majority now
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
        List<CompletableFuture<Boolean>> asked = new ArrayList<>();
        for (RaftPeer peer : unknown) {
            announceCommit(peer);
            asked.add(MemberService.state(channels.to(peer), blocks, ANSWER_MILLIS)
                    .thenApply(state -> {
                        if (!state.root().equals(root)) {
                            compare();
                        }
                        return state.root().equals(root);
                    }));
        }
        QuorumReplies.await(asked, same -> same, members / 2 + 1 - known);
        long same = known
                + asked.stream()
                        .filter(each -> QuorumReplies.arrived(each) && each.join())
                        .count();
        if (same <= members / 2) {
            throw new CannotSignException("nothing is signed without a majority: " + same + " of " + members
                    + " members report the same root for the first " + blocks + " blocks");
        }
    }

    /**
     * Why this member pauses: its ledger differs from another one, and no majority has decided. Empty if it does not.
     */
    public String pauseReason() {
        return doubt;
    }

    /** Called once a second. */
    public void tick() {
        if (!doubt.isEmpty()) {
            compare();
        }
    }

    /** Compares this member's ledger with all others, after a difference was seen. Returns at once. */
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
     * Returns as soon as a majority of the members, this one included, has what this one has applied.
     *
     * @throws IOException if there is no such majority now
     */
    public void requireMajority() throws IOException {
        AppliedPoint own = applied.get();
        if (own == null) {
            throw new IOException("this member has applied nothing yet");
        }
        Map<RaftPeer, CompletableFuture<Comparison>> asked = new LinkedHashMap<>();
        for (RaftPeer peer : group.others()) {
            asked.put(peer, BlockingCalls.start(workers, () -> compareWithPeer(peer, own)));
        }
        int members = asked.size() + 1;
        QuorumReplies.await(asked.values(), Comparison::agrees, members / 2);
        List<Comparison> verdicts = asked.values().stream()
                .filter(QuorumReplies::arrived)
                .map(CompletableFuture::join)
                .toList();
        List<String> differences = verdicts.stream()
                .filter(comparison -> !comparison.agrees())
                .map(Comparison::difference)
                .toList();
        if (verdicts.size() - differences.size() >= members / 2) {
            doubt = "";
            asked.forEach(this::reportIfDifferent);
            return;
        }
        if (2 * differences.size() >= members) {
            throw stop(String.join("; ", differences));
        }
        if (!differences.isEmpty() && doubt.isEmpty()) {
            doubt = "the ledgers of this cluster differ, and none has a majority: " + String.join("; ", differences)
                    + ". Start the members that do not answer";
            LOG.error("{}", doubt);
        }
        throw new IOException(doubt.isEmpty() ? "waiting until a majority confirms this member's ledger" : doubt);
    }

    private DivergedHistoryException stop(String differences) {
        DivergedHistoryException stop = new DivergedHistoryException(differences);
        LOG.error("{}", stop.getMessage());
        outvoted.accept(stop);
        seeksFork = true;
        return stop;
    }

    /** Called once a second, also before this member serves. May take seconds. */
    public void checkLeader() {
        try {
            if (seeksFork) {
                MemberInfo leader = otherLeader();
                if (leader != null) {
                    host.recordFork(group.shard(), leader);
                    seeksFork = false;
                }
            } else if (!group.isHalted()) {
                // After a majority was set back, this member may win an election and then commit nothing.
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
     * Compares this member's ledger with that of each new leader. Raft promises that a leader has all that was
     * committed. A majority that was set back to older copies breaks that promise, and Ratis then only fails to catch
     * up.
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
        // A leader that a majority confirms has applied all that was committed before the question.
        long blocks = leader.blocks() >= own.blocks()
                ? leader.blocks()
                : MemberService.confirm(channel, ANSWER_MILLIS).blocks();
        if (blocks < own.blocks()) {
            if (leader.details().peerId().isEmpty()) {
                return; // A release that does not say its id cannot confirm either.
            }
            throw stop(leader.nodeId() + " leads with " + blocks + " blocks, and this member has " + own.blocks()
                    + ". The others may have been set back to older copies");
        }
        if (!Task.await(MemberService.state(channel, own.blocks(), ANSWER_MILLIS))
                .lastHash()
                .equals(own.lastHash())) {
            requireMajority();
        }
        checkedTerm = term;
    }

    /** What the leader of this group says of itself; null if no other member leads it. */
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

    private void reportIfDifferent(RaftPeer peer, CompletableFuture<Comparison> answer) {
        CompletableFuture<?> unused = answer.thenAccept(comparison -> {
            if (comparison.agrees()) {
                reported.remove(peer);
            } else {
                if (reported.add(peer)) {
                    LOG.error("a ledger differs from that of the majority: {}", comparison.difference());
                }
                MemberService.compare(channels.to(peer), comparison.blocks(), ANSWER_MILLIS);
            }
        });
    }

    /** @throws IOException if the member does not answer */
    private Comparison compareWithPeer(RaftPeer peer, AppliedPoint own) throws IOException {
        CompletableFuture<Boolean> otherLog = MemberService.applied(channels.to(peer), ANSWER_MILLIS)
                .thenApplyAsync(other -> contradicts(own, other), workers)
                .exceptionally(silentOrOlderRelease -> false);
        Comparison ledgers = compareLedgers(peer, own);
        return ledgers.agrees() && otherLog.join()
                ? new Comparison(
                        ledgers.blocks(), Voter.nameOf(peer.getId()) + " has committed other entries of the Raft log")
                : ledgers;
    }

    /** Whether two points cannot be on one log. Each entry has one term, and terms never fall. */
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
            LedgerHashes state = Task.await(MemberService.state(channels.to(peer), own.blocks(), ANSWER_MILLIS));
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
            // It is only behind, such as with a full disk.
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
