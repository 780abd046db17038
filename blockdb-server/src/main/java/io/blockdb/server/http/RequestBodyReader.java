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
 * Reads the body of a request before its handler is called, without blocking a thread. Otherwise, a client that sends
 * headers but no body would occupy a thread. The servlet's input stream is not used, because reading from it blocks.
 *
 * <p>Threading: one thread at a time.
 */
public final class RequestBodyReader {
    /** Maximum length of the body on routes that expect only a few names and numbers. */
    static final int SMALL = 16 << 10;

    /** Time for a body to arrive on routes that expect a small one. */
    private static final Duration SMALL_TIMEOUT = Duration.ofSeconds(30);

    private static final int PART = 8_192;
    private static final String BYTES = "io.blockdb.body.bytes";
    private static final String LATE = "io.blockdb.body.late";

    private final Request request;
    private final RequestMemory memory;
    private final int bytesMax;
    private final Duration timeout;
    private final Supplier<HttpProblem> tooSlow;
    private final long announced;
    private final long begun = System.nanoTime();
    private byte[] bytes;
    private int length;

    private RequestBodyReader(Context ctx, int bytesMax, Duration timeout, Supplier<HttpProblem> tooSlow) {
        this.request = JettyAccess.request(ctx);
        this.bytesMax = bytesMax;
        this.timeout = timeout;
        this.tooSlow = tooSlow;
        this.announced = request.getLength();
        if (announced > bytesMax) {
            throw tooLong(bytesMax);
        }
        this.memory = RequestMemory.of(ctx);
        memory.checkRoomForBody(announced);
        this.bytes = new byte[announced >= 0 ? (int) Math.min(announced, SMALL) : PART];
    }

    /** Calls the handler once the body has arrived. It can have up to {@link #SMALL} bytes. */
    public static Handler small(Handler next) {
        return first(SMALL, SMALL_TIMEOUT, next);
    }

    /** Calls the handler if the body is missing or an empty object. The handler would ignore anything else. */
    public static Handler withoutFields(Handler next) {
        return ofAnyType(SMALL, ctx -> {
            JsonBody unused = JsonBody.of(of(ctx));
            next.handle(ctx);
        });
    }

    /** As {@link #small}, with another maximum length. */
    public static Handler first(int bytesMax, Handler next) {
        return first(bytesMax, SMALL_TIMEOUT, next);
    }

    /** As {@link #small}, for a body with keys and values. */
    public static Handler first(ServerConfig config, Handler next) {
        return first(config.get(LimitSettings.BODY_SIZE), config.get(LimitSettings.BODY_TIMEOUT), next);
    }

    /**
     * Calls the handler once the body has arrived. Its type must be JSON; clients other than browsers may omit the
     * type.
     *
     * @param bytesMax maximum length of the body
     * @param timeout how long the body may take to arrive
     */
    private static Handler first(int bytesMax, Duration timeout, Handler next) {
        Handler reading = ofAnyType(bytesMax, timeout, () -> HttpProblem.invalid("the body arrived too slowly"), next);
        return ctx -> {
            checkType(ctx);
            reading.handle(ctx);
        };
    }

    /** As {@link #first(int, Handler)}, whatever the type of the body is. */
    public static Handler ofAnyType(int bytesMax, Handler next) {
        return ofAnyType(bytesMax, SMALL_TIMEOUT, () -> HttpProblem.invalid("the body arrived too slowly"), next);
    }

    /**
     * Calls the handler once the body has arrived, whatever its type is.
     *
     * @param tooSlow the answer to a body that takes longer than the timeout
     */
    public static Handler ofAnyType(int bytesMax, Duration timeout, Supplier<HttpProblem> tooSlow, Handler next) {
        return ctx -> {
            RequestBodyReader body = new RequestBodyReader(ctx, bytesMax, timeout, tooSlow);
            if (body.read()) {
                ctx.attribute(BYTES, body.whole());
                next.handle(ctx);
            } else {
                ctx.future(() -> body.rest(ctx, next));
            }
        };
    }

    /** The body that was read before the request's handler was called. */
    public static byte[] of(Context ctx) {
        byte[] bytes = ctx.attribute(BYTES);
        if (bytes == null) {
            throw new IllegalStateException("no body was read before " + ctx.path());
        }
        return bytes;
    }

    /** Whether the body arrived after the headers. The server does not limit the time of such a response by itself. */
    public static boolean cameLate(Context ctx) {
        return ctx.attribute(LATE) != null;
    }

    private static void checkType(Context ctx) {
        String type = ctx.contentType();
        // curl -d '' declares even an empty body to be a form.
        if (type != null && isSent(ctx) && !isJson(type)) {
            throw new HttpProblem(
                    HttpProblem.Kind.UNSUPPORTED_MEDIA_TYPE,
                    "the body must be application/json, is " + InputSanitizer.text(type)
                            + ": send the header Content-Type: application/json");
        }
        if (type == null && isSent(ctx) && ctx.header("Origin") != null) {
            // Any page can make a browser send such a body without asking the server first.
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

    /** Whether a request has a non-empty body. */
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
     * Reads what has arrived, and returns whether that is all. Each byte restarts the connection's idle timeout, but
     * not the timeout checked here.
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
                        : cutShort();
            }
            try {
                take(chunk.getByteBuffer());
            } finally {
                chunk.release();
            }
            if (chunk.isLast()) {
                if (length < announced) {
                    throw cutShort();
                }
                return true;
            }
            if (System.nanoTime() - begun > timeout.toNanos()) {
                throw tooSlow.get();
            }
        }
    }

    private void take(ByteBuffer part) {
        int more = part.remaining();
        if (more > bytesMax - length) {
            throw tooLong(bytesMax);
        }
        memory.countBodyAs(length + more);
        if (length + more > bytes.length) {
            long most = announced >= 0 ? announced : bytesMax;
            bytes = Arrays.copyOf(bytes, (int) Math.max(length + more, Math.min(most, 2L * bytes.length)));
        }
        part.get(bytes, length, more);
        length += more;
    }

    private byte[] whole() {
        return length == bytes.length ? bytes : Arrays.copyOf(bytes, length);
    }

    /** Reads the rest as it arrives, and then calls the handler. */
    private CompletableFuture<@Nullable Void> rest(Context ctx, Handler next) {
        ctx.attribute(LATE, true);
        JettyAccess.liftTimeLimit(ctx); // The body has a timeout of its own, and so has what follows.
        EndPoint connection = request.getConnectionMetaData().getConnection().getEndPoint();
        long idle = connection.getIdleTimeout();
        connection.setIdleTimeout(Math.min(idle, timeout.toMillis()));
        CompletableFuture<@Nullable Void> came = new CompletableFuture<>();
        request.demand(() -> more(came));
        return came.handleAsync(
                (nothing, failure) -> {
                    connection.setIdleTimeout(idle);
                    if (failure != null) {
                        throw new CompletionException(failure);
                    }
                    ctx.attribute(BYTES, whole());
                    handle(ctx, next);
                    return null;
                },
                threads(ctx));
    }

    private void more(CompletableFuture<@Nullable Void> came) {
        try {
            if (read()) {
                came.complete(null);
            } else {
                request.demand(() -> more(came));
            }
        } catch (RuntimeException e) {
            came.completeExceptionally(e);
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
     * The threads that serve requests. A handler must not run on the thread that completes a request's future, which
     * others wait for.
     */
    static Executor threads(Context ctx) {
        Request request = JettyAccess.request(ctx);
        Executor pool = request.getComponents().getExecutor();
        Executor virtual = VirtualThreads.getVirtualThreadsExecutor(pool);
        return virtual == null ? pool : virtual;
    }

    /** A server that is stopping waits only a second. */
    private HttpProblem tookTooLong() {
        return request.getConnectionMetaData().getConnector().getServer().isRunning()
                ? tooSlow.get()
                : new HttpProblem(
                                HttpProblem.Kind.NOT_READY,
                                "the server is stopping, and nothing was written: repeat the request soon")
                        .retryAfter(1);
    }

    private static HttpProblem cutShort() {
        return HttpProblem.invalid("the body ended before its announced length");
    }

    private static HttpProblem tooLong(int bytesMax) {
        return new HttpProblem(HttpProblem.Kind.TOO_LARGE, "the body is longer than " + bytesMax + " bytes");
    }
}
