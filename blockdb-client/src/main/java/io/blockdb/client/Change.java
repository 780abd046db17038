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
 * An entry that a {@link Watch} delivers.
 *
 * <p>The arrays are not copied and must not be changed.
 *
 * @param eventId opaque position, with which {@link WatchRequest#after} resumes after this entry
 * @param key the key
 * @param deletion whether the entry deletes the key
 * @param value the value; null for a deletion, if it was erased, or if the request excluded values
 * @param sequence number of the entry in the ledger
 * @param height height of its block
 * @param timestamp the block's time, in microseconds since the Unix epoch
 * @param author who wrote it; empty if unknown
 * @param ledgerId its ledger in hex if the cluster has shards, otherwise null
 * @param expiresAt when the entry expires, in microseconds since the Unix epoch; 0 if never
 * @param erasureSequence the entry of {@code _erasures} that has erased the value; -1 if there is none, or if the
 *     request excluded values
 * @param batchEnd whether this watch delivers no later entry of the same batch; null if the server is too old to say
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

    /** An entry without expiry and erasure, whose batch is not known. */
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

    /** An entry of a server with one ledger. */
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
