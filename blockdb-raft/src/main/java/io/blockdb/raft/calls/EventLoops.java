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
 * The threads that read and write connections between members. They are few, so that one wake-up serves many messages.
 * The port and the outgoing connections each have their own: a member whose Raft is stuck can still ask the others.
 */
public final class EventLoops implements AutoCloseable {
    /** A call that is still being answered fails loudly if the threads are gone. */
    private static final long LINGER_MILLIS = 5_000;

    private final EventLoopGroup group;

    /** Starts the threads when they are first needed. */
    public EventLoops(String name) {
        int count = Math.max(1, Math.min(4, Runtime.getRuntime().availableProcessors() / 2));
        ThreadFactory threads = new DefaultThreadFactory(name, true);
        group = Epoll.isAvailable() ? new EpollEventLoopGroup(count, threads) : new NioEventLoopGroup(count, threads);
    }

    /** Has a port use these threads. Calls that ask for it are also answered in them: see {@link PipelinedStream}. */
    public NettyServerBuilder serve(NettyServerBuilder port) {
        return port.channelType(NettyUtils.getServerChannelClass(group))
                .bossEventLoopGroup(group)
                .workerEventLoopGroup(group)
                .callExecutor(RaftPort::executorOf);
    }

    NettyChannelBuilder serve(NettyChannelBuilder connection) {
        return connection.channelType(NettyUtils.getSocketChannelClass(group)).eventLoopGroup(group);
    }

    /** Returns at once. */
    @Override
    public void close() {
        Future<?> unused = group.shutdownGracefully(LINGER_MILLIS, 2 * LINGER_MILLIS, TimeUnit.MILLISECONDS);
    }
}
