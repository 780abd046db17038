package io.blockdb.records;

import io.blockdb.db.FieldChange;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One write of a record. A JSON library can write it as it is.
 *
 * @param sequence the number of its entry, which receipts and erasures name. It grows with each write of the record
 * @param version what {@link Records#putIf} expects while this is the newest write. That is the sequence, or that of
 *     the erasure, or {@link #ABSENT} if the record is deleted or expired
 * @param state whether it has a value, and why not
 * @param value null if it is deleted or erased
 * @param user the end user that the writer has named; empty for none
 * @param reference what the writer has given as the reason, such as a ticket or a mark of {@code follow}; empty for
 *     none
 * @param principal the id of the writer on a server with authentication; otherwise usually empty
 * @param time when the ledger got it
 * @param compared whether the changes are known. They are not if this value or the one before it is erased, is no JSON
 *     object, or has more than 128 KiB
 * @param changes the fields that differ from the version before, sorted by name. An add and a delete list all fields
 * @param <T> the type of the value
 */
public record Version<T>(
        long sequence,
        long version,
        State state,
        @Nullable T value,
        String user,
        String reference,
        String principal,
        Instant time,
        boolean compared,
        List<FieldChange> changes) {
    /** The version of a record that was never written, or is deleted or expired. */
    public static final long ABSENT = -1;

    /** What has become of a write. */
    public enum State {
        /** It has its value. */
        PRESENT,
        /** It deletes the record. */
        DELETED,
        /** Its value was erased. */
        ERASED,
        /** It was written with a lifetime, which has ended by this machine's clock. The history keeps its value. */
        EXPIRED
    }

    /** Copies the list. */
    public Version {
        changes = List.copyOf(changes);
    }
}
