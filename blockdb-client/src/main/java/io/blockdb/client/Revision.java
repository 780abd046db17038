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
 * One entry of a key, as the server reports it. It is not proved; {@link BlockDbClient#receipt(Key, long)} proves it.
 *
 * <p>The arrays are not copied and must not be changed.
 *
 * @param key the key
 * @param deletion whether the entry deletes the key
 * @param value the value; null for a deletion, or if it was erased
 * @param sequence number of the entry in the ledger
 * @param height height of its block
 * @param blockHash hash of its block
 * @param timestamp the block's time, in microseconds since the Unix epoch
 * @param expiresAt when it expires, in microseconds since the Unix epoch; 0 = never
 * @param erasureSequence sequence number of the entry that erased the value; -1 if it was not erased
 * @param author the id of the principal who wrote it, with its end user as {@link io.blockdb.base.Author#parse} reads
 *     it; empty if none was recorded, or if the server is too old to say
 * @param authorName the name of that principal; null if there is none, or if the caller may not see it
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
    /** Which end of a history comes first. */
    public enum Order {
        /** The order in which the revisions were written. */
        OLDEST_FIRST,
        /** The reverse. */
        NEWEST_FIRST
    }

    /** A revision without an author. */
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
     * The value decoded from UTF-8.
     *
     * @throws IllegalStateException if there is no value, or it is not UTF-8
     */
    public String text() {
        if (value == null) {
            throw new IllegalStateException(
                    "the entry has no value: " + (deletion ? "it is a deletion" : "it was erased"));
        }
        return StrictText.text(value, "the value");
    }

    /** The {@link #text} as {@link JsonObjects#parse(byte[])} reads it, with every digit. */
    public Map<String, @Nullable Object> json() {
        return JsonObjects.parse(StrictText.utf8(text()));
    }

    /** The {@link #timestamp} as an instant. */
    public Instant time() {
        return TimeText.instant(timestamp);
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
