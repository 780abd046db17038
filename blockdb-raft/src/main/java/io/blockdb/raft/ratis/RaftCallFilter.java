package io.blockdb.raft.ratis;

import io.blockdb.raft.calls.RaftPort;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.Context;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.util.ProtoUtils;
import org.jspecify.annotations.Nullable;

/** Decides which messages of Raft reach Ratis, and when. */
public final class RaftCallFilter implements ServerInterceptor {
    /** The call id of a message whose sender needs no answer, unless it fails. */
    public static final long NO_ANSWER = Long.MAX_VALUE;

    private static final long DISK_WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    /** A call may keep a request of up to this size after it was handled. */
    private static final int KEPT_BYTES_MAX = 64 << 10;

    private final Host host;
    private final ServerInterceptor otherCalls;

    /** The groups for which Ratis handles a request to fetch blocks now, in any call. */
    private final Set<RaftGroupId> installing = ConcurrentHashMap.newKeySet();

    /** The server behind the filter. No method waits. */
    public interface Host {
        /** Its id in Raft. */
        String peerId();

        /** Whether it is closing. Ratis would then log every message of the leader as an error. */
        boolean isClosing();

        /**
         * Whether its part of a group is suspended or starting. A part that gets a message before its start never
         * starts.
         */
        boolean isInactive(RaftGroupId group);

        /** Its part of a group; null if it has none, or that is inactive. */
        RaftServer.@Nullable Division activeDivision(RaftGroupId group);

        /** Whether the disk of its part of a group hangs. */
        boolean hangs(RaftGroupId group);

        /** A call of Raft has broken off. */
        void onConnectionLost();
    }

    /** @param otherCalls gets the calls of all other services */
    public RaftCallFilter(Host host, ServerInterceptor otherCalls) {
        this.host = host;
        this.otherCalls = otherCalls;
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        if (!RaftServerProtocolServiceGrpc.SERVICE_NAME.equals(
                call.getMethodDescriptor().getServiceName())) {
            return otherCalls.interceptCall(call, headers, next);
        }
        return new RaftCall<>(
                call,
                next.startCall(withoutNeedlessAnswers(call), headers),
                RaftPort.executorOf(call, headers) != null);
    }

    private static <Q, A> ServerCall<Q, A> withoutNeedlessAnswers(ServerCall<Q, A> call) {
        return new SimpleForwardingServerCall<>(call) {
            @Override
            public void sendMessage(A answer) {
                if (!(answer instanceof AppendEntriesReplyProto reply
                        && reply.getServerReply().getCallId() == NO_ANSWER
                        && reply.getResult() == AppendEntriesReplyProto.AppendResult.SUCCESS)) {
                    super.sendMessage(answer);
                }
            }
        };
    }

    /**
     * Whether this member has taken the sender as the leader of its term. Ratis does so after it has synced that term.
     */
    private boolean follows(RaftGroupId group, AppendEntriesRequestProto request) {
        RaftServer.Division division = host.activeDivision(group);
        RaftPeerId leader = division == null ? null : division.getInfo().getLeaderId();
        return division != null
                && leader != null
                && leader.toByteString().equals(request.getServerRequest().getRequestorId())
                && division.getInfo().getCurrentTerm() == request.getLeaderTerm();
    }

    /**
     * Change "no outdated members": whether a request is from a former term, or its sender has since sent a newer list
     * of the members. Ratis would take the list in the request, even if it refuses the sender.
     */
    private boolean isOutdated(RaftGroupId group, InstallSnapshotRequestProto request) {
        RaftServer.Division division = host.activeDivision(group);
        if (division == null) {
            return false;
        }
        TermIndex last = division.getRaftLog().getLastEntryTermIndex();
        return request.getLeaderTerm() < division.getInfo().getCurrentTerm()
                || (last != null
                        && last.getTerm() == request.getLeaderTerm()
                        && request.getLastRaftConfigurationLogEntryProto().getIndex()
                                < division.getRaftConf().getLogEntryIndex());
    }

    /** Passes on what another member sends to this one, until this one is closing. */
    private final class RaftCall<Q> extends SimpleForwardingServerCallListener<Q> {
        private final ServerCall<Q, ?> call;
        private final ByteString self = ByteString.copyFromUtf8(host.peerId());

        /** Whether the thread of the connection handles the messages. It serves all groups, so it must not wait. */
        private final boolean direct;

        private boolean refused;

        RaftCall(ServerCall<Q, ?> call, ServerCall.Listener<Q> target, boolean direct) {
            super(target);
            this.call = call;
            this.direct = direct;
        }

        private boolean isOver() {
            return refused || host.isClosing();
        }

        @Override
        public void onMessage(Q message) {
            if (isOver()) {
                return;
            }
            RaftRpcRequestProto header = header(message);
            ByteString receiver = header.getReplyId();
            if (!receiver.equals(self)) {
                // Change "named receiver": Ratis checks only the group. A server at a lost member's address would vote
                // for both.
                end(RaftPort.STRANGER, "it is " + self.toStringUtf8() + ", not " + receiver.toStringUtf8());
                return;
            }
            RaftGroupId group = ProtoUtils.toRaftGroupId(header.getRaftGroupId());
            if (!admit(group, message)) {
                end(Status.UNAVAILABLE, "this member does not take part in that group now");
            } else if (!(message instanceof InstallSnapshotRequestProto install)) {
                super.onMessage(message);
                releaseEntries(message);
            } else if (isOutdated(group, install) || !installing.add(group)) {
                // Change "one request to fetch": Ratis writes the list of the members without a lock, through one
                // temporary file.
                end(Status.UNAVAILABLE, "this request to fetch blocks is outdated, or another one is being handled");
            } else {
                try {
                    super.onMessage(message);
                } finally {
                    installing.remove(group);
                }
            }
        }

        /**
         * Change "released request": a call keeps its last request until the next one, only to name it in the log. A
         * follower would thus keep one long entry for each shard.
         */
        private void releaseEntries(Q message) {
            if (message instanceof AppendEntriesRequestProto append && append.getSerializedSize() > KEPT_BYTES_MAX) {
                Object observer = Reflection.get(delegate(), "requestObserver");
                Object last = ((AtomicReference<?>) Reflection.get(observer, "previousOnNext")).get();
                if (last != null) {
                    Reflection.set(
                            last, "request", append.toBuilder().clearEntries().build());
                }
            }
        }

        private void end(Status status, String reason) {
            refused = true;
            RaftPort.refuse(call, status, reason);
        }

        /**
         * Change "wait outside Ratis": a call with a thread of its own waits here while the disk hangs, because inside
         * Ratis it would hold locks and memory. A direct call is refused if Ratis might have to sync a term.
         */
        private boolean admit(RaftGroupId group, Q message) {
            if (direct) {
                return message instanceof AppendEntriesRequestProto append && follows(group, append);
            }
            while (host.hangs(group) && !isHeartbeatOfLeader(group, message)) {
                if (isOver() || Context.current().isCancelled()) {
                    return false;
                }
                LockSupport.parkNanos(DISK_WAIT_NANOS);
            }
            RaftServer.Division division =
                    message instanceof RequestVoteRequestProto ? host.activeDivision(group) : null;
            if (division != null && division.getMemberId().getGroupId().equals(group)) {
                Divisions.startVoting(division);
            }
            return !host.isInactive(group);
        }

        private boolean isHeartbeatOfLeader(RaftGroupId group, Q message) {
            return message instanceof AppendEntriesRequestProto append
                    && append.getEntriesCount() == 0
                    && follows(group, append);
        }

        private static RaftRpcRequestProto header(Object message) {
            if (message instanceof AppendEntriesRequestProto append) {
                return append.getServerRequest();
            }
            if (message instanceof RequestVoteRequestProto vote) {
                return vote.getServerRequest();
            }
            if (message instanceof InstallSnapshotRequestProto install) {
                return install.getServerRequest();
            }
            return message instanceof StartLeaderElectionRequestProto election
                    ? election.getServerRequest()
                    : RaftRpcRequestProto.getDefaultInstance();
        }

        @Override
        public void onHalfClose() {
            if (!isOver()) {
                super.onHalfClose();
            }
        }

        @Override
        public void onCancel() {
            if (!isOver()) {
                host.onConnectionLost();
                super.onCancel();
            }
        }
    }
}
