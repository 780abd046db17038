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
 * Decides whether a record is the row that a change has replaced. Only then does the step from that record to the next
 * entry show what the change's user did. There are three answers:
 *
 * <ul>
 *   <li>The record is that row. The change is written as it is.
 *   <li>The row is known, and is another. It is written first, without a user.
 *   <li>The row is unknown. The change is marked.
 * </ul>
 */
record PreviousVersionCheck(MigrationWatcher watcher, RowStore store, Supplier<Stream<RowKey>> upcoming) {

    /**
     * What must happen before a change is written.
     *
     * @param correction the write that gives the key its row from before the change; null if none is needed or known
     * @param mark null if the row before the change is known
     */
    record Verdict(@Nullable RowWrite correction, Doubt.@Nullable Mark mark) {
        static final Verdict SAME = new Verdict(null, null);
    }

    /**
     * @param before the old row or key of an update or delete
     * @param vacates whether the change takes the row from its key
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
        // Outside a doubt no record is incomplete, although a user's value may look so.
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

    /** Whether no chunk has brought the row of a key yet. */
    boolean awaitsChunk(RowKey key) throws IOException {
        return watcher.freshness(key.table()) != null
                && !store.get(key, upcoming).exists()
                && !mayBeErased(key);
    }

    /**
     * Only a record can be deleted, and the history must show who did it. So the key is written first, with unknown
     * values.
     */
    Verdict ofUncopiedRow(RowFormat format, RowKey key, List<Cell> before) throws IOException {
        return new Verdict(
                corrected(key, format.keyOnly(before)).correction(),
                unknown(key).mark());
    }

    /** Judges the key that an insert or a move gives a row. No row had it, unless the key is deferrable. */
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
     * The first use of an event's key that has no record. Uses have no holes, so a bisection finds it.
     *
     * @param pending the keys that are about to be written
     */
    RowKey freeEventKey(RowKey key, Predicate<RowKey> pending) throws IOException {
        // A failed write would begin a comparison again, so a table in doubt takes no such risk.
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
        // A sequence that was set back repeats the next keys too.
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

    /** Whether the long values of a key's record are those of its row. */
    boolean isFresh(RowKey key) {
        Freshness freshness = watcher.freshness(key.table());
        return freshness == null || freshness.isFresh(key);
    }

    /** Whether a migration may have moved an erased row to this key. Nothing of that row may be written then. */
    boolean mayBeErased(RowKey key) throws IOException {
        Freshness freshness = watcher.freshness(key.table());
        if (freshness == null || freshness.isFresh(key)) {
            return false;
        }
        TableState table = store.state().table(key.table());
        // Under a redefined key, even a record that exists may be that of another row.
        boolean suspect = !store.get(key, upcoming).exists()
                || !table.definition()
                        .hasKeyOf(Objects.requireNonNull(table.doubt()).before());
        return suspect && freshness.mayHideErasedRow(store, key.table());
    }
}
