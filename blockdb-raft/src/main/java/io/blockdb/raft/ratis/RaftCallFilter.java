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

/**
 * A gRPC interceptor that rejects or delays incoming Raft messages before they reach Ratis. It rejects messages for
 * another peer ID or an inactive group, and stale InstallSnapshot requests. It delays messages while the disk hangs.
 */
public final class RaftCallFilter implements ServerInterceptor {
    /** The call ID of an AppendEntries request whose sender needs a response only on failure. */
    public static final long NO_ANSWER = Long.MAX_VALUE;

    private static final long DISK_WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    /** The maximum size of a request that a gRPC call may retain after handling it. */
    private static final int KEPT_BYTES_MAX = 64 << 10;

    private final Host host;
    private final ServerInterceptor otherCalls;

    /** The groups for which Ratis is currently handling an InstallSnapshot request, on any call. */
    private final Set<RaftGroupId> installing = ConcurrentHashMap.newKeySet();

    /** The server that the filter protects. No method blocks. */
    public interface Host {
        /** Returns the server's Raft peer ID. */
        String peerId();

        /** Returns whether the server is closing. Ratis would then log every message from the leader as an error. */
        boolean isClosing();

        /**
         * Returns whether the server's division of a group is suspended or starting. A division that receives a message
         * too early never starts.
         */
        boolean isInactive(RaftGroupId group);

        /** Returns the server's division of a group, or null if it has none or the division is inactive. */
        RaftServer.@Nullable Division activeDivision(RaftGroupId group);

        /** Returns whether an fsync of the group's replica is overdue. */
        boolean hangs(RaftGroupId group);

        /** Called when an incoming Raft call is cancelled, which may mean that the leader's process has died. */
        void onConnectionLost();
    }

    /**
     * Creates the filter for one server.
     *
     * @param otherCalls intercepts the calls of all services other than Raft
     */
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
                next.startCall(withoutUnneededResponses(call), headers),
                RaftPort.executorOf(call, headers) != null);
    }

    private static <Q, A> ServerCall<Q, A> withoutUnneededResponses(ServerCall<Q, A> call) {
        return new SimpleForwardingServerCall<>(call) {
            @Override
            public void sendMessage(A response) {
                if (!(response instanceof AppendEntriesReplyProto reply
                        && reply.getServerReply().getCallId() == NO_ANSWER
                        && reply.getResult() == AppendEntriesReplyProto.AppendResult.SUCCESS)) {
                    super.sendMessage(response);
                }
            }
        };
    }

    /**
     * Returns whether this member has already accepted the request's sender as the leader of the request's term. Ratis
     * does so only after it has synced that term.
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
     * Ratis patch "no outdated members": returns whether an InstallSnapshot request is from an earlier term, or its
     * sender has since sent a newer configuration. Ratis would adopt the request's configuration, even if it rejects
     * the sender.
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

    /**
     * Filters the messages of one incoming Raft call. Drops all messages after one was rejected, or once this server is
     * closing.
     */
    private final class RaftCall<Q> extends SimpleForwardingServerCallListener<Q> {
        private final ServerCall<Q, ?> call;
        private final ByteString self = ByteString.copyFromUtf8(host.peerId());

        /**
         * Whether this call's messages are handled on the network thread. That thread serves all groups, so it must not
         * block.
         */
        private final boolean onNetworkThread;

        private boolean rejected;

        RaftCall(ServerCall<Q, ?> call, ServerCall.Listener<Q> target, boolean onNetworkThread) {
            super(target);
            this.call = call;
            this.onNetworkThread = onNetworkThread;
        }

        private boolean isOver() {
            return rejected || host.isClosing();
        }

        @Override
        public void onMessage(Q message) {
            if (isOver()) {
                return;
            }
            RaftRpcRequestProto header = header(message);
            ByteString receiver = header.getReplyId();
            if (!receiver.equals(self)) {
                // Ratis patch "named receiver": reject a message for another peer ID. Ratis checks only the group, so a
                // server at a lost member's address would vote both for itself and in that member's name.
                reject(RaftPort.STRANGER, "it is " + self.toStringUtf8() + ", not " + receiver.toStringUtf8());
                return;
            }
            RaftGroupId group = ProtoUtils.toRaftGroupId(header.getRaftGroupId());
            if (!admit(group, message)) {
                reject(Status.UNAVAILABLE, "this member does not take part in that group now");
            } else if (!(message instanceof InstallSnapshotRequestProto install)) {
                super.onMessage(message);
                releaseEntries(message);
            } else if (isOutdated(group, install) || !installing.add(group)) {
                // Ratis patch "one request to fetch": allow one InstallSnapshot request per group at a time. Ratis
                // writes the request's configuration without a lock, through a single temporary file.
                reject(Status.UNAVAILABLE, "this request to fetch blocks is outdated, or another one is being handled");
            } else {
                try {
                    super.onMessage(message);
                } finally {
                    installing.remove(group);
                }
            }
        }

        /**
         * Ratis patch "released request": drops the entries from the last request. Ratis retains that request until the
         * next one arrives, only for log messages. A follower would otherwise keep one large entry per shard in memory.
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

        private void reject(Status status, String reason) {
            rejected = true;
            RaftPort.refuse(call, status, reason);
        }

        /**
         * Ratis patch "wait outside Ratis": returns whether to pass a message to Ratis. While the disk hangs, a call
         * with its own thread blocks here, because inside Ratis it would hold locks and memory. A call on the network
         * thread must not block, so it is rejected if Ratis might have to sync a new term.
         */
        private boolean admit(RaftGroupId group, Q message) {
            if (onNetworkThread) {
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
