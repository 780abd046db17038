package io.blockdb.server.feed;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.service.StoreException;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** A connection in memory. Its other side reads immediately, later, or never, or the connection breaks. */
final class Wire implements EventSink {
    private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(60);

    private final Executor answers;
    private final ByteArrayOutputStream taken = new ByteArrayOutputStream();
    /** Breaks after this many bytes. */
    private final int breaksAfter;

    private boolean stuck;
    private @Nullable WriteCallback held;
    private boolean ended;
    private boolean broken;
    private int largest;
    /** Number of line ends received; each event has three. */
    private int lines;

    private Wire(Executor answers, int breaksAfter) {
        this.answers = answers;
        this.breaksAfter = breaksAfter;
    }

    /** A connection that accepts everything immediately. */
    static Wire open() {
        return new Wire(Runnable::run, Integer.MAX_VALUE);
    }

    /** A connection whose writes complete on other threads, and which breaks after some bytes. */
    static Wire breaking(Executor answers, int bytes) {
        return new Wire(answers, bytes);
    }

    /** A connection whose other side reads nothing until {@link #unstick}. */
    static Wire stuck() {
        Wire wire = open();
        wire.stuck = true;
        return wire;
    }

    @Override
    public void write(ByteBuffer bytes, WriteCallback answer) {
        Throwable failure = null;
        synchronized (this) {
            assertTrue(held == null, "two writes at a time");
            assertTrue(!ended, "a write behind the end");
            largest = Math.max(largest, bytes.remaining());
            byte[] part = new byte[Math.min(bytes.remaining(), breaksAfter - taken.size())];
            boolean breaks = part.length < bytes.remaining();
            bytes.get(part);
            taken.writeBytes(part);
            for (byte b : part) {
                lines += b == '\n' ? 1 : 0;
            }
            if (broken || breaks) {
                broken = true;
                failure = new IOException("broken");
            } else if (stuck) {
                held = answer;
                notifyAll();
                return;
            }
            notifyAll();
        }
        Throwable why = failure;
        answers.execute(() -> answer.onWriteComplete(why));
    }

    /** Lets the other side read again. */
    void unstick() {
        WriteCallback answer;
        synchronized (this) {
            stuck = false;
            answer = held;
            held = null;
        }
        if (answer != null) {
            answer.onWriteComplete(null);
        }
    }

    @Override
    public synchronized void end(StoreException cause) {
        ended = true;
        notifyAll();
    }

    @Override
    public void abort() {
        WriteCallback answer;
        synchronized (this) {
            broken = true;
            answer = held;
            held = null;
            notifyAll();
        }
        if (answer != null) {
            answer.onWriteComplete(new IOException("broken off"));
        }
    }

    /** Waits for a condition that depends on what is received. */
    synchronized void await(BooleanSupplier condition) {
        long deadline = System.nanoTime() + PATIENCE_NANOS;
        while (!condition.getAsBoolean()) {
            long left = TimeUnit.NANOSECONDS.toMillis(deadline - System.nanoTime());
            assertTrue(
                    left > 0,
                    () -> "not received in time; so far: " + received().events());
            try {
                wait(Math.min(left, 100));
            } catch (InterruptedException e) {
                throw new AssertionError(e);
            }
        }
    }

    /** Waits until this many events have arrived. */
    Received awaitEvents(int count) {
        await(() -> lines >= 3 * count && received().events().size() >= count);
        return received();
    }

    /** Waits until the stream has ended or broken. */
    Received awaitOver() {
        await(this::isOver);
        return received();
    }

    synchronized boolean isOver() {
        return ended || broken;
    }

    synchronized boolean hasEnded() {
        return ended;
    }

    synchronized Received received() {
        return new Received(taken.toByteArray());
    }

    synchronized int bytes() {
        return taken.size();
    }

    synchronized int largestWrite() {
        return largest;
    }
}
