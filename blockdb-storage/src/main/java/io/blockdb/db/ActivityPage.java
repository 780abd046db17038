package io.blockdb.db;

import io.blockdb.base.Internal;
import io.blockdb.base.TableName;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A page of activity. Its work is limited, so it may be short or empty although entries remain. Members send this
 * record to each other.
 *
 * @param rows the newest first
 * @param examined how many entries of the period it has passed
 * @param remaining how many older ones are left
 * @param reached none of those is later than this time
 * @param gaps what the conditions could not compare. With shards, the next page may count some values again
 * @hidden
 */
@Internal
public record ActivityPage(List<Row> rows, long examined, long remaining, long reached, DiffTotals gaps) {
    /** A page ends once its rows have this {@linkplain Row#size size}. */
    public static final int BYTES_MAX = 512 << 10;

    /**
     * What one entry has done to a record.
     *
     * @param ledger the id of its ledger in hex
     * @param sequence that of the entry. For an erasure, the event has that of the erased value
     * @param table that of the record
     * @param change it has one event
     * @param reason that of an erasure, if the caller may see it. For an entry of a system table, its description.
     *     Otherwise null
     */
    public record Row(
            String ledger,
            long sequence,
            TableName table,
            RecordChange change,
            @Nullable String reason) {
        private static final int BYTES_OF_OBJECTS = 384;

        /** Who did it, and when. */
        public RecordChange.Event event() {
            return change.events().get(0);
        }

        /** @param names of principals, by the authors as the ledger has them */
        public ActivityEntry toEntry(Map<String, String> names) {
            String name = names.get(event().author());
            return table.isSystem()
                    ? new ActivityEntry(ledger, sequence, table, change, name, null, reason)
                    : new ActivityEntry(ledger, sequence, table, change, name, reason, null);
        }

        /** About how much memory it takes. */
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
