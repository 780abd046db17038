package io.blockdb.server.http;

import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * Asks browsers that watch the feed to connect again later. Their {@code EventSource} reconnects by itself when a
 * stream ends, but gives up for good on any status except 200 (HTML Living Standard, 9.2.3). So instead of an error
 * status, it gets a stream that describes the problem, says when to reconnect, and ends.
 */
final class SseRetryResponse {
    /** The media type of the stream. */
    static final String TYPE = "text/event-stream; charset=utf-8";

    /**
     * Start of the {@code User-Agent} of BlockDB's own programs. They understand the status and {@code Retry-After}.
     */
    private static final String OWN_PROGRAMS = "blockdb-";

    private SseRetryResponse() {}

    /** Whether a request comes from an {@code EventSource}: it accepts only an event stream. */
    static boolean isFor(String path, @Nullable String accept, @Nullable String agent) {
        return TablePaths.isFeed(path)
                && accept != null
                && accept.strip().equalsIgnoreCase(ContentNegotiation.EVENTS)
                && (agent == null || !agent.startsWith(OWN_PROGRAMS));
    }

    /**
     * Builds the stream.
     *
     * @param problem the problem as one line of JSON
     */
    static byte[] stream(int afterSeconds, byte[] problem) {
        return ("retry: " + afterSeconds * 1000L + "\n\nevent: error\ndata: "
                        + new String(problem, StandardCharsets.UTF_8) + "\n\n")
                .getBytes(StandardCharsets.UTF_8);
    }
}
