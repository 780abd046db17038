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
 * The appender of Ratis for one follower, with changes. Each has its name in {@code docs/internals/decisions/ratis.md}.
 *
 * <p>Threading: Ratis gives it a sending thread. Any thread may notify it.
 */
final class FollowerAppender extends GrpcLogAppender {

    private static final long ANNOUNCE_MILLIS = 20;
    private static final long SPARE_MILLIS = 10;
    private static final long REPEAT_NANOS = TimeUnit.SECONDS.toNanos(2);
    private static final long FETCHING_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private final LatchedSignal signal = new LatchedSignal();
    private final AwaitedCommits awaitedCommits;
    private final DirectAppender directAppender;

    /** Whether the follower was last asked to fetch blocks. Only the sending thread uses it. */
    private boolean fetching;

    /** When no answer was last found missing. Only the sending thread uses it. */
    private long answeredAt = System.nanoTime();

    /** Whether all entries of this round's request were held back. Only the sending thread uses it. */
    private boolean heldBack;

    private final long heartbeatMillis;

    /** The newest commit that was announced to the follower. */
    private final AtomicLong announced = new AtomicLong(-1);

    /** The newest entry whose commit a client of the follower waits for. */
    private final AtomicLong awaited = new AtomicLong(-1);

    /** Whether the sending thread may sleep until the next heartbeat. */
    private volatile boolean resting;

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
        if (awaited.getAndAccumulate(index, Math::max) < index
                && index < getRaftLog().getNextIndex()) {
            notifyLogAppender();
        }
    }

    private boolean isAwaited() {
        return awaited.get() > announced.get();
    }

    private long silenceMillis() {
        return getFollower().getLastRpcSendTime().elapsedTimeMs();
    }

    /**
     * Change "commit announcement": whether a message without entries should name the newest commit now. Ratis waits
     * for the next entry or heartbeat. This waits about 20 ms, or not at all if a client of the follower needs the
     * commit.
     */
    private boolean owesCommit() {
        long committed =
                Math.min(getRaftLog().getLastCommittedIndex(), getFollower().getMatchIndex());
        return committed > announced.get()
                && ((isAwaited() && committed >= awaited.get()) || silenceMillis() >= ANNOUNCE_MILLIS)
                && committed > getFollower().getCommitIndex()
                && !hasPendingDataRequests();
    }

    /**
     * Change "spare follower": whether new entries may wait for 10 ms, because enough other followers get them. The
     * follower then syncs once for many. A wrong answer only delays a commit.
     */
    private boolean isSpare() {
        if (awaited.get() > getFollower().getMatchIndex() || silenceMillis() >= SPARE_MILLIS) {
            return false;
        }
        int others = 0;
        int before = 0;
        for (FollowerAppender other : awaitedCommits.appenders) {
            if (other != this) {
                others++;
                before += other.goesBefore(getFollower()) ? 1 : 0;
            }
        }
        return before > others / 2;
    }

    /** Whether this follower gets entries anyway, has confirmed more than another one, or has done so sooner. */
    private boolean goesBefore(FollowerInfo other) {
        FollowerInfo own = getFollower();
        long lead = own.getMatchIndex() - other.getMatchIndex();
        return lead > 0
                || (lead == 0 && own.getLastRpcResponseTime().compareTo(other.getLastRpcResponseTime()) < 0)
                || awaited.get() > getRaftLog().getLastCommittedIndex();
    }

    /** Whether a change is under way that removes the follower. */
    private boolean isLeaving(RaftConfiguration members) {
        return !members.getPreviousPeers().isEmpty() && !Divisions.lists(members, getFollowerId());
    }

    /**
     * Change "leaving member last": a follower that is being removed gets an entry only after a majority of the
     * remaining members has synced it. Ratis does not let it become a candidate. With the longest log, it would also
     * refuse its vote to all others.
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
     * The first of some entries, up to one that is held back. Ratis appends a list of members a moment before it uses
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

    /** Sends what is due through the direct appender, if that is free. */
    private void useDirectAppender() {
        boolean entries = super.hasAppendEntries() && !isSpare();
        if (entries || owesCommit()) {
            announced.accumulateAndGet(directAppender.send(entries), Math::max);
        }
    }

    @Override
    public boolean hasAppendEntries() {
        return super.hasAppendEntries() && !directAppender.isActive();
    }

    /**
     * Change "sleep without a call": Ratis also says yes while it has no call to the follower. With nothing to send it
     * opens none, and never sleeps.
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
     * Change "no lead during a truncation": until a truncation ends, Ratis takes the cut entries for synced, and would
     * count this leader's own copy of new ones. Nothing is committed while no follower gets entries.
     */
    private void awaitOwnLog() {
        CompletableFuture<?> appended =
                DurableStateMachine.of(getServer()).appends.last();
        while (!appended.isDone() && isRunning()) {
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(SPARE_MILLIS));
        }
    }

    /**
     * Change "no appender for a removed member": a leader that is elected during a removal ends it with its first
     * entry, but keeps this appender. It would go on sending entries to the removed server, and an attempt to add that
     * server again would block all further changes.
     */
    private boolean isRemoved() {
        return !getLeaderState().isFollowerBootstrapping(getFollower())
                && getServer().getRaftConf().getPeer(getFollowerId()) == null;
    }

    @Override
    public void run() throws IOException {
        if (isRemoved()) {
            getLeaderState().restart(this); // Starts a new appender only for a member.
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

    /** Ratis calls this several times for each entry. Waking the thread each time would cost more than sending. */
    @Override
    public void notifyLogAppender() {
        if (hasPendingDataRequests() || !isRunning()) {
            return;
        }
        useDirectAppender();
        if ((resting && isBehind()) || shouldSendAppendEntries()) {
            resting = false;
            signal.signal();
        }
    }

    /**
     * Whether something becomes due soon: entries that the direct appender holds back, or the announcement of a commit.
     */
    private boolean isBehind() {
        long next = directAppender.isActive()
                ? getRaftLog().getNextIndex()
                : getFollower().getNextIndex();
        return announced.get() < next - 1;
    }

    /**
     * Change "repeat after a lost answer": sends the last entry again if its commit waits for an answer that Ratis no
     * longer expects. Ratis waits for the answer to the next entry, but a new leader takes none until its first one is
     * committed.
     */
    private void repeatUnanswered() {
        long sent = getFollower().getNextIndex() - 1;
        boolean missing =
                sent > Math.max(getFollower().getMatchIndex(), getRaftLog().getLastCommittedIndex())
                        && !hasPendingDataRequests()
                        && !super.hasAppendEntries();
        long now = System.nanoTime();
        if (!missing) {
            answeredAt = now;
        } else if (now - answeredAt > REPEAT_NANOS) {
            answeredAt = now;
            getFollower().setNextIndex(sent);
        }
    }

    /** The sending thread calls this before each sleep. */
    @Override
    public long getWaitTimeMs() {
        repeatUnanswered();
        directAppender.tick();
        useDirectAppender();
        long wait = heldBack ? SPARE_MILLIS : super.getWaitTimeMs();
        heldBack = false;
        resting = true;
        if (!isBehind()) {
            return wait;
        }
        resting = false;
        return Math.min(wait, SPARE_MILLIS);
    }

    /**
     * Change "pause while fetching": Ratis asks a follower that fetches blocks without a pause whether it is done.
     *
     * <p>Change "fetch at the log's start": a follower whose log ends just before the leader's begins fetches blocks.
     * Ratis cannot send it the first entry, because it has forgotten the term of the one before.
     */
    @Override
    public @Nullable TermIndex shouldNotifyToInstallSnapshot() {
        TermIndex first = super.shouldNotifyToInstallSnapshot();
        if (first != null && fetching) {
            LockSupport.parkNanos(FETCHING_NANOS);
        }
        fetching = first != null;
        boolean lacksPrevious = first != null
                && first.getIndex() > 0
                && first.getIndex() == getFollower().getNextIndex()
                && getPrevious(first.getIndex()) == null;
        return first != null && lacksPrevious ? TermIndex.valueOf(first.getTerm(), first.getIndex() + 1) : first;
    }

    /** Change "heartbeat interval": Ratis derives it from the election timeout, and has no setting. */
    @Override
    public long getHeartbeatWaitTimeMs() {
        if (owesCommit() && !super.hasAppendEntries() && !directAppender.isActive()) {
            return 0;
        }
        long silence = Math.min(
                getFollower().getLastRespondedAppendEntriesSendTime().elapsedTimeMs(),
                getFollower().getLastHeartbeatSendTime().elapsedTimeMs());
        return Math.min(super.getHeartbeatWaitTimeMs(), heartbeatMillis - silence);
    }

    /**
     * Change "resend lost entries": Ratis sends what follows the confirmed entries, and a follower that has lost some
     * refuses that for ever.
     */
    @Override
    protected long getNextIndexForInconsistency(long refused, long wanted) {
        return wanted <= getFollower().getMatchIndex() && wanted != refused
                ? wanted
                : super.getNextIndexForInconsistency(refused, wanted);
    }

    /**
     * Change "prompt admission": if a new member lacks no entry, Ratis notices that only after an election timeout.
     *
     * <p>Change "heartbeats when due": Ratis sends a busy follower a heartbeat for each new entry, which slows it down.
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
            announced.accumulateAndGet(request.getLeaderCommit(), Math::max);
        }
        return request;
    }

    /**
     * Change "short requests": collects the entries of one request. Ratis fills it up to the size of the longest entry.
     * A member that catches up would then receive 24 MB for each shard at once.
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

    /** Change "kept signal": Ratis misses a signal that comes just before its thread sleeps. */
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
