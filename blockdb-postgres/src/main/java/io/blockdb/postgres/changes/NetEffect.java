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

/** What a run of changes leaves under each key, because a batch may name a key only once. */
final class NetEffect {

    private final Map<RowKey, KeyEffect> keys = new LinkedHashMap<>();
    private final Notes notes = new Notes();
    private int weight;

    /**
     * A row that these changes have written.
     *
     * @param format that of the change which wrote it
     * @param origin its key before these changes
     * @param inserted whether they have also created it
     */
    record Row(byte[] value, RowFormat format, RowKey origin, boolean inserted) {}

    private static final class KeyEffect {
        /** Only a deferrable key has several rows for a while. */
        final List<Row> rows = new ArrayList<>(1);

        /** Whether the row that the key had before these changes has gone. */
        boolean vacated;

        /** The last row that was inserted and deleted again. */
        @Nullable
        Row shortLived;
    }

    Notes notes() {
        return notes;
    }

    boolean isEmpty() {
        return keys.isEmpty() && notes.keys().isEmpty();
    }

    /** Whether one more change fits into the part. It may touch two keys. */
    boolean hasRoom(int more) {
        return keys.size() + 2 <= Part.ROWS_MAX && hasWeightLeft(more);
    }

    boolean hasWeightLeft(int more) {
        return weight + notes.weight() + more <= Part.WEIGHT_MAX;
    }

    /** Whether a change has written or deleted a row under the key. */
    boolean touches(RowKey key) {
        return keys.containsKey(key);
    }

    /** The row that was written under a key, or null. With a value, only a row that has this value counts. */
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
     * Takes a row from its key.
     *
     * @param row as {@link #find} has returned it; null for the row in the ledger
     * @param trace whether to keep a row that would otherwise never reach the ledger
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

    /** Deletes the rows that were written to a table, and returns their keys. */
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

    /** The rows that must be written before {@link #writes} deletes them. */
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

    /** @param modes the tables whose writes all have one mode */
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
