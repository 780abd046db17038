package io.blockdb.client;

import io.blockdb.base.Hash;
import io.blockdb.base.RecordText;
import io.blockdb.base.TimeText;
import io.blockdb.db.JsonObjects;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * One entry in a key's history, as reported by the server without proof. To prove it, call
 * {@link BlockDbClient#receipt(Key, long)}.
 *
 * <p>The byte arrays are not copied, and must not be modified.
 *
 * @param key the entry's table and key
 * @param deletion whether the entry deletes the key
 * @param value the value; null for a deletion, or if the value was erased
 * @param sequence the entry's sequence number in its ledger
 * @param height the height of the entry's block
 * @param blockHash the hash of the entry's block
 * @param timestamp the block's time, in microseconds since the Unix epoch
 * @param expiresAt when the entry expires, in microseconds since the Unix epoch; 0 if never
 * @param erasureSequence the sequence number of the entry that erased the value; -1 if the value was not erased
 * @param author the id of the principal who wrote the entry, with any end user, in the form that
 *     {@link io.blockdb.base.Author#parse} reads; empty if no author was recorded, or if the server is too old to
 *     report one
 * @param authorName the name of that principal; null if it has none, or if the caller may not see it
 */
public record Revision(
        Key key,
        boolean deletion,
        byte @Nullable [] value,
        long sequence,
        long height,
        Hash blockHash,
        long timestamp,
        long expiresAt,
        long erasureSequence,
        String author,
        @Nullable String authorName) {
    /** The order in which a history lists its revisions. */
    public enum Order {
        /** The order in which the revisions were written. */
        OLDEST_FIRST,
        /** The reverse of the order in which the revisions were written. */
        NEWEST_FIRST
    }

    /** Creates a revision without an author. */
    public Revision(
            Key key,
            boolean deletion,
            byte @Nullable [] value,
            long sequence,
            long height,
            Hash blockHash,
            long timestamp,
            long expiresAt,
            long erasureSequence) {
        this(key, deletion, value, sequence, height, blockHash, timestamp, expiresAt, erasureSequence, "", null);
    }

    /**
     * Returns the value decoded as UTF-8.
     *
     * @throws IllegalStateException if the entry is a deletion, or its value was erased or is not valid UTF-8
     */
    public String text() {
        if (value == null) {
            throw new IllegalStateException(
                    "the entry has no value: " + (deletion ? "it is a deletion" : "it was erased"));
        }
        return StrictText.text(value, "the value");
    }

    /**
     * Parses the value as a JSON object with {@link JsonObjects#parse(byte[])}, which keeps numbers exact.
     *
     * @throws IllegalStateException if the entry is a deletion, or its value was erased or is not valid UTF-8
     * @throws IllegalArgumentException if the value is not a JSON object
     */
    public Map<String, @Nullable Object> json() {
        return JsonObjects.parse(StrictText.utf8(text()));
    }

    /** Returns the block's {@link #timestamp} as an instant. */
    public Instant time() {
        return TimeText.instant(timestamp);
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
