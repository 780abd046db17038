package io.blockdb.db;

import io.blockdb.base.Author;
import io.blockdb.base.TableName;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * One item of the activity log: a write, delete or erasure of a record, or an administrative change, such as a new
 * permission or constraint.
 *
 * @param ledger the id of the ledger that contains the entry, in hex
 * @param sequence the entry's sequence. For an erasure this is the entry in {@code _erasures}, and the event in
 *     {@code change} has the sequence of the erased value
 * @param table the record's table; a system table for an administrative change
 * @param change the values before and after the entry, with exactly one event
 * @param authorName the name of the principal that wrote the entry; null if no principal did, or if the caller may not
 *     see the name
 * @param reason the reason given for an erasure; null for other entries, or if the caller may not see it
 * @param description a sentence that describes an administrative change; null for a change to a record
 */
public record ActivityEntry(
        String ledger,
        long sequence,
        TableName table,
        RecordChange change,
        @Nullable String authorName,
        @Nullable String reason,
        @Nullable String description) {
    /** Returns the time at which the entry was written. */
    public Instant time() {
        return change.events().get(0).time();
    }

    /** Returns the entry's author: the principal, the end user and the reference. */
    public Author author() {
        return Author.parse(change.events().get(0).author());
    }

    /** Returns whether the entry added, changed, deleted or erased a value. */
    public RecordChange.Kind kind() {
        return change.kind();
    }

    /** Returns the record's key. The array is not copied. */
    public byte[] key() {
        return change.key();
    }

    /** Returns the time, the change and the author in human-readable form. */
    @Override
    public String toString() {
        String who = author().describe(authorName);
        return time() + " " + (description != null ? description : table + ": " + change)
                + (who.isEmpty() ? "" : ", by " + who) + (reason == null ? "" : "; reason: " + reason);
    }
}
