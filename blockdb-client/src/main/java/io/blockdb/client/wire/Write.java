package io.blockdb.client.wire;

import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.base.TableName;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * A put or a delete, as sent in a request.
 *
 * @param value the value; null for a delete
 * @param ttlSeconds the time to live in seconds, or 0 for none
 * @param expiresAt the absolute expiry time, in microseconds since the Unix epoch, or 0 for none
 * @param expected the sequence number that the key must currently have, {@link #ABSENT}, or null for no condition
 */
public record Write(
        TableName table,
        byte[] key,
        byte @Nullable [] value,
        long ttlSeconds,
        long expiresAt,
        @Nullable Long expected) {
    /** The value of {@link #expected} that requires the key to be absent. */
    public static final long ABSENT = -1;

    /**
     * Returns whether this is a put with neither a condition nor a time to live, whose meaning does not depend on when
     * it arrives.
     */
    boolean isPlain() {
        return value != null && ttlSeconds == 0 && expected == null;
    }

    /** Writes this operation's fields into a JSON object. The request must declare the encoding base64. */
    void to(JsonGenerator json) throws IOException {
        if (!table.equals(TableName.DEFAULT)) {
            json.writeStringField("table", table.toString());
        }
        json.writeBinaryField("key", key);
        if (value != null) {
            json.writeBinaryField("value", value);
        }
        if (ttlSeconds != 0) {
            json.writeNumberField("ttl_seconds", ttlSeconds);
        }
        if (expiresAt != 0) {
            json.writeNumberField("expires_at", expiresAt);
        }
        if (expected != null && expected == ABSENT) {
            json.writeBooleanField("if_absent", true);
        } else if (expected != null) {
            json.writeNumberField("if_sequence", expected);
        }
    }
}
