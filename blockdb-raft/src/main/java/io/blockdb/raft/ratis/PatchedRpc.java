package io.blockdb.raft.ratis;

import io.blockdb.raft.calls.MemberChannels;
import io.blockdb.raft.log.GroupIds;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.concurrent.Executor;
import java.util.function.IntFunction;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.grpc.GrpcFactory;
import org.apache.ratis.grpc.server.GrpcServices;
import org.apache.ratis.grpc.server.GrpcServicesImpl;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.rpc.RpcFactory;
import org.apache.ratis.rpc.RpcType;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.util.ProtoUtils;
import org.jspecify.annotations.Nullable;

/**
 * The Ratis RPC type for gRPC with this package's patches. It creates a leader's {@link FollowerAppender}s, and
 * intercepts the calls between the Ratis server and its transport. Ratis instantiates this class by name.
 */
public final class PatchedRpc implements RpcType {
    /** The Ratis property that holds the heartbeat interval, in milliseconds. */
    public static final String HEARTBEAT = "blockdb.heartbeat";

    /** The Ratis property that holds the maximum bytes of an AppendEntries request with more than one entry. */
    public static final String REQUEST_BYTES = "blockdb.request-bytes";

    private static final String CONTEXT = "blockdb.context";

    private record Context(MemberChannels channels, IntFunction<AwaitedCommits> awaited, Executor workers) {}

    /**
     * Returns the parameters that a Ratis server with this RPC type needs. The server's state machines must be
     * {@link DurableStateMachine}s.
     *
     * @param awaited returns the {@link AwaitedCommits} of a shard
     * @param workers runs tasks that may block on the disk
     */
    public static Parameters parameters(
            MemberChannels channels, IntFunction<AwaitedCommits> awaited, Executor workers) {
        Parameters parameters = new Parameters();
        parameters.put(CONTEXT, new Context(channels, awaited, workers), Context.class);
        return parameters;
    }

    @Override
    public String name() {
        return PatchedRpc.class.getName();
    }

    @Override
    public RpcFactory newFactory(Parameters parameters) {
        Context context = parameters.getNonNull(CONTEXT, Context.class);
        return new GrpcFactory(parameters) {
            @Override
            public LogAppender newLogAppender(RaftServer.Division server, LeaderState state, FollowerInfo follower) {
                int shard = GroupIds.shardOf(server.getMemberId().getGroupId());
                return new FollowerAppender(
                        server,
                        state,
                        follower,
                        context.channels(),
                        context.awaited().apply(shard));
            }

            @Override
            public GrpcServices newRaftServerRpc(RaftServer server) {
                GrpcServices transport =
                        super.newRaftServerRpc(proxy(RaftServer.class, new Incoming(server, context.workers())));
                return proxy(GrpcServices.class, new Outgoing(server, transport));
            }
        };
    }

    /** Returns the unwrapped gRPC transport of a server, which Ratis's appender needs. */
    static GrpcServicesImpl transportOf(RaftServer server) {
        return (GrpcServicesImpl) ((Outgoing) Proxy.getInvocationHandler(server.getServerRpc())).transport();
    }

    /** Intercepts the transport's calls to the Ratis server, to queue appends and to handle vote requests. */
    private record Incoming(RaftServer server, Executor workers) implements InvocationHandler {
        @Override
        public @Nullable Object invoke(Object proxy, Method method, Object @Nullable [] arguments) throws Throwable {
            Object message = arguments == null ? null : arguments[0];
            if (message instanceof AppendEntriesRequestProto append && append.getEntriesCount() > 0) {
                RaftServer.Division division = division(server, append.getServerRequest());
                return DurableStateMachine.of(division).appends.add(division, append, workers);
            }
            Object response = message instanceof RequestVoteRequestProto vote
                    ? VoteHandler.answer(division(server, vote.getServerRequest()), vote)
                    : call(server, method, arguments);
            syncVote(server, message);
            return response;
        }
    }

    /**
     * Intercepts the Ratis server's calls to the transport, to lock the election and persist the vote before a vote
     * request is sent.
     */
    private record Outgoing(RaftServer server, GrpcServices transport) implements InvocationHandler {
        @Override
        public @Nullable Object invoke(Object proxy, Method method, Object @Nullable [] arguments) throws Throwable {
            Object message = arguments == null ? null : arguments[0];
            if (message instanceof RequestVoteRequestProto vote) {
                ElectionLock.install(division(server, vote.getServerRequest()));
            }
            syncVote(server, message);
            return call(transport, method, arguments);
        }
    }

    /**
     * Ratis patch "durable vote": syncs the term and vote if {@code message} is a vote request other than a pre-vote.
     * Runs before this member responds to a candidate, and before it requests votes itself. Ratis stores the term and
     * vote by renaming a file without syncing the directory, so after a power failure the member could vote twice in
     * one term.
     */
    private static void syncVote(RaftServer server, @Nullable Object message) throws IOException {
        if (message instanceof RequestVoteRequestProto vote && !vote.getPreVote()) {
            VoteFile.store(division(server, vote.getServerRequest()));
        }
    }

    private static RaftServer.Division division(RaftServer server, RaftRpcRequestProto header) throws IOException {
        return server.getDivision(ProtoUtils.toRaftGroupId(header.getRaftGroupId()));
    }

    private static <T> T proxy(Class<T> type, InvocationHandler handler) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
    }

    static @Nullable Object call(Object target, Method method, Object @Nullable [] arguments) throws Throwable {
        try {
            return method.invoke(target, arguments);
        } catch (InvocationTargetException e) {
            throw e.getCause() == null ? e : e.getCause();
        }
    }
}
