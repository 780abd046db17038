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
 * The port of the server. Its selectors can read a connection themselves. Jetty would first wake another thread to
 * select, and then take the connection out of the selector and put it back.
 */
final class HttpConnector extends ServerConnector {
    HttpConnector(Server server, ConnectionFactory... protocols) {
        super(server, protocols);
    }

    /**
     * From now on, the selector's own thread reads this connection. So the code that gets its bytes must never block.
     *
     * @return an executor that runs tasks in that thread, after it has read all ready connections. No task may block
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
     * Jetty shortens the idle timeout of all connections only once. One that is accepted at that moment would delay
     * the stop. So this repeats it until all are closed.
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
         * The selector reads once in each round, so that no client keeps it from the others. The rest waits for the
         * next.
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
