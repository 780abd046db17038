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
 * A Jetty handler that serves put, get, batch and their proofs directly, bypassing the servlet layer and Javalin's
 * router for speed. It runs the same {@link HttpRouter} steps and route handlers as Javalin does, but on a
 * {@link FastPathContext}.
 *
 * <p>Threading: thread-safe.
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
    private static final long TIMEOUT_CHECK_MILLIS = 100;

    private final HttpRouter routes;
    private final List<FastRoute> fastRoutes;
    private final long timeoutMillis;
    private final Executor threads;
    private final Set<Exchange> waiting = ConcurrentHashMap.newKeySet();
    private final AtomicBoolean checkScheduled = new AtomicBoolean();

    /**
     * A route that bypasses Javalin.
     *
     * @param path the whole path or, if the route ends with a key, the prefix before the key
     */
    private record FastRoute(Route route, String path, Handler handler) {
        boolean matches(String method, String requestPath) {
            return route.method().name().equals(method)
                    && (path.endsWith("/") ? requestPath.startsWith(path) : requestPath.equals(path));
        }
    }

    /**
     * Creates a handler for the fast-path routes among {@code routes}.
     *
     * @param timeoutMillis how long a request may wait for asynchronous results
     */
    FastPathHandler(HttpRouter routes, long timeoutMillis, Executor threads) {
        this.routes = routes;
        this.timeoutMillis = timeoutMillis;
        this.threads = threads;
        this.fastRoutes = routes.all().stream()
                .filter(route -> TEMPLATES.contains(route.template()))
                .map(route -> new FastRoute(route, route.template().replace(KEY, ""), route.negotiated()))
                .toList();
    }

    @Override
    public boolean handle(Request request, Response response, Callback callback) throws Exception {
        String path = String.valueOf(request.getHttpURI().getPath());
        for (FastRoute fastRoute : fastRoutes) {
            if (fastRoute.matches(request.getMethod(), path) && canTakeFastPath(request)) {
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

    /**
     * Returns whether a request can take the fast path. Two rare cases are left to Javalin: a header that overrides the
     * method, and a body charset other than UTF-8, which Javalin also uses to decode the query.
     */
    private static boolean canTakeFastPath(Request request) {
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

    /**
     * Schedules one timer that checks all waiting requests for timeouts, unless it is already scheduled. The timer
     * repeats only while requests are waiting.
     */
    private void scheduleTimeoutCheck() {
        if (!checkScheduled.get() && !checkScheduled.getAndSet(true)) {
            CompletableFuture.delayedExecutor(TIMEOUT_CHECK_MILLIS, TimeUnit.MILLISECONDS, threads)
                    .execute(() -> {
                        checkScheduled.set(false);
                        waiting.forEach(Exchange::checkTimeout);
                        if (!waiting.isEmpty()) {
                            scheduleTimeoutCheck();
                        }
                    });
        }
    }

    /**
     * The processing of one request. It runs the handler, awaits each future that the handler registers, and then sends
     * the response.
     */
    private final class Exchange {
        private final FastPathContext ctx;
        private final Callback callback;
        private boolean handled;
        private volatile long waitingSince;
        private volatile @Nullable CompletableFuture<?> awaited;
        private volatile boolean timedOut;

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
                    run(same -> {}); // The continuation may have registered another future.
                } else {
                    proceed(failure);
                }
            });
        }

        private void proceed(@Nullable Throwable failure) {
            try {
                if (failure != null) {
                    Supplier<?> unused = ctx.takeFuture();
                    if (timedOut) {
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

        /**
         * Ends the response, writing any body that {@link HttpResponseSender} has not streamed. Such a body is short.
         */
        private void send() throws IOException {
            InputStream body = ctx.resultInputStream();
            ctx.request.consumeAvailable(); // Discards unread input. If more is to come, Jetty adds Connection: close.
            ctx.begin().write(true, ByteBuffer.wrap(body == null ? new byte[0] : body.readAllBytes()), callback);
        }

        void checkTimeout() {
            CompletableFuture<?> future = awaited;
            if (future != null
                    && ctx.limited
                    && System.nanoTime() - waitingSince > TimeUnit.MILLISECONDS.toNanos(timeoutMillis)) {
                timedOut = true;
                future.cancel(true);
            }
        }
    }
}
