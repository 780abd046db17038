package io.blockdb.hibernate.events;

import io.blockdb.client.rows.RowChange;
import io.blockdb.hibernate.sql.Product.Lock;
import io.blockdb.hibernate.sql.RecordedTable;
import io.blockdb.hibernate.sql.Row;
import io.blockdb.hibernate.sql.Selector;
import io.blockdb.hibernate.sql.TableReader;
import io.blockdb.hibernate.sql.TableReader.Provenance;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Tracks one transaction's writes to a table in which each SQL row is a ledger record of its own. It locks and reads
 * each existing row before its first change, and reads the row again before the commit.
 */
final class TouchedRows {
    private final RecordedTable table;
    private final SessionQueries session;

    /** The states of each row that the transaction has locked or inserted, by record key. */
    private final Map<String, RowTrace> traces = new LinkedHashMap<>();

    /**
     * The selectors for the final read before the commit. They cover only rows that this transaction has locked or
     * inserts, so that the read cannot pick up another transaction's changes.
     */
    private final Set<Selector> touched = new LinkedHashSet<>();

    /**
     * The rows that were locked or inserted since the application last had control after a flush. Any other row may
     * have lost its lock in a rollback to a savepoint, so it is locked and read again before its next write.
     */
    private final Set<Selector> current = new HashSet<>();

    /** The selectors, by record key, of the existing rows that were locked since the last flush. */
    private final Map<String, Selector> unflushed = new LinkedHashMap<>();

    /** Whether the application has had control after a flush that wrote to this table. */
    private boolean flushed;

    /** Whether any of the {@link #traces} has the state of its row after a flush. */
    private boolean hasFlushedStates;

    /** Whether Hibernate may have deleted a row of this table. */
    private boolean deletes;

    private final Set<Selector> inserted = new HashSet<>();

    /**
     * The rows of a secondary table that did not exist before the write, and were therefore not locked. The final read
     * before the commit finds those that were inserted.
     */
    private final Set<Selector> unlocked = new LinkedHashSet<>();

    /**
     * The inserted rows that have no entry in {@link #traces} yet, because their record keys are known only after they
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
            }
            if (current.add(row)) {
                unread.add(row);
            }
        }
    }

    /** Returns whether the transaction has inserted a row that did not exist before. */
    boolean isInserted(Selector row) {
        return inserted.contains(row);
    }

    /** Notes that Hibernate is about to make a write that can delete rows of this table. */
    void expectDeletes() {
        deletes = true;
    }

    /**
     * Locks and reads an entity's row before its first write. If the row does not exist, it is registered as inserted,
     * because the write may create it. Returns whether the row is new in this transaction.
     */
    boolean lockOrExpect(Selector row) throws SQLException {
        if (!current.contains(row)) {
            if (readFirst(List.of(row), false).isEmpty()) {
                inserted(List.of(row));
            }
            touched.add(row);
            current.add(row);
        }
        return inserted.contains(row);
    }

    /**
     * Locks and reads an entity's row in a secondary table, where the row may not exist. The caller must already have
     * locked the entity's primary row. In InnoDB, an absent row is left unlocked: locking it would take a gap lock, and
     * two transactions that then insert into that gap would deadlock.
     */
    void lockSecondary(Selector row) throws SQLException {
        if (current.contains(row) || unlocked.contains(row)) {
            return;
        }
        if (table.locksAbsentRows() && read(List.of(row), Lock.NONE).isEmpty()) {
            unlocked.add(row);
        } else {
            lockOrExpect(row);
        }
    }

    /**
     * Locks and reads the selected rows that are not known to be locked already. Selectors that match no row are
     * ignored.
     */
    void lock(List<Selector> rows) throws SQLException {
        List<Selector> others =
                rows.stream().filter(row -> !current.contains(row)).toList();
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
        for (Row row : locked) {
            touched.add(reader.selector(row.key()));
            current.add(reader.selector(row.key()));
        }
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
        readInserted();
        Map<String, Row> found = read(rows, Lock.WAIT);
        if (many || found.size() < rows.size()) {
            // Repeat the query. If the first query had to wait for a lock, it missed any rows that were inserted
            // meanwhile, and Hibernate's write would still affect those rows.
            found = read(rows, Lock.WAIT);
        }
        TableReader reader = table.reader(session.queries());
        found.forEach((key, row) -> {
            RowTrace trace = traces.get(key);
            if (trace == null) {
                traces.put(key, new RowTrace(row));
            } else {
                check(reader, trace, row);
            }
            if (!reader.knowsOwnRows()) {
                unflushed.put(key, reader.selector(row.key()));
            }
        });
        return found.values();
    }

    private void readInserted() throws SQLException {
        if (!unread.isEmpty()) {
            session.sendBatch();
            for (String key : read(unread, Lock.NONE).keySet()) {
                traces.computeIfAbsent(key, unused -> new RowTrace(null)).reinserted();
            }
            unread.clear();
        }
    }

    /** Keeps the writes of other transactions out of a row's change, after a possible rollback to a savepoint. */
    private void check(TableReader reader, RowTrace trace, @Nullable Row row) {
        if (isUninterrupted()) {
            return;
        } else if (!reader.knowsOwnRows()) {
            trace.check(row);
        } else if (row != null && !row.own()) {
            trace.restartAt(row);
        } else if (row == null && flushed && !deletes) {
            trace.mix();
        }
    }

    /** Notes that a flush has ended and that the application continues, so that it may roll back to a savepoint. */
    void afterFlush() throws SQLException {
        flushed = true;
        current.clear();
        if (!unflushed.isEmpty()) {
            session.sendBatch();
            Map<String, Row> rows = read(unflushed.values(), Lock.HELD);
            for (String key : unflushed.keySet()) {
                Objects.requireNonNull(traces.get(key)).flushed(rows.get(key));
            }
            unflushed.clear();
            hasFlushedStates = true;
        }
    }

    /**
     * Returns whether the application can have neither rolled back to a savepoint nor switched to another tenant since
     * the first write to this table. That is the usual case: one flush updates or deletes rows, and the commit follows.
     * Hibernate can execute an insert outside any flush, to obtain a generated id.
     */
    private boolean isUninterrupted() {
        return !flushed
                && inserted.isEmpty()
                && unlocked.isEmpty()
                && !session.isStateless()
                && !session.isUsedSinceFlush();
    }

    /** Reads rows, with the provenance that is still unknown. Rows that are locked already have a known location. */
    private Map<String, Row> read(Collection<Selector> rows, Lock lock) throws SQLException {
        Provenance provenance = !isUninterrupted()
                ? Provenance.LOCATION_AND_WRITER
                : lock == Lock.HELD ? Provenance.NONE : Provenance.LOCATION;
        return table.reader(session.queries()).records(session.read(table, rows, lock, provenance));
    }

    /**
     * Reads the touched rows again, and returns a change for each row that the transaction has inserted, modified or
     * deleted.
     */
    List<RowChange> changes() throws SQLException {
        if (hasFlushedStates) {
            readInserted();
        }
        Map<String, Row> after = read(touched, Lock.HELD);
        read(unlocked, Lock.NONE).forEach(after::putIfAbsent);
        after.keySet().forEach(key -> traces.computeIfAbsent(key, unused -> new RowTrace(null)));
        TableReader reader = table.reader(session.queries());
        List<RowChange> changes = new ArrayList<>();
        traces.forEach((key, trace) -> {
            check(reader, trace, after.get(key));
            trace.change(table.recordKey(key), after.get(key)).ifPresent(changes::add);
        });
        return changes;
    }
}
