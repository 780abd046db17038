package io.blockdb.client.wire;

import java.io.IOException;
import java.nio.charset.StandardCharsets;

/**
 * An event of a stream of server-sent events (WHATWG HTML, 9.2).
 *
 * @param id the newest id of the stream, up to and including this event; empty if there was none
 * @param type {@code message} if none is given
 */
public record ServerEvent(String id, String type, String data) {
    /**
     * The type of an id without data. It is not an event for listeners, but sets the position from which a new
     * connection resumes.
     */
    public static final String PLACE = "";

    ResponseFields fields() throws IOException {
        return ResponseFields.parse(data.getBytes(StandardCharsets.UTF_8));
    }
}
