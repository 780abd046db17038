package io.blockdb.raft;

import io.blockdb.raft.log.GroupIds;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.grpc.GrpcFactory;
import org.apache.ratis.grpc.server.GrpcLogAppender;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.rpc.RpcFactory;
import org.apache.ratis.rpc.RpcType;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLogIOException;
import org.apache.ratis.util.AwaitForSignal;
import org.jspecify.annotations.Nullable;

/**
 * Ratis over gRPC with these changes:
 *
 * <ul>
 *   <li>The leader announces a commit at once while followers have clients, and otherwise within about 20 ms. Ratis itself does so
 *       with the next entry or heartbeat, and a client of a follower would wait for that.
 *   <li>The thread that sends to a follower misses no new entry. In Ratis it misses one that comes just before it sleeps.
 *   <li>A follower that fetches blocks is asked now and then whether it is done. Ratis itself asks without a pause.
 *   <li>A follower whose log ends just before the leader's begins fetches blocks. Ratis itself cannot send it the first
 *       entry, because it has forgotten the term of the one before, and the follower answers for ever that it lacks nothing.
 *   <li>The time between heartbeats can be set.
 *   <li>The leader checks with each message whether a new member has caught up. If that member lacks no entry, Ratis itself
 *       checks only after an election timeout.
 *   <li>A follower that lost entries after it had confirmed them gets them again. Ratis itself sends what follows the confirmed ones,
 *       and the follower refuses that again and again.
 *   <li>A follower that is busy with many entries gets heartbeats only when they are due. Ratis itself sends one for each new entry of
 *       the log, which keeps the follower from catching up.
 * </ul>
 */
public final class CommitPushRpc implements RpcType {
    @Override
    public String name() {
        return CommitPushRpc.class.getName();
    }

    @Override
    public RpcFactory newFactory(Parameters parameters) {
        return new GrpcFactory(parameters) {
            @Override
            public LogAppender newLogAppender(RaftServer.Division server, LeaderState state, FollowerInfo follower) {
                return new Appender(
                        server,
                        state,
                        follower,
                        parameters
                                .getNonNull(Demands.KEY, Demands.class)
                                .of(GroupIds.shardOf(server.getMemberId().getGroupId())));
            }
        };
    }

    /** Whether clients of followers wait for commits. Announcing each commit doubles the number of messages. */
    static final class Demand {

        private static final long LASTS_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

        private final Set<LogAppender> appenders = ConcurrentHashMap.newKeySet();
        private volatile long notedAt = System.nanoTime();

        /** A follower has asked for a write or a read. */
        void note() {
            boolean begins = !exists();
            notedAt = System.nanoTime();
            if (begins) {
                appenders.forEach(LogAppender::notifyLogAppender);
            }
        }

        /** What this member knows of its followers while it leads. */
        List<FollowerInfo> followers() {
            return appenders.stream().map(LogAppender::getFollower).toList();
        }

        private boolean exists() {
            return System.nanoTime() - notedAt < LASTS_NANOS;
        }
    }

    /** The demand of each shard. */
    static final class Demands {
        private static final String KEY = "blockdb.demands";

        private final Map<Integer, Demand> byShard = new ConcurrentHashMap<>();

        Demand of(int shard) {
            return byShard.computeIfAbsent(shard, unused -> new Demand());
        }

        /** Parameters for a server of Ratis that follows these demands. */
        Parameters asParameters() {
            Parameters parameters = new Parameters();
            parameters.put(KEY, this, Demands.class);
            return parameters;
        }
    }

    /** A signal that is kept until the thread waits. */
    private static final class KeptSignal extends AwaitForSignal {

        private final BlockingQueue<Boolean> signals = new ArrayBlockingQueue<>(1);

        KeptSignal() {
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

    private static final class Appender extends GrpcLogAppender {

        private static final long ANNOUNCE_MILLIS = 20;
        private static final long FETCHING_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

        private final KeptSignal signal = new KeptSignal();
        private final Demand demand;

        /** Whether the follower was last asked to fetch blocks. Only the sending thread uses it. */
        private boolean fetching;

        private final long heartbeatMillis;

        /** The newest commit that was announced to the follower. */
        private volatile long announced = -1;

        Appender(RaftServer.Division server, LeaderState state, FollowerInfo follower, Demand demand) {
            super(server, state, follower);
            this.demand = demand;
            heartbeatMillis =
                    Long.parseLong(server.getRaftServer().getProperties().get(RaftSettings.HEARTBEAT));
        }

        /** Whether the follower has all entries and does not know yet that the last ones are committed. */
        private boolean owesCommit() {
            long committed = getRaftLog().getLastCommittedIndex();
            return committed > announced
                    && (demand.exists() || getFollower().getLastRpcSendTime().elapsedTimeMs() >= ANNOUNCE_MILLIS)
                    && committed > getFollower().getCommitIndex()
                    && getFollower().getMatchIndex() >= committed
                    && !hasPendingDataRequests()
                    && !hasAppendEntries();
        }

        @Override
        public void run() throws IOException {
            demand.appenders.add(this);
            try {
                super.run();
            } finally {
                demand.appenders.remove(this);
            }
        }

        @Override
        public AwaitForSignal getEventAwaitForSignal() {
            return signal;
        }

        /** Ratis calls this several times for each entry. Waking the thread each time would cost more than sending. */
        @Override
        public void notifyLogAppender() {
            if (!hasPendingDataRequests() && isRunning() && shouldSendAppendEntries()) {
                signal.signal();
            }
        }

        @Override
        public long getWaitTimeMs() {
            long wait = super.getWaitTimeMs();
            return announced < getFollower().getNextIndex() - 1 ? Math.min(wait, ANNOUNCE_MILLIS) : wait;
        }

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

        @Override
        public long getHeartbeatWaitTimeMs() {
            if (owesCommit()) {
                return 0;
            }
            long silence = Math.min(
                    getFollower().getLastRespondedAppendEntriesSendTime().elapsedTimeMs(),
                    getFollower().getLastHeartbeatSendTime().elapsedTimeMs());
            return Math.min(super.getHeartbeatWaitTimeMs(), heartbeatMillis - silence);
        }

        @Override
        protected long getNextIndexForInconsistency(long refused, long wanted) {
            return wanted <= getFollower().getMatchIndex() && wanted != refused
                    ? wanted
                    : super.getNextIndexForInconsistency(refused, wanted);
        }

        @Override
        public @Nullable AppendEntriesRequestProto newAppendEntriesRequest(long callId, boolean heartbeat)
                throws RaftLogIOException {
            if (getLeaderState().isFollowerBootstrapping(getFollower())) {
                getLeaderState().onFollowerSuccessAppendEntries(getFollower());
            }
            if (heartbeat && getHeartbeatWaitTimeMs() > 0) {
                return null;
            }
            AppendEntriesRequestProto request = super.newAppendEntriesRequest(callId, heartbeat);
            if (request != null && (request.getEntriesCount() > 0 || request.hasPreviousLog())) {
                announced = Math.max(announced, request.getLeaderCommit());
            }
            return request;
        }
    }
}
