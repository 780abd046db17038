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
 * Records each request in the metrics, in the log of slow requests ({@code io.blockdb.slow}), and in the log of all
 * requests ({@code io.blockdb.access}, which is silent unless set to {@code debug}). Headers and queries are never
 * logged, because they may contain secrets.
 *
 * <p>Threading: any thread.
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
     * A request that has ended.
     *
     * @param route the template of its route; empty if it has none
     * @param method its HTTP method
     * @param status the HTTP status of its response
     * @param nanos its duration
     * @param bytes the length of the response's body
     * @param stream whether it may stay open for a long time without being slow
     */
    public record CompletedRequest(String route, String method, int status, long nanos, long bytes, boolean stream) {}

    /** @param slow the duration from which a request is slow; zero if none is */
    RequestLog(Metrics metrics, Duration slow) {
        this.metrics = metrics;
        this.slowNanos = slow.isZero() ? Long.MAX_VALUE : slow.toNanos();
    }

    /**
     * The id of a request in its response and in the logs. It is only a label: nothing relies on it being unique.
     *
     * @param own what the client has sent as {@code X-Request-Id}. It is replaced if it does not belong in a log
     */
    public String id(@Nullable String own) {
        return own != null && isFit(own) ? own : idPrefix + Long.toHexString(lastId.incrementAndGet());
    }

    private static boolean isFit(String id) {
        return !id.isEmpty()
                && id.length() <= ID_LENGTH_MAX
                && id.chars().allMatch(c -> c > ' ' && c <= '~' && c != '"' && c != '\\');
    }

    /** @param facts is called only if a line is written */
    public void record(CompletedRequest request, Supplier<RequestMetadata> facts) {
        metrics.observe(request.route, request.method, request.status, request.nanos, request.bytes);
        // Without a route, the time was spent waiting for the client.
        if (request.nanos >= slowNanos && !request.route.isEmpty() && !request.stream) {
            SLOW.warn("{}", line(request, facts.get()));
        }
        if (ACCESS.isDebugEnabled()) {
            ACCESS.debug("{}", line(request, facts.get()));
        }
    }

    private static String line(CompletedRequest request, RequestMetadata facts) {
        return String.format(
                Locale.ROOT,
                "%s %s %d %.1f ms %d bytes, request %s from %s",
                InputSanitizer.text(facts.method()),
                InputSanitizer.text(facts.path()),
                request.status,
                request.nanos / NANOS_PER_MILLI,
                request.bytes,
                facts.id(),
                facts.source());
    }
}
