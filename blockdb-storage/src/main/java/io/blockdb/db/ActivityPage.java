package io.blockdb.db;

import io.blockdb.base.Internal;
import io.blockdb.base.TableName;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * One page of a backward scan of a ledger for the activity log. The work per page is bounded, so a page may be short or
 * empty although entries remain. Cluster members send this record to each other.
 *
 * @param rows the matching entries, newest first
 * @param examined the number of ledger entries that were scanned for this page
 * @param remaining the number of older entries in the period that have not been scanned yet
 * @param reached the timestamp of the oldest scanned entry, in microseconds since the Unix epoch; 0 if none was
 *     scanned. No remaining entry is later
 * @param gaps the fields in the query's conditions that were missing or unreadable. With shards, the next page may
 *     count some values again
 * @hidden
 */
@Internal
public record ActivityPage(List<Row> rows, long examined, long remaining, long reached, DiffTotals gaps) {
    /** The page size limit in bytes. A page ends once the {@linkplain Row#size sizes} of its rows add up to this. */
    public static final int BYTES_MAX = 512 << 10;

    /**
     * One ledger entry of the activity log, with the change that it made.
     *
     * @param ledger the id of the ledger that contains the entry, in hex
     * @param sequence the entry's sequence. For an erasure, the event in {@code change} has the sequence of the erased
     *     value
     * @param table the record's table; a system table for an administrative change
     * @param change the values before and after the entry, with exactly one event
     * @param reason the reason for an erasure if the caller may see it, or the description of an administrative change;
     *     otherwise null
     */
    public record Row(
            String ledger,
            long sequence,
            TableName table,
            RecordChange change,
            @Nullable String reason) {
        private static final int BYTES_OF_OBJECTS = 384;

        /** Returns the change's only event, which has the author and the timestamp. */
        public RecordChange.Event event() {
            return change.events().get(0);
        }

        /**
         * Converts this row to the public result type.
         *
         * @param names maps each author string, as stored in the ledger, to the name of its principal
         */
        public ActivityEntry toEntry(Map<String, String> names) {
            String name = names.get(event().author());
            return table.isSystem()
                    ? new ActivityEntry(ledger, sequence, table, change, name, null, reason)
                    : new ActivityEntry(ledger, sequence, table, change, name, reason, null);
        }

        /** Returns the approximate heap size of this row, in bytes. */
        public long size() {
            return change.values().stream()
                            .mapToLong(value -> value.bytes() == null ? 0 : value.length())
                            .sum()
                    + change.key().length
                    + (reason == null ? 0 : reason.length())
                    + BYTES_OF_OBJECTS;
        }
    }
}
