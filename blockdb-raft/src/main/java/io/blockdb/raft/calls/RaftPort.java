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

/** Access control and thread assignment for the Raft port, on which members call each other. */
public final class RaftPort {
    /** The status with which a call meant for another server is rejected. Such a call has had no effect. */
    public static final Status STRANGER = Status.NOT_FOUND;

    private RaftPort() {}

    /**
     * Chooses the executor for an incoming call. Pipelined streams and direct appends run in the network event loop.
     * Returns null for all other calls, which may block and run in gRPC's thread pool.
     */
    public static @Nullable Executor executorOf(ServerCall<?, ?> call, Metadata headers) {
        boolean direct = call.getMethodDescriptor().getType() == MethodType.BIDI_STREAMING
                && !Rpc.LOCKS.equals(call.getMethodDescriptor().getServiceName())
                && headers.containsKey(RecipientId.CALLER);
        return direct ? Runnable::run : null;
    }

    /**
     * Checks that the Raft port may listen on an address, and that it is free.
     *
     * @param beyondLoopback whether addresses other than loopback are allowed
     * @throws IOException if not, with a message that names the setting to change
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
     * Returns an interceptor that rejects calls meant for another server. It also rejects the services through which
     * Ratis clients write and reconfigure, because BlockDB has its own calls for both, which validate the requests.
     *
     * @param identities returns the identity of this server's replica of a shard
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

    /** Rejects a call with a status, and returns a listener that ignores its messages. */
    public static <Q> ServerCall.Listener<Q> refuse(ServerCall<Q, ?> call, Status status, String reason) {
        call.close(status.withDescription(reason), new Metadata());
        return new ServerCall.Listener<>() {};
    }
}
