package io.blockdb.server.http;

import io.javalin.http.Context;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Assigns each request an id that appears in its response and in the logs: the client's own ({@code X-Request-Id}), or
 * a generated one. The id is only a label. Nothing relies on it being unique or authentic.
 *
 * <p>Threading: any thread.
 */
public final class RequestIds {
    /** The header, in requests and responses. */
    static final String HEADER = "X-Request-Id";

    private static final int LENGTH_MAX = 128;

    private final String prefix = "%08x-".formatted(ThreadLocalRandom.current().nextInt());
    private final AtomicLong last = new AtomicLong();

    /** The id of a request with this header; null: without one. An id that does not belong in a log is replaced. */
    String of(@Nullable String header) {
        return header != null && isFit(header) ? header : prefix + Long.toHexString(last.incrementAndGet());
    }

    /** The id in the response to a request. */
    public static String of(Context ctx) {
        String id = ctx.res().getHeader(HEADER);
        return id == null ? "-" : id;
    }

    private static boolean isFit(String id) {
        if (id.isEmpty() || id.length() > LENGTH_MAX) {
            return false;
        }
        for (int i = 0; i < id.length(); i++) {
            char c = id.charAt(i);
            if (c <= ' ' || c > '~' || c == '"' || c == '\\') {
                return false;
            }
        }
        return true;
    }
}
