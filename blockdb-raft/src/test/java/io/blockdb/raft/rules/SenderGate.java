package io.blockdb.raft.rules;

import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.Channel;
import org.apache.ratis.thirdparty.io.grpc.ClientCall;
import org.apache.ratis.thirdparty.io.grpc.ClientInterceptor;
import org.apache.ratis.thirdparty.io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;

/** Shows the requests of one connection to the {@link Rules}, and ends the connection when its member crashes. */
final class SenderGate implements ClientInterceptor {
    static final Metadata.Key<String> CALLER = Metadata.Key.of("blockdb-caller", Metadata.ASCII_STRING_MARSHALLER);

    private volatile ManagedChannel channel;

    /** Null until a request has named its sender. */
    private volatile Incarnation owner;

    private SenderGate() {}

    static ManagedChannel around(NettyChannelBuilder builder) {
        SenderGate gate = new SenderGate();
        gate.channel = builder.intercept(gate).build();
        return gate.channel;
    }

    /** The id of the member that sends a request; empty if it does not say. */
    static String senderOf(Object request, Metadata headers) {
        if (request instanceof AppendEntriesRequestProto append) {
            return append.getServerRequest().getRequestorId().toStringUtf8();
        } else if (request instanceof RequestVoteRequestProto vote) {
            return vote.getServerRequest().getRequestorId().toStringUtf8();
        } else if (request instanceof InstallSnapshotRequestProto install) {
            return install.getServerRequest().getRequestorId().toStringUtf8();
        } else if (request instanceof StartLeaderElectionRequestProto election) {
            return election.getServerRequest().getRequestorId().toStringUtf8();
        }
        return headers.containsKey(CALLER) ? headers.get(CALLER) : "";
    }

    @Override
    public <Q, A> ClientCall<Q, A> interceptCall(MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
        return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
            private final Metadata caller = new Metadata();

            @Override
            public void start(Listener<A> listener, Metadata headers) {
                caller.merge(headers);
                super.start(listener, headers);
            }

            @Override
            public void sendMessage(Q request) {
                if (admit(request, senderOf(request, caller))) {
                    super.sendMessage(request);
                }
            }
        };
    }

    private boolean admit(Object request, String sender) {
        Rules.appenderWorked();
        if (owner == null) {
            Incarnation named = Incarnation.named(sender);
            if (named == null) {
                return true;
            }
            owner = named;
            named.atDeath(channel::shutdownNow);
        }
        if (!owner.isAlive()) {
            return false;
        }
        if (request instanceof AppendEntriesRequestProto append) {
            owner.rules().sent(append);
        } else if (request instanceof RequestVoteRequestProto vote && !vote.getPreVote()) {
            owner.rules().voted(owner.node, sender, vote);
        }
        return true;
    }
}
