package io.blockdb.server.feed;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.base.LedgerId;
import io.blockdb.base.Utf8;
import io.blockdb.server.net.ChunkedBytes;
import io.blockdb.service.StoreException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * Encodes the change stream as server-sent events (SSE). Each SSE field must fit on one line, which holds because ids
 * contain no line breaks and JSON escapes them.
 *
 * <p>A message with an id but no data is not an event for the client, but updates the position from which it resumes
 * after a disconnect. Heartbeats use this, so that a watcher that rarely gets an event need not resume from far back.
 */
public enum SseFormat implements EventFormat {
    /** Sends an entry's key and value as text if both are valid UTF-8, and otherwise in Base64. */
    TEXT,
    /** Always sends keys and values in Base64. */
    BASE64;

    /** The reconnection delay that clients are told to use after losing the connection. */
    private static final int RETRY_MILLIS = 1000;

    private static final JsonFactory JSON = new JsonFactory();

    private interface Fields {
        void write(JsonGenerator json) throws IOException;
    }

    @Override
    public byte[] opening(String id) {
        return ascii(": BlockDB\nretry: " + RETRY_MILLIS + "\nid: " + id + "\n\n");
    }

    @Override
    public byte[] heartbeat(@Nullable String id) {
        return ascii(id == null ? ":\n\n" : ":\nid: " + id + "\n\n");
    }

    @Override
    public byte[] beginning(String id, int dataLength) {
        return ascii("event: entry\nid: " + id + "\ndata: ");
    }

    @Override
    public ChunkedBytes data(
            FeedEntry entry, LedgerId ledger, boolean sharded, boolean withValue, @Nullable Boolean batchEnd) {
        byte[] value = entry.value();
        Long erasure = entry.erasure();
        boolean text = this == TEXT
                && Utf8.isValid(entry.key(), 0, entry.key().length)
                && (!withValue || value == null || Utf8.isValid(value, 0, value.length));
        return event("", json -> {
            json.writeNumberField("sequence_number", entry.sequence());
            json.writeNumberField("height", entry.height());
            json.writeStringField("table", entry.table().toString());
            writeBytes(json, "key", entry.key(), text);
            json.writeStringField("encoding", text ? "text" : "base64");
            json.writeStringField("kind", entry.put() ? "put" : "delete");
            if (withValue) {
                writeBytes(json, "value", value, text);
            }
            if (withValue && erasure != null) {
                json.writeNumberField("erasure_sequence", erasure);
            }
            if (entry.expiresAt() > 0) {
                json.writeNumberField("expires_at", entry.expiresAt());
            }

            json.writeNumberField("timestamp", entry.timestamp());
            if (!entry.author().isEmpty()) {
                json.writeStringField("author", entry.author());
            }
            if (sharded) {
                json.writeStringField("ledger_id", ledger.toString());
            }
            if (batchEnd != null) {
                json.writeBooleanField("batch_end", batchEnd);
            }
        });
    }

    /**
     * Encodes a final {@code error} event, whose data is a problem object in the same format as in HTTP error
     * responses.
     */
    @Override
    public byte[] ending(StoreException cause) {
        String message = String.valueOf(cause.getMessage());
        return switch (cause.code()) {
            case UNAUTHORIZED -> problem(401, "Unauthorized", message);
            case CONFLICT -> problem(409, "Conflict", message);
            case BUSY -> problem(429, "RateLimited", message);
            case UNAVAILABLE -> problem(503, "NotReady", message);
            default -> problem(500, "Internal", message);
        };
    }

    private static byte[] problem(int status, String name, String message) {
        ChunkedBytes event = event("event: error\ndata: ", json -> {
            json.writeStringField("type", "urn:blockdb:problem:" + name);
            json.writeStringField("title", name);
            json.writeNumberField("status", status);
            json.writeStringField("detail", message);
            json.writeBooleanField("success", false);
            json.writeStringField("error", name);
            json.writeStringField("message", message);
        });
        return event.toByteArray();
    }

    private static ChunkedBytes event(String beginning, Fields fields) {
        ChunkedBytes out = new ChunkedBytes();
        try (JsonGenerator json = JSON.createGenerator(out)) {
            json.writeRaw(beginning);
            json.writeStartObject();
            fields.write(json);
            json.writeEndObject();
            json.writeRaw("\n\n");
        } catch (IOException e) {
            throw new UncheckedIOException("writing to memory", e);
        }
        out.trim();
        return out;
    }

    private static void writeBytes(JsonGenerator json, String name, byte @Nullable [] bytes, boolean text)
            throws IOException {
        if (bytes == null) {
            json.writeNullField(name);
        } else if (text) {
            json.writeFieldName(name);
            json.writeUTF8String(bytes, 0, bytes.length);
        } else {
            json.writeBinaryField(name, bytes);
        }
    }

    private static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }
}
