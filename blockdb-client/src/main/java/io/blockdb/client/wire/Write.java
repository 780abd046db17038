package io.blockdb.client.wire;

import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.base.TableName;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * A put or a delete.
 *
 * @param value null for a delete
 * @param ttlSeconds its lifetime, or 0
 * @param expiresAt when it expires, in microseconds since the Unix epoch, or 0
 * @param expected the sequence that the key must have, {@link #ABSENT}, or null for no condition
 */
public record Write(
        TableName table,
        byte[] key,
        byte @Nullable [] value,
        long ttlSeconds,
        long expiresAt,
        @Nullable Long expected) {
    /** The condition that a key is absent. */
    public static final long ABSENT = -1;

    /** Whether it is a put that means the same whenever it arrives. */
    boolean isPlain() {
        return value != null && ttlSeconds == 0 && expected == null;
    }

    /** Writes its fields. The encoding of the request must be base64. */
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
