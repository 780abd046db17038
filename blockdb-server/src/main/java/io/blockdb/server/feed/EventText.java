package io.blockdb.server.feed;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * Formats server-sent events. Each field must fit on one line. That holds because ids contain no line ends, and JSON
 * escapes them.
 *
 * <p>A line with an id but no data is not an event for the client, but changes the position from which it continues
 * after a disconnect. So a watcher that rarely gets an event need not start far back.
 */
final class EventText {
    /** Time after which clients reconnect when they lose the connection. */
    private static final int RETRY_MILLIS = 1000;

    private static final JsonFactory JSON = new JsonFactory();

    private EventText() {}

    /** Writes the beginning of the event for an entry, up to its data. */
    static void begin(ByteArrayOutputStream out, EventId id) {
        out.writeBytes(beginning(id.toString()).bytes());
    }

    /** The beginning of the event for an entry, up to its data. */
    static SharedEvent beginning(String id) {
        return text("event: entry\nid: " + id + "\ndata: ");
    }

    /** Writes the end of an event, after its data. */
    static void end(ByteArrayOutputStream out) {
        out.write('\n');
        out.write('\n');
    }

    /** The start of every stream, with the position from which it continues. */
    static SharedEvent opening(String id) {
        return text(": BlockDB\nretry: " + RETRY_MILLIS + "\nid: " + id + "\n\n");
    }

    /** A heartbeat, with the current position if it is known. */
    static SharedEvent heartbeat(@Nullable EventId id) {
        return id == null ? text(":\n\n") : position(id.toString());
    }

    /** A heartbeat with the current position. */
    static SharedEvent position(String id) {
        return text(":\nid: " + id + "\n\n");
    }

    /** The last event of a stream that is cut: a problem in the same form as in HTTP responses. */
    static SharedEvent error(int status, String name, String message) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        out.writeBytes("event: error\ndata: ".getBytes(StandardCharsets.US_ASCII));
        try (JsonGenerator json = JSON.createGenerator(out)) {
            json.writeStartObject();
            json.writeStringField("type", "urn:blockdb:problem:" + name);
            json.writeStringField("title", name);
            json.writeNumberField("status", status);
            json.writeStringField("detail", message);
            json.writeBooleanField("success", false);
            json.writeStringField("error", name);
            json.writeStringField("message", message);
            json.writeEndObject();
        } catch (IOException e) {
            throw new UncheckedIOException("writing to memory", e);
        }
        end(out);
        return new SharedEvent(out.toByteArray());
    }

    private static SharedEvent text(String text) {
        return new SharedEvent(text.getBytes(StandardCharsets.US_ASCII));
    }
}
