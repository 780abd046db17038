package io.blockdb.raft;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.grpc.GrpcTlsConfig;
import org.apache.ratis.grpc.GrpcUtil;
import org.apache.ratis.thirdparty.io.grpc.Channel;
import org.apache.ratis.thirdparty.io.grpc.ClientInterceptor;
import org.apache.ratis.thirdparty.io.grpc.ClientInterceptors;
import org.apache.ratis.thirdparty.io.grpc.ConnectivityState;
import org.apache.ratis.thirdparty.io.grpc.Context;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.netty.NegotiationType;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContext;
import org.jspecify.annotations.Nullable;

/** Connections to the other members, one for each address. They connect when they are used, and again after they broke. */
final class Channels implements AutoCloseable {
    /** A connection is tested after this silence, so that no call waits for ever for a machine that is gone. */
    static final int SILENCE_SECONDS = 10;

    /** More than the longest block. */
    private static final int MESSAGE_MAX = 68 << 20;

    private static final int WINDOW = 4 << 20;

    private final Map<String, ManagedChannel> channels;
    private final Map<LineKey, Line> lines = new ConcurrentHashMap<>();
    private final @Nullable SslContext tls;
    private final List<ClientInterceptor> toShard;

    private record LineKey(String address, MethodDescriptor<byte[], byte[]> method) {}

    /** @param tls null: connections are not encrypted */
    Channels(@Nullable GrpcTlsConfig tls) {
        this.tls = tls == null ? null : GrpcUtil.buildSslContextForClient(tls);
        this.channels = new ConcurrentHashMap<>();
        this.toShard = List.of();
    }

    /** Uses the same connections, and reaches the replicas of one shard. */
    Channels(Channels shared, int shard) {
        this.tls = shared.tls;
        this.channels = shared.channels;
        this.toShard = shard == 0 ? List.of() : List.of(ShardHeader.naming(shard));
    }

    /** Ends the open lines, and keeps the connections. */
    void closeLines() {
        lines.values().forEach(Line::close);
    }

    Channel to(String address) {
        ManagedChannel channel = channels.computeIfAbsent(address, this::open);
        if (channel.getState(false) == ConnectivityState.TRANSIENT_FAILURE) {
            // By itself it would wait for up to two minutes, also for a member that has just returned.
            channel.resetConnectBackoff();
        }
        return ClientInterceptors.intercept(channel, toShard);
    }

    /** The open line to a member for one kind of request. */
    Line line(String address, MethodDescriptor<byte[], byte[]> method) {
        LineKey key = new LineKey(address, method);
        Line line = lines.get(key);
        if (line != null && line.isUsable()) {
            return line;
        }
        if (line != null && lines.remove(key, line)) {
            line.close();
        }
        // A call inherits the context of its thread, and would end with the request that this thread answers.
        Context before = Context.ROOT.attach();
        try {
            return lines.computeIfAbsent(key, unused -> new Line(to(address), method));
        } finally {
            Context.ROOT.detach(before);
        }
    }

    private ManagedChannel open(String address) {
        NettyChannelBuilder builder = NettyChannelBuilder.forTarget(address)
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
        channels.values().forEach(ManagedChannel::shutdownNow);
    }
}
