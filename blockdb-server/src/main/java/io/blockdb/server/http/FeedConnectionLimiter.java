package io.blockdb.server.http;

import io.blockdb.server.http.json.HttpProblem;
import io.blockdb.server.net.RequestLimits;
import io.blockdb.server.security.ClientAddressGroups;
import io.blockdb.service.StoreException;
import io.javalin.http.Context;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import org.eclipse.jetty.ee10.servlet.ServletContextRequest;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpMethod;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.jspecify.annotations.Nullable;

/**
 * Limits the connections used by change streams (feeds). Some connections are reserved for other requests, and each
 * client address has its own limit.
 *
 * <p>Thousands of change streams can be requested within a second, for example after a restart. Each request therefore
 * acquires a permit before any other processing, and is rejected immediately if none is free. Admitted requests are
 * queued, and only a few threads open their streams. The other threads remain free for other requests, such as health
 * checks.
 *
 * <p>Threading: thread-safe.
 */
public final class FeedConnectionLimiter {
    private static final String PERMIT_ATTRIBUTE = "io.blockdb.feed-place";
    /** One in this many connections is reserved for requests other than change streams. */
    private static final int RESERVED_DIVISOR = 10;

    private static final int RETRY_AFTER_SECONDS = 5;

    private final int maxStreams;
    private final RequestLimits limits;
    private final AtomicInteger openStreams = new AtomicInteger();
    private final LongAdder refused = new LongAdder();

    FeedConnectionLimiter(int connectionsMax, RequestLimits limits) {
        this.maxStreams = Math.max(1, connectionsMax - (connectionsMax + RESERVED_DIVISOR - 1) / RESERVED_DIVISOR);
        this.limits = limits;
    }

    /** Returns how many change streams have been rejected because a limit was reached. */
    long refused() {
        return refused.sum();
    }

    /**
     * Returns a Jetty handler that acquires a permit for each change stream request, and queues the request. Other
     * requests pass straight through.
     *
     * @param openings the executor that opens the streams
     */
    Handler.Singleton handler(Executor openings) {
        return new Handler.Wrapper() {
            @Override
            public boolean handle(Request request, Response response, Callback callback) throws Exception {
                if (!HttpMethod.GET.is(request.getMethod()) || !TablePaths.isFeed(Request.getPathInContext(request))) {
                    return super.handle(request, response, callback);
                }
                HttpProblem problem = tryAcquirePermit(request);
                // Even a rejected request goes on to HttpRouter if it has an Origin header. Only HttpRouter adds the
                // CORS headers, without which the page could not read the rejection.
                if (problem == null || request.getHeaders().contains(HttpHeader.ORIGIN)) {
                    openings.execute(() -> open(request, response, callback));
                } else {
                    countRefusal(request);
                    JettyErrorHandler.answer(request, response, problem, callback);
                }
                return true;
            }

            private void open(Request request, Response response, Callback callback) {
                try {
                    if (!super.handle(request, response, callback)) {
                        Response.writeError(request, response, callback, HttpProblem.Kind.NOT_FOUND.status());
                    }
                } catch (Exception e) {
                    Response.writeError(request, response, callback, e);
                }
            }
        };
    }

    /** Attaches this limiter to a request, for the static methods {@link #check(Context)} and {@link #refuse}. */
    void offer(Context ctx) {
        ctx.attribute(FeedConnectionLimiter.class.getName(), this);
    }

    /**
     * Acquires a change stream permit for a request, unless the request already has one.
     *
     * @throws HttpProblem with status 429 if no permit is free
     */
    public static void check(Context ctx) {
        HttpProblem problem = of(ctx).tryAcquirePermit(ServletContextRequest.getServletContextRequest(ctx.req()));
        if (problem != null) {
            throw refuse(ctx, problem.text());
        }
    }

    /** Releases the request's change stream permit, if it has one. */
    static void release(Context ctx) {
        release(ServletContextRequest.getServletContextRequest(ctx.req()));
    }

    private static void release(Request request) {
        if (request.getAttribute(PERMIT_ATTRIBUTE) instanceof Permit permit) {
            permit.release();
        }
    }

    /**
     * Counts a change stream that is rejected because of a limit, and returns the 429 error to throw. The connection is
     * closed after the response.
     */
    public static HttpProblem refuse(Context ctx, String message) {
        ctx.header("Connection", "close");
        of(ctx).countRefusal(ServletContextRequest.getServletContextRequest(ctx.req()));
        return tooMany(message);
    }

    /**
     * Counts a rejected change stream, and closes its connection after the response. Jetty would wait for the client to
     * close it, and a client with this many connections often does not. The connection would then go on counting
     * against the connection limit.
     */
    private void countRefusal(Request request) {
        refused.increment();
        EndPoint connection = request.getConnectionMetaData().getConnection().getEndPoint();
        Request.addCompletionListener(request, failure -> connection.close());
    }

    private static FeedConnectionLimiter of(Context ctx) {
        FeedConnectionLimiter limiter = ctx.attribute(FeedConnectionLimiter.class.getName());
        if (limiter == null) {
            throw new IllegalStateException("no FeedConnectionLimiter is attached to the request for " + ctx.path());
        }
        return limiter;
    }

    private static HttpProblem tooMany(String message) {
        return new HttpProblem(HttpProblem.Kind.RATE_LIMITED, message).retryAfter(RETRY_AFTER_SECONDS);
    }

    /**
     * Acquires a permit that lasts until the request completes, unless the request already has one. Returns null on
     * success, and otherwise the error to respond with.
     */
    private @Nullable HttpProblem tryAcquirePermit(Request request) {
        if (request.getAttribute(PERMIT_ATTRIBUTE) != null) {
            return null;
        }
        Permit permit;
        try {
            permit = new Permit(limits.beginWatch(ClientAddressGroups.of(ClientAddress.of(request))));
        } catch (StoreException e) {
            return tooMany(String.valueOf(e.getMessage()));
        }
        if (openStreams.incrementAndGet() > maxStreams) {
            permit.release();
            return tooMany("there are already " + maxStreams
                    + " change streams, and the remaining connections are reserved for other requests"
                    + " (server.max_connections)");
        }
        request.setAttribute(PERMIT_ATTRIBUTE, permit);
        Request.addCompletionListener(request, failure -> permit.release());
        return null;
    }

    /** The permit for one open change stream. Releasing it is idempotent. */
    private final class Permit {
        private final Runnable releaseAddressPermit;
        private final AtomicBoolean released = new AtomicBoolean();

        Permit(Runnable releaseAddressPermit) {
            this.releaseAddressPermit = releaseAddressPermit;
        }

        void release() {
            if (!released.getAndSet(true)) {
                openStreams.decrementAndGet();
                releaseAddressPermit.run();
            }
        }
    }
}
