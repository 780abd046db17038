package io.blockdb.raft.calls;

import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.apache.ratis.thirdparty.io.netty.channel.EventLoopGroup;
import org.apache.ratis.thirdparty.io.netty.channel.epoll.Epoll;
import org.apache.ratis.thirdparty.io.netty.channel.epoll.EpollEventLoopGroup;
import org.apache.ratis.thirdparty.io.netty.channel.nio.NioEventLoopGroup;
import org.apache.ratis.thirdparty.io.netty.util.concurrent.DefaultThreadFactory;
import org.apache.ratis.thirdparty.io.netty.util.concurrent.Future;
import org.apache.ratis.util.NettyUtils;

/**
 * The Netty event loops for connections between members. There are few threads, so that one wake-up handles many
 * messages. Incoming and outgoing connections use separate instances, so that a member whose Raft server is stuck can
 * still call the others.
 */
public final class EventLoops implements AutoCloseable {
    /**
     * The quiet period before the threads stop. A call that is still being served would fail noisily if they stopped at
     * once.
     */
    private static final long LINGER_MILLIS = 5_000;

    private final EventLoopGroup group;

    /** Creates the event loops. Their threads start on first use. */
    public EventLoops(String name) {
        int count = Math.max(1, Math.min(4, Runtime.getRuntime().availableProcessors() / 2));
        ThreadFactory threads = new DefaultThreadFactory(name, true);
        group = Epoll.isAvailable() ? new EpollEventLoopGroup(count, threads) : new NioEventLoopGroup(count, threads);
    }

    /**
     * Configures a server to use these event loops. Some calls, such as a {@link PipelinedStream}, are also handled
     * directly in them (see {@link RaftPort#executorOf}).
     */
    public NettyServerBuilder serve(NettyServerBuilder port) {
        return port.channelType(NettyUtils.getServerChannelClass(group))
                .bossEventLoopGroup(group)
                .workerEventLoopGroup(group)
                .callExecutor(RaftPort::executorOf);
    }

    NettyChannelBuilder serve(NettyChannelBuilder connection) {
        return connection.channelType(NettyUtils.getSocketChannelClass(group)).eventLoopGroup(group);
    }

    /** Starts a graceful shutdown of the threads, without waiting for it. */
    @Override
    public void close() {
        Future<?> unused = group.shutdownGracefully(LINGER_MILLIS, 2 * LINGER_MILLIS, TimeUnit.MILLISECONDS);
    }
}
