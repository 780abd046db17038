package io.blockdb.postgres.changes;

import io.blockdb.base.TableName;
import io.blockdb.postgres.records.Notes;
import io.blockdb.postgres.records.Part;
import io.blockdb.postgres.records.RowKey;
import io.blockdb.postgres.records.RowWrite;
import io.blockdb.postgres.rows.RowFormat;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Collapses consecutive changes of one transaction into the final value of each key, because a batch may write each key
 * only once.
 */
final class NetEffect {

    private final Map<RowKey, KeyEffect> keys = new LinkedHashMap<>();
    private final Notes notes = new Notes();
    private int weight;

    /**
     * A row version that the accumulated changes have written.
     *
     * @param format the row format of the change that wrote this version
     * @param origin the row's key before the accumulated changes
     * @param inserted whether the accumulated changes also inserted the row
     */
    record Row(byte[] value, RowFormat format, RowKey origin, boolean inserted) {}

    private static final class KeyEffect {
        /** The rows that currently have the key. Only a deferrable key can temporarily have more than one. */
        final List<Row> rows = new ArrayList<>(1);

        /** Whether the row that had the key before the accumulated changes has since been updated, moved or deleted. */
        boolean vacated;

        /** The last row that was inserted under the key and deleted again, or null. */
        @Nullable
        Row shortLived;
    }

    Notes notes() {
        return notes;
    }

    boolean isEmpty() {
        return keys.isEmpty() && notes.keys().isEmpty();
    }

    /**
     * Returns whether one more change, of {@code extraWeight} estimated bytes, fits into the transaction part. A change
     * may touch two keys.
     */
    boolean hasRoom(int extraWeight) {
        return keys.size() + 2 <= Part.ROWS_MAX && hasWeightLeft(extraWeight);
    }

    boolean hasWeightLeft(int extraWeight) {
        return weight + notes.weight() + extraWeight <= Part.WEIGHT_MAX;
    }

    /** Returns whether an accumulated change has written or deleted a row under the key. */
    boolean touches(RowKey key) {
        return keys.containsKey(key);
    }

    /**
     * Returns the row that the accumulated changes have left under a key, or null. If {@code value} is not null, only a
     * row with that value matches.
     */
    @Nullable
    Row find(RowKey key, byte @Nullable [] value) {
        KeyEffect effect = keys.get(key);
        for (Row row : effect == null ? List.<Row>of() : effect.rows) {
            if (value == null || Arrays.equals(value, row.value())) {
                return row;
            }
        }
        return null;
    }

    void put(RowKey key, Row row) {
        of(key).rows.add(row);
        weight += row.value().length;
    }

    /**
     * Removes a row from a key.
     *
     * @param row a result of {@link #find}, or null for the row that had the key before the accumulated changes
     * @param trace whether to keep a just-inserted row for {@link #traces}, because it would otherwise never reach the
     *     ledger
     */
    void remove(RowKey key, @Nullable Row row, boolean trace) {
        KeyEffect effect = of(key);
        if (row == null) {
            effect.vacated = true;
            return;
        }
        effect.rows.remove(row);
        Row forgotten = row;
        if (trace && row.inserted()) {
            forgotten = effect.shortLived;
            effect.shortLived = row;
        }
        weight -= forgotten == null ? 0 : forgotten.value().length;
    }

    /** Deletes all rows that the accumulated changes have written to a table, and returns their keys. */
    List<RowKey> truncate(TableName table) {
        List<RowKey> emptied = new ArrayList<>();
        keys.forEach((key, effect) -> {
            if (key.table().equals(table)) {
                if (!effect.rows.isEmpty()) {
                    emptied.add(key);
                }
                List.copyOf(effect.rows).forEach(row -> remove(key, row, true));
                effect.vacated = true;
            }
        });
        return emptied;
    }

    private KeyEffect of(RowKey key) {
        return keys.computeIfAbsent(key, added -> {
            weight += added.weight();
            return new KeyEffect();
        });
    }

    /**
     * Returns the <i>traces</i>: an insert for each row that the accumulated changes both inserted and deleted. The
     * inserts must be written before the deletes of {@link #writes}, so that the history shows both operations.
     */
    List<RowWrite> traces() {
        List<RowWrite> traces = new ArrayList<>();
        keys.forEach((key, effect) -> {
            if (effect.shortLived != null && effect.rows.isEmpty()) {
                traces.add(
                        new RowWrite(key, effect.shortLived.value(), effect.shortLived.origin(), RowWrite.Mode.INSERT));
            }
        });
        return traces;
    }

    /**
     * Returns a put or delete for each key whose final state must be written.
     *
     * @param modes for some tables, the write mode that all their writes must have
     */
    List<RowWrite> writes(Map<TableName, RowWrite.Mode> modes) {
        List<RowWrite> writes = new ArrayList<>(keys.size());
        keys.forEach((key, effect) -> {
            RowWrite.Mode mode = modes.getOrDefault(
                    key.table(),
                    effect.vacated || effect.rows.isEmpty() ? RowWrite.Mode.REPLACE : RowWrite.Mode.INSERT);
            if (!effect.rows.isEmpty()) {
                Row row = effect.rows.get(effect.rows.size() - 1);
                writes.add(new RowWrite(key, row.value(), row.origin(), mode));
            } else if (effect.vacated || effect.shortLived != null) {
                writes.add(new RowWrite(key, null, key, mode));
            }
        });
        return writes;
    }
}
