package io.blockdb.server.http;

import io.javalin.http.Handler;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.jspecify.annotations.Nullable;

/**
 * Serves put, get, batch and their proofs without the servlet layer and Javalin's router. It has no rules of its own:
 * it runs the steps of {@link HttpRouter} and the route's handler on a {@link FastPathContext}.
 *
 * <p>Threading: any thread.
 */
final class FastPathHandler extends org.eclipse.jetty.server.Handler.Wrapper {
    private static final String KEY = "<key>";
    private static final List<String> TEMPLATES = List.of(
            Preconditions.PUT,
            "/api/v1/batch",
            "/api/v1/get/" + KEY,
            "/api/v1/receipt/" + KEY,
            "/api/v1/state/key/" + KEY,
            "/api/v1/ledger/written",
            "/api/v1/ledger/checkpoint",
            "/api/v1/ledger/consistency");
    private static final long LOOK_MILLIS = 100;

    private final HttpRouter routes;
    private final List<FastRoute> ways;
    private final long timeoutMillis;
    private final Executor threads;
    private final Set<Exchange> waiting = ConcurrentHashMap.newKeySet();
    private final AtomicBoolean looking = new AtomicBoolean();

    /** @param path the whole path, or what precedes the key */
    private record FastRoute(Route route, String path, Handler handler) {
        boolean matches(String method, String asked) {
            return route.method().name().equals(method)
                    && (path.endsWith("/") ? asked.startsWith(path) : asked.equals(path));
        }
    }

    /** @param timeoutMillis how long a request may wait for its futures */
    FastPathHandler(HttpRouter routes, long timeoutMillis, Executor threads) {
        this.routes = routes;
        this.timeoutMillis = timeoutMillis;
        this.threads = threads;
        this.ways = routes.all().stream()
                .filter(route -> TEMPLATES.contains(route.template()))
                .map(route -> new FastRoute(route, route.template().replace(KEY, ""), route.negotiated()))
                .toList();
    }

    @Override
    public boolean handle(Request request, Response response, Callback callback) throws Exception {
        String path = String.valueOf(request.getHttpURI().getPath());
        for (FastRoute fastRoute : ways) {
            if (fastRoute.matches(request.getMethod(), path) && isUsual(request)) {
                Exchange exchange =
                        new Exchange(new FastPathContext(fastRoute.route.method(), request, response), callback);
                exchange.run(ctx -> {
                    routes.take(ctx);
                    routes.admit(ctx, fastRoute.route.template(), fastRoute.route.access());
                    fastRoute.handler.handle(ctx);
                });
                return true;
            }
        }
        return super.handle(request, response, callback);
    }

    /** Javalin lets one header change the method, and decodes the query with the charset of the body. */
    private static boolean isUsual(Request request) {
        String type = request.getHeaders().get(HttpHeader.CONTENT_TYPE);
        int parameters = type == null ? -1 : type.indexOf(';');
        return !request.getHeaders().contains("X-HTTP-Method-Override")
                && (type == null
                        || parameters < 0
                        || type.substring(parameters + 1)
                                .strip()
                                .toLowerCase(Locale.ROOT)
                                .equals("charset=utf-8"));
    }

    /** Looks after the time limits of all requests together, and only while some wait. */
    private void scheduleTimeoutCheck() {
        if (!looking.get() && !looking.getAndSet(true)) {
            CompletableFuture.delayedExecutor(LOOK_MILLIS, TimeUnit.MILLISECONDS, threads)
                    .execute(() -> {
                        looking.set(false);
                        waiting.forEach(Exchange::checkTimeout);
                        if (!waiting.isEmpty()) {
                            scheduleTimeoutCheck();
                        }
                    });
        }
    }

    /** One request. Its steps follow one another: the handler, the futures that it asks for, and the delivery. */
    private final class Exchange {
        private final FastPathContext ctx;
        private final Callback callback;
        private boolean handled;
        private volatile long waitingSince;
        private volatile @Nullable CompletableFuture<?> awaited;
        private volatile boolean late;

        Exchange(FastPathContext ctx, Callback callback) {
            this.ctx = ctx;
            this.callback = callback;
        }

        void run(Handler step) {
            CompletableFuture<?> future;
            try {
                step.handle(ctx);
                Supplier<? extends CompletableFuture<?>> next = ctx.takeFuture();
                future = next == null ? null : next.get();
            } catch (Exception | Error e) {
                proceed(e);
                return;
            }
            if (future == null) {
                proceed(null);
                return;
            }
            if (awaited == null) {
                waitingSince = System.nanoTime();
            }
            awaited = future;
            waiting.add(this);
            scheduleTimeoutCheck();
            CompletableFuture<?> unused = future.whenComplete((done, failure) -> {
                waiting.remove(this);
                if (failure == null) {
                    run(same -> {}); // It may have asked for another future.
                } else {
                    proceed(failure);
                }
            });
        }

        private void proceed(@Nullable Throwable failure) {
            try {
                if (failure != null) {
                    Supplier<?> unused = ctx.takeFuture();
                    if (late) {
                        ProblemMapper.answerLate(ctx, timeoutMillis);
                    } else {
                        routes.answer(failure, ctx);
                    }
                }
                if (handled) {
                    send();
                } else {
                    handled = true;
                    HttpRouter.release(ctx);
                    run(routes::deliver);
                }
            } catch (IOException | RuntimeException | Error e) {
                HttpRouter.release(ctx);
                callback.failed(e);
            }
        }

        /** What {@link HttpResponseSender} has left is short. */
        private void send() throws IOException {
            InputStream rest = ctx.resultInputStream();
            ctx.request
                    .consumeAvailable(); // If more of the body is to come, the response says that the connection ends.
            ctx.begin().write(true, ByteBuffer.wrap(rest == null ? new byte[0] : rest.readAllBytes()), callback);
        }

        void checkTimeout() {
            CompletableFuture<?> future = awaited;
            if (future != null
                    && ctx.limited
                    && System.nanoTime() - waitingSince > TimeUnit.MILLISECONDS.toNanos(timeoutMillis)) {
                late = true;
                future.cancel(true);
            }
        }
    }
}
