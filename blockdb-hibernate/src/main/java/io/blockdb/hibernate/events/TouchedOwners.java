package io.blockdb.hibernate.events;

import io.blockdb.client.rows.ColumnHashes;
import io.blockdb.client.rows.RowChange;
import io.blockdb.hibernate.sql.Product.Lock;
import io.blockdb.hibernate.sql.Queries;
import io.blockdb.hibernate.sql.RecordedTable;
import io.blockdb.hibernate.sql.Row;
import io.blockdb.hibernate.sql.Selector;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Tracks one transaction's writes to a collection table without a usable primary key. In such a table, all rows of an
 * owning entity form a single ledger record.
 *
 * <p>The caller locks the owner's row, which excludes other Hibernate sessions. That lock does not block inserts by
 * plain SQL. This class detects such inserts by comparing the number of new rows with the number that Hibernate has
 * written.
 */
final class TouchedOwners {
    private final RecordedTable table;
    private final SessionQueries session;
    private final Map<Selector, OwnerRows> existing = new LinkedHashMap<>();

    /**
     * The owning entities that this transaction has inserted. Their collection rows need no lock, because no other
     * transaction can see those entities yet.
     */
    private final Set<Selector> insertedOwners = new LinkedHashSet<>();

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

        OwnerRows(Selector owner) {
            this.owner = owner;
        }

        /**
         * Reads the owner's rows before Hibernate writes them, and locks them unless the write only inserts. For
         * inserts, locking is deferred until a later write or the commit. InnoDB would otherwise take a gap lock
         * between two owners' rows, and two transactions that both insert into that gap would deadlock.
         */
        void beforeWrite(CollectionWrite write) throws SQLException {
            if (before == null && !write.onlyInserts()) {
                lock();
            } else if (before == null && unlockedRows == null) {
                unlockedRows = read(List.of(owner), Lock.NONE);
            }
            if (write.extent() == CollectionWrite.Extent.ALL) {
                emptied = true;
                written = 0;
            }
            written += write.inserted().size();
        }

        /**
         * Locks the owner's rows, and derives their state before the transaction by removing the transaction's own
         * inserts. Returns the current rows.
         */
        private List<Row> lock() throws SQLException {
            List<Row> own = List.of();
            if (unlockedRows != null) {
                session.sendBatch();
                own = without(read(List.of(owner), Lock.NONE), unlockedRows);
            }
            List<Row> present = read(List.of(owner), Lock.WAIT);
            before = without(present, own);
            return present;
        }

        void addChanges(List<RowChange> changes) throws SQLException {
            List<Row> after = before == null ? lock() : read(List.of(owner), Lock.HELD);
            List<Row> first = Objects.requireNonNull(before);
            boolean mixed = (emptied ? after : without(after, first)).size() > written;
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

    /** Reads the written collections again, and returns a change for each record that the transaction has modified. */
    List<RowChange> changes() throws SQLException {
        List<RowChange> changes = new ArrayList<>();
        records(read(insertedOwners, Lock.NONE))
                .forEach((key, row) -> changes.add(RowChange.of(table.recordKey(key), null, row.json())));
        for (OwnerRows rows : existing.values()) {
            rows.addChanges(changes);
        }
        return changes;
    }

    private List<Row> read(Collection<Selector> owners, Lock lock) throws SQLException {
        Queries queries = session.queries();
        return table.reader(queries).read(queries, owners, lock);
    }

    private Map<String, Row> records(List<Row> rows) throws SQLException {
        return table.reader(session.queries()).records(rows);
    }

    /**
     * Returns the multiset difference of two lists: each row in {@code removed} cancels one equal row in {@code all}.
     */
    private static List<Row> without(List<Row> all, List<Row> removed) {
        Map<Row, Integer> remainingCounts = new HashMap<>();
        removed.forEach(row -> remainingCounts.merge(row, 1, Integer::sum));
        List<Row> rest = new ArrayList<>();
        for (Row row : all) {
            if (remainingCounts.merge(row, -1, Integer::sum) < 0) {
                rest.add(row);
            }
        }
        return rest;
    }
}
