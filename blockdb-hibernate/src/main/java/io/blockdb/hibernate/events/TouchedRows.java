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

/** The rows of one table that a transaction writes, if each has its own record. */
final class TouchedRows {
    private final RecordedTable table;
    private final SessionQueries session;

    /** The first reading of each record; empty if the transaction has inserted the row. */
    private final Map<String, Optional<ColumnHashes>> before = new LinkedHashMap<>();

    /**
     * What the last reading selects: only rows that the transaction has locked or inserts, so that it finds nobody
     * else's.
     */
    private final Set<Selector> touched = new LinkedHashSet<>();

    private final Set<Selector> inserted = new HashSet<>();

    /**
     * Rows of a secondary table that were absent, and were therefore not locked. The last reading finds them if they
     * were written.
     */
    private final Set<Selector> unlocked = new LinkedHashSet<>();

    /** The inserted rows that are not in {@link #before} yet. Only a reading tells their keys. */
    private final List<Selector> unread = new ArrayList<>();

    TouchedRows(RecordedTable table, SessionQueries session) {
        this.table = table;
        this.session = session;
    }

    /** Notes rows that the transaction inserts. */
    void inserted(List<Selector> rows) {
        for (Selector row : rows) {
            if (touched.add(row)) {
                inserted.add(row);
                unread.add(row);
            }
        }
    }

    /**
     * Locks and reads the row of an entity. If there is none, the write may insert it. Returns whether it is such a new
     * row.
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
     * The same for the row of a secondary table, which an entity may lack. InnoDB would lock the space in which an
     * absent row belongs, and two transactions that then insert their own rows there would deadlock. The caller has
     * locked the entity's first row.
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

    /** Locks and reads those of some rows that exist. */
    void lock(List<Selector> rows) throws SQLException {
        List<Selector> others =
                rows.stream().filter(row -> !touched.contains(row)).toList();
        if (!others.isEmpty()) {
            keep(readFirst(others, false));
        }
    }

    /** Locks and reads all rows of a collection's owner. */
    void lockAll(Selector owner) throws SQLException {
        keep(readFirst(List.of(owner), true));
    }

    private void keep(Collection<Row> locked) throws SQLException {
        TableReader reader = table.reader(session.queries());
        locked.forEach(row -> touched.add(reader.selector(row.key())));
    }

    /** @param many whether a selector can find several rows */
    private Collection<Row> readFirst(List<Selector> rows, boolean many) throws SQLException {
        // Another selector can find a row that this transaction has inserted, by its owner or by an id in another case.
        if (!unread.isEmpty()) {
            session.sendBatch();
            read(unread, Lock.NONE).keySet().forEach(key -> before.putIfAbsent(key, Optional.empty()));
            unread.clear();
        }
        Map<String, Row> found = read(rows, Lock.WAIT);
        if (many || found.size() < rows.size()) {
            // A query that has waited for a lock misses the rows that were inserted meanwhile. The write would hit
            // them.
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

    /** Reads the rows again, and returns those that differ. */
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
