package io.blockdb.postgres.compare;

import io.blockdb.base.TableName;
import io.blockdb.client.rows.JsonText;
import io.blockdb.postgres.records.RowKey;
import io.blockdb.postgres.records.RowStore;
import io.blockdb.postgres.records.StoredRow;
import io.blockdb.postgres.rows.Cell;
import io.blockdb.postgres.rows.ChunkReader;
import io.blockdb.postgres.rows.RowFormat;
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
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Compares the PostgreSQL rows of one table with their ledger records, for {@link TableRepair} and for
 * {@code follow --check}.
 *
 * @param events whether the table is an outbox, whose rows are recorded as write-once events
 * @param afterGap whether the connector may have missed changes. An outbox row with more values than a recorded event
 *     then counts as a different event
 */
public record TableComparison(RowStore store, TableName table, boolean events, boolean afterGap) {

    private static final Pattern UTC_TIME = Pattern.compile("(\"[-0-9]+T[:.0-9]+)\\+00:00\"");

    public enum Outcome {
        EQUAL,
        /** The record equals the row, but has only the hashes of some large columns. */
        HASHED,
        ERASED,
        /** The ledger has an event whose row is no longer in the outbox. */
        DELETED_EVENT,
        /**
         * The outbox row equals a recorded event, apart from added, dropped or moved columns. It could still be a
         * different event.
         */
        OLDER_EVENT,
        CHANGED,
        MISSING,
        EXTRA;

        public boolean differs() {
            return compareTo(CHANGED) >= 0;
        }
    }

    public interface Listener {
        void found(Outcome outcome, RowKey key, RowFormat.Value value, StoredRow stored) throws IOException;
    }

    /** Returns a chunk's rows by record key, in the chunk's order. */
    public Map<RowKey, List<Cell>> keyed(ChunkReader.Chunk chunk) {
        Map<RowKey, List<Cell>> rows = new LinkedHashMap<>();
        chunk.rows().forEach(row -> rows.put(new RowKey(table, chunk.format().key(row)), row));
        return rows;
    }

    public void compare(RowFormat format, Map<RowKey, List<Cell>> rows, Listener listener) throws IOException {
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
     * Compares each outbox row with all events recorded under its key ({@code 17}, {@code 17%%2}, ...), because a
     * restore of PostgreSQL can bring back any of them. If no event equals the row, the listener gets the first of
     * these that exists: an event that differs only by added, dropped or moved columns, an erased event, or the first
     * free key.
     */
    private void compareEvents(RowFormat format, Map<RowKey, List<Cell>> rows, Listener listener) throws IOException {
        Map<RowKey, RowStore.Row> erased = new HashMap<>();
        Map<RowKey, RowStore.Row> older = new HashMap<>();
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
                RowStore.Row similar = older.get(first);
                if (outcome == Outcome.ERASED || outcome == Outcome.OLDER_EVENT) {
                    (outcome == Outcome.ERASED ? erased : older).put(first, new RowStore.Row(key, stored));
                    next.add(first.forUse(nextUse));
                } else if (outcome == Outcome.CHANGED) {
                    if (RowFormat.isIncomplete(Objects.requireNonNull(stored.value()))) {
                        incomplete.add(first);
                    }
                    next.add(first.forUse(nextUse));
                } else if (outcome != Outcome.MISSING || key.equals(first)) {
                    listener.found(outcome, key, value, stored);
                } else if (similar != null) {
                    listener.found(Outcome.OLDER_EVENT, similar.key(), value, similar.stored());
                } else if (hidden != null) {
                    listener.found(Outcome.ERASED, hidden.key(), value, hidden.stored());
                } else {
                    listener.found(incomplete.contains(first) ? Outcome.MISSING : Outcome.CHANGED, key, value, stored);
                }
            });
            keys = next;
        }
    }

    /** Returns the outcome for a record that has no row in PostgreSQL. */
    public Outcome withoutRow() {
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
        Outcome outcome = compareFields(eventFields(json), eventFields(value.json()));
        return outcome == Outcome.EQUAL && value.hashed() ? Outcome.HASHED : outcome;
    }

    /**
     * Compares a recorded event's fields with those of a row whose columns may have changed since. A rename keeps the
     * column order, so values under new names are matched, in order, with the values under names that have disappeared.
     */
    private Outcome compareFields(Map<String, String> eventFields, Map<String, String> rowFields) {
        List<String> gone = eventFields.entrySet().stream()
                .filter(field -> !rowFields.containsKey(field.getKey()))
                .map(Map.Entry::getValue)
                .toList();
        List<String> added = new ArrayList<>();
        int passed = 0;
        for (Map.Entry<String, String> field : rowFields.entrySet()) {
            String recorded = eventFields.get(field.getKey());
            if (recorded == null) {
                int index = gone.subList(passed, gone.size()).indexOf(field.getValue());
                if (index < 0) {
                    added.add(field.getValue());
                } else {
                    passed += index + 1;
                }
            } else if (!recorded.equals(field.getValue())) {
                return Outcome.CHANGED;
            }
        }
        int matched = rowFields.size() - added.size();
        boolean mayBeRenamed = matched < eventFields.size() && !added.isEmpty();
        boolean hasMore = !added.stream().allMatch("null"::equals);
        if (matched == 0 || (afterGap ? mayBeRenamed || hasMore : mayBeRenamed && hasMore)) {
            return Outcome.CHANGED;
        }
        boolean inPlace = List.copyOf(rowFields.values()).subList(0, matched).equals(List.copyOf(eventFields.values()));
        return inPlace && !hasMore ? Outcome.EQUAL : Outcome.OLDER_EVENT;
    }

    /**
     * Returns an event's fields, without the {@code +00:00} suffix of timestamps. In UTC, converting a column between
     * {@code timestamp} and {@code timestamptz} changes only that suffix.
     */
    private static Map<String, String> eventFields(byte[] json) {
        Map<String, String> fields = new LinkedHashMap<>();
        JsonText.fields(json).forEach((name, value) -> {
            Matcher time = UTC_TIME.matcher(value);
            fields.put(name, time.matches() ? time.group(1) + '"' : value);
        });
        return fields;
    }
}
