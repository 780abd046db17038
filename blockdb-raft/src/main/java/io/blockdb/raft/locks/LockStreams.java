package io.blockdb.raft.locks;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.base.ByteReader;
import io.blockdb.base.ByteWriter;
import io.blockdb.base.CorruptionException;
import io.blockdb.raft.calls.Rpc;
import io.blockdb.raft.calls.WireCodec;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.Channel;
import org.apache.ratis.thirdparty.io.grpc.ClientCall;
import org.apache.ratis.thirdparty.io.grpc.Context;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor.MethodType;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerServiceDefinition;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Carries lock connections as bidirectional gRPC streams on the Raft port. Releases up to 0.6.0 lack the service, so a
 * connection to such a member ends at once.
 *
 * <p>Threading: a gRPC executor thread delivers a stream's messages, one at a time. The network event loop is not used
 * for that, because releasing a lock runs the callbacks of the writes that waited for it.
 */
public final class LockStreams {
    private static final Logger LOG = LoggerFactory.getLogger(LockStreams.class);

    private static final MethodDescriptor<byte[], byte[]> CONNECT =
            Rpc.method(Rpc.LOCKS, "Connect", MethodType.BIDI_STREAMING);

    private LockStreams() {}

    /** Opens a lock stream to a member, and returns the endpoint for sending requests. */
    public static LockEndpoint connect(Channel member, LockEndpoint replies) {
        // A gRPC call inherits its thread's context, and would be cancelled with the request that this thread is
        // handling.
        Context before = Context.ROOT.attach();
        try {
            ClientCall<byte[], byte[]> call = member.newCall(CONNECT, CallOptions.DEFAULT);
            call.start(
                    new ClientCall.Listener<>() {
                        @Override
                        public void onMessage(byte[] message) {
                            deliver(message, replies);
                        }

                        @Override
                        public void onClose(Status status, Metadata trailers) {
                            replies.close();
                        }
                    },
                    new Metadata());
            call.request(Integer.MAX_VALUE);
            return new Sender(call::sendMessage, () -> call.cancel("the lock connection was closed", null));
        } finally {
            Context.ROOT.detach(before);
        }
    }

    /**
     * Creates the gRPC service that accepts lock streams.
     *
     * @param sessions is given the reply endpoint of each new stream, and returns the endpoint that receives its
     *     requests
     */
    public static ServerServiceDefinition service(UnaryOperator<LockEndpoint> sessions) {
        return ServerServiceDefinition.builder(Rpc.LOCKS)
                .addMethod(CONNECT, (call, headers) -> accept(call, sessions))
                .build();
    }

    private static ServerCall.Listener<byte[]> accept(
            ServerCall<byte[], byte[]> call, UnaryOperator<LockEndpoint> sessions) {
        call.sendHeaders(new Metadata());
        call.request(Integer.MAX_VALUE);
        LockEndpoint session =
                sessions.apply(new Sender(call::sendMessage, () -> call.close(Status.OK, new Metadata())));
        return new ServerCall.Listener<>() {
            @Override
            public void onMessage(byte[] message) {
                deliver(message, session);
            }

            @Override
            public void onCancel() {
                session.close();
            }

            @Override
            public void onComplete() {
                session.close();
            }
        };
    }

    private static void deliver(byte[] bytes, LockEndpoint receiver) {
        try {
            ByteReader in = new ByteReader("a lock message of another member", 0, bytes, 0, bytes.length);
            receiver.accept((LockMessage) Objects.requireNonNull(WireCodec.read(in, LockMessage.class)));
        } catch (CorruptionException e) {
            LOG.warn("a lock connection is closed: {}", e.getMessage());
            receiver.close();
        }
    }

    /** Sends lock messages on a gRPC call, serialising access because the call is not thread-safe. */
    private static final class Sender implements LockEndpoint {
        private final Consumer<byte[]> send;
        private final Runnable end;

        @GuardedBy("this")
        private boolean closed;

        Sender(Consumer<byte[]> send, Runnable end) {
            this.send = send;
            this.end = end;
        }

        @Override
        public synchronized void accept(LockMessage message) {
            if (!closed) {
                ByteWriter out = new ByteWriter(128);
                WireCodec.write(out, LockMessage.class, message);
                send.accept(out.toBytes());
            }
        }

        @Override
        public synchronized void close() {
            if (!closed) {
                closed = true;
                end.run();
            }
        }
    }
}
