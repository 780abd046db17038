package io.blockdb.client;

import io.blockdb.base.RecordText;
import io.blockdb.base.TableName;
import io.blockdb.base.TimeText;
import io.blockdb.db.JsonObjects;
import io.blockdb.db.Query;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A key and its value, as a scan returns them. They are not proved.
 *
 * <p>The arrays are not copied and must not be changed.
 *
 * @param key the key
 * @param value the value; null if it was erased
 * @param sequence number of the entry in the ledger
 * @param expiresAt when it expires, in microseconds since the Unix epoch; 0 = never
 * @param erasureSequence sequence number of the entry that erased the value; -1 if it was not erased
 */
public record Row(Key key, byte @Nullable [] value, long sequence, long expiresAt, long erasureSequence) {
    /**
     * The value decoded from UTF-8.
     *
     * @throws IllegalStateException if it was erased, or is not UTF-8
     */
    public String text() {
        if (value == null) {
            throw new IllegalStateException("the value was erased");
        }
        return StrictText.text(value, "the value");
    }

    /**
     * Some fields of the JSON value, such as {@code customer.name, total}, as {@link Query#select} returns them.
     *
     * @throws IllegalArgumentException if the names cannot be read
     */
    public Map<String, @Nullable Object> fields(String names) {
        return Query.of(TableName.DEFAULT).fields(names).select(value);
    }

    /** The {@link #text} as {@link JsonObjects#parse(byte[])} reads it, with every digit. */
    public Map<String, @Nullable Object> json() {
        return JsonObjects.parse(StrictText.utf8(text()));
    }

    /** When it expires; empty if it never does. */
    public Optional<Instant> expiry() {
        return TimeText.expiry(expiresAt);
    }

    @Override
    public String toString() {
        return RecordText.of(this);
    }
}
