package io.blockdb.server.net;

import io.blockdb.server.metrics.Metrics;
import io.blockdb.server.security.RequestMetadata;
import java.time.Duration;
import java.util.Locale;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records each request in the metrics, in the slow request log ({@code io.blockdb.slow}), and in the access log
 * ({@code io.blockdb.access}, which is silent unless set to {@code debug}). Headers and query strings are never logged,
 * because they may contain secrets.
 *
 * <p>Threading: thread-safe.
 */
public final class RequestLog {
    private static final Logger SLOW = LoggerFactory.getLogger("io.blockdb.slow");
    private static final Logger ACCESS = LoggerFactory.getLogger("io.blockdb.access");
    private static final double NANOS_PER_MILLI = 1e6;
    private static final int ID_LENGTH_MAX = 128;

    private final Metrics metrics;
    private final long slowNanos;
    private final String idPrefix =
            "%08x-".formatted(ThreadLocalRandom.current().nextInt());
    private final AtomicLong lastId = new AtomicLong();

    /**
     * The outcome of a request, for the metrics and logs.
     *
     * @param route the path template of the matched route; empty if there is none
     * @param method the HTTP method
     * @param status the HTTP status of the response
     * @param nanos the duration of the request
     * @param bytes the length of the response body
     * @param stream whether the request is a long-lived stream, which is never logged as slow
     */
    public record CompletedRequest(String route, String method, int status, long nanos, long bytes, boolean stream) {}

    /**
     * Creates a request log.
     *
     * @param slow the duration from which a request is logged as slow; zero disables the slow request log
     */
    RequestLog(Metrics metrics, Duration slow) {
        this.metrics = metrics;
        this.slowNanos = slow.isZero() ? Long.MAX_VALUE : slow.toNanos();
    }

    /**
     * Returns the id of a request for its response and the logs. The id is only a label: nothing relies on it being
     * unique.
     *
     * @param clientId the client's {@code X-Request-Id}, or null. A new id is generated if this is missing, too long or
     *     unsafe to log
     */
    public String id(@Nullable String clientId) {
        return clientId != null && isSafeToLog(clientId)
                ? clientId
                : idPrefix + Long.toHexString(lastId.incrementAndGet());
    }

    private static boolean isSafeToLog(String id) {
        return !id.isEmpty()
                && id.length() <= ID_LENGTH_MAX
                && id.chars().allMatch(c -> c > ' ' && c <= '~' && c != '"' && c != '\\');
    }

    /**
     * Records a completed request in the metrics and logs.
     *
     * @param metadata supplies the request's id, path and client address. It is called only if a line is logged
     */
    public void record(CompletedRequest request, Supplier<RequestMetadata> metadata) {
        metrics.observe(request.route, request.method, request.status, request.nanos, request.bytes);
        // A request without a route can be slow only because of its client, so it is not logged as slow.
        if (request.nanos >= slowNanos && !request.route.isEmpty() && !request.stream) {
            SLOW.warn("{}", line(request, metadata.get()));
        }
        if (ACCESS.isDebugEnabled()) {
            ACCESS.debug("{}", line(request, metadata.get()));
        }
    }

    private static String line(CompletedRequest request, RequestMetadata metadata) {
        return String.format(
                Locale.ROOT,
                "%s %s %d %.1f ms %d bytes, request %s from %s",
                InputSanitizer.text(metadata.method()),
                InputSanitizer.text(metadata.path()),
                request.status,
                request.nanos / NANOS_PER_MILLI,
                request.bytes,
                metadata.id(),
                metadata.source());
    }
}
