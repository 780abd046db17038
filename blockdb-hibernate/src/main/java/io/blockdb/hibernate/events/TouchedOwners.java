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
 * The rows of a collection's table that a transaction writes, if each owner has one record. The caller locks the owner,
 * which keeps other sessions away. It does not stop an insert in SQL, so the rows are also counted.
 */
final class TouchedOwners {
    private final RecordedTable table;
    private final SessionQueries session;
    private final Map<Selector, OwnerRows> existing = new LinkedHashMap<>();

    /** The owners that the transaction has inserted. Nobody else can see them. */
    private final Set<Selector> added = new LinkedHashSet<>();

    /** What is known of one owner's rows. */
    private final class OwnerRows {
        private final Selector owner;

        /**
         * The rows that the transaction saw before its first write, perhaps in an old snapshot. Null if it has locked
         * them at once.
         */
        private @Nullable List<Row> seen;

        /** The rows without the transaction's writes. Null until they are locked. */
        private @Nullable List<Row> before;

        /** Whether Hibernate has deleted all rows, and how many it has inserted or updated since. */
        private boolean emptied;

        private int written;

        OwnerRows(Selector owner) {
            this.owner = owner;
        }

        /**
         * While Hibernate only inserts, the lock is put off. InnoDB would lock the space between two owners' rows, and
         * two transactions that both insert there would deadlock.
         */
        void beforeWrite(CollectionWrite write) throws SQLException {
            if (before == null && !write.onlyInserts()) {
                lock();
            } else if (before == null && seen == null) {
                seen = read(List.of(owner), Lock.NONE);
            }
            if (write.extent() == CollectionWrite.Extent.ALL) {
                emptied = true;
                written = 0;
            }
            written += write.inserted().size();
        }

        /** Returns the present rows. */
        private List<Row> lock() throws SQLException {
            List<Row> own = List.of();
            if (seen != null) {
                session.sendBatch();
                own = without(read(List.of(owner), Lock.NONE), seen);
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

    /** @param isNew whether the transaction has inserted the owner */
    void beforeWrite(Selector owner, boolean isNew, CollectionWrite write) throws SQLException {
        if (isNew && !existing.containsKey(owner)) {
            added.add(owner);
        } else {
            existing.computeIfAbsent(owner, OwnerRows::new).beforeWrite(write);
        }
    }

    /** Reads the rows again, and returns the records that differ. */
    List<RowChange> changes() throws SQLException {
        List<RowChange> changes = new ArrayList<>();
        records(read(added, Lock.NONE))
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

    /** Equal rows count one by one. */
    private static List<Row> without(List<Row> all, List<Row> some) {
        Map<Row, Integer> left = new HashMap<>();
        some.forEach(row -> left.merge(row, 1, Integer::sum));
        List<Row> rest = new ArrayList<>();
        for (Row row : all) {
            if (left.merge(row, -1, Integer::sum) < 0) {
                rest.add(row);
            }
        }
        return rest;
    }
}
