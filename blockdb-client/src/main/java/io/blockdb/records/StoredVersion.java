package io.blockdb.records;

import io.blockdb.base.Author;
import io.blockdb.base.TimeText;
import io.blockdb.db.FieldChange;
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

    /**
     * Converts this entry to a public {@link Version}, with the fields that have changed since the previous one.
     *
     * @param older the previous version; null if this is the record's first
     */
    <T> Version<T> after(@Nullable StoredVersion older, Function<byte[], T> decoder) {
        // A delete implies that the record existed, even if it had expired according to the block's timestamp.
        byte[] before = older == null || (!deletion && older.isAbsentAt(time)) ? NO_FIELDS : older.value;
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
