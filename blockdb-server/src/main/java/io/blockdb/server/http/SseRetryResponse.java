package io.blockdb.server.http;

import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * Reports a retryable error to a browser that requests a change stream. A browser's {@code EventSource} reconnects when
 * a stream ends, but gives up permanently on any status except 200 (HTML Living Standard, 9.2.3). So instead of an
 * error status, the browser gets a short event stream with the error and the reconnection delay.
 */
final class SseRetryResponse {
    /** The media type of server-sent events. */
    static final String TYPE = "text/event-stream; charset=utf-8";

    /**
     * The {@code User-Agent} prefix of BlockDB's own clients, which understand error statuses and {@code Retry-After}.
     */
    private static final String OWN_PROGRAMS = "blockdb-";

    private SseRetryResponse() {}

    /**
     * Returns whether a request appears to come from a browser's {@code EventSource}: it is for a change stream,
     * accepts only server-sent events, and is not from one of BlockDB's clients.
     */
    static boolean isFor(String path, @Nullable String accept, @Nullable String agent) {
        return TablePaths.isFeed(path)
                && accept != null
                && accept.strip().equalsIgnoreCase(ContentNegotiation.EVENTS)
                && (agent == null || !agent.startsWith(OWN_PROGRAMS));
    }

    /**
     * Builds an event stream that sets the reconnection delay, and contains one {@code error} event.
     *
     * @param problem the error as one line of JSON
     */
    static byte[] stream(int afterSeconds, byte[] problem) {
        return ("retry: " + afterSeconds * 1000L + "\n\nevent: error\ndata: "
                        + new String(problem, StandardCharsets.UTF_8) + "\n\n")
                .getBytes(StandardCharsets.UTF_8);
    }
}
