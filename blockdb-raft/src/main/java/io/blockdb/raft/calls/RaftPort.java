package io.blockdb.raft.calls;

import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.Arrays;
import java.util.concurrent.Executor;
import java.util.function.IntFunction;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor.MethodType;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.jspecify.annotations.Nullable;

/** Who may do what on the port for the other members. */
public final class RaftPort {
    /** The answer to a call that is meant for another server. The call has had no effect. */
    public static final Status STRANGER = Status.NOT_FOUND;

    private RaftPort() {}

    /**
     * Pipelined streams and direct appends are answered in the thread of their connection. Returns null for all other
     * calls, which may wait and get a thread of gRPC.
     */
    public static @Nullable Executor executorOf(ServerCall<?, ?> call, Metadata headers) {
        boolean direct = call.getMethodDescriptor().getType() == MethodType.BIDI_STREAMING
                && !Rpc.LOCKS.equals(call.getMethodDescriptor().getServiceName())
                && headers.containsKey(RecipientId.CALLER);
        return direct ? Runnable::run : null;
    }

    /**
     * Fails if the port must not or cannot be opened.
     *
     * @param beyondLoopback whether it may listen on other addresses than the loopback address
     * @throws IOException with a reason that names the setting to change
     */
    public static void check(String host, int port, boolean beyondLoopback) throws IOException {
        InetAddress[] addresses = InetAddress.getAllByName(host);
        if (!beyondLoopback && !Arrays.stream(addresses).allMatch(InetAddress::isLoopbackAddress)) {
            throw new IOException("the Raft port would listen on " + host + " without a secret, and whoever"
                    + " reaches it could change the database. Give all members the same CLUSTER_SECRET");
        }
        try (ServerSocket probe = new ServerSocket()) {
            probe.setReuseAddress(true);
            probe.bind(new InetSocketAddress(addresses[0], port));
        } catch (BindException e) {
            throw new IOException(
                    "the Raft port " + host + ":" + port + " cannot be opened: " + e.getMessage()
                            + ". Stop the program that uses it, or choose another one with --raft-port",
                    e);
        }
    }

    /**
     * Refuses calls that are meant for another server, and the services with which clients of Ratis write and
     * reconfigure. BlockDB has its own way for both, which checks what is asked for.
     *
     * @param identities that of this server's replica of a shard
     */
    public static ServerInterceptor membersOnly(IntFunction<RecipientId> identities) {
        return new ServerInterceptor() {
            @Override
            public <Q, A> ServerCall.Listener<Q> interceptCall(
                    ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
                String service = call.getMethodDescriptor().getServiceName();
                if (!Rpc.MEMBER.equals(service) && !Calls.NAME.equals(service) && !Rpc.LOCKS.equals(service)) {
                    return refuse(call, Status.PERMISSION_DENIED, "this port serves the members of the cluster only");
                }
                String difference = Rpc.isForAnybody(call.getMethodDescriptor())
                        ? ""
                        : identities.apply(ShardHeader.of(headers)).difference(RecipientId.of(headers));
                return difference.isEmpty() ? next.startCall(call, headers) : refuse(call, STRANGER, difference);
            }
        };
    }

    /** Ends a call. Returns a listener that ignores its messages. */
    public static <Q> ServerCall.Listener<Q> refuse(ServerCall<Q, ?> call, Status status, String reason) {
        call.close(status.withDescription(reason), new Metadata());
        return new ServerCall.Listener<>() {};
    }
}
