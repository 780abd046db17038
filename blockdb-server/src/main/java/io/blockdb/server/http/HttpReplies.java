package io.blockdb.server.http;

import io.blockdb.server.http.json.Json;
import io.blockdb.server.net.ByteProducer;
import io.blockdb.server.net.ChunkedBytes;
import io.blockdb.service.Task;
import io.javalin.http.Context;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;

/** Sets the response to a request. */
public final class HttpReplies {
    private HttpReplies() {}

    /** Answers with {@code "success":true} and a few fields. */
    public static void success(Context ctx, Json.Fields fields) {
        ctx.contentType(ContentNegotiation.JSON).result(Json.success(fields));
    }

    /** As {@link #success}, for a response that may be large. Its memory is counted while it is written. */
    public static void large(Context ctx, Json.Fields fields) throws IOException {
        largeObject(ctx, Json.successful(fields));
    }

    /** As {@link #large}, with only these fields. */
    public static void largeObject(Context ctx, Json.Fields fields) throws IOException {
        json(ctx, out -> Json.write(out, fields));
    }

    /** As {@link #large}, for a document that writes itself. */
    public static void json(Context ctx, ByteProducer document) throws IOException {
        ChunkedBytes pieces = new ChunkedBytes();
        document.writeTo(RequestMemory.of(ctx).counting(pieces));
        ctx.contentType(ContentNegotiation.JSON).result(pieces.stream());
    }

    /** Answers with bytes that may be many. */
    public static void bytes(Context ctx, String type, byte[] bytes) {
        RequestMemory.of(ctx).countResponse(bytes.length);
        ctx.contentType(type).result(ChunkedBytes.of(bytes).stream());
    }

    /**
     * Answers with the result of a future.
     *
     * @param <T> the result
     */
    @FunctionalInterface
    public interface Reply<T> {
        /** Sets the response. */
        void with(T result) throws IOException;
    }

    /** Answers once a future has completed. No thread waits meanwhile; the one that completes it answers. */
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
