package io.blockdb.postgres.changes;

import io.blockdb.postgres.records.Doubt;
import io.blockdb.postgres.records.RowKey;
import io.blockdb.postgres.records.RowStore;
import io.blockdb.postgres.records.RowWrite;
import io.blockdb.postgres.records.StoredRow;
import io.blockdb.postgres.records.TableState;
import io.blockdb.postgres.rows.Cell;
import io.blockdb.postgres.rows.RowFormat;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Determines whether the ledger's record equals the <i>old row</i>, the row version that a change replaces. Only then
 * does the difference between that record and the next entry show exactly what the change's user did. There are three
 * outcomes:
 * <ul>
 *   <li>The record equals the old row. The change is written as it is.
 *   <li>The old row is known, and differs from the record. It is written first, with the connector as author.
 *   <li>The old row is unknown. The change gets an attribution mark, such as "may include a migration".
 * </ul>
 */
record PreviousVersionCheck(MigrationWatcher watcher, RowStore store, Supplier<Stream<RowKey>> upcoming) {

    /**
     * What must be done before a change is written: correct the record, mark the change, both or neither.
     *
     * @param correction the write that sets the record to the row as it was before the change; null if none is needed
     *     or that row is unknown
     * @param mark the attribution mark for the change; null if the row before the change is known
     */
    record Verdict(@Nullable RowWrite correction, Doubt.@Nullable Mark mark) {
        static final Verdict SAME = new Verdict(null, null);
    }

    /**
     * Checks the record under the old key of an update or delete.
     *
     * @param before the old row, or only its key columns, as the WAL has it
     * @param vacates whether the change deletes the row or moves it to another key
     */
    Verdict ofOldRow(RelationDecoder.Target target, RowFormat format, RowKey key, List<Cell> before, boolean vacates)
            throws IOException {
        StoredRow stored = store.get(key, upcoming);
        if (stored.erased()) {
            return Verdict.SAME;
        }
        byte[] json = stored.value();
        if (target.wholeOldRows() && !mayBeErased(key)) {
            RowFormat.Value old = format.value(before, Map.of());
            if (!old.incomplete()) {
                return json != null && format.isRecordOf(before, old, json, false)
                        ? Verdict.SAME
                        : corrected(key, old.json());
            }
        }
        // Only a table in doubt can have records with the placeholder for an unknown value. In other tables, a value
        // that looks like the placeholder is user data.
        Freshness freshness = watcher.freshness(key.table());
        if (vacates && awaitsChunk(key)) {
            return ofUncopiedRow(format, key, before);
        }
        if (json == null
                || (freshness != null
                        && (!freshness.isFresh(key) || (freshness.hasIncomplete() && RowFormat.isIncomplete(json))))) {
            return unknown(key);
        }
        if (format.hasAllColumns(json)) {
            return Verdict.SAME;
        }
        byte[] completed = format.withAppendedNulls(store.getOwn(key, upcoming).value());
        return completed == null ? unknown(key) : corrected(key, completed);
    }

    /** Returns whether a key has no record because the table comparison has not copied its row yet. */
    boolean awaitsChunk(RowKey key) throws IOException {
        return watcher.freshness(key.table()) != null
                && !store.get(key, upcoming).exists()
                && !mayBeErased(key);
    }

    /**
     * Handles the deletion of a row that has no record yet. The ledger can delete only existing records, and the
     * history must show who deleted the row. So the key is first written with unknown values, and the delete is marked.
     */
    Verdict ofUncopiedRow(RowFormat format, RowKey key, List<Cell> before) throws IOException {
        return new Verdict(
                corrected(key, format.keyOnly(before)).correction(),
                unknown(key).mark());
    }

    /**
     * Checks the record under a row's new key, after an insert or an update of the key. No row had that key before, so
     * a stale record under it is deleted first. A deferrable key may still belong to another row, so the change gets an
     * attribution mark instead.
     */
    Verdict ofNewKey(RelationDecoder.Target target, RowKey key) throws IOException {
        if (isFresh(key)) {
            return Verdict.SAME;
        }
        StoredRow stored = store.get(key, upcoming);
        if (!stored.exists() || stored.erased()) {
            return Verdict.SAME;
        }
        return target.keysMayRepeat() ? unknown(key) : corrected(key, null);
    }

    /**
     * Returns the first of an outbox key's variants ({@code 17}, {@code 17%%2}, ...) that has no record. Variants are
     * used in order and without gaps, so the search is exponential and then binary.
     *
     * @param pending tests whether a key is about to be written
     */
    RowKey freeEventKey(RowKey key, Predicate<RowKey> pending) throws IOException {
        // Skip the lookup optimistically, except for a table in doubt, where a failed write would restart the
        // comparison.
        if (store.assumesNewEventKeys() && watcher.freshness(key.table()) == null && !pending.test(key)) {
            return key;
        }
        long taken = 0;
        long free = 1;
        while (isTaken(key, free, pending)) {
            taken = free;
            free *= 2;
        }
        while (free - taken > 1) {
            long middle = (taken + free) >>> 1;
            if (isTaken(key, middle, pending)) {
                taken = middle;
            } else {
                free = middle;
            }
        }
        return key.forUse(free);
    }

    private boolean isTaken(RowKey key, long use, Predicate<RowKey> pending) throws IOException {
        // Also prefetch the keys of the upcoming events: if a PostgreSQL sequence was reset, they are being reused too.
        Supplier<Stream<RowKey>> next = () -> upcoming.get()
                .filter(other -> other.table().equals(key.table()))
                .map(other -> other.forUse(use));
        RowKey candidate = key.forUse(use);
        return pending.test(candidate) || store.get(candidate, next).exists();
    }

    private static Verdict corrected(RowKey key, byte @Nullable [] row) {
        return new Verdict(new RowWrite(key, row, key, RowWrite.Mode.UNCERTAIN), null);
    }

    Verdict unknown(RowKey key) {
        Doubt doubt = store.state().table(key.table()).doubt();
        return new Verdict(
                null, doubt == null ? Doubt.Mark.EARLIER_CHANGES : doubt.cause().mark());
    }

    /**
     * Returns whether a key's record is known to equal its row. Only such a record may supply the unchanged TOAST
     * values that the WAL omits from an update.
     */
    boolean isFresh(RowKey key) {
        Freshness freshness = watcher.freshness(key.table());
        return freshness == null || freshness.isFresh(key);
    }

    /**
     * Returns whether a migration may have moved an erased row to this key. If so, none of the row's values may be
     * written.
     */
    boolean mayBeErased(RowKey key) throws IOException {
        Freshness freshness = watcher.freshness(key.table());
        if (freshness == null || freshness.isFresh(key)) {
            return false;
        }
        TableState table = store.state().table(key.table());
        // If the table's key was redefined, even an existing record may belong to another row.
        boolean suspect = !store.get(key, upcoming).exists()
                || !table.definition()
                        .hasKeyOf(Objects.requireNonNull(table.doubt()).before());
        return suspect && freshness.mayHideErasedRow(store, key.table());
    }
}
