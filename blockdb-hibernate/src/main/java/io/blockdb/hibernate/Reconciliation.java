package io.blockdb.hibernate;

import io.blockdb.base.Author;
import io.blockdb.base.Utf8;
import io.blockdb.client.Key;
import io.blockdb.client.rows.ColumnHashes;
import io.blockdb.client.rows.RowChange;
import io.blockdb.client.rows.RowKeys;
import io.blockdb.client.rows.RowOutbox;
import io.blockdb.client.rows.StoredRecord;
import io.blockdb.hibernate.sql.Product.Lock;
import io.blockdb.hibernate.sql.Queries;
import io.blockdb.hibernate.sql.RecordedTable;
import io.blockdb.hibernate.sql.Row;
import io.blockdb.hibernate.sql.TableReader;
import io.blockdb.records.LedgerException;
import java.sql.SQLException;
import java.time.Instant;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Compares all rows of some tables with their records, a page at a time and without locks. A difference may only be a
 * change that is still on its way. So each differing row is read again under its lock, and sent through the outbox
 * behind all earlier changes of it. The relay then decides whether it is a gap.
 *
 * <p>It skips a locked row and tries again later. Even a waiter that holds no lock can be part of a deadlock in InnoDB.
 *
 * <p>Threading: one thread.
 */
final class Reconciliation {
    private static final int PAGE = 200;

    /**
     * After sending so many rows it waits for the relay, so that the application's changes do not queue behind a whole
     * table.
     */
    private static final int UNRELAYED_MAX = 2000;

    private final RowOutbox outbox;
    private final Runnable check;
    private final Runnable pause;
    private int unrelayed;

    private interface Step<T> {
        T run(TableReader reader, Queries queries) throws SQLException;
    }

    /**
     * @param check is called for each page, and throws to end the work
     * @param pause is called while it waits for the relay or for a row, and may throw too
     */
    Reconciliation(RowOutbox outbox, Runnable check, Runnable pause) {
        this.outbox = outbox;
        this.check = check;
        this.pause = pause;
    }

    /** Returns once the ledger has the differences, and the record of this comparison. */
    void run(List<RecordedTable> tables) {
        tables.forEach(this::requireAllRowsVisible);
        Instant began = Instant.now();
        // A waiting change could make a stale record look right, or void the condition of a delete.
        awaitRelay();
        for (RecordedTable table : tables) {
            compareRows(table);
            compareRecords(table);
        }
        // Later gaps begin at this comparison, so it must not overtake a change that reveals an earlier one.
        awaitRelay();
        outbox.addComparison(tables.stream().map(RecordedTable::name).toList(), began);
        awaitRelay();
    }

    /** The record of a hidden row would be deleted. */
    private void requireAllRowsVisible(RecordedTable table) {
        if (transact(table, (reader, queries) -> table.hasHiddenRows(queries))) {
            throw new LedgerException(
                    LedgerException.Reason.REFUSED,
                    "the rows of " + table.name()
                            + " cannot be compared with their records, because row-level security may hide"
                            + " some. Build the EntityHistory with a data source whose user has BYPASSRLS",
                    null);
        }
    }

    private void awaitRelay() {
        outbox.awaitRelayed(pause);
        unrelayed = 0;
    }

    private void nextPage() {
        check.run();
        if (unrelayed >= UNRELAYED_MAX) {
            awaitRelay();
        }
    }

    private <T> T transact(RecordedTable table, Step<T> step) {
        return outbox.transact("compare the rows of " + table.name(), connection -> {
            Queries queries = new Queries(connection, 0);
            return step.run(table.reader(queries), queries);
        });
    }

    /** Finds the rows whose record is missing or different. */
    private void compareRows(RecordedTable table) {
        for (List<List<String>> keys = keysAfter(table, null);
                !keys.isEmpty();
                keys = keysAfter(table, keys.get(keys.size() - 1))) {
            List<List<String>> locked = sendDiffering(table, keys);
            while (!locked.isEmpty()) {
                pause.run();
                locked = sendDiffering(table, locked);
            }
        }
    }

    /** Returns the keys of the differing rows that it could not lock. */
    private List<List<String>> sendDiffering(RecordedTable table, List<List<String>> keys) {
        List<List<String>> differing = differing(table, keys);
        Set<String> sent = differing.isEmpty() ? Set.of() : send(table, differing);
        unrelayed += sent.size();
        return differing.stream()
                .filter(key -> !sent.contains(RowKeys.join(key)))
                .toList();
    }

    private List<List<String>> keysAfter(RecordedTable table, @Nullable List<String> last) {
        nextPage();
        return transact(table, (reader, queries) -> reader.nextKeys(queries, last, PAGE));
    }

    private List<List<String>> differing(RecordedTable table, List<List<String>> keys) {
        Map<String, Row> rows = transact(table, (reader, queries) -> read(reader, queries, keys, Lock.NONE));
        Map<Key, StoredRecord> records =
                outbox.find(rows.keySet().stream().map(table::recordKey).toList());
        return rows.values().stream()
                .filter(row -> differs(row, records.get(table.recordKey(row.recordKey()))))
                .map(Row::key)
                .toList();
    }

    /** An erased value cannot be compared, and its row stays withheld. */
    private static boolean differs(Row row, @Nullable StoredRecord record) {
        return record == null
                || (record.value() != null && !ColumnHashes.of(record.value()).equals(row.hashes()));
    }

    /** Returns the keys of the records that it has locked and sent. */
    private Set<String> send(RecordedTable table, List<List<String>> keys) {
        return transact(table, (reader, queries) -> {
            Map<String, Row> rows = reader.isByOwner()
                    ? read(reader, queries, lockOwners(reader, queries, keys), Lock.NONE)
                    : read(reader, queries, keys, Lock.SKIP);
            outbox.add(
                    queries.connection(),
                    Author.NONE,
                    rows.values().stream()
                            .map(row -> RowChange.of(table.recordKey(row.recordKey()), row.hashes(), row.json()))
                            .toList());
            return rows.keySet();
        });
    }

    /** Returns the keys whose owner it has locked, or whose owner is missing. */
    private static List<List<String>> lockOwners(TableReader reader, Queries queries, List<List<String>> keys)
            throws SQLException {
        Set<String> busy = new HashSet<>();
        for (RecordedTable owners : reader.owners()) {
            Set<String> locked =
                    read(owners.reader(queries), queries, keys, Lock.SKIP).keySet();
            busy.addAll(read(owners.reader(queries), queries, keys, Lock.NONE).keySet());
            busy.removeAll(locked);
        }
        return keys.stream().filter(key -> !busy.contains(RowKeys.join(key))).toList();
    }

    /** Finds the records whose row has gone. */
    private void compareRecords(RecordedTable table) {
        Key last = null;
        while (true) {
            nextPage();
            Map<Key, StoredRecord> records = outbox.next(table.name(), last, PAGE);
            if (records.isEmpty()) {
                return;
            }
            last = List.copyOf(records.keySet()).get(records.size() - 1);
            unrelayed += transact(table, (reader, queries) -> deleteVanished(reader, queries, records));
        }
    }

    /**
     * Returns how many records have no row. A key that is hashed or no text cannot be looked up, so its record stays.
     */
    private int deleteVanished(TableReader reader, Queries queries, Map<Key, StoredRecord> records)
            throws SQLException {
        Map<String, RowChange> vanished = new LinkedHashMap<>();
        records.forEach((key, record) -> {
            String text = Utf8.decode(key.bytes());
            if (text != null && !RowKeys.isHashed(text)) {
                vanished.put(text, RowChange.vanished(key, record.version()));
            }
        });
        List<List<String>> possible = vanished.keySet().stream()
                .flatMap(text -> reader.parse(text).stream())
                .toList();
        vanished.keySet().removeAll(read(reader, queries, possible, Lock.NONE).keySet());
        outbox.add(queries.connection(), Author.NONE, List.copyOf(vanished.values()));
        return vanished.size();
    }

    private static Map<String, Row> read(TableReader reader, Queries queries, Collection<List<String>> keys, Lock lock)
            throws SQLException {
        return reader.records(
                reader.read(queries, keys.stream().map(reader::selector).toList(), lock));
    }
}
