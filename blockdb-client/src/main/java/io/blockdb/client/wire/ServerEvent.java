package io.blockdb.client.wire;

import java.io.IOException;
import java.nio.charset.StandardCharsets;

/**
 * One server-sent event (WHATWG HTML, 9.2).
 *
 * @param id the stream's most recent event id, up to and including this event; empty if there was none
 * @param type the event type; {@code message} if the server gives none
 */
public record ServerEvent(String id, String type, String data) {
    /**
     * The type given to an event that has an id but no data. Such an event is not delivered to listeners, and only
     * advances the position from which a reconnect resumes.
     */
    public static final String PLACE = "";

    ResponseFields fields() throws IOException {
        return ResponseFields.parse(data.getBytes(StandardCharsets.UTF_8));
    }
}
