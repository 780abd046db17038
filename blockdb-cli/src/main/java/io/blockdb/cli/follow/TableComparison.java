package io.blockdb.cli.follow;

import java.io.IOException;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.postgresql.copy.CopyOut;

/** Merges the sorted rows of a snapshot with the records of their table. It holds one row and one page of records. */
record TableComparison(Source source, SourceSnapshot snapshot, RowStore store, FollowProgress progress) {

    enum Outcome {
        EQUAL,
        /** Equal, but the record has only the hashes of some columns. */
        HASHED,
        ERASED,
        /** An event that the outbox no longer has. */
        DELETED_EVENT,
        /** An event from a time with other columns. The columns that both sides have are equal. */
        OLDER_EVENT,
        CHANGED,
        MISSING,
        EXTRA;

        boolean differs() {
            return compareTo(CHANGED) >= 0;
        }
    }

    interface Listener {
        /** @param value null if the source has no such row */
        void found(Outcome outcome, RowKey key, RowFormat.@Nullable Value value, StoredRow stored) throws IOException;
    }

    void run(SourceTable table, boolean events, Listener listener) throws IOException, SQLException {
        RowFormat format = new RowFormat(table.columns(), table.key().columns(), new TypeConverters(source));
        long estimate = Long.parseLong(source.sql()
                .value(
                        "SELECT coalesce(sum(reltuples), 0)::int8 FROM pg_class WHERE oid = ANY (?::oid[]) AND relkind = 'r' AND reltuples > 0",
                        table.members().stream().mapToLong(Long::longValue).toArray()));
        RowStore.Cursor records = store.scan(table.name());
        RowStore.Row record = records.next();
        CopyOut rows = snapshot.query(format.sortedQuery(table));
        List<Cell> row = SourceSnapshot.nextRow(rows);
        for (long done = 0; row != null; row = SourceSnapshot.nextRow(rows)) {
            RowKey key = new RowKey(table.name(), format.key(row));
            for (;
                    record != null && Arrays.compareUnsigned(record.key().bytes(), key.bytes()) < 0;
                    record = records.next()) {
                listener.found(events ? Outcome.DELETED_EVENT : Outcome.EXTRA, record.key(), null, record.stored());
            }
            RowFormat.Value value = format.value(row, Map.of());
            if (record != null && record.key().equals(key)) {
                listener.found(compare(format, row, value, record.stored(), events), key, value, record.stored());
                record = records.next();
            } else {
                listener.found(Outcome.MISSING, key, value, StoredRow.ABSENT);
            }
            progress.showComparing(source, table.name(), ++done, estimate);
        }
        for (; record != null; record = records.next()) {
            listener.found(events ? Outcome.DELETED_EVENT : Outcome.EXTRA, record.key(), null, record.stored());
        }
    }

    private static Outcome compare(
            RowFormat format, List<Cell> row, RowFormat.Value value, StoredRow stored, boolean event) {
        byte[] json = stored.value();
        if (json == null || stored.erased()) {
            return Outcome.ERASED;
        }
        if (Arrays.equals(json, value.json())) {
            return value.hashed() ? Outcome.HASHED : Outcome.EQUAL;
        }
        if (!event) {
            return format.matchesByHash(row, json) ? Outcome.HASHED : Outcome.CHANGED;
        }
        Map<String, String> then = JsonText.fields(json);
        Map<String, String> now = JsonText.fields(value.json());
        List<String> shared = then.keySet().stream().filter(now::containsKey).toList();
        boolean equal =
                !shared.isEmpty() && shared.stream().allMatch(name -> Objects.equals(then.get(name), now.get(name)));
        return equal ? Outcome.OLDER_EVENT : Outcome.CHANGED;
    }
}
