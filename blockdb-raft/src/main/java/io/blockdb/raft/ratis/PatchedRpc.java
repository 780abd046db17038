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
 * Ratis over gRPC, with the changes of this package. It gives a leader its {@link FollowerAppender}s, and stands
 * between the server and its transport. Ratis creates this class by its name.
 */
public final class PatchedRpc implements RpcType {
    /** The setting for the milliseconds between two heartbeats. */
    public static final String HEARTBEAT = "blockdb.heartbeat";

    /** The setting with the most bytes of a request that has several entries for a follower. */
    public static final String REQUEST_BYTES = "blockdb.request-bytes";

    private static final String CONTEXT = "blockdb.context";

    private record Context(MemberChannels channels, IntFunction<AwaitedCommits> awaited, Executor workers) {}

    /**
     * The parameters that a server with this type of RPC needs. Its state machines must be
     * {@link DurableStateMachine}s.
     *
     * @param awaited those of a shard
     * @param workers runs what may wait for a disk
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

    /** The transport of Ratis itself, which its appender needs. */
    static GrpcServicesImpl transportOf(RaftServer server) {
        return (GrpcServicesImpl) ((Outgoing) Proxy.getInvocationHandler(server.getServerRpc())).transport();
    }

    /** The calls of the transport to the server. */
    private record Incoming(RaftServer server, Executor workers) implements InvocationHandler {
        @Override
        public @Nullable Object invoke(Object proxy, Method method, Object @Nullable [] arguments) throws Throwable {
            Object message = arguments == null ? null : arguments[0];
            if (message instanceof AppendEntriesRequestProto append && append.getEntriesCount() > 0) {
                RaftServer.Division division = division(server, append.getServerRequest());
                return DurableStateMachine.of(division).appends.add(division, append, workers);
            }
            Object answer = message instanceof RequestVoteRequestProto vote
                    ? VoteHandler.answer(division(server, vote.getServerRequest()), vote)
                    : call(server, method, arguments);
            syncVote(server, message);
            return answer;
        }
    }

    /** The calls of the server to the transport. */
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
     * Change "durable vote": Ratis stores term and vote by renaming a file, and does not sync the directory. After a
     * power failure the member could vote twice in a term. So this runs before it answers a candidate, and before it
     * asks for votes itself.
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
