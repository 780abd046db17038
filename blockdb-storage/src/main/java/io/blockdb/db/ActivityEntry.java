package io.blockdb.db;

import io.blockdb.base.Author;
import io.blockdb.base.TableName;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * One write, delete or erasure of a record, or one change of rights and rules.
 *
 * @param ledger the id of its ledger in hex
 * @param sequence that of the entry. For an erasure, the event of the change has that of the erased value
 * @param table that of the record; a system table for a change of rights and rules
 * @param change the values before and after. It has one event
 * @param authorName the name of the principal that wrote; null if there is none, or if the caller may not see it
 * @param reason that of an erasure, if the caller may see it; otherwise null
 * @param description a change of rights and rules as a sentence; null for a record
 */
public record ActivityEntry(
        String ledger,
        long sequence,
        TableName table,
        RecordChange change,
        @Nullable String authorName,
        @Nullable String reason,
        @Nullable String description) {
    /** When it was written. */
    public Instant time() {
        return change.events().get(0).time();
    }

    /** Who wrote it, for whom, and under which reference. */
    public Author author() {
        return Author.parse(change.events().get(0).author());
    }

    /** What it has done. */
    public RecordChange.Kind kind() {
        return change.kind();
    }

    /** The key of the record. The array is not copied. */
    public byte[] key() {
        return change.key();
    }

    /** When, what and who, for people. */
    @Override
    public String toString() {
        String who = author().describe(authorName);
        return time() + " " + (description != null ? description : table + ": " + change)
                + (who.isEmpty() ? "" : ", by " + who) + (reason == null ? "" : "; reason: " + reason);
    }
}
