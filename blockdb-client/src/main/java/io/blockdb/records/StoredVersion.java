package io.blockdb.records;

import io.blockdb.base.Author;
import io.blockdb.base.TimeText;
import io.blockdb.db.FieldChange;
import io.blockdb.db.RecordChange;
import java.time.Instant;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * One entry of a record's history as stored, before its value is decoded and compared with the previous version.
 *
 * @param value the value; null for a delete, or if it was erased
 * @param erasure the sequence number of the value's erasure, or -1 if it was not erased
 * @param expiresAt when the entry expires, in microseconds since the Unix epoch; 0 if never
 */
record StoredVersion(
        long sequence,
        boolean deletion,
        byte @Nullable [] value,
        long erasure,
        long expiresAt,
        String author,
        Instant time) {
    private static final byte[] NO_FIELDS = {'{', '}'};

    /** Converts a value of a diff or the activity log. The result {@linkplain #lacksValue may lack} its bytes. */
    static StoredVersion of(RecordChange.Value listed) {
        return new StoredVersion(
                listed.sequence(),
                false,
                listed.bytes(),
                listed.erasureSequence(),
                listed.expiresAt(),
                listed.author(),
                listed.time());
    }

    /** Returns whether a listing has omitted this version's value because of its length. */
    boolean lacksValue() {
        return value == null && !deletion && erasure < 0;
    }

    /** Returns the length of the value in bytes; 0 if there is none. */
    int size() {
        return value == null ? 0 : value.length;
    }

    /** Returns whether the record still existed with an older version when this one was written. */
    boolean replaces(StoredVersion older) {
        // A delete implies that the record existed, even if it had expired according to the block's timestamp.
        return deletion || !older.isAbsentAt(time);
    }

    /**
     * Converts this entry to a public {@link Version}, with the fields that have changed since the previous one.
     *
     * @param older the previous version; null if this is the record's first
     */
    <T> Version<T> after(@Nullable StoredVersion older, Function<byte[], T> decoder) {
        byte[] before = older != null && replaces(older) ? older.value : NO_FIELDS;
        List<FieldChange> changes = FieldChange.between(before, deletion ? NO_FIELDS : value);
        boolean absent = isAbsentAt(Instant.now());
        Author by = Author.parse(author);
        return new Version<>(
                sequence,
                absent ? Version.ABSENT : Math.max(sequence, erasure),
                state(absent),
                value == null ? null : decoder.apply(value),
                by.endUser(),
                by.reference(),
                by.principal(),
                time,
                changes != null,
                changes == null ? List.of() : changes);
    }

    private Version.State state(boolean absent) {
        if (value == null) {
            return deletion ? Version.State.DELETED : Version.State.ERASED;
        }
        return absent ? Version.State.EXPIRED : Version.State.PRESENT;
    }

    private boolean isAbsentAt(Instant moment) {
        return deletion || (expiresAt != 0 && !TimeText.instant(expiresAt).isAfter(moment));
    }
}
