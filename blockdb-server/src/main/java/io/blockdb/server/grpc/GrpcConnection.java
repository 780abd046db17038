package io.blockdb.server.grpc;

import java.net.InetAddress;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;

/** What the calls of one connection share. */
final class GrpcConnection {
    /** Runs their short tasks, one at a time and in order. It must never wait. */
    final CallLoop lane;

    /** The other end. If it is a proxy, each call may come from another client. */
    final InetAddress peer;

    /** Bytes of messages that Jetty has yet to write. Only for the lane. */
    long unsent;

    private final Executor afterReading;
    private final Queue<Runnable> writes = new ConcurrentLinkedQueue<>();
    private boolean scheduled;

    GrpcConnection(CallLoop loop, Executor afterReading, InetAddress peer) {
        this.afterReading = afterReading;
        this.lane = loop;
        this.peer = peer;
    }

    /** Runs a task in the lane, together with those of everything else that has just arrived. */
    void arrived(Runnable task) {
        lane.add(task);
        afterReading.execute(lane::wake);
    }

    /** Starts a write after the tasks that are waiting in the lane, together with theirs. Only for the lane. */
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
     * Starts all writes. Each write calls this when it ends, because Jetty then collects the others and sends them with
     * one system call. Any thread may call this.
     */
    void flush() {
        for (Runnable write; (write = writes.poll()) != null; ) {
            write.run();
        }
    }
}
