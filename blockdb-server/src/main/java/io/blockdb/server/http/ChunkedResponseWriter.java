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
 * Sends a response in parts. If the client reads too slowly, the connection is closed: all clients share the memory for
 * pending responses, and each byte restarts the connection's idle timeout.
 *
 * <p>Threading: any thread, one at a time.
 */
final class ChunkedResponseWriter extends IteratingCallback {
    /** Bytes passed on at a time. They are copied to memory outside of the heap while they are sent. */
    static final int PART = 64 << 10;

    /** Seconds within which the client must have read a part. */
    static final int PART_SECONDS = 30;

    /** Provides the bytes of a response, which need not be in memory all at once. */
    interface Source {
        /**
         * The next bytes, at most this many; empty at the end.
         *
         * @throws IOException if the response cannot be completed; the connection is then closed
         */
        ByteBuffer next(int most) throws IOException;
    }

    private final Content.Sink sink;
    private final Source source;
    private final Scheduler scheduler;
    private final Runnable cut;
    private final CompletableFuture<@Nullable Void> over = new CompletableFuture<>();
    private volatile long sent;
    private long sentBefore;
    private volatile Scheduler.@Nullable Task nextLook;

    /**
     * @param cut closes the connection
     */
    ChunkedResponseWriter(Content.Sink sink, Source source, Scheduler scheduler, Runnable cut) {
        this.sink = sink;
        this.source = source;
        this.scheduler = scheduler;
        this.cut = cut;
    }

    /**
     * Sends the response of an asynchronous request. It has no time limit, but the connection is closed if the client
     * stops reading.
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

    /** Starts sending. The result completes when the client has everything, or the connection is lost. */
    CompletableFuture<@Nullable Void> begin() {
        iterate();
        if (!over.isDone()) {
            scheduleProgressCheck();
        }
        return over;
    }

    private void scheduleProgressCheck() {
        sentBefore = sent;
        nextLook = scheduler.schedule(this::checkProgress, PART_SECONDS, TimeUnit.SECONDS);
        if (over.isDone()) {
            end(); // It may have ended before nextLook was set.
        }
    }

    /** Cancels the next check, which would otherwise keep the response in memory until then. */
    private void end() {
        over.complete(null);
        Scheduler.Task next = nextLook;
        if (next != null) {
            next.cancel();
        }
    }

    private void checkProgress() {
        if (over.isDone()) {
            return;
        }
        if (sent == sentBefore) {
            cut.run();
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
            cut.run();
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

    /** The connection is lost, so there is nobody to inform. */
    @Override
    protected void onCompleteFailure(Throwable cause) {
        end();
    }
}
