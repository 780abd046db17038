package io.blockdb.raft.calls;

import java.io.IOException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.IntFunction;
import org.apache.ratis.grpc.GrpcTlsConfig;
import org.apache.ratis.grpc.GrpcUtil;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.Channel;
import org.apache.ratis.thirdparty.io.grpc.ClientCall;
import org.apache.ratis.thirdparty.io.grpc.ClientInterceptors;
import org.apache.ratis.thirdparty.io.grpc.ConnectivityState;
import org.apache.ratis.thirdparty.io.grpc.Context;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.netty.NegotiationType;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.MetadataUtils;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContext;
import org.jspecify.annotations.Nullable;

/**
 * The gRPC channels to the other members, one for each address. A channel connects on first use, and reconnects after a
 * failure. Each call's headers name its intended recipient ({@link RecipientId}).
 */
public final class MemberChannels implements AutoCloseable {
    /**
     * The idle time after which a keepalive ping is sent, so that no call waits for ever for a machine that has
     * disappeared.
     */
    public static final int SILENCE_SECONDS = 10;

    /** The size limit of an incoming message, in bytes. It exceeds the largest block. */
    private static final int MESSAGE_MAX = 68 << 20;

    private static final int WINDOW = 4 << 20;
    private static final long CLOSE_NANOS = TimeUnit.SECONDS.toNanos(2);
    private static final long RENEW_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final Map<String, ManagedChannel> channels;
    private final Map<StreamKey, PipelinedStream> streams = new ConcurrentHashMap<>();
    private final EventLoops loops;
    private final AtomicBoolean closed;

    /** The {@link System#nanoTime} of the last {@link #reconnect} to each address. */
    private final Map<String, Long> renewedAt;

    private final @Nullable SslContext tls;
    private final IntFunction<RecipientId> identities;
    private final int shard;

    private record StreamKey(RaftPeerId member, MethodDescriptor<byte[], byte[]> method) {}

    /**
     * Creates the channels of a server, addressing shard 0.
     *
     * @param tls the TLS configuration, or null for unencrypted connections
     * @param identities returns the identity of this server's replica of a shard
     */
    public MemberChannels(@Nullable GrpcTlsConfig tls, IntFunction<RecipientId> identities) {
        this.tls = tls == null ? null : GrpcUtil.buildSslContextForClient(tls);
        this.channels = new ConcurrentHashMap<>();
        this.loops = new EventLoops("blockdb-net-out");
        this.closed = new AtomicBoolean();
        this.renewedAt = new ConcurrentHashMap<>();
        this.identities = identities;
        this.shard = 0;
    }

    /** Creates a view that shares the connections of {@code shared}, but addresses the replicas of the given shard. */
    public MemberChannels(MemberChannels shared, int shard) {
        this.tls = shared.tls;
        this.channels = shared.channels;
        this.loops = shared.loops;
        this.closed = shared.closed;
        this.renewedAt = shared.renewedAt;
        this.identities = shared.identities;
        this.shard = shard;
    }

    /**
     * Makes later calls to an address resolve its host name again and use a new connection. Calls in progress continue.
     *
     * @return false if nothing was done, because there is no channel to the address or it was reconnected within the
     *     last two seconds
     */
    public boolean reconnect(String address) {
        ManagedChannel channel = channels.get(address);
        long now = System.nanoTime();
        if (channel == null
                || renewedAt.merge(address, now, (last, next) -> next - last < RENEW_NANOS ? last : next) != now) {
            return false;
        }
        channel.enterIdle();
        return true;
    }

    /**
     * Explains a failed call if the other server is running but has incompatible TLS settings or an incompatible
     * release. Otherwise returns an empty string.
     */
    public String refusal(IOException failure) {
        return ConnectionRefusal.explain(failure, tls != null);
    }

    /** Closes the open {@link PipelinedStream}s, but keeps the connections. */
    public void closeStreams() {
        streams.values().forEach(PipelinedStream::close);
    }

    public Channel to(RaftPeer member) {
        return to(member.getAddress(), member.getId().toString());
    }

    /** Returns a channel to whichever member of this cluster is at an address. */
    public Channel to(String address) {
        return to(address, "");
    }

    /**
     * Returns a channel to whichever server at an address has this ledger, even in another generation of the cluster.
     */
    public Channel toAnyCluster(String address) {
        RecipientId own = identities.apply(shard);
        Metadata headers = new RecipientId("", own.ledger(), own.member()).headersFor("");
        ShardHeader.name(headers, shard);
        return to(address, headers);
    }

    /**
     * Returns a channel to a specific member at an address.
     *
     * @param peerId the member's Raft id, or an empty string if it is unknown
     */
    public Channel to(String address, String peerId) {
        Metadata headers = identities.apply(shard).headersFor(peerId);
        ShardHeader.name(headers, shard);
        return to(address, headers);
    }

    private Channel to(String address, Metadata headers) {
        ManagedChannel channel = channels.computeIfAbsent(address, this::open);
        if (closed.get()) {
            channel.shutdownNow();
        } else if (channel.getState(false) == ConnectivityState.TRANSIENT_FAILURE) {
            // Otherwise gRPC backs off for up to two minutes, even if the member has just returned.
            channel.resetConnectBackoff();
        }
        return ClientInterceptors.intercept(channel, MetadataUtils.newAttachHeadersInterceptor(headers));
    }

    /**
     * Creates a Raft call that both members handle directly in their event loops. The call's headers name no recipient,
     * because each Raft message already does. Looking up the identity would also need a lock that Ratis holds while
     * closing.
     */
    public <Q, A> ClientCall<Q, A> directCall(RaftPeer follower, MethodDescriptor<Q, A> method) {
        return to(follower.getAddress(), RecipientId.UNKNOWN.headersFor(""))
                .newCall(method, CallOptions.DEFAULT.withExecutor(Runnable::run));
    }

    /** Returns the long-lived stream to a member for one method, opening a new one if there is no usable one. */
    public PipelinedStream stream(RaftPeer member, MethodDescriptor<byte[], byte[]> method) {
        StreamKey key = new StreamKey(member.getId(), method);
        PipelinedStream stream = streams.get(key);
        if (stream != null && stream.isUsable()) {
            return stream;
        }
        if (stream != null && streams.remove(key, stream)) {
            stream.close();
        }
        // A gRPC call inherits its thread's context, and would be cancelled with the request that this thread is
        // handling.
        Context before = Context.ROOT.attach();
        try {
            return streams.computeIfAbsent(key, unused -> new PipelinedStream(to(member), method));
        } finally {
            Context.ROOT.detach(before);
        }
    }

    private ManagedChannel open(String address) {
        NettyChannelBuilder builder = loops.serve(NettyChannelBuilder.forTarget(address))
                .proxyDetector(unused -> null)
                .disableRetry()
                .keepAliveTime(SILENCE_SECONDS, TimeUnit.SECONDS)
                .maxInboundMessageSize(MESSAGE_MAX)
                .flowControlWindow(WINDOW);
        SslContext context = tls;
        return (context == null
                        ? builder.negotiationType(NegotiationType.PLAINTEXT)
                        : builder.useTransportSecurity().sslContext(context))
                .build();
    }

    @Override
    public void close() {
        closed.set(true);
        channels.values().forEach(ManagedChannel::shutdownNow);
        long end = System.nanoTime() + CLOSE_NANOS;
        try {
            // Wait before stopping the event loops, or a connection that is being opened would fail noisily.
            for (ManagedChannel channel : channels.values()) {
                channel.awaitTermination(end - System.nanoTime(), TimeUnit.NANOSECONDS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        loops.close();
    }
}
