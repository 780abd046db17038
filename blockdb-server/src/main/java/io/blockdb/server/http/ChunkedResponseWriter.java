package io.blockdb.server.http;

import io.javalin.http.Context;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.IteratingCallback;
import org.eclipse.jetty.util.thread.Scheduler;
import org.jspecify.annotations.Nullable;

/**
 * Writes a response body asynchronously, one chunk at a time, and closes the connection if the client reads too slowly.
 * A slow client would otherwise hold on to memory that all clients share. The idle timeout cannot prevent that, because
 * every byte resets it.
 *
 * <p>Threading: may be used by any thread, but by only one at a time.
 */
final class ChunkedResponseWriter extends IteratingCallback {
    /** The maximum size in bytes of one write. Each chunk is copied to off-heap memory while it is sent. */
    static final int PART = 64 << 10;

    /**
     * The interval between progress checks. The connection is closed if the client reads no whole chunk in one
     * interval.
     */
    static final int PART_SECONDS = 30;

    /** Provides the bytes of a response, which need not be in memory all at once. */
    interface Source {
        /**
         * Returns up to {@code maxBytes} further bytes of the response, or an empty buffer at its end.
         *
         * @throws IOException if the response cannot be completed; the connection is then closed
         */
        ByteBuffer next(int maxBytes) throws IOException;
    }

    private final Content.Sink sink;
    private final Source source;
    private final Scheduler scheduler;
    private final Runnable closeConnection;
    private final CompletableFuture<@Nullable Void> finished = new CompletableFuture<>();
    private volatile long sent;
    private long sentAtLastCheck;
    private volatile Scheduler.@Nullable Task nextCheck;

    ChunkedResponseWriter(Content.Sink sink, Source source, Scheduler scheduler, Runnable closeConnection) {
        this.sink = sink;
        this.source = source;
        this.scheduler = scheduler;
        this.closeConnection = closeConnection;
    }

    /**
     * Starts sending the response of an asynchronous request, and removes the request timeout. The connection is still
     * closed if the client stops reading.
     */
    static CompletableFuture<@Nullable Void> begin(Context ctx, Source source) {
        JettyAccess.liftTimeLimit(ctx);
        ProblemMapper.answered(ctx);
        Response response = JettyAccess.response(ctx);
        EndPoint endPoint =
                response.getRequest().getConnectionMetaData().getConnection().getEndPoint();
        Scheduler scheduler = response.getRequest().getComponents().getScheduler();
        return new ChunkedResponseWriter(response, source, scheduler, endPoint::close).begin();
    }

    /**
     * Starts sending. The returned future completes when the whole response has been written, or the connection is
     * lost.
     */
    CompletableFuture<@Nullable Void> begin() {
        iterate();
        if (!finished.isDone()) {
            scheduleProgressCheck();
        }
        return finished;
    }

    private void scheduleProgressCheck() {
        sentAtLastCheck = sent;
        nextCheck = scheduler.schedule(this::checkProgress, PART_SECONDS, TimeUnit.SECONDS);
        if (finished.isDone()) {
            end(); // The response may have ended before nextCheck was set.
        }
    }

    /**
     * Marks the response as finished, and cancels the scheduled progress check. Until it ran, that check would keep the
     * response in memory.
     */
    private void end() {
        finished.complete(null);
        Scheduler.Task next = nextCheck;
        if (next != null) {
            next.cancel();
        }
    }

    private void checkProgress() {
        if (finished.isDone()) {
            return;
        }
        if (sent == sentAtLastCheck) {
            closeConnection.run();
        } else {
            scheduleProgressCheck();
        }
    }

    @Override
    protected Action process() {
        ByteBuffer part;
        try {
            part = source.next(PART);
        } catch (IOException | RuntimeException e) {
            closeConnection.run();
            return Action.SUCCEEDED;
        }
        if (!part.hasRemaining()) {
            return Action.SUCCEEDED;
        }
        long before = sent;
        sent = before + part.remaining();
        sink.write(false, part, this);
        return Action.SCHEDULED;
    }

    @Override
    protected void onCompleteSuccess() {
        end();
    }

    /**
     * Ends the response after a failed write. The connection is lost, so the failure cannot be reported to the client.
     */
    @Override
    protected void onCompleteFailure(Throwable cause) {
        end();
    }
}
