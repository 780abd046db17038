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
 * A key and its value, as returned by a scan, a query or a read in a transaction. They are not proved.
 *
 * <p>The byte arrays are not copied, and must not be modified.
 *
 * @param key the record's table and key
 * @param value the value; null if it was erased
 * @param sequence the entry's sequence number in its ledger; -1 for an uncommitted write of the reading transaction
 * @param expiresAt when the entry expires, in microseconds since the Unix epoch; 0 if never
 * @param erasureSequence the sequence number of the entry that erased the value; -1 if the value was not erased
 */
public record Row(Key key, byte @Nullable [] value, long sequence, long expiresAt, long erasureSequence) {
    /**
     * Returns the value decoded as UTF-8.
     *
     * @throws IllegalStateException if the value was erased, or is not valid UTF-8
     */
    public String text() {
        if (value == null) {
            throw new IllegalStateException("the value was erased");
        }
        return StrictText.text(value, "the value");
    }

    /**
     * Extracts fields from the JSON value, by name, with the types that {@link Query#select} returns. A missing field
     * maps to null.
     *
     * @param names the fields, separated by commas, such as {@code customer.name, total}
     * @throws IllegalArgumentException if the names cannot be parsed
     */
    public Map<String, @Nullable Object> fields(String names) {
        return Query.of(TableName.DEFAULT).fields(names).select(value);
    }

    /**
     * Parses the value as a JSON object with {@link JsonObjects#parse(byte[])}, which keeps numbers exact.
     *
     * @throws IllegalStateException if the value was erased, or is not valid UTF-8
     * @throws IllegalArgumentException if the value is not a JSON object
     */
    public Map<String, @Nullable Object> json() {
        return JsonObjects.parse(StrictText.utf8(text()));
    }

    /** Returns when the entry expires, or empty if it never does. */
    public Optional<Instant> expiry() {
        return TimeText.expiry(expiresAt);
    }

    @Override
    public String toString() {
        return RecordText.of(this);
    }
}
