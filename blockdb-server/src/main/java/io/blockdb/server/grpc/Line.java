package io.blockdb.server.grpc;

import io.blockdb.server.security.Sources;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;

/** What the calls of one connection share. */
final class Line {
    /** Runs their short tasks, one at a time and in order. It must never wait. */
    final Executor lane;

    /** As the lane, for handing writes to the engine. That waits while the disk is behind, and reads go on. */
    final Executor writer;

    /** The client's address. */
    final String source;

    /** The same, as the limits count it. */
    final String address;

    /** Bytes of messages that Jetty has yet to write. Only for the lane. */
    long unsent;

    private final Queue<Runnable> writes = new ConcurrentLinkedQueue<>();
    private boolean scheduled;

    Line(Executor lane, Executor writer, String source) {
        this.writer = writer;
        this.lane = lane;
        this.source = source;
        this.address = Sources.of(source);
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
     * Starts all writes. Each write calls this when it ends, because Jetty then collects the others and sends them with one
     * system call. Any thread may call this.
     */
    void flush() {
        for (Runnable write; (write = writes.poll()) != null; ) {
            write.run();
        }
    }
}
