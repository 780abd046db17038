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
 * Connections to the other members, one for each address. They connect when they are used, and again after they broke.
 * Each call names the {@link RecipientId} that it is meant for.
 */
public final class MemberChannels implements AutoCloseable {
    /** A connection is tested after this silence, so that no call waits for ever for a machine that is gone. */
    public static final int SILENCE_SECONDS = 10;

    /** More than the longest block. */
    private static final int MESSAGE_MAX = 68 << 20;

    private static final int WINDOW = 4 << 20;
    private static final long CLOSE_NANOS = TimeUnit.SECONDS.toNanos(2);
    private static final long RENEW_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final Map<String, ManagedChannel> channels;
    private final Map<StreamKey, PipelinedStream> lines = new ConcurrentHashMap<>();
    private final EventLoops loops;
    private final AtomicBoolean closed;

    /** When each address last got a new connection. */
    private final Map<String, Long> renewedAt;

    private final @Nullable SslContext tls;
    private final IntFunction<RecipientId> identities;
    private final int shard;

    private record StreamKey(RaftPeerId member, MethodDescriptor<byte[], byte[]> method) {}

    /**
     * @param tls null: connections are not encrypted
     * @param identities that of this server's replica of a shard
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

    /** Uses the same connections, and reaches the replicas of one shard. */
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
     * Has later calls to an address resolve its name again, and use a new connection. Calls in progress go on.
     *
     * @return false if nothing was done, because that has happened within the last two seconds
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

    /** Explains a failed call if the other server runs, but the two do not accept each other. Otherwise empty. */
    public String refusal(IOException failure) {
        return ConnectionRefusal.explain(failure, tls != null);
    }

    /** Ends the open lines, and keeps the connections. */
    public void closeStreams() {
        lines.values().forEach(PipelinedStream::close);
    }

    public Channel to(RaftPeer member) {
        return to(member.getAddress(), member.getId().toString());
    }

    /** The way to whichever server of this cluster has an address. */
    public Channel to(String address) {
        return to(address, "");
    }

    /** The way to whichever server has an address and this ledger, also in another generation of the cluster. */
    public Channel toAnyCluster(String address) {
        RecipientId own = identities.apply(shard);
        Metadata headers = new RecipientId("", own.ledger(), own.member()).headersFor("");
        ShardHeader.name(headers, shard);
        return to(address, headers);
    }

    /** @param peerId the member's id in Raft; empty if it is not known */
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
            // By itself it would wait for up to two minutes, also for a member that has just returned.
            channel.resetConnectBackoff();
        }
        return ClientInterceptors.intercept(channel, MetadataUtils.newAttachHeadersInterceptor(headers));
    }

    /**
     * A call of Raft that the threads of the connection handle on both sides. Each message names its receiver, so the
     * call does not. Looking up the identity would take a lock that Ratis holds while it closes.
     */
    public <Q, A> ClientCall<Q, A> directCall(RaftPeer follower, MethodDescriptor<Q, A> method) {
        return to(follower.getAddress(), RecipientId.UNKNOWN.headersFor(""))
                .newCall(method, CallOptions.DEFAULT.withExecutor(Runnable::run));
    }

    /** The open line to a member for one kind of request. */
    public PipelinedStream stream(RaftPeer member, MethodDescriptor<byte[], byte[]> method) {
        StreamKey key = new StreamKey(member.getId(), method);
        PipelinedStream stream = lines.get(key);
        if (stream != null && stream.isUsable()) {
            return stream;
        }
        if (stream != null && lines.remove(key, stream)) {
            stream.close();
        }
        // A call inherits the context of its thread, and would end with the request that this thread answers.
        Context before = Context.ROOT.attach();
        try {
            return lines.computeIfAbsent(key, unused -> new PipelinedStream(to(member), method));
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
            // A connection that is just being opened fails loudly if its threads are gone.
            for (ManagedChannel channel : channels.values()) {
                channel.awaitTermination(end - System.nanoTime(), TimeUnit.NANOSECONDS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        loops.close();
    }
}
