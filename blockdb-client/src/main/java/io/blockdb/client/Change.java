package io.blockdb.client;

import io.blockdb.base.RecordText;
import io.blockdb.base.TimeText;
import io.blockdb.client.wire.EntryCalls;
import io.blockdb.client.wire.ServerEvent;
import io.blockdb.service.Entry;
import java.io.IOException;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A ledger entry, as delivered by the change stream of a {@link Watch}.
 *
 * <p>The byte arrays are not copied, and must not be modified.
 *
 * @param eventId an opaque stream position. Pass it to {@link WatchRequest#after} to resume after this entry
 * @param key the entry's table and key
 * @param deletion whether the entry deletes the key
 * @param value the value; null for a deletion, if the value was erased, or if the request excluded values
 * @param sequence the entry's sequence number in its ledger
 * @param height the height of the entry's block
 * @param timestamp the block's time, in microseconds since the Unix epoch
 * @param author the principal and end user who wrote the entry; empty if unknown
 * @param ledgerId the id of the entry's ledger, in hex, if the cluster has shards; otherwise null
 * @param expiresAt when the entry expires, in microseconds since the Unix epoch; 0 if never
 * @param erasureSequence the sequence number of the entry in {@code _erasures} that erased the value; -1 if the value
 *     was not erased, or if the request excluded values
 * @param batchEnd whether this is the last entry of its batch that this watch delivers; null if the server is too old
 *     to report that
 */
public record Change(
        String eventId,
        Key key,
        boolean deletion,
        byte @Nullable [] value,
        long sequence,
        long height,
        long timestamp,
        String author,
        @Nullable String ledgerId,
        long expiresAt,
        long erasureSequence,
        @Nullable Boolean batchEnd) {

    /** Creates a change that never expires and is not erased, and whose {@link #batchEnd} is unknown. */
    public Change(
            String eventId,
            Key key,
            boolean deletion,
            byte @Nullable [] value,
            long sequence,
            long height,
            long timestamp,
            String author,
            @Nullable String ledgerId) {
        this(eventId, key, deletion, value, sequence, height, timestamp, author, ledgerId, 0, -1, null);
    }

    /**
     * Creates a change from a database without shards. It never expires and is not erased, and its {@link #batchEnd} is
     * unknown.
     */
    public Change(
            String eventId,
            Key key,
            boolean deletion,
            byte @Nullable [] value,
            long sequence,
            long height,
            long timestamp,
            String author) {
        this(eventId, key, deletion, value, sequence, height, timestamp, author, null);
    }

    static Change of(ServerEvent event) {
        try {
            EntryCalls.WatchedEntry watched = EntryCalls.watched(event);
            Entry entry = watched.entry();
            return new Change(
                    event.id(),
                    ResultConverter.key(entry),
                    ResultConverter.isDeletion(entry),
                    entry.revision().value(),
                    entry.revision().sequence(),
                    watched.height(),
                    watched.timestamp(),
                    watched.author(),
                    entry.ledger().isEmpty() ? null : entry.ledger(),
                    entry.revision().expiresAt(),
                    entry.revision().erasureSequence(),
                    watched.batchEnd());
        } catch (IOException | IllegalArgumentException e) {
            throw new MalformedAnswerException(String.valueOf(e.getMessage()), e);
        }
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
