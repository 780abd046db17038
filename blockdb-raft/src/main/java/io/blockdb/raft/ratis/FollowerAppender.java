package io.blockdb.raft.ratis;

import io.blockdb.raft.calls.MemberChannels;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.server.GrpcLogAppender;
import org.apache.ratis.grpc.server.GrpcServicesImpl;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog.EntryWithData;
import org.apache.ratis.server.raftlog.RaftLogIOException;
import org.apache.ratis.util.AwaitForSignal;
import org.apache.ratis.util.DataQueue;
import org.jspecify.annotations.Nullable;

/**
 * The leader's log appender for one follower: Ratis's {@code GrpcLogAppender}, with patches for safety, liveness and
 * speed. {@code docs/internals/decisions/ratis.md} lists each patch by name.
 *
 * <p>Threading: Ratis runs each appender on its own sender thread. Any thread may notify the appender.
 */
final class FollowerAppender extends GrpcLogAppender {

    private static final long COMMIT_ANNOUNCE_MILLIS = 20;
    private static final long SPARE_DELAY_MILLIS = 10;
    private static final long RESEND_AFTER_NANOS = TimeUnit.SECONDS.toNanos(2);
    private static final long FETCH_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private final LatchedSignal signal = new LatchedSignal();
    private final AwaitedCommits awaitedCommits;
    private final DirectAppender directAppender;

    /**
     * Whether the last check found that the follower must fetch blocks instead of log entries. Confined to the sender
     * thread.
     */
    private boolean fetching;

    /**
     * The last {@code System.nanoTime()} at which no acknowledgement was missing, or an entry was resent. Confined to
     * the sender thread.
     */
    private long lastProgressNanos = System.nanoTime();

    /** Whether {@link #sendable} withheld all entries of the last request. Confined to the sender thread. */
    private boolean heldBack;

    private final long heartbeatMillis;

    /** The highest commit index that was sent to the follower; -1 if none was. */
    private final AtomicLong announcedCommitIndex = new AtomicLong(-1);

    /** The highest log index whose commit a client of the follower is waiting for; -1 if there is none. */
    private final AtomicLong awaitedIndex = new AtomicLong(-1);

    /** Whether the sender thread may be sleeping until the next heartbeat, so that new work must wake it. */
    private volatile boolean idle;

    FollowerAppender(
            RaftServer.Division server,
            LeaderState state,
            FollowerInfo follower,
            MemberChannels channels,
            AwaitedCommits awaitedCommits) {
        super(server, state, follower);
        this.awaitedCommits = awaitedCommits;
        this.directAppender = new DirectAppender(this, channels, this::sendable);
        RaftProperties properties = server.getRaftServer().getProperties();
        heartbeatMillis = Long.parseLong(properties.get(PatchedRpc.HEARTBEAT));
        Reflection.set(this, "buffer", new RequestEntries(properties));
    }

    void await(long index) {
        if (awaitedIndex.getAndAccumulate(index, Math::max) < index
                && index < getRaftLog().getNextIndex()) {
            notifyLogAppender();
        }
    }

    private boolean isAwaited() {
        return awaitedIndex.get() > announcedCommitIndex.get();
    }

    private long silenceMillis() {
        return getFollower().getLastRpcSendTime().elapsedTimeMs();
    }

    /**
     * Ratis patch "commit announcement": returns whether an empty request should now carry the commit index to the
     * follower. Ratis would wait for the next entry or heartbeat. This appender waits about 20 ms, or not at all if a
     * client of the follower is waiting for the commit.
     */
    private boolean isCommitAnnouncementDue() {
        long committed =
                Math.min(getRaftLog().getLastCommittedIndex(), getFollower().getMatchIndex());
        return committed > announcedCommitIndex.get()
                && ((isAwaited() && committed >= awaitedIndex.get()) || silenceMillis() >= COMMIT_ANNOUNCE_MILLIS)
                && committed > getFollower().getCommitIndex()
                && !hasPendingDataRequests();
    }

    /**
     * Ratis patch "spare follower": returns whether new entries for this follower may be delayed by up to 10 ms,
     * because enough other followers receive them for a quorum. The follower then syncs once for many entries. A wrong
     * result only delays a commit.
     */
    private boolean isSpare() {
        if (awaitedIndex.get() > getFollower().getMatchIndex() || silenceMillis() >= SPARE_DELAY_MILLIS) {
            return false;
        }
        int others = 0;
        int before = 0;
        for (FollowerAppender other : awaitedCommits.appenders) {
            if (other != this) {
                others++;
                before += other.isPreferredTo(getFollower()) ? 1 : 0;
            }
        }
        return before > others / 2;
    }

    /**
     * Returns whether this follower gets new entries in preference to {@code other}. It does if it has a higher match
     * index, if it has the same match index and responded earlier, or if one of its clients is waiting for a commit.
     */
    private boolean isPreferredTo(FollowerInfo other) {
        FollowerInfo own = getFollower();
        long lead = own.getMatchIndex() - other.getMatchIndex();
        return lead > 0
                || (lead == 0 && own.getLastRpcResponseTime().compareTo(other.getLastRpcResponseTime()) < 0)
                || awaitedIndex.get() > getRaftLog().getLastCommittedIndex();
    }

    /** Returns whether the configuration is a joint one that removes this follower. */
    private boolean isLeaving(RaftConfiguration members) {
        return !members.getPreviousPeers().isEmpty() && !Divisions.lists(members, getFollowerId());
    }

    /**
     * Ratis patch "leaving member last": returns whether to withhold an entry from a follower that is being removed,
     * until a majority of the remaining members has synced the entry. Ratis does not let that follower become a
     * candidate. If the follower had the longest log, it would also deny its vote to every other candidate.
     */
    private boolean holdsBack(RaftConfiguration members, long index) {
        if (!isLeaving(members)) {
            return false;
        }
        int copies = getRaftLog().getFlushIndex() >= index ? 1 : 0;
        for (FollowerAppender other : awaitedCommits.appenders) {
            copies += !other.isLeaving(members) && other.getFollower().getMatchIndex() >= index ? 1 : 0;
        }
        return 2 * copies <= members.getCurrentPeers().size();
    }

    /**
     * Returns the prefix of {@code entries} that the follower may receive now. The prefix also ends before a
     * configuration entry that the leader has not adopted yet, because Ratis appends such an entry just before adopting
     * it.
     */
    private List<LogEntryProto> sendable(List<LogEntryProto> entries) {
        RaftConfiguration members = getServer().getRaftConf();
        for (int i = 0; i < entries.size(); i++) {
            LogEntryProto entry = entries.get(i);
            if (holdsBack(members, entry.getIndex())
                    || (entry.hasConfigurationEntry() && entry.getIndex() > members.getLogEntryIndex())) {
                return entries.subList(0, i);
            }
        }
        return entries;
    }

    /**
     * Sends any due entries or commit index through the {@link DirectAppender}, unless its stream is closed or busy.
     */
    private void useDirectAppender() {
        boolean entries = super.hasAppendEntries() && !isSpare();
        if (entries || isCommitAnnouncementDue()) {
            announcedCommitIndex.accumulateAndGet(directAppender.send(entries), Math::max);
        }
    }

    @Override
    public boolean hasAppendEntries() {
        return super.hasAppendEntries() && !directAppender.isActive();
    }

    /**
     * Ratis patch "sleep without a call": returns true only if entries or a heartbeat are due. Ratis also returns true
     * while it has no open call to the follower. With nothing to send it opens none, so its sender thread would spin.
     */
    @Override
    public boolean shouldSendAppendEntries() {
        return hasAppendEntries() || getHeartbeatWaitTimeMs() <= 0;
    }

    @Override
    public GrpcServicesImpl getServerRpc() {
        return PatchedRpc.transportOf(getServer().getRaftServer());
    }

    /**
     * Ratis patch "no lead during a truncation": waits until the appends that this leader received as a follower have
     * finished. During a truncation, Ratis still counts the truncated indexes as synced, and would count the leader's
     * unsynced copy of new entries towards a quorum. This wait prevents that, because nothing is committed while no
     * follower receives entries.
     */
    private void awaitOwnLog() {
        CompletableFuture<?> appended =
                DurableStateMachine.of(getServer()).appends.last();
        while (!appended.isDone() && isRunning()) {
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(SPARE_DELAY_MILLIS));
        }
    }

    /**
     * Ratis patch "no appender for a removed member": returns whether the follower is neither in the configuration nor
     * being added. A leader that is elected during a removal completes the removal with its first entry, but keeps this
     * appender. The appender would keep replicating to the removed server, and re-adding that server would block all
     * further configuration changes.
     */
    private boolean isRemoved() {
        return !getLeaderState().isFollowerBootstrapping(getFollower())
                && getServer().getRaftConf().getPeer(getFollowerId()) == null;
    }

    @Override
    public void run() throws IOException {
        if (isRemoved()) {
            getLeaderState().restart(this); // Stops this appender; only a member gets a new one.
            return;
        }
        awaitOwnLog();
        awaitedCommits.appenders.add(this);
        try {
            super.run();
        } finally {
            awaitedCommits.appenders.remove(this);
            directAppender.close("the appender has stopped");
        }
    }

    @Override
    public AwaitForSignal getEventAwaitForSignal() {
        return signal;
    }

    /**
     * Sends through the fast path ({@link DirectAppender}), and wakes the sender thread only if that thread has work.
     * Ratis calls this method several times per entry, and a wake-up each time would cost more than sending.
     */
    @Override
    public void notifyLogAppender() {
        if (hasPendingDataRequests() || !isRunning()) {
            return;
        }
        useDirectAppender();
        if ((idle && isBehind()) || shouldSendAppendEntries()) {
            idle = false;
            signal.signal();
        }
    }

    /**
     * Returns whether the sender thread will soon have work: entries that the fast path has delayed, or a commit index
     * to announce.
     */
    private boolean isBehind() {
        long next = directAppender.isActive()
                ? getRaftLog().getNextIndex()
                : getFollower().getNextIndex();
        return announcedCommitIndex.get() < next - 1;
    }

    /**
     * Ratis patch "repeat after a lost answer": resends the last entry if it is uncommitted, and its acknowledgement
     * has been lost for two seconds. Ratis relies on the response to the next entry instead, but a new leader accepts
     * no further entry until its first one is committed.
     */
    private void resendUnacknowledged() {
        long sent = getFollower().getNextIndex() - 1;
        boolean missing =
                sent > Math.max(getFollower().getMatchIndex(), getRaftLog().getLastCommittedIndex())
                        && !hasPendingDataRequests()
                        && !super.hasAppendEntries();
        long now = System.nanoTime();
        if (!missing) {
            lastProgressNanos = now;
        } else if (now - lastProgressNanos > RESEND_AFTER_NANOS) {
            lastProgressNanos = now;
            getFollower().setNextIndex(sent);
        }
    }

    /**
     * Does the periodic work of this appender, and returns how many milliseconds the sender thread may sleep. That
     * thread calls this method before each sleep.
     */
    @Override
    public long getWaitTimeMs() {
        resendUnacknowledged();
        directAppender.tick();
        useDirectAppender();
        long wait = heldBack ? SPARE_DELAY_MILLIS : super.getWaitTimeMs();
        heldBack = false;
        idle = true;
        if (!isBehind()) {
            return wait;
        }
        idle = false;
        return Math.min(wait, SPARE_DELAY_MILLIS);
    }

    /**
     * Returns the log position for an InstallSnapshot notification if the follower must fetch blocks, and otherwise
     * null.
     *
     * <p>Ratis patch "pause while fetching": sleeps 50 ms between notifications. Ratis would poll a follower that is
     * fetching blocks in a tight loop.
     *
     * <p>Ratis patch "fetch at the log's start": a follower whose log ends just before the leader's first entry must
     * also fetch blocks. Ratis cannot send that entry, because it no longer has the term of the previous one.
     */
    @Override
    public @Nullable TermIndex shouldNotifyToInstallSnapshot() {
        TermIndex first = super.shouldNotifyToInstallSnapshot();
        if (first != null && fetching) {
            LockSupport.parkNanos(FETCH_POLL_NANOS);
        }
        fetching = first != null;
        boolean lacksPrevious = first != null
                && first.getIndex() > 0
                && first.getIndex() == getFollower().getNextIndex()
                && getPrevious(first.getIndex()) == null;
        return first != null && lacksPrevious ? TermIndex.valueOf(first.getTerm(), first.getIndex() + 1) : first;
    }

    /**
     * Ratis patch "heartbeat interval": returns the milliseconds until the next heartbeat is due, using the configured
     * interval. Ratis derives the interval from the election timeout, and has no setting for it.
     */
    @Override
    public long getHeartbeatWaitTimeMs() {
        if (isCommitAnnouncementDue() && !super.hasAppendEntries() && !directAppender.isActive()) {
            return 0;
        }
        long silence = Math.min(
                getFollower().getLastRespondedAppendEntriesSendTime().elapsedTimeMs(),
                getFollower().getLastHeartbeatSendTime().elapsedTimeMs());
        return Math.min(super.getHeartbeatWaitTimeMs(), heartbeatMillis - silence);
    }

    /**
     * Ratis patch "resend lost entries": lets the next index fall to or below the match index, if the follower requests
     * that. Ratis would always resume after the acknowledged entries. A follower that has lost some of those entries
     * would then reject every request.
     */
    @Override
    protected long getNextIndexForInconsistency(long rejectedIndex, long requestedIndex) {
        return requestedIndex <= getFollower().getMatchIndex() && requestedIndex != rejectedIndex
                ? requestedIndex
                : super.getNextIndexForInconsistency(rejectedIndex, requestedIndex);
    }

    /**
     * Builds the next AppendEntries request, or returns null if there is nothing to send.
     *
     * <p>Ratis patch "prompt admission": makes the leader check a new member's progress on each call. If the member
     * lacks no entry, Ratis would notice that only after an election timeout.
     *
     * <p>Ratis patch "heartbeats when due": suppresses heartbeats that are not due. Ratis would send a busy follower
     * one for each new entry, which slows the follower down.
     */
    @Override
    public @Nullable AppendEntriesRequestProto newAppendEntriesRequest(long callId, boolean heartbeat)
            throws RaftLogIOException {
        if (getLeaderState().isFollowerBootstrapping(getFollower())) {
            getLeaderState().onFollowerSuccessAppendEntries(getFollower());
        }
        boolean empty = heartbeat || !directAppender.fallBackToRatis();
        if (empty && getHeartbeatWaitTimeMs() > 0) {
            return null;
        }
        AppendEntriesRequestProto request = super.newAppendEntriesRequest(callId, empty);
        if (request != null && request.getEntriesCount() > 0) {
            List<LogEntryProto> entries = sendable(request.getEntriesList());
            heldBack = entries.isEmpty();
            if (heldBack) {
                return null;
            }
            if (entries.size() < request.getEntriesCount()) {
                request = request.toBuilder()
                        .clearEntries()
                        .addAllEntries(entries)
                        .build();
            }
        }
        if (request != null && (request.getEntriesCount() > 0 || request.hasPreviousLog())) {
            announcedCommitIndex.accumulateAndGet(request.getLeaderCommit(), Math::max);
        }
        return request;
    }

    /**
     * Ratis patch "short requests": collects the entries of one AppendEntries request, up to a smaller byte limit.
     * Ratis fills a request up to the maximum entry size, so a member that is catching up would receive 24 MB per shard
     * at once.
     */
    private static final class RequestEntries extends DataQueue<EntryWithData> {
        private final long bytesMax;

        RequestEntries(RaftProperties properties) {
            super(
                    "request",
                    RaftServerConfigKeys.Log.Appender.bufferByteLimit(properties),
                    RaftServerConfigKeys.Log.Appender.bufferElementLimit(properties),
                    EntryWithData::getSerializedSize);
            this.bytesMax = properties.getLong(PatchedRpc.REQUEST_BYTES, Long.MAX_VALUE);
        }

        @Override
        public boolean offer(EntryWithData entry) {
            return (isEmpty() || getNumBytes() + entry.getSerializedSize() <= bytesMax) && super.offer(entry);
        }
    }

    /**
     * Ratis patch "kept signal": a wake-up signal that stays set until it is consumed. Ratis's own signal is lost if it
     * arrives just before the sender thread sleeps.
     */
    private static final class LatchedSignal extends AwaitForSignal {

        private final BlockingQueue<Boolean> signals = new ArrayBlockingQueue<>(1);

        LatchedSignal() {
            super("appender");
        }

        @Override
        public boolean await(long time, TimeUnit unit) throws InterruptedException {
            return signals.poll(time, unit) != null;
        }

        @Override
        public void signal() {
            signals.offer(true);
        }
    }
}
