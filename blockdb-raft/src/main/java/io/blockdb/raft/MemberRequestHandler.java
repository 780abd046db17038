package io.blockdb.raft;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.LedgerPoint;
import io.blockdb.db.ShardLedger;
import io.blockdb.db.format.Break;
import io.blockdb.db.state.Breaks;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.MalformedException;
import io.blockdb.raft.calls.MemberIntent;
import io.blockdb.raft.calls.Voter;
import io.blockdb.raft.catchup.BlockTransfer;
import io.blockdb.raft.erasure.ErasureTracker;
import io.blockdb.raft.erasure.LogPurger;
import io.blockdb.raft.group.LogState;
import io.blockdb.raft.group.MemberConfig;
import io.blockdb.raft.group.MemberInfo;
import io.blockdb.raft.group.MemberService;
import io.blockdb.raft.group.MemberService.BlockSink;
import io.blockdb.raft.group.MemberService.LedgerHashes;
import io.blockdb.raft.group.MemberService.SubmitOutcome;
import io.blockdb.raft.group.MembershipChange;
import io.blockdb.raft.group.ReplicationGroup;
import io.blockdb.raft.group.RootReport;
import io.blockdb.raft.log.AppliedPoint;
import io.blockdb.raft.membership.Membership;
import io.blockdb.raft.ratis.AwaitedCommits;
import io.blockdb.raft.recovery.GenerationReport;
import io.blockdb.raft.signing.DivergenceDetector;
import io.blockdb.raft.signing.MemberKeys;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.RaftServer;
import org.jspecify.annotations.Nullable;

/**
 * Handles the {@link MemberService} requests that other members send to one replica.
 *
 * <p>Threading: thread-safe.
 */
final class MemberRequestHandler implements MemberService.Handler {
    private static final long COSIGN_WAIT_MILLIS = 5_000;

    private final RaftMember member;
    private final AwaitedCommits awaitedCommits;
    private final Membership membership;
    private final DivergenceDetector divergenceDetector;
    private final MemberKeys keys;
    private final ErasureTracker erasureTracker;
    private final LogPurger logPurger;

    private volatile Function<byte[], CompletableFuture<byte[]>> applicationHandler =
            question -> CompletableFuture.failedFuture(new IOException("this member answers no questions"));

    MemberRequestHandler(
            RaftMember member,
            AwaitedCommits awaitedCommits,
            Membership membership,
            DivergenceDetector divergenceDetector,
            MemberKeys keys,
            ErasureTracker erasureTracker,
            LogPurger logPurger) {
        this.member = member;
        this.awaitedCommits = awaitedCommits;
        this.membership = membership;
        this.divergenceDetector = divergenceDetector;
        this.keys = keys;
        this.erasureTracker = erasureTracker;
        this.logPurger = logPurger;
    }

    /**
     * Sets the handler for the application-level requests that other members send with {@link RaftMember#ask}. The
     * handler must not block.
     */
    void answerWith(Function<byte[], CompletableFuture<byte[]>> handler) {
        applicationHandler = handler;
    }

    @Override
    public MemberInfo info() {
        AppliedPoint point = member.applied();
        LedgerPoint head = member.engine().head();
        MemberIntent intent = intent();
        MemberInfo.Details details = new MemberInfo.Details(
                member.host().files.peerId(),
                member.problem(),
                member.canLead(),
                member.canSign(),
                member.group().members().all().stream().map(Voter::of).toList(),
                point == null ? -1 : point.index(),
                point == null ? 0 : point.blocks(),
                head == null ? 0 : head.entries(),
                member.host().generations.supersededBy(),
                member.joining.formerEnd());
        List<String> upgraded = member.gate().upgraded(member.host().files.peerId());
        ReplicationGroup group = member.group();
        MemberConfig config = member.host().config;
        RaftServer.Division division = group.division();
        AppliedPoint erased = logPurger.erased();
        RaftGroupId id = group.id();
        RaftPeer leader = group.leader();
        return new MemberInfo(
                config.nodeId(),
                config.raftAddress(),
                config.httpAddress(),
                id == null ? null : id.getUuid(),
                // A division that is starting briefly has no role.
                division == null ? "" : Objects.toString(division.getInfo().getCurrentRole(), ""),
                leader == null ? "" : leader.getAddress(),
                group.term(),
                group.peers().stream().map(peer -> peer.getId().toString()).collect(Collectors.joining(" ")),
                Objects.toString(member.engine().ledgerId(), ""),
                head == null ? 0 : head.blocks(),
                head == null ? "" : head.lastHash().toString(),
                config.clock().own().micros(),
                member.engine().pendingErasures() > 0 || logPurger.holdsErased(),
                erased == null ? 0 : erased.blocks(),
                details,
                upgraded,
                ShardLedger.HIGHEST_LEVEL,
                member.host().state(),
                config.policy(),
                intent);
    }

    /**
     * Returns the intent to report to peers. A failed, stalled or paused replica reports no intent, so it never agrees
     * to a new cluster. Members of older releases infer the same from the replica's status message, which then names
     * the cause.
     */
    private MemberIntent intent() {
        boolean hindered = member.failure() != null
                || member.delay() != null
                || !member.host().generations.pauseReason().isEmpty();
        return hindered ? new MemberIntent.None() : member.state().intent();
    }

    @Override
    public MemberInfo confirm() throws IOException {
        return membership.confirm();
    }

    @Override
    public GenerationReport meet(GenerationReport other) {
        return member.host().generations.meet(other);
    }

    @Override
    public double pressure() {
        // A member that is joining or catching up reports no backpressure, because current writers did not cause its
        // backlog.
        return member.problem().isEmpty() ? member.engine().throttle().pressure() : 0;
    }

    @Override
    public boolean isPacking() {
        return member.engine().isPacking();
    }

    @Override
    public List<String> keys() throws IOException {
        return keys.held();
    }

    @Override
    public List<Break> breaks(List<Break> waiting) throws IOException {
        Breaks own = member.openDatabase().shard().breaks();
        own.add(waiting);
        return own.waiting();
    }

    @Override
    public CompletableFuture<SubmitOutcome> propose(String caller, byte[] proposal) {
        return member.merger.submit(caller, proposal);
    }

    @Override
    public LogState logState(@Nullable String reader) {
        LogState state = LogState.of(member.group().activeDivision());
        if (reader != null) {
            awaitedCommits.reads(reader, state.committed());
        }
        return state;
    }

    @Override
    public void change(MembershipChange change) throws IOException {
        membership.change(change);
    }

    @Override
    public void yieldLeadership(@Nullable String nodeId) throws IOException {
        membership.yieldLeadership(nodeId);
    }

    @Override
    public boolean replace(MembershipChange change) throws IOException {
        return membership.replace(change);
    }

    @Override
    public void invite(String raftAddress) throws IOException {
        member.lifecycle.invite(raftAddress);
    }

    @Override
    public void onRemoved() throws IOException {
        member.lifecycle.leave();
    }

    @Override
    public LedgerHashes state(long blocks) throws IOException {
        return divergenceDetector.at(blocks);
    }

    @Override
    public void compare() {
        divergenceDetector.compare();
    }

    @Override
    public byte[] checkpoint(long height) throws IOException {
        awaitBlocks(height + 1);
        Checkpoint signed = member.database().checkpoint();
        if (signed.treeSize() <= height) {
            throw new IOException("this member does not have block " + height + " yet");
        }
        return signed.note().getBytes(UTF_8);
    }

    @Override
    public byte[] cosign(byte[] note) throws IOException {
        Checkpoint signed;
        try {
            signed = Checkpoint.parse(note);
        } catch (MalformedException e) {
            throw new IOException("this is no checkpoint: " + e.getMessage(), e);
        }
        awaitBlocks(signed.treeSize());
        return member.database().cosign(signed).note().getBytes(UTF_8);
    }

    @Override
    public byte[] sign(RootReport caller) throws IOException {
        awaitBlocks(caller.blocks());
        divergenceDetector.record(caller);
        return member.database()
                .engine()
                .cosign(caller.blocks(), caller.root())
                .note()
                .getBytes(UTF_8);
    }

    /**
     * Waits up to five seconds until this replica has at least {@code blocks} blocks, because the calling member may be
     * ahead.
     */
    private void awaitBlocks(long blocks) {
        boolean unused =
                divergenceDetector.waiters.await(() -> member.engine().publishedBlocks() >= blocks, COSIGN_WAIT_MILLIS);
    }

    @Override
    public byte[] erased(byte[] erasure) throws IOException {
        return erasureTracker.answer(erasure);
    }

    @Override
    public CompletableFuture<byte[]> question(byte[] question) {
        return applicationHandler.apply(question);
    }

    @Override
    public void sendBlocks(long fromHeight, BlockSink sink) throws IOException {
        BlockTransfer.send(member.engine(), fromHeight, applied(), sink);
    }

    @Override
    public AppliedPoint applied() {
        AppliedPoint point = member.applied();
        return point == null ? new AppliedPoint(0, -1, BlockTransfer.blocks(member.engine())) : point;
    }
}
