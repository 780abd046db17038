package io.blockdb.cli.follow;

import io.blockdb.base.TableName;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/** Compares the rows of one table with their records, for a repair and for the check. */
record TableComparison(RowStore store, TableName table, boolean events) {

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
        void found(Outcome outcome, RowKey key, RowFormat.Value value, StoredRow stored) throws IOException;
    }

    /** The rows of a chunk by their keys, in its order. */
    Map<RowKey, List<Cell>> keyed(ChunkReader.Chunk chunk) {
        Map<RowKey, List<Cell>> rows = new LinkedHashMap<>();
        chunk.rows().forEach(row -> rows.put(new RowKey(table, chunk.format().key(row)), row));
        return rows;
    }

    void compare(RowFormat format, Map<RowKey, List<Cell>> rows, Listener listener) throws IOException {
        if (events) {
            compareEvents(format, rows, listener);
            return;
        }
        store.lookUp(List.copyOf(rows.keySet()), (key, stored) -> {
            List<Cell> row = Objects.requireNonNull(rows.get(key));
            RowFormat.Value value = format.value(row, Map.of());
            listener.found(outcome(format, row, value, stored), key, value, stored);
        });
    }

    /**
     * A row may be any of the events under its key, because a restore brings back an earlier one. If it is none of them, the
     * listener gets the first free key. If it may be an erased one, the listener gets that.
     */
    private void compareEvents(RowFormat format, Map<RowKey, List<Cell>> rows, Listener listener) throws IOException {
        Map<RowKey, RowStore.Row> erased = new HashMap<>();
        Set<RowKey> incomplete = new HashSet<>();
        List<RowKey> keys = List.copyOf(rows.keySet());
        for (long use = 1; !keys.isEmpty(); use++) {
            long nextUse = use + 1;
            List<RowKey> next = new ArrayList<>();
            store.lookUp(keys, (key, stored) -> {
                RowKey first = key.inSource();
                List<Cell> row = Objects.requireNonNull(rows.get(first));
                RowFormat.Value value = format.value(row, Map.of());
                Outcome outcome = outcome(format, row, value, stored);
                RowStore.Row hidden = erased.get(first);
                if (outcome == Outcome.ERASED) {
                    erased.put(first, new RowStore.Row(key, stored));
                    next.add(first.forUse(nextUse));
                } else if (outcome == Outcome.CHANGED) {
                    if (RowFormat.isIncomplete(Objects.requireNonNull(stored.value()))) {
                        incomplete.add(first);
                    }
                    next.add(first.forUse(nextUse));
                } else if (outcome != Outcome.MISSING || key.equals(first)) {
                    listener.found(outcome, key, value, stored);
                } else if (hidden != null) {
                    listener.found(Outcome.ERASED, hidden.key(), value, hidden.stored());
                } else {
                    listener.found(incomplete.contains(first) ? Outcome.MISSING : Outcome.CHANGED, key, value, stored);
                }
            });
            keys = next;
        }
    }

    /** What it means if a record has no row. */
    Outcome withoutRow() {
        return events ? Outcome.DELETED_EVENT : Outcome.EXTRA;
    }

    private Outcome outcome(RowFormat format, List<Cell> row, RowFormat.Value value, StoredRow stored) {
        byte[] json = stored.value();
        if (json == null || stored.erased()) {
            return stored.exists() ? Outcome.ERASED : Outcome.MISSING;
        }
        if (Arrays.equals(json, value.json())) {
            return value.hashed() ? Outcome.HASHED : Outcome.EQUAL;
        }
        if (!events) {
            if (!format.isRecordOf(row, value, json, true)) {
                return Outcome.CHANGED;
            }
            return value.hashed() || !RowFormat.lacksOnlyNulls(json, value.json()) ? Outcome.HASHED : Outcome.EQUAL;
        }
        Map<String, String> then = JsonText.fields(json);
        Map<String, String> now = JsonText.fields(value.json());
        List<String> shared = then.keySet().stream().filter(now::containsKey).toList();
        boolean equal =
                !shared.isEmpty() && shared.stream().allMatch(name -> Objects.equals(then.get(name), now.get(name)));
        return equal ? Outcome.OLDER_EVENT : Outcome.CHANGED;
    }
}
