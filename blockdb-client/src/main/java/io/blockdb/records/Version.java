package io.blockdb.records;

import io.blockdb.db.FieldChange;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One version in a record's history: a put or a delete, with its author and changed fields. A JSON library can
 * serialise it directly.
 *
 * @param sequence the sequence number of the ledger entry, by which receipts and erasures refer to it. It increases
 *     with each write of the record
 * @param version the number to pass to {@link Records#putIf} or {@link Records#deleteIf} while this is the newest
 *     version. It equals {@code sequence}, or the erasure's sequence number if the value was erased, or {@link #ABSENT}
 *     if the record is deleted or expired
 * @param state whether this version is present, deleted, erased or expired
 * @param value the decoded object; null for a delete, or if the value was erased
 * @param user the end user that the writer named; empty for none
 * @param reference the reason that the writer gave, such as a ticket number, or a warning from the relay or the
 *     PostgreSQL connector; empty for none
 * @param principal the id of the authenticated principal that wrote this version; usually empty without authentication
 * @param time when the ledger recorded this version. For a write through an {@link Outbox}, that is the time of
 *     delivery
 * @param compared whether {@code changes} is known. False if this value or the previous one is erased, is not a JSON
 *     object, or exceeds 128 KiB
 * @param changes the fields that differ from the previous version, sorted by name. An insert and a delete list all
 *     fields. Empty if {@code compared} is false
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
    /**
     * The {@link #version} of a record that was never written, or is deleted or expired. Pass it to
     * {@link Records#putIf} to insert a record only if it does not exist.
     */
    public static final long ABSENT = -1;

    /** The current state of a version. */
    public enum State {
        /** The version has a value that has neither expired nor been erased. */
        PRESENT,
        /** The version is a delete of the record. */
        DELETED,
        /** The version's value was erased. */
        ERASED,
        /**
         * The version was written with a time to live, which has ended according to this machine's clock. Its value
         * remains in the history.
         */
        EXPIRED
    }

    /** Creates a version with an immutable copy of the changes. */
    public Version {
        changes = List.copyOf(changes);
    }
}
