package io.blockdb.records;

import io.blockdb.base.Author;
import io.blockdb.base.TimeText;
import io.blockdb.db.FieldChange;
import java.time.Instant;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A version before it is decoded and compared.
 *
 * @param value null for a delete, and if it was erased
 * @param erasure the sequence of its erasure, or -1
 * @param expiresAt in microseconds since the Unix epoch; 0 for never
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

    /** @param older the version before this one; null if this is the first */
    <T> Version<T> after(@Nullable StoredVersion older, Function<byte[], T> decoder) {
        // Only a present record can be deleted, whatever the time of the block says.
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
