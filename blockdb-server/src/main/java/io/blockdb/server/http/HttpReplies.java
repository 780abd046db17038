package io.blockdb.server.http;

import io.blockdb.server.http.json.Json;
import io.blockdb.server.net.ByteProducer;
import io.blockdb.server.net.ChunkedBytes;
import io.blockdb.service.Task;
import io.javalin.http.Context;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;

/** Helpers with which route handlers set a successful response. */
public final class HttpReplies {
    private HttpReplies() {}

    /** Responds with a small JSON object that has {@code "success":true} and the given fields. */
    public static void success(Context ctx, Json.Fields fields) {
        ctx.contentType(ContentNegotiation.JSON).result(Json.success(fields));
    }

    /**
     * Responds with a JSON object that has {@code "success":true} and the given fields, and that may be large. Its
     * bytes count against the memory budget as they are written.
     */
    public static void large(Context ctx, Json.Fields fields) throws IOException {
        largeObject(ctx, Json.successful(fields));
    }

    /**
     * Responds with a JSON object that has only the given fields, and that may be large. Its bytes count against the
     * memory budget.
     */
    public static void largeObject(Context ctx, Json.Fields fields) throws IOException {
        json(ctx, out -> Json.write(out, fields));
    }

    /** Responds with the JSON that {@code document} writes. Its bytes count against the memory budget. */
    public static void json(Context ctx, ByteProducer document) throws IOException {
        ChunkedBytes pieces = new ChunkedBytes();
        document.writeTo(RequestMemory.of(ctx).counting(pieces));
        ctx.contentType(ContentNegotiation.JSON).result(pieces.stream());
    }

    /** Responds with a byte array of the given media type, and counts it against the memory budget. */
    public static void bytes(Context ctx, String type, byte[] bytes) {
        RequestMemory.of(ctx).countResponse(bytes.length);
        ctx.contentType(type).result(ChunkedBytes.of(bytes).stream());
    }

    /**
     * A callback that builds the response from the result of a future.
     *
     * @param <T> the type of the result
     */
    @FunctionalInterface
    public interface Reply<T> {
        void with(T result) throws IOException;
    }

    /**
     * Calls {@code reply} once a future has completed, without blocking. The callback runs on the thread that completes
     * the future, or on the calling thread if the future is already complete.
     */
    public static <T> void when(Context ctx, CompletableFuture<T> future, Reply<T> reply) throws IOException {
        if (future.isDone()) {
            reply.with(Task.await(future));
            return;
        }
        ctx.future(() -> future.thenCompose(result -> Task.now(() -> {
            reply.with(result);
            return true;
        })));
    }
}
