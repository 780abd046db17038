package io.blockdb.hibernate.events;

import io.blockdb.client.rows.ColumnHashes;
import io.blockdb.client.rows.RowChange;
import io.blockdb.hibernate.sql.Product.Lock;
import io.blockdb.hibernate.sql.Queries;
import io.blockdb.hibernate.sql.RecordedTable;
import io.blockdb.hibernate.sql.Row;
import io.blockdb.hibernate.sql.Selector;
import io.blockdb.hibernate.sql.TableReader;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Tracks one transaction's writes to a table in which each SQL row is a ledger record of its own. It locks and reads
 * each existing row before its first change, and reads the row again before the commit.
 */
final class TouchedRows {
    private final RecordedTable table;
    private final SessionQueries session;

    /**
     * Maps each record key to the row's column hashes before the transaction changed it. The optional is empty if the
     * transaction has inserted the row.
     */
    private final Map<String, Optional<ColumnHashes>> before = new LinkedHashMap<>();

    /**
     * The selectors for the final read before the commit. They cover only rows that this transaction has locked or
     * inserts, so that the read cannot pick up another transaction's changes.
     */
    private final Set<Selector> touched = new LinkedHashSet<>();

    private final Set<Selector> inserted = new HashSet<>();

    /**
     * The rows of a secondary table that did not exist before the write, and were therefore not locked. The final read
     * before the commit finds those that were inserted.
     */
    private final Set<Selector> unlocked = new LinkedHashSet<>();

    /**
     * The inserted rows that have no entry in {@link #before} yet, because their record keys are known only after they
     * are read from the database.
     */
    private final List<Selector> unread = new ArrayList<>();

    TouchedRows(RecordedTable table, SessionQueries session) {
        this.table = table;
        this.session = session;
    }

    /**
     * Registers rows that the transaction inserts. They have no previous state, so they are neither locked nor read
     * now.
     */
    void inserted(List<Selector> rows) {
        for (Selector row : rows) {
            if (touched.add(row)) {
                inserted.add(row);
                unread.add(row);
            }
        }
    }

    /**
     * Locks and reads an entity's row before its first write. If the row does not exist, it is registered as inserted,
     * because the write may create it. Returns whether the row is new in this transaction.
     */
    boolean lockOrExpect(Selector row) throws SQLException {
        if (!touched.contains(row)) {
            if (readFirst(List.of(row), false).isEmpty()) {
                inserted(List.of(row));
            }
            touched.add(row);
        }
        return inserted.contains(row);
    }

    /**
     * Locks and reads an entity's row in a secondary table, where the row may not exist. The caller must already have
     * locked the entity's primary row. In InnoDB, an absent row is left unlocked: locking it would take a gap lock, and
     * two transactions that then insert into that gap would deadlock.
     */
    void lockSecondary(Selector row) throws SQLException {
        if (touched.contains(row) || unlocked.contains(row)) {
            return;
        }
        if (table.locksAbsentRows() && read(List.of(row), Lock.NONE).isEmpty()) {
            unlocked.add(row);
        } else {
            lockOrExpect(row);
        }
    }

    /**
     * Locks and reads the selected rows that the transaction has not touched yet. Selectors that match no row are
     * ignored.
     */
    void lock(List<Selector> rows) throws SQLException {
        List<Selector> others =
                rows.stream().filter(row -> !touched.contains(row)).toList();
        if (!others.isEmpty()) {
            markTouched(readFirst(others, false));
        }
    }

    /** Locks and reads all rows of the collection that belongs to the given owning entity. */
    void lockAll(Selector owner) throws SQLException {
        markTouched(readFirst(List.of(owner), true));
    }

    private void markTouched(Collection<Row> locked) throws SQLException {
        TableReader reader = table.reader(session.queries());
        locked.forEach(row -> touched.add(reader.selector(row.key())));
    }

    /**
     * Locks and reads the selected rows, and returns them. The first read of each row is saved as its state before the
     * transaction.
     *
     * @param many whether a selector can match several rows
     */
    private Collection<Row> readFirst(List<Selector> rows, boolean many) throws SQLException {
        // First resolve the keys of this transaction's own inserts, so that those rows are not mistaken for existing
        // rows. The following query can match them with a different selector, such as their owner or their id in
        // another letter case.
        if (!unread.isEmpty()) {
            session.sendBatch();
            read(unread, Lock.NONE).keySet().forEach(key -> before.putIfAbsent(key, Optional.empty()));
            unread.clear();
        }
        Map<String, Row> found = read(rows, Lock.WAIT);
        if (many || found.size() < rows.size()) {
            // Repeat the query. If the first query had to wait for a lock, it missed any rows that were inserted
            // meanwhile, and Hibernate's write would still affect those rows.
            found = read(rows, Lock.WAIT);
        }
        found.forEach((key, row) -> before.putIfAbsent(key, Optional.of(row.hashes())));
        return found.values();
    }

    private Map<String, Row> read(Collection<Selector> rows, Lock lock) throws SQLException {
        Queries queries = session.queries();
        TableReader reader = table.reader(queries);
        return reader.records(reader.read(queries, rows, lock));
    }

    /**
     * Reads the touched rows again, and returns a change for each row that the transaction has inserted, modified or
     * deleted.
     */
    List<RowChange> changes() throws SQLException {
        Map<String, Row> after = read(touched, Lock.HELD);
        read(unlocked, Lock.NONE).forEach(after::putIfAbsent);
        after.keySet().forEach(key -> before.putIfAbsent(key, Optional.empty()));
        List<RowChange> changes = new ArrayList<>();
        before.forEach((key, first) -> {
            Optional<Row> last = Optional.ofNullable(after.get(key));
            if (first.isPresent() ? !first.equals(last.map(Row::hashes)) : last.isPresent()) {
                changes.add(RowChange.of(
                        table.recordKey(key),
                        first.orElse(null),
                        last.map(Row::json).orElse(null)));
            }
        });
        return changes;
    }
}
