package io.blockdb.server.http;

import io.blockdb.server.net.SlicingEndPoint;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.SocketChannel;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.io.ManagedSelector;
import org.eclipse.jetty.io.SocketChannelEndPoint;
import org.eclipse.jetty.server.ConnectionFactory;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.ServerConnector;
import org.eclipse.jetty.util.thread.Invocable;
import org.eclipse.jetty.util.thread.Scheduler;

/**
 * The Jetty connector for the server's port. It lets a selector thread read a connection directly
 * ({@link #readInSelector}). Jetty would otherwise wake another thread to take over selecting, and deregister and
 * re-register the connection for each read.
 */
final class HttpConnector extends ServerConnector {
    HttpConnector(Server server, ConnectionFactory... protocols) {
        super(server, protocols);
    }

    /**
     * Makes the selector thread read this connection from now on. The code that consumes the connection's bytes must
     * therefore never block.
     *
     * @return an executor that runs tasks on the selector thread, after it has read all ready connections. The tasks
     *     must not block
     */
    static Executor readInSelector(EndPoint connection) {
        if (connection instanceof EndPoint.Wrapper tls) {
            return readInSelector(tls.unwrap());
        }
        Socket socket = (Socket) connection;
        socket.inSelector = true;
        return task -> socket.selector.submit(selected -> task.run());
    }

    /**
     * Starts a graceful shutdown, and repeats it until all connections are closed. Each call shortens the idle timeouts
     * only of the connections that Jetty knows at that moment. Without the repetition, a connection that is just being
     * accepted would delay the shutdown.
     */
    @Override
    public CompletableFuture<Void> shutdown() {
        CompletableFuture<Void> closed = super.shutdown();
        if (!closed.isDone()) {
            getScheduler()
                    .schedule(
                            () -> {
                                CompletableFuture<Void> unused = shutdown();
                            },
                            getShutdownIdleTimeout(),
                            TimeUnit.MILLISECONDS);
        }
        return closed;
    }

    @Override
    protected SocketChannelEndPoint newEndPoint(SocketChannel channel, ManagedSelector selector, SelectionKey key) {
        Socket socket = new Socket(channel, selector, key, getScheduler());
        socket.setIdleTimeout(getIdleTimeout());
        return socket;
    }

    private static final class Socket extends SlicingEndPoint {
        private final ManagedSelector selector;
        private volatile boolean inSelector;
        private volatile boolean hasRead;

        Socket(SocketChannel channel, ManagedSelector selector, SelectionKey key, Scheduler scheduler) {
            super(channel, selector, key, scheduler);
            this.selector = selector;
        }

        @Override
        public Runnable onSelected() {
            hasRead = false;
            Runnable task = super.onSelected();
            return inSelector && Invocable.getInvocationType(task) == Invocable.InvocationType.EITHER
                    ? Invocable.from(Invocable.InvocationType.NON_BLOCKING, () -> Invocable.invokeNonBlocking(task))
                    : task;
        }

        /**
         * Reads from the socket. On the selector thread, it reads at most once per select round, so that one client
         * cannot starve the others. Remaining bytes are read in the next round.
         */
        @Override
        public int fill(ByteBuffer buffer) throws IOException {
            if (hasRead) {
                return 0;
            }
            hasRead = inSelector;
            return super.fill(buffer);
        }
    }
}
