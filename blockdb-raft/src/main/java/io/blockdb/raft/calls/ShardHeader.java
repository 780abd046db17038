package io.blockdb.raft.calls;

import java.io.IOException;
import java.util.Map;
import java.util.Objects;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerServiceDefinition;
import org.apache.ratis.thirdparty.io.grpc.Status;

/**
 * Routes calls of the {@link Rpc#MEMBER} service to a shard's replica, by a gRPC header with the shard number. A call
 * without the header is for shard 0.
 */
public final class ShardHeader {
    private static final Metadata.Key<String> KEY = Metadata.Key.of("blockdb-shard", Metadata.ASCII_STRING_MARSHALLER);

    /**
     * The trailer that marks a rejection because the server has no replica of the shard. Its value is the shard number.
     */
    private static final Metadata.Key<String> NOT_HELD =
            Metadata.Key.of("blockdb-shard-not-held", Metadata.ASCII_STRING_MARSHALLER);

    private ShardHeader() {}

    /** Returns whether a call failed because the server has no replica of the requested shard. */
    public static boolean isNotHeld(IOException failure) {
        Metadata trailers = Status.trailersFromThrowable(failure);
        return (trailers != null && trailers.containsKey(NOT_HELD)) || ReleasedTexts.saysNotHeld(failure);
    }

    static void name(Metadata headers, int shard) {
        if (shard > 0) {
            headers.put(KEY, Integer.toString(shard));
        }
    }

    static int of(Metadata headers) {
        return Integer.parseInt(Objects.requireNonNullElse(headers.get(KEY), "0"));
    }

    /**
     * Returns one service that dispatches each call to the service of its shard.
     *
     * @param services the service of each local replica, by shard. The map may change, and must contain shard 0
     */
    public static ServerServiceDefinition dispatching(Map<Integer, ServerServiceDefinition> services) {
        ServerServiceDefinition.Builder all = ServerServiceDefinition.builder(Rpc.MEMBER);
        Objects.requireNonNull(services.get(0))
                .getMethods()
                .forEach(method -> add(all, method.getMethodDescriptor(), services));
        return all.build();
    }

    private static <Q, A> void add(
            ServerServiceDefinition.Builder all,
            MethodDescriptor<Q, A> method,
            Map<Integer, ServerServiceDefinition> services) {
        all.addMethod(method, (call, headers) -> {
            int shard = of(headers);
            ServerServiceDefinition service = services.get(shard);
            if (service == null) {
                refuse(call, shard);
                return new ServerCall.Listener<>() {};
            }
            @SuppressWarnings("unchecked") // All services have the same methods.
            ServerCallHandler<Q, A> handler = (ServerCallHandler<Q, A>)
                    service.getMethod(method.getFullMethodName()).getServerCallHandler();
            return new SimpleForwardingServerCallListener<Q>(handler.startCall(call, headers)) {
                private boolean refused;

                // Rejects further messages once the replica is gone or replaced, because a stream can outlive its
                // replica.
                @Override
                public void onMessage(Q message) {
                    if (service.equals(services.get(shard)) || method.getType().clientSendsOneMessage()) {
                        super.onMessage(message);
                    } else if (!refused) {
                        refused = true;
                        refuse(call, shard);
                    }
                }
            };
        });
    }

    private static void refuse(ServerCall<?, ?> call, int shard) {
        Metadata trailers = new Metadata();
        trailers.put(NOT_HELD, Integer.toString(shard));
        synchronized (call) { // A pipelined stream may be sending its buffered responses.
            call.close(Status.ABORTED.withDescription(ReleasedTexts.notHeld(shard)), trailers);
        }
    }
}
