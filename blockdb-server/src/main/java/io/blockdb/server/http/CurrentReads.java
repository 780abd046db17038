package io.blockdb.server.http;

import io.blockdb.server.node.Node;
import io.blockdb.service.Consistency;
import io.javalin.http.Context;
import io.javalin.http.Handler;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/**
 * Delays reads until this node is as current as the request asks, and names the node and its height in the answer. No thread waits
 * meanwhile.
 */
final class CurrentReads {
    static final String NODE = "X-BlockDB-Node";
    static final String HEIGHT = "X-BlockDB-Height";

    private static final long LAG_MILLIS_MAX = 86_400_000;
    private static final long LAG_MILLIS = 1_000;

    private static final String ALSO = "io.blockdb.also-await";

    /** What a read waits for once the node is current. */
    @FunctionalInterface
    interface Wait {
        CompletableFuture<?> begin() throws IOException;
    }

    private CurrentReads() {}

    /** Has a request wait for something more, unless any old answer will do. */
    static void alsoAwait(Context ctx, Wait wait) {
        ctx.attribute(ALSO, wait);
    }

    private static CompletableFuture<?> then(CompletableFuture<Void> current, @Nullable Wait wait) {
        return wait == null
                ? current
                : current.thenCompose(now -> {
                    try {
                        return wait.begin();
                    } catch (IOException e) {
                        throw new CompletionException(e);
                    }
                });
    }

    /** A handler that calls another one once the node is current. */
    static Handler first(Node node, Handler read) {
        return ctx -> {
            Consistency consistency = consistency(ctx.queryParam("consistency"));
            long lag = Asked.number(ctx, "max_lag_ms", 0, LAG_MILLIS_MAX, LAG_MILLIS);
            CompletableFuture<?> current = then(
                    node.awaitCurrent(consistency, lag),
                    consistency == Consistency.EVENTUAL ? null : ctx.attribute(ALSO));
            if (current.isDone()) {
                current.join();
                read(ctx, node, read);
            } else {
                ctx.future(() -> current.thenRunAsync(() -> readLater(ctx, node, read), Body.threads(ctx)));
            }
        };
    }

    private static Consistency consistency(@Nullable String text) {
        if (text == null) {
            return Consistency.LINEARIZABLE;
        }
        for (Consistency each : Consistency.values()) {
            if (each.toString().equals(text)) {
                return each;
            }
        }
        throw Problem.invalid(
                "consistency must be one of " + List.of(Consistency.values()) + ", is '" + Shown.text(text) + "'");
    }

    private static void read(Context ctx, Node node, Handler read) throws Exception {
        ctx.header(NODE, node.nodeId());
        ctx.header(HEIGHT, Long.toString(Math.max(0, node.database().engine().publishedBlocks() - 1)));
        read.handle(ctx);
    }

    private static void readLater(Context ctx, Node node, Handler read) {
        try {
            read(ctx, node, read);
        } catch (Exception e) {
            throw new CompletionException(e);
        }
    }
}
