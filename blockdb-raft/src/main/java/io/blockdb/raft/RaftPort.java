package io.blockdb.raft;

import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.Arrays;
import java.util.function.BooleanSupplier;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;

/** Who may do what on the port for the other members. */
final class RaftPort {
    private RaftPort() {}

    /**
     * Fails if the port must not or cannot be opened.
     *
     * @throws IOException with a reason that names the setting to change
     */
    static void check(MemberConfig config) throws IOException {
        InetAddress[] addresses = InetAddress.getAllByName(config.host());
        if (config.credentials() == null
                && !config.open()
                && !Arrays.stream(addresses).allMatch(InetAddress::isLoopbackAddress)) {
            throw new IOException("the Raft port would listen on " + config.host() + " without a secret, and whoever"
                    + " reaches it could change the database. Give all members the same CLUSTER_SECRET");
        }
        try (ServerSocket probe = new ServerSocket()) {
            probe.setReuseAddress(true);
            probe.bind(new InetSocketAddress(addresses[0], config.raftPort()));
        } catch (BindException e) {
            throw new IOException(
                    "the Raft port " + config.host() + ":" + config.raftPort() + " cannot be opened: " + e.getMessage()
                            + ". Stop the program that uses it, or choose another one with --raft-port",
                    e);
        }
    }

    /**
     * Refuses the services with which clients of Ratis write and reconfigure. BlockDB has its own way for both, which checks what
     * is asked for.
     *
     * @param closing whether this member is closing: Ratis then logs every message of the leader as an error, so it gets none
     * @param callBroke is run when a call of Raft breaks off
     */
    static ServerInterceptor membersOnly(BooleanSupplier closing, Runnable callBroke) {
        return new ServerInterceptor() {
            @Override
            public <Q, A> ServerCall.Listener<Q> interceptCall(
                    ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
                String service = call.getMethodDescriptor().getServiceName();
                if (MemberService.NAME.equals(service) || Calls.NAME.equals(service)) {
                    return next.startCall(call, headers);
                }
                if (RaftServerProtocolServiceGrpc.SERVICE_NAME.equals(service)) {
                    return new UntilClosing<>(next.startCall(call, headers), closing, callBroke);
                }
                call.close(
                        Status.PERMISSION_DENIED.withDescription("this port serves the members of the cluster only"),
                        new Metadata());
                return new ServerCall.Listener<>() {};
            }
        };
    }

    /** Passes on what another member sends until this one is closing. */
    private static final class UntilClosing<Q> extends SimpleForwardingServerCallListener<Q> {
        private final BooleanSupplier closing;
        private final Runnable callBroke;

        UntilClosing(ServerCall.Listener<Q> target, BooleanSupplier closing, Runnable callBroke) {
            super(target);
            this.closing = closing;
            this.callBroke = callBroke;
        }

        @Override
        public void onMessage(Q message) {
            if (!closing.getAsBoolean()) {
                super.onMessage(message);
            }
        }

        @Override
        public void onHalfClose() {
            if (!closing.getAsBoolean()) {
                super.onHalfClose();
            }
        }

        @Override
        public void onCancel() {
            if (!closing.getAsBoolean()) {
                callBroke.run();
                super.onCancel();
            }
        }
    }
}
