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
 * The queue between the thread that reads the events of a connection and the thread that uses them. Reading pauses
 * while the queue is long, so this program's memory stays bounded and the server sees a slow reader.
 */
final class ServerEventQueue implements BodySubscriber<ServerEventQueue> {
    private static final int WAITING_MAX = 1 << 20;

    private final LinkedBlockingQueue<Signal> signals = new LinkedBlockingQueue<>();
    private final EventParser parser;
    private final AtomicInteger waiting = new AtomicInteger();
    private volatile @Nullable Subscription subscription;
    private volatile boolean heardOf;
    private boolean paused;

    /** An event, or the end of the connection. */
    private record Signal(
            @Nullable ServerEvent event, @Nullable IOException end) {}

    ServerEventQueue(int eventLengthMax) {
        parser = new EventParser(eventLengthMax, event -> {
            waiting.addAndGet(event.data().length());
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
        heardOf = true;
        try {
            for (ByteBuffer piece : pieces) {
                parser.accept(piece);
            }
            synchronized (this) {
                paused = waiting.get() > WAITING_MAX;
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
     * The next event; null if none arrived in time.
     *
     * @throws IOException if the connection ended; all events before that were returned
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
            resumes = waiting.addAndGet(-event.data().length()) <= WAITING_MAX / 2 && paused;
            if (resumes) {
                paused = false;
            }
        }
        if (resumes) {
            resume();
        }
        return event;
    }

    /** Whether anything arrived since the last call, even just a heartbeat. */
    boolean hadActivity() {
        boolean heard = heardOf;
        heardOf = false;
        return heard;
    }

    /** Ends the connection, and wakes the thread that waits for its events. */
    void end() {
        close();
        signals.add(new Signal(null, new IOException("it was closed")));
    }

    /** Ends the connection. */
    void close() {
        Subscription open = subscription;
        if (open != null) {
            open.cancel();
        }
    }
}
