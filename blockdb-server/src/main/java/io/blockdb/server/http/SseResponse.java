package io.blockdb.server.http;

import io.blockdb.server.feed.EventSink;
import io.blockdb.service.StoreException;
import io.javalin.http.Context;
import jakarta.servlet.AsyncContext;
import jakarta.servlet.AsyncEvent;
import jakarta.servlet.AsyncListener;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.eclipse.jetty.ee10.servlet.ServletContextResponse;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.util.Callback;
import org.jspecify.annotations.Nullable;

/**
 * A response that stays open. Jetty's asynchronous write passes the bytes to the connection, so that no thread waits.
 * The servlet's output stream is not used, because it would keep a buffer for every connection.
 *
 * <p>Threading: as {@link EventSink}.
 */
public final class SseResponse implements EventSink, AsyncListener {
    private final ServletContextResponse response;
    /** Kept from the beginning: once this request is over, the response object may belong to another one. */
    private final EndPoint endPoint;

    private final Executor threads;
    private final CompletableFuture<@Nullable Void> over = new CompletableFuture<>();
    private volatile @Nullable Runnable lost;

    private SseResponse(ServletContextResponse response) {
        this.response = response;
        this.endPoint = response.getServletRequestState().getServletChannel().getEndPoint();
        this.threads = response.getRequest().getComponents().getExecutor();
    }

    /** Starts the response of an asynchronous request. From now on, it has no time limit. */
    public static SseResponse begin(Context ctx) {
        SseResponse stream = new SseResponse(ServletContextResponse.getServletContextResponse(ctx.res()));
        AsyncContext async = ctx.req().getAsyncContext();
        async.setTimeout(0);
        async.addListener(stream);
        headers(ctx);
        return stream;
    }

    /** Sets the status and headers of a stream. */
    public static void headers(Context ctx) {
        ctx.status(200);
        ctx.contentType(SseRetryResponse.TYPE);
        ctx.header("X-Accel-Buffering", "no");
    }

    /** Completes when the stream is over. */
    public CompletableFuture<@Nullable Void> over() {
        return over;
    }

    /** Runs a task when the connection is lost; at once if it already is. */
    public void whenLost(Runnable task) {
        lost = task;
        if (over.isDone()) {
            task.run();
        }
    }

    @Override
    public void write(ByteBuffer bytes, WriteCallback answer) {
        response.write(false, bytes, Callback.from(() -> answer.onWriteComplete(null), answer::onWriteComplete));
    }

    @Override
    public void end(StoreException cause) {
        complete();
    }

    /** Ending the request takes a while, and the caller may have other clients to serve. */
    private void complete() {
        threads.execute(() -> over.complete(null));
    }

    @Override
    public void abort() {
        endPoint.close();
        complete();
    }

    @Override
    public void onError(AsyncEvent event) {
        over.complete(null);
        Runnable task = lost;
        if (task != null) {
            task.run();
        }
    }

    @Override
    public void onTimeout(AsyncEvent event) {
        // Cannot happen: the timeout is zero.
    }

    @Override
    public void onComplete(AsyncEvent event) {
        // Nothing to do: complete() was called here.
    }

    @Override
    public void onStartAsync(AsyncEvent event) {
        // Cannot happen: the request was already asynchronous.
    }
}
