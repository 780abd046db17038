package io.blockdb.hibernate;

import io.blockdb.base.Author;
import io.blockdb.base.Utf8;
import io.blockdb.client.Key;
import io.blockdb.client.rows.ColumnHashes;
import io.blockdb.client.rows.RowChange;
import io.blockdb.client.rows.RowKeys;
import io.blockdb.client.rows.RowOutbox;
import io.blockdb.client.rows.StoredRecord;
import io.blockdb.hibernate.events.RelayTables;
import io.blockdb.hibernate.sql.Product.Lock;
import io.blockdb.hibernate.sql.Queries;
import io.blockdb.hibernate.sql.RecordedTable;
import io.blockdb.hibernate.sql.Row;
import io.blockdb.hibernate.sql.TableReader;
import io.blockdb.hibernate.sql.TableReader.Provenance;
import io.blockdb.records.LedgerException;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Compares all rows of the given SQL tables with their ledger records, and repairs the differences. It also serves as
 * the initial load.
 *
 * <p>The comparison reads one page at a time, without locks. A difference may therefore be just a change that has not
 * been relayed yet. So each differing row is read again under a row lock, and added to the outbox behind all its
 * earlier changes. The relay then decides whether there is a recording gap.
 *
 * <p>A row that another transaction has locked is skipped and retried later. The reconciliation never waits for a lock,
 * because in InnoDB even a waiter that holds no lock can be part of a deadlock.
 *
 * <p>Not thread-safe.
 */
final class Reconciliation {
    private static final int PAGE = 200;

    /**
     * The number of rows added to the outbox after which the reconciliation waits for the relay. This backpressure
     * keeps the application's changes from queueing behind a whole table.
     */
    private static final int UNRELAYED_MAX = 2000;

    private final RowOutbox outbox;
    private final RelayTables relayTables;
    private final Runnable check;
    private final Runnable pause;
    private int unrelayed;

    private interface Step<T> {
        T run(TableReader reader, Queries queries) throws SQLException;
    }

    /**
     * Creates a reconciliation that the callbacks can cancel by throwing.
     *
     * @param check is called before each page
     * @param pause sleeps briefly; it is called repeatedly while waiting for the relay or for a locked row
     */
    Reconciliation(RowOutbox outbox, RelayTables relayTables, Runnable check, Runnable pause) {
        this.outbox = outbox;
        this.relayTables = relayTables;
        this.check = check;
        this.pause = pause;
    }

    /**
     * Reconciles the tables. Returns once the ledger has all differences, and a marker which states that the tables
     * were fully compared.
     */
    void run(List<RecordedTable> tables) {
        requireComparable(tables);
        Instant began = Instant.now();
        // Drain the outbox first. An undelivered change could make a stale record look correct, or change the record
        // version on which a delete is conditional.
        awaitRelay();
        for (RecordedTable table : tables) {
            compareRows(table);
            compareRecords(table);
        }
        // The marker states that the tables were compared, and future recording gaps will start there. So first deliver
        // any change that reveals an earlier gap.
        awaitRelay();
        outbox.addComparison(tables.stream().map(RecordedTable::name).toList(), began);
        awaitRelay();
    }

    /** Throws unless the calling thread's connections see the current state of all rows of the relay's tables. */
    void requireComparable(List<RecordedTable> tables) {
        tables.forEach(this::requireAllRowsVisible);
    }

    /**
     * Throws if row-level security may hide rows of the table. A hidden row would look deleted, so its record would be
     * deleted too.
     */
    private void requireAllRowsVisible(RecordedTable table) {
        if (transact(table, (reader, queries) -> table.hasHiddenRows(queries))) {
            throw refusal(
                    table,
                    "row-level security may hide some."
                            + " Build the EntityHistory with a data source whose user has BYPASSRLS");
        }
    }

    private static LedgerException refusal(RecordedTable table, String reason) {
        return new LedgerException(
                LedgerException.Reason.REFUSED,
                "the rows of " + table.name() + " cannot be compared with their records, because " + reason,
                null);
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

    /**
     * Runs a step in its own transaction. Each connection is checked first, because a routing data source may choose
     * another target each time, and the rows that a replica or another tenant lacks would look deleted.
     */
    private <T> T transact(RecordedTable table, Step<T> step) {
        return outbox.transact("compare the rows of " + table.name(), connection -> {
            Queries queries = new Queries(connection, 0);
            if (table.isReadOnly(queries)) {
                throw refusal(
                        table,
                        "the connection reaches a replica or is read-only."
                                + " Reconcile with the primary, and outside any read-only transaction");
            } else if (!relayTables.contain(table, table.location(queries), connection)) {
                throw refusal(
                        table,
                        "the connection reaches another database or schema than the relay's."
                                + " Call reconcile on a thread without a tenant");
            }
            return step.run(table.reader(queries), queries);
        });
    }

    /** Scans the SQL table, and adds each row whose ledger record is missing or different to the outbox. */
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

    /**
     * Compares the given rows with their records, and adds those that differ to the outbox. Returns the keys of the
     * differing rows that could not be locked, for a retry.
     */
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

    /**
     * Returns whether a row's ledger record is missing or different. An erased record counts as equal: its value cannot
     * be compared, and the relay would not overwrite it anyway.
     */
    private static boolean differs(Row row, @Nullable StoredRecord record) {
        return record == null
                || (record.value() != null && !ColumnHashes.of(record.value()).equals(ColumnHashes.of(row.fields())));
    }

    /**
     * Locks and rereads the given rows, and adds them to the outbox in the same transaction. Rows that others have
     * locked are skipped. Returns the record keys of the rows that were added.
     */
    private Set<String> send(RecordedTable table, List<List<String>> keys) {
        return transact(table, (reader, queries) -> {
            Map<String, Row> rows = reader.isByOwner()
                    ? read(reader, queries, lockOwners(table, reader, queries, keys), Lock.NONE)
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

    /**
     * Locks the entity rows that own the given collection records, and in PostgreSQL the records themselves,
     * without waiting. Returns the keys whose owner is now locked, or does not exist.
     */
    private static List<List<String>> lockOwners(
            RecordedTable table, TableReader reader, Queries queries, List<List<String>> keys) throws SQLException {
        Set<String> busy = new HashSet<>();
        for (RecordedTable owners : reader.owners()) {
            Set<String> locked =
                    read(owners.reader(queries), queries, keys, Lock.SKIP).keySet();
            busy.addAll(read(owners.reader(queries), queries, keys, Lock.NONE).keySet());
            busy.removeAll(locked);
        }
        List<List<String>> locked = new ArrayList<>();
        for (List<String> key : keys) {
            String recordKey = RowKeys.join(key);
            if (!busy.contains(recordKey) && (!reader.knowsOwnRows() || table.lockRecord(queries, recordKey, false))) {
                locked.add(key);
            }
        }
        return locked;
    }

    /** Scans the ledger table, and adds a delete to the outbox for each record whose SQL row no longer exists. */
    private void compareRecords(RecordedTable table) {
        Key last = null;
        while (true) {
            nextPage();
            Map<Key, StoredRecord> records = outbox.next(table.name(), last, PAGE);
            if (records.isEmpty()) {
                return;
            }
            last = List.copyOf(records.keySet()).get(records.size() - 1);
            unrelayed += transact(table, (reader, queries) -> deleteVanished(table, reader, queries, records));
        }
    }

    /**
     * Adds a delete to the outbox for each of the given records that has no SQL row, and returns their number. A record
     * whose key is hashed or is not valid UTF-8 is kept, because its row cannot be looked up.
     */
    private int deleteVanished(RecordedTable table, TableReader reader, Queries queries, Map<Key, StoredRecord> records)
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
        if (!vanished.isEmpty() && (relayTables.problem() != null || outbox.hasForeignWrites(table.name()))) {
            throw refusal(
                    table,
                    "the application has also written to another database or schema, and the record '"
                            + vanished.keySet().iterator().next()
                            + "' may belong to a row there. Record this table under a new name with blockdb.tables,"
                            + " or delete the records that have no row with blockdb-cli delete");
        }
        outbox.add(queries.connection(), Author.NONE, List.copyOf(vanished.values()));
        return vanished.size();
    }

    private static Map<String, Row> read(TableReader reader, Queries queries, Collection<List<String>> keys, Lock lock)
            throws SQLException {
        return reader.records(
                reader.read(queries, keys.stream().map(reader::selector).toList(), lock, Provenance.NONE));
    }
}
