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
 * What has happened to one record between two moments. Times are microseconds since the Unix epoch. The arrays are not
 * copied.
 *
 * @param key its key
 * @param kind the net effect. A record that was added and then corrected is added. One that was changed back is changed
 * @param before its value at the first moment; null if it was absent
 * @param after its value at the second moment; null if it was absent
 * @param previous the last value that both came and went between the moments, or null
 * @param events the oldest first. Of more than {@value #EVENTS_MAX}, only those of the newest revisions
 * @param eventCount the number of all events
 * @param baseSequence its newest revision at the first moment, also if that is a delete or had expired; -1 if there is
 *     none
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
    /** The most events that are listed for a record. */
    public static final int EVENTS_MAX = 100;

    /** What can happen to a record. */
    public enum Kind {
        /** An absent key got a value. */
        ADDED,
        /** A present key got a value, perhaps the same one. */
        CHANGED,
        /** The key was deleted. */
        DELETED,
        /** The value reached the end of its lifetime. */
        EXPIRED,
        /** The value, or an earlier one, was erased. */
        ERASED;

        /**
         * The kind with a name in lower case.
         *
         * @throws IllegalArgumentException if there is none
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
     * One thing that has happened.
     *
     * @param kind what it is
     * @param sequence the revision that was written, has expired or was erased
     * @param timestamp when it has happened
     * @param author who did it, as the ledger has it; empty for an expiry
     */
    public record Event(Kind kind, long sequence, long timestamp, String author) {
        /** When it has happened. */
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
     * A value of the record.
     *
     * @param sequence the sequence of its entry
     * @param height the height of its block
     * @param timestamp the time of its block
     * @param author who wrote it, as the ledger has it
     * @param expiresAt when it expires; 0 if never
     * @param erasureSequence the entry that has erased it, at any time; -1 if there is none
     * @param length the number of its bytes
     * @param bytes null if it was erased, was not asked for, or is withheld from a verified call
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
        /** The time of its block. */
        public Instant time() {
            return TimeText.instant(timestamp);
        }

        /** When it expires; empty if never. */
        public Optional<Instant> expiry() {
            return TimeText.expiry(expiresAt);
        }

        /** The beginning of the value, for people. */
        @Override
        public String toString() {
            return bytes != null ? KeyText.of(bytes) : erasureSequence >= 0 ? "(erased)" : "(" + length + " bytes)";
        }
    }

    /** As {@link FieldChange#between}, for {@link #before} and {@link #after}. */
    public @Nullable List<FieldChange> fields() {
        return before == null || after == null ? null : FieldChange.between(before.bytes, after.bytes);
    }

    /** Those of {@link #before}, {@link #previous} and {@link #after} that are there. */
    public List<Value> values() {
        return Stream.of(before, previous, after).filter(Objects::nonNull).toList();
    }

    /** The net effect for people, such as {@code changed 'INV-1': amount 120 -> 1200}. */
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
