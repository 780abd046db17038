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
 * A server-sent events (SSE) response, which stays open to deliver a change stream. It uses Jetty's asynchronous
 * writes, so no thread blocks on the client. The servlet's output stream is not used, because it would keep a buffer
 * for every connection.
 *
 * <p>Threading: only one thread at a time may call {@link #write}, and only after the previous write has completed. Any
 * thread may call the other methods of {@link EventSink}.
 */
public final class SseResponse implements EventSink, AsyncListener {
    private final ServletContextResponse response;
    /**
     * The request's connection. It is captured at the start, because Jetty may reuse the response object once the
     * request ends.
     */
    private final EndPoint endPoint;

    private final Executor threads;
    private final CompletableFuture<@Nullable Void> over = new CompletableFuture<>();
    private volatile @Nullable Runnable onConnectionLost;

    private SseResponse(ServletContextResponse response) {
        this.response = response;
        this.endPoint = response.getServletRequestState().getServletChannel().getEndPoint();
        this.threads = response.getRequest().getComponents().getExecutor();
    }

    /** Starts an event stream as the response to an asynchronous request, and removes the request timeout. */
    public static SseResponse begin(Context ctx) {
        SseResponse stream = new SseResponse(ServletContextResponse.getServletContextResponse(ctx.res()));
        AsyncContext async = ctx.req().getAsyncContext();
        async.setTimeout(0);
        async.addListener(stream);
        headers(ctx);
        return stream;
    }

    /** Sets the status and headers of an event stream. */
    public static void headers(Context ctx) {
        ctx.status(200);
        ctx.contentType(SseRetryResponse.TYPE);
        ctx.header("X-Accel-Buffering", "no");
    }

    /** Returns a future that completes when the stream has ended, for whatever reason. */
    public CompletableFuture<@Nullable Void> over() {
        return over;
    }

    /** Registers a task to run when the connection is lost. If the stream has already ended, the task runs at once. */
    public void whenLost(Runnable task) {
        onConnectionLost = task;
        if (over.isDone()) {
            task.run();
        }
    }

    @Override
    public void write(ByteBuffer bytes, WriteCallback callback) {
        response.write(false, bytes, Callback.from(() -> callback.onWriteComplete(null), callback::onWriteComplete));
    }

    @Override
    public void end(StoreException cause) {
        complete();
    }

    /**
     * Ends the request on a pool thread, because that takes a while, and the calling thread may have other streams to
     * serve.
     */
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
        Runnable task = onConnectionLost;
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
        // Nothing to do: this class has itself completed the request.
    }

    @Override
    public void onStartAsync(AsyncEvent event) {
        // Cannot happen: the request was already asynchronous.
    }
}
