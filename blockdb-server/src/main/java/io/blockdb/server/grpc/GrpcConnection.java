package io.blockdb.server.grpc;

import java.net.InetAddress;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;

/**
 * The state that all gRPC calls of one HTTP/2 connection share: the event loop, and the queue of writes to the socket.
 */
final class GrpcConnection {
    /**
     * The event loop that runs the short tasks of this connection's calls, one at a time and in order. The tasks must
     * not block.
     */
    final CallLoop lane;

    /** The remote address of the connection. If it is a proxy, each call may come from a different client. */
    final InetAddress peer;

    /** The bytes of response messages that Jetty has yet to write. Confined to the event loop. */
    long unsent;

    private final Executor afterReading;
    private final Queue<Runnable> writes = new ConcurrentLinkedQueue<>();
    private boolean scheduled;

    GrpcConnection(CallLoop loop, Executor afterReading, InetAddress peer) {
        this.afterReading = afterReading;
        this.lane = loop;
        this.peer = peer;
    }

    /**
     * Queues a task for newly received input. The event loop is woken only once all ready connections have been read,
     * so that one wake-up serves many tasks.
     */
    void arrived(Runnable task) {
        lane.add(task);
        afterReading.execute(lane::wake);
    }

    /**
     * Queues a socket write. The write starts after the event loop's currently queued tasks have run, so that it is
     * batched with any writes that those tasks queue. Must be called on the event loop.
     */
    void write(Runnable write) {
        writes.add(write);
        if (!scheduled) {
            scheduled = true;
            lane.execute(() -> {
                scheduled = false;
                flush();
            });
        }
    }

    /**
     * Starts all queued writes. Each write's completion callback also calls this method, because Jetty gathers the
     * writes that start within such a callback into one system call. May be called from any thread.
     */
    void flush() {
        for (Runnable write; (write = writes.poll()) != null; ) {
            write.run();
        }
    }
}
