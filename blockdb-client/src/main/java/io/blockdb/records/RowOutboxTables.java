package io.blockdb.records;

import io.blockdb.base.Author;
import io.blockdb.client.Key;
import io.blockdb.client.rows.RowChange;
import io.blockdb.client.rows.RowOutbox;
import io.blockdb.client.rows.StoredRecord;
import java.sql.Connection;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The {@link RowOutbox} implementation, which inserts rows of format 2 into the tables of an {@link Outbox}. */
record RowOutboxTables(OutboxTable source, Ledger ledger) implements RowOutbox {
    @Override
    public void createSourceTables() {
        source.createIfMissing();
    }

    @Override
    public void createLedgerTables(List<String> tables) {
        ledger.backend().createIfMissing(Markers.TABLE);
        for (String table : tables) {
            if (ledger.backend().table(table).isEmpty()) {
                ledger.createTable(table);
            }
            ledger.backend().requireTableForRows(table);
        }
    }

    @Override
    public boolean wasCompared(String table) {
        return new Markers(ledger.backend()).lastComparison(table).isPresent();
    }

    @Override
    public Author author() {
        return ledger.author();
    }

    @Override
    public void add(Connection connection, Author author, List<RowChange> changes) {
        if (!changes.isEmpty()) {
            insert(connection, new RowTransaction(author, Instant.now(), changes, Map.of()));
        }
    }

    @Override
    public void addComparison(List<String> tables, Instant since) {
        Map<String, Instant> compared = tables.stream().collect(Collectors.toMap(table -> table, table -> since));
        transact("insert into blockdb_outbox", connection -> {
            insert(connection, new RowTransaction(Author.NONE, Instant.now(), List.of(), compared));
            return true;
        });
    }

    private static void insert(Connection connection, RowTransaction transaction) {
        transaction.encode().forEach(content -> OutboxTable.insert(connection, content));
    }

    @Override
    public <T> T transact(String what, Work<T> work) {
        return source.transact(what, work);
    }

    @Override
    public void awaitRelayed(Runnable pause) {
        long newest = source.newestUpTo(Long.MAX_VALUE);
        while (source.newestUpTo(newest) != 0) {
            pause.run();
        }
    }

    @Override
    public Map<Key, StoredRecord> find(List<Key> keys) {
        return ledger.backend().findAll(keys);
    }

    @Override
    public Map<Key, StoredRecord> next(String table, @Nullable Key after, int limit) {
        return ledger.backend().next(table, after, limit);
    }
}
