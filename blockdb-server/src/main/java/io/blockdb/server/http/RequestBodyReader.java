package io.blockdb.server.http;

import io.blockdb.server.config.LimitSettings;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.http.json.HttpProblem;
import io.blockdb.server.http.json.JsonBody;
import io.blockdb.server.net.InputSanitizer;
import io.javalin.http.Context;
import io.javalin.http.Handler;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.util.VirtualThreads;
import org.jspecify.annotations.Nullable;

/**
 * Reads the whole body of a request asynchronously, and then calls the route's handler. A client that sends headers but
 * no body therefore occupies no thread. The servlet's input stream is not used, because reading from it blocks.
 *
 * <p>Threading: not thread-safe. Only one thread at a time may use an instance.
 */
public final class RequestBodyReader {
    /** The maximum body size in bytes on routes that expect only a few names and numbers. */
    static final int SMALL = 16 << 10;

    /** The default time limit for a body to arrive. */
    private static final Duration SMALL_TIMEOUT = Duration.ofSeconds(30);

    private static final int PART = 8_192;
    private static final String BYTES = "io.blockdb.body.bytes";
    private static final String LATE = "io.blockdb.body.late";

    private final Request request;
    private final RequestMemory memory;
    private final int bytesMax;
    private final Duration timeout;
    private final Supplier<HttpProblem> tooSlow;
    private final long contentLength;
    private final long startNanos = System.nanoTime();
    private byte[] bytes;
    private int length;

    private RequestBodyReader(Context ctx, int bytesMax, Duration timeout, Supplier<HttpProblem> tooSlow) {
        this.request = JettyAccess.request(ctx);
        this.bytesMax = bytesMax;
        this.timeout = timeout;
        this.tooSlow = tooSlow;
        this.contentLength = request.getLength();
        if (contentLength > bytesMax) {
            throw tooLong(bytesMax);
        }
        this.memory = RequestMemory.of(ctx);
        memory.checkRoomForBody(contentLength);
        this.bytes = new byte[contentLength >= 0 ? (int) Math.min(contentLength, SMALL) : PART];
    }

    /** Wraps a handler so that it runs once a JSON body of at most {@link #SMALL} bytes has arrived. */
    public static Handler small(Handler next) {
        return first(SMALL, SMALL_TIMEOUT, next);
    }

    /**
     * Wraps the handler of a route that takes no body fields. Any body other than an empty JSON object is rejected,
     * because the handler would silently ignore it.
     */
    public static Handler withoutFields(Handler next) {
        return ofAnyType(SMALL, ctx -> {
            JsonBody unused = JsonBody.of(of(ctx));
            next.handle(ctx);
        });
    }

    /** Wraps a handler so that it runs once a JSON body of at most {@code bytesMax} bytes has arrived. */
    public static Handler first(int bytesMax, Handler next) {
        return first(bytesMax, SMALL_TIMEOUT, next);
    }

    /**
     * Wraps a handler so that it runs once a JSON body has arrived, within the configured size and time limits. Used
     * for bodies that contain keys and values.
     */
    public static Handler first(ServerConfig config, Handler next) {
        return first(config.get(LimitSettings.BODY_SIZE), config.get(LimitSettings.BODY_TIMEOUT), next);
    }

    /**
     * Wraps a handler so that it runs once the body has arrived. The {@code Content-Type} must be JSON, but clients
     * other than browsers may omit it.
     *
     * @param bytesMax the maximum length of the body
     * @param timeout how long the body may take to arrive
     */
    private static Handler first(int bytesMax, Duration timeout, Handler next) {
        Handler reading = ofAnyType(bytesMax, timeout, () -> HttpProblem.invalid("the body arrived too slowly"), next);
        return ctx -> {
            checkType(ctx);
            reading.handle(ctx);
        };
    }

    /**
     * Wraps a handler so that it runs once a body of any media type, and of at most {@code bytesMax} bytes, has
     * arrived.
     */
    public static Handler ofAnyType(int bytesMax, Handler next) {
        return ofAnyType(bytesMax, SMALL_TIMEOUT, () -> HttpProblem.invalid("the body arrived too slowly"), next);
    }

    /**
     * Wraps a handler so that it runs once a body of any media type has arrived.
     *
     * @param tooSlow supplies the error for a body that does not arrive within the timeout
     */
    public static Handler ofAnyType(int bytesMax, Duration timeout, Supplier<HttpProblem> tooSlow, Handler next) {
        return ctx -> {
            RequestBodyReader body = new RequestBodyReader(ctx, bytesMax, timeout, tooSlow);
            if (body.read()) {
                ctx.attribute(BYTES, body.body());
                next.handle(ctx);
            } else {
                ctx.future(() -> body.readAsync(ctx, next));
            }
        };
    }

    /** Returns the request's body. The route's handler must be wrapped by one of this class's methods. */
    public static byte[] of(Context ctx) {
        byte[] bytes = ctx.attribute(BYTES);
        if (bytes == null) {
            throw new IllegalStateException("no body was read before " + ctx.path());
        }
        return bytes;
    }

    /**
     * Returns whether the body was read asynchronously, because it had not arrived together with the headers. The
     * server's request timeout is disabled for such a request, so its handler must apply a timeout itself.
     */
    public static boolean cameLate(Context ctx) {
        return ctx.attribute(LATE) != null;
    }

    private static void checkType(Context ctx) {
        String type = ctx.contentType();
        // Ignore the type of an empty body: curl -d '' declares even that to be a form.
        if (type != null && isSent(ctx) && !isJson(type)) {
            throw new HttpProblem(
                    HttpProblem.Kind.UNSUPPORTED_MEDIA_TYPE,
                    "the body must be application/json, is " + InputSanitizer.text(type)
                            + ": send the header Content-Type: application/json");
        }
        if (type == null && isSent(ctx) && ctx.header("Origin") != null) {
            // Any web page can make a browser send an untyped body without a CORS preflight.
            throw new HttpProblem(
                    HttpProblem.Kind.UNSUPPORTED_MEDIA_TYPE,
                    "the body has no type: web pages must send the header Content-Type: application/json");
        }
        String coding = ctx.header("Content-Encoding");
        if (coding != null && !coding.equalsIgnoreCase("identity")) {
            ctx.header("Accept-Encoding", "identity");
            throw new HttpProblem(
                    HttpProblem.Kind.UNSUPPORTED_MEDIA_TYPE,
                    "the body is compressed (" + InputSanitizer.text(coding)
                            + "), which is not supported: send it uncompressed");
        }
    }

    /** Returns whether a request announces a body, by a positive length or a {@code Transfer-Encoding} header. */
    static boolean isSent(Context ctx) {
        return JettyAccess.request(ctx).getLength() > 0 || ctx.header("Transfer-Encoding") != null;
    }

    private static boolean isJson(String type) {
        int end = type.indexOf(';');
        String media = (end < 0 ? type : type.substring(0, end)).strip();
        if (!media.equalsIgnoreCase("application/json")) {
            return false;
        }
        String parameters = end < 0 ? "" : type.substring(end).toLowerCase(Locale.ROOT);
        return !parameters.contains("charset") || parameters.contains("utf-8");
    }

    /**
     * Reads the body bytes that are available, without blocking, and returns whether the body is complete. It checks
     * the body timeout itself, because every byte resets the connection's idle timeout.
     */
    private boolean read() {
        for (; ; ) {
            Content.Chunk chunk = request.read();
            if (chunk == null) {
                return false;
            }
            Throwable failure = chunk.getFailure();
            if (failure != null) {
                throw failure instanceof TimeoutException || failure.getCause() instanceof TimeoutException
                        ? tookTooLong()
                        : truncated();
            }
            try {
                append(chunk.getByteBuffer());
            } finally {
                chunk.release();
            }
            if (chunk.isLast()) {
                if (length < contentLength) {
                    throw truncated();
                }
                return true;
            }
            if (System.nanoTime() - startNanos > timeout.toNanos()) {
                throw tooSlow.get();
            }
        }
    }

    private void append(ByteBuffer part) {
        int more = part.remaining();
        if (more > bytesMax - length) {
            throw tooLong(bytesMax);
        }
        memory.countBodyAs(length + more);
        if (length + more > bytes.length) {
            long capacityMax = contentLength >= 0 ? contentLength : bytesMax;
            bytes = Arrays.copyOf(bytes, (int) Math.max(length + more, Math.min(capacityMax, 2L * bytes.length)));
        }
        part.get(bytes, length, more);
        length += more;
    }

    private byte[] body() {
        return length == bytes.length ? bytes : Arrays.copyOf(bytes, length);
    }

    /** Reads the remainder of the body asynchronously, and then calls the handler on a request thread. */
    private CompletableFuture<@Nullable Void> readAsync(Context ctx, Handler next) {
        ctx.attribute(LATE, true);
        JettyAccess.liftTimeLimit(ctx); // The body and the handler have their own timeouts.
        EndPoint connection = request.getConnectionMetaData().getConnection().getEndPoint();
        long idle = connection.getIdleTimeout();
        connection.setIdleTimeout(Math.min(idle, timeout.toMillis()));
        CompletableFuture<@Nullable Void> bodyRead = new CompletableFuture<>();
        request.demand(() -> onReadable(bodyRead));
        return bodyRead.handleAsync(
                (nothing, failure) -> {
                    connection.setIdleTimeout(idle);
                    if (failure != null) {
                        throw new CompletionException(failure);
                    }
                    ctx.attribute(BYTES, body());
                    handle(ctx, next);
                    return null;
                },
                threads(ctx));
    }

    private void onReadable(CompletableFuture<@Nullable Void> bodyRead) {
        try {
            if (read()) {
                bodyRead.complete(null);
            } else {
                request.demand(() -> onReadable(bodyRead));
            }
        } catch (RuntimeException e) {
            bodyRead.completeExceptionally(e);
        }
    }

    private static void handle(Context ctx, Handler next) {
        try {
            next.handle(ctx);
        } catch (Exception e) {
            throw new CompletionException(e);
        }
    }

    /**
     * Returns the executor for request handlers, which may block. A handler must not run on whichever thread completes
     * a request's future, because that thread also serves other requests.
     */
    static Executor threads(Context ctx) {
        Request request = JettyAccess.request(ctx);
        Executor pool = request.getComponents().getExecutor();
        Executor virtual = VirtualThreads.getVirtualThreadsExecutor(pool);
        return virtual == null ? pool : virtual;
    }

    /**
     * Returns the error for a body whose connection has timed out. A stopping server shortens the idle timeout to one
     * second, so in that case the error is a retryable 503.
     */
    private HttpProblem tookTooLong() {
        return request.getConnectionMetaData().getConnector().getServer().isRunning()
                ? tooSlow.get()
                : new HttpProblem(
                                HttpProblem.Kind.NOT_READY,
                                "the server is stopping, and nothing was written: repeat the request soon")
                        .retryAfter(1);
    }

    private static HttpProblem truncated() {
        return HttpProblem.invalid("the body ended before its announced length");
    }

    private static HttpProblem tooLong(int bytesMax) {
        return new HttpProblem(HttpProblem.Kind.TOO_LARGE, "the body is longer than " + bytesMax + " bytes");
    }
}
