package io.blockdb.hibernate.events;

import io.blockdb.client.rows.ColumnHashes;
import io.blockdb.client.rows.RowChange;
import io.blockdb.hibernate.sql.Product.Lock;
import io.blockdb.hibernate.sql.RecordedTable;
import io.blockdb.hibernate.sql.Row;
import io.blockdb.hibernate.sql.Selector;
import io.blockdb.hibernate.sql.TableReader.Provenance;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Tracks one transaction's writes to a collection table without a usable primary key. In such a table, all rows of an
 * owning entity form a single ledger record.
 *
 * <p>The caller locks the owner's row, which excludes other Hibernate sessions. That lock does not block inserts by
 * plain SQL. This class detects such inserts by comparing the number of new rows with the number that Hibernate has
 * written.
 *
 * <p>In PostgreSQL, writing a collection never waits for an update of its owner, so recording it must not either. The
 * writers of a record therefore exclude each other with an advisory lock. A transaction that only inserts takes that
 * lock just before its commit, because PostgreSQL can say which of the rows are its own.
 */
final class TouchedOwners {
    /**
     * The maximum number of advisory locks that a transaction takes for one table, because all sessions share a lock
     * table of fixed size. A concurrent change of a further record can cause a recording gap.
     */
    private static final int ADVISORY_LOCKS_MAX = 200;

    private final RecordedTable table;
    private final SessionQueries session;
    private final Map<Selector, OwnerRows> existing = new LinkedHashMap<>();

    /**
     * The owning entities that this transaction has inserted. Their collection rows need no lock, because no other
     * transaction can see those entities yet.
     */
    private final Set<Selector> insertedOwners = new LinkedHashSet<>();

    private int advisoryLocks;

    /** The state of one owning entity's collection rows during the transaction. */
    private final class OwnerRows {
        private final Selector owner;

        /**
         * The rows from an unlocked read before the transaction's first write, which may come from a stale snapshot.
         * Null if the rows were locked before that write.
         */
        private @Nullable List<Row> unlockedRows;

        /**
         * The owner's rows as read under the lock, excluding the transaction's own writes. Null until the rows are
         * locked.
         */
        private @Nullable List<Row> before;

        /**
         * Whether Hibernate has deleted all of the owner's rows in this transaction. If so, {@link #written} counts
         * only the rows inserted or updated since then.
         */
        private boolean emptied;

        private int written;

        /**
         * The states of the rows before the transaction and after each flush. Any other state means that SQL has
         * changed them, perhaps in another transaction after a rollback to a savepoint released the locks.
         */
        private final Set<Map<Map<String, String>, Integer>> knownStates = new HashSet<>();

        private boolean unflushed;

        /** Whether the application has had control after a flush, and the rows were not compared since. */
        private boolean unchecked;

        private boolean foundUnknownState;

        OwnerRows(Selector owner) {
            this.owner = owner;
        }

        /**
         * Reads the owner's rows before Hibernate writes them, and locks them unless the write only inserts. For
         * inserts, locking is deferred until a later write or the commit. InnoDB would otherwise take a gap lock
         * between two owners' rows, and two transactions that both insert into that gap would deadlock.
         */
        void beforeWrite(CollectionWrite write) throws SQLException {
            check();
            unflushed = true;
            if (before == null && !write.onlyInserts()) {
                lock(Lock.WAIT);
            } else if (before == null && unlockedRows == null && !knowsOwnRows()) {
                unlockedRows = read(List.of(owner), Lock.NONE);
                knownStates.add(counted(unlockedRows));
            }
            if (write.extent() == CollectionWrite.Extent.ALL) {
                emptied = true;
                written = 0;
            }
            written += write.inserted().size();
        }

        void afterFlush() throws SQLException {
            if (unflushed && !knownStates.isEmpty()) {
                session.sendBatch();
                knownStates.add(state());
                unchecked = true;
            }
            unflushed = false;
        }

        private void check() throws SQLException {
            if (unchecked) {
                foundUnknownState |= !knownStates.contains(state());
                unchecked = false;
            }
        }

        private Map<Map<String, String>, Integer> state() throws SQLException {
            return counted(read(List.of(owner), before == null ? Lock.NONE : Lock.HELD));
        }

        /**
         * Locks the owner's rows, and derives their state before the transaction by removing the transaction's own
         * inserts. Returns the current rows.
         */
        private List<Row> lock(Lock lock) throws SQLException {
            List<Row> own = List.of();
            if (written > 0) {
                session.sendBatch();
            }
            if (unlockedRows != null) {
                own = without(read(List.of(owner), Lock.NONE), unlockedRows);
            }
            List<Row> present = read(List.of(owner), lock);
            before = without(
                    present, knowsOwnRows() ? present.stream().filter(Row::own).toList() : own);
            knownStates.add(counted(before));
            return present;
        }

        void addChanges(List<RowChange> changes) throws SQLException {
            check();
            List<Row> after =
                    before == null ? lock(knowsOwnRows() ? Lock.NONE : Lock.WAIT) : read(List.of(owner), Lock.HELD);
            List<Row> first = Objects.requireNonNull(before);
            boolean mixed = foundUnknownState || (emptied ? after : without(after, first)).size() > written;
            Map<String, Row> old = records(first);
            Map<String, Row> now = records(after);
            Set<String> keys = new LinkedHashSet<>(old.keySet());
            keys.addAll(now.keySet());
            for (String key : keys) {
                ColumnHashes hashes = old.containsKey(key) ? old.get(key).hashes() : null;
                Row last = now.get(key);
                if (last == null || !last.hashes().equals(hashes)) {
                    changes.add(new RowChange(
                            table.recordKey(key), hashes, last == null ? null : last.json(), mixed, null));
                }
            }
        }
    }

    TouchedOwners(RecordedTable table, SessionQueries session) {
        this.table = table;
        this.session = session;
    }

    /**
     * Registers a write to an owner's collection, before Hibernate executes it.
     *
     * @param isNew whether this transaction has inserted the owning entity
     */
    void beforeWrite(Selector owner, boolean isNew, CollectionWrite write) throws SQLException {
        if (isNew && !existing.containsKey(owner)) {
            insertedOwners.add(owner);
        } else {
            existing.computeIfAbsent(owner, OwnerRows::new).beforeWrite(write);
        }
    }

    /**
     * Takes a record's advisory lock in PostgreSQL, before Hibernate updates or deletes any of its rows. The owner's
     * row is locked too if it is free. That excludes instances of release 0.6.0, which lock only the owner, and keeps
     * the order of the two locks the same for most transactions.
     *
     * @param owner selects the record's rows
     * @param ownerRow selects the owning entity in {@code ownerTable}
     */
    void lockRecord(Selector owner, RecordedTable ownerTable, Selector ownerRow) throws SQLException {
        OwnerRows known = existing.get(owner);
        if (known != null && known.before != null) {
            return;
        } else if (advisoryLocks >= ADVISORY_LOCKS_MAX) {
            session.read(ownerTable, List.of(ownerRow), Lock.WAIT, Provenance.NONE);
            return;
        }
        List<Row> found = session.read(ownerTable, List.of(ownerRow), Lock.SKIP, Provenance.NONE);
        lockRecords(found.isEmpty() ? session.read(ownerTable, List.of(ownerRow), Lock.NONE, Provenance.NONE) : found);
    }

    /** Takes the advisory locks for the record keys of some rows, in sorted order to avoid deadlocks. */
    private void lockRecords(List<Row> rows) throws SQLException {
        for (String key : new TreeSet<>(rows.stream().map(Row::recordKey).toList())) {
            if (advisoryLocks++ < ADVISORY_LOCKS_MAX) {
                table.lockRecord(session.queries(), key, true);
            }
        }
    }

    /** Notes that a flush has ended and that the application continues, so that it may roll back to a savepoint. */
    void afterFlush() throws SQLException {
        for (OwnerRows rows : existing.values()) {
            rows.afterFlush();
        }
    }

    private boolean knowsOwnRows() throws SQLException {
        return table.reader(session.queries()).knowsOwnRows();
    }

    /** Reads the written collections again, and returns a change for each record that the transaction has modified. */
    List<RowChange> changes() throws SQLException {
        if (knowsOwnRows()) {
            List<Selector> unlocked = existing.values().stream()
                    .filter(rows -> rows.before == null)
                    .map(rows -> rows.owner)
                    .toList();
            lockRecords(read(unlocked, Lock.NONE).stream().filter(Row::own).toList());
        }
        List<RowChange> changes = new ArrayList<>();
        records(read(insertedOwners, Lock.NONE))
                .forEach((key, row) -> changes.add(RowChange.of(table.recordKey(key), null, row.json())));
        for (OwnerRows rows : existing.values()) {
            rows.addChanges(changes);
        }
        return changes;
    }

    private List<Row> read(Collection<Selector> owners, Lock lock) throws SQLException {
        return session.read(table, owners, lock, Provenance.LOCATION_AND_WRITER);
    }

    private Map<String, Row> records(List<Row> rows) throws SQLException {
        return table.reader(session.queries()).records(rows);
    }

    /**
     * Returns the multiset difference of two lists: each row in {@code removed} cancels one equal row in {@code all}.
     */
    private static List<Row> without(List<Row> all, List<Row> removed) {
        Map<Map<String, String>, Integer> remainingCounts = counted(removed);
        List<Row> rest = new ArrayList<>();
        for (Row row : all) {
            if (remainingCounts.merge(row.fields(), -1, Integer::sum) < 0) {
                rest.add(row);
            }
        }
        return rest;
    }

    /** Returns how often the content of each row occurs. */
    private static Map<Map<String, String>, Integer> counted(List<Row> rows) {
        Map<Map<String, String>, Integer> counts = new HashMap<>();
        rows.forEach(row -> counts.merge(row.fields(), 1, Integer::sum));
        return counts;
    }
}
