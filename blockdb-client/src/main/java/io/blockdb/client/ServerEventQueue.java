package io.blockdb.client;

import io.blockdb.client.wire.EventParser;
import io.blockdb.client.wire.ServerEvent;
import java.io.IOException;
import java.net.http.HttpResponse.BodySubscriber;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Flow.Subscription;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Passes the server-sent events of one connection from the HTTP client's thread to the thread that consumes them. It
 * applies backpressure: reading pauses while too much data is queued, so memory stays bounded and the server sees a
 * slow reader.
 */
final class ServerEventQueue implements BodySubscriber<ServerEventQueue> {
    /** The number of characters of queued event data above which reading pauses. It resumes at half this number. */
    private static final int QUEUED_CHARS_MAX = 1 << 20;

    private final LinkedBlockingQueue<Signal> signals = new LinkedBlockingQueue<>();
    private final EventParser parser;
    private final AtomicInteger queuedChars = new AtomicInteger();
    private volatile @Nullable Subscription subscription;
    private volatile boolean dataArrived;
    private boolean paused;

    /** A queue element: either an event, or the exception that describes how the connection ended. */
    private record Signal(
            @Nullable ServerEvent event, @Nullable IOException end) {}

    ServerEventQueue(int eventLengthMax) {
        parser = new EventParser(eventLengthMax, event -> {
            queuedChars.addAndGet(event.data().length());
            signals.add(new Signal(event, null));
        });
    }

    @Override
    public CompletionStage<ServerEventQueue> getBody() {
        return CompletableFuture.completedFuture(this);
    }

    @Override
    public void onSubscribe(Subscription given) {
        subscription = given;
        given.request(1);
    }

    @Override
    public void onNext(List<ByteBuffer> pieces) {
        dataArrived = true;
        try {
            for (ByteBuffer piece : pieces) {
                parser.accept(piece);
            }
            synchronized (this) {
                paused = queuedChars.get() > QUEUED_CHARS_MAX;
            }
            resume();
        } catch (IOException e) {
            onError(e);
            close();
        }
    }

    private void resume() {
        Subscription open = subscription;
        boolean reads;
        synchronized (this) {
            reads = !paused;
        }
        if (reads && open != null) {
            open.request(1);
        }
    }

    @Override
    public void onError(Throwable cause) {
        signals.add(new Signal(null, cause instanceof IOException e ? e : new IOException(cause)));
    }

    @Override
    public void onComplete() {
        signals.add(new Signal(null, new IOException("the server ended the stream")));
    }

    /**
     * Waits for the next event, and returns null if none arrives in time.
     *
     * @throws IOException if the connection has ended and all its events have been returned
     */
    @Nullable
    ServerEvent poll(Duration wait) throws IOException, InterruptedException {
        Signal signal = signals.poll(wait.toNanos(), TimeUnit.NANOSECONDS);
        if (signal == null) {
            return null;
        }
        ServerEvent event = signal.event();
        if (event == null) {
            throw signal.end() == null ? new IOException("the stream ended") : signal.end();
        }
        boolean resumes;
        synchronized (this) {
            resumes = queuedChars.addAndGet(-event.data().length()) <= QUEUED_CHARS_MAX / 2 && paused;
            if (resumes) {
                paused = false;
            }
        }
        if (resumes) {
            resume();
        }
        return event;
    }

    /** Returns whether any data has arrived since the previous call, even just a heartbeat. */
    boolean hadActivity() {
        boolean arrived = dataArrived;
        dataArrived = false;
        return arrived;
    }

    /** Closes the connection, and wakes the thread that is blocked in {@link #poll}. */
    void end() {
        close();
        signals.add(new Signal(null, new IOException("it was closed")));
    }

    /** Closes the connection without waking a thread that is blocked in {@link #poll}. */
    void close() {
        Subscription open = subscription;
        if (open != null) {
            open.cancel();
        }
    }
}
