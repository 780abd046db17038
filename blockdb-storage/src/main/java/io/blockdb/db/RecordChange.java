package io.blockdb.db;

import io.blockdb.base.Author;
import io.blockdb.base.KeyText;
import io.blockdb.base.TimeText;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Describes how one record changed between two snapshots. Timestamps are in microseconds since the Unix epoch. The
 * arrays are not copied.
 *
 * @param key the record's key
 * @param kind the net change. A record that was added and then updated counts as added, and one that was changed and
 *     changed back counts as changed
 * @param before the record's value in the earlier snapshot; null if it was absent
 * @param after the record's value in the later snapshot; null if it was absent
 * @param previous the newest value that was both written and then replaced, deleted or expired between the snapshots;
 *     null if there is none
 * @param events the individual changes, oldest first. If there are more than {@value #EVENTS_MAX}, only those of the
 *     newest revisions are listed
 * @param eventCount the total number of events, including unlisted ones
 * @param baseSequence the sequence of the record's newest revision in the earlier snapshot, even if that is a delete or
 *     had expired; -1 if there is none
 */
public record RecordChange(
        byte[] key,
        Kind kind,
        @Nullable Value before,
        @Nullable Value after,
        @Nullable Value previous,
        List<Event> events,
        long eventCount,
        long baseSequence) {
    /** The maximum number of events that are listed for one record. */
    public static final int EVENTS_MAX = 100;

    /** The kind of a change to a record. */
    public enum Kind {
        /** A value was written to an absent key. */
        ADDED,
        /** A value was written to a present key. It may equal the previous value. */
        CHANGED,
        /** The key was deleted. */
        DELETED,
        /** The value reached its expiry time. */
        EXPIRED,
        /** The record's current value, or an earlier one, was erased. */
        ERASED;

        /**
         * Parses a kind from its name in lower case, such as {@code added}.
         *
         * @throws IllegalArgumentException if no kind has this name
         */
        public static Kind parse(String name) {
            return Arrays.stream(values())
                    .filter(kind -> kind.toString().equals(name))
                    .findAny()
                    .orElseThrow(() -> new IllegalArgumentException(
                            "a kind is one of " + List.of(values()) + ", not '" + name + "'"));
        }

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /**
     * A single change to a record: a write, delete, expiry or erasure.
     *
     * @param kind the kind of change
     * @param sequence the sequence of the revision that was written, expired or was erased
     * @param timestamp when the change happened, in microseconds since the Unix epoch
     * @param author who made the change, in the stored form that {@link Author#parse} reads; empty for an expiry
     */
    public record Event(Kind kind, long sequence, long timestamp, String author) {
        /** Returns the {@link #timestamp} as an {@link Instant}. */
        public Instant time() {
            return TimeText.instant(timestamp);
        }

        @Override
        public String toString() {
            return kind + " " + time()
                    + (author.isEmpty() ? "" : " by " + Author.parse(author).describe(null)) + ", entry " + sequence;
        }
    }

    /**
     * One value of a changed record, with the metadata of its entry.
     *
     * @param sequence the sequence of the entry
     * @param height the height of the entry's block
     * @param timestamp the timestamp of that block, in microseconds since the Unix epoch
     * @param author who wrote the value, in the stored form that {@link Author#parse} reads
     * @param expiresAt the expiry time, in microseconds since the Unix epoch; 0 if the value never expires
     * @param erasureSequence the sequence of the entry that erased the value, even if that was after the compared
     *     period; -1 if the value is not erased
     * @param length the length of the value in bytes
     * @param bytes the value; null if it was erased, was not requested, is withheld from a verified call, or is too
     *     long for the activity log
     */
    public record Value(
            long sequence,
            long height,
            long timestamp,
            String author,
            long expiresAt,
            long erasureSequence,
            int length,
            byte @Nullable [] bytes) {
        /** Returns the {@link #timestamp} as an {@link Instant}. */
        public Instant time() {
            return TimeText.instant(timestamp);
        }

        /** Returns the expiry time, or empty if the value never expires. */
        public Optional<Instant> expiry() {
            return TimeText.expiry(expiresAt);
        }

        /** Returns the start of the value in human-readable form, or a placeholder if its bytes are unavailable. */
        @Override
        public String toString() {
            return bytes != null ? KeyText.of(bytes) : erasureSequence >= 0 ? "(erased)" : "(" + length + " bytes)";
        }
    }

    /**
     * Returns the JSON fields that differ between {@link #before} and {@link #after}. Returns null if either value is
     * absent or has no bytes, or if {@link FieldChange#between} cannot compare them.
     */
    public @Nullable List<FieldChange> fields() {
        return before == null || after == null ? null : FieldChange.between(before.bytes, after.bytes);
    }

    /** Returns {@link #before}, {@link #previous} and {@link #after} in that order, omitting those that are null. */
    public List<Value> values() {
        return Stream.of(before, previous, after).filter(Objects::nonNull).toList();
    }

    /** Returns the net change in human-readable form, such as {@code changed 'INV-1': amount 120 -> 1200}. */
    @Override
    public String toString() {
        List<FieldChange> fields = fields();
        String what = fields == null || fields.isEmpty()
                ? Stream.of(before, after)
                        .filter(Objects::nonNull)
                        .map(Value::toString)
                        .collect(Collectors.joining(" -> "))
                : fields.stream()
                        .map(each -> each.field() + " " + Objects.toString(each.before(), "(absent)") + " -> "
                                + Objects.toString(each.after(), "(absent)"))
                        .collect(Collectors.joining(", "));
        return kind + " " + KeyText.of(key) + (what.isEmpty() ? "" : ": " + what);
    }
}
