package io.blockdb.records;

import io.blockdb.base.Author;
import io.blockdb.client.Key;
import io.blockdb.client.rows.JsonText;
import io.blockdb.client.rows.RowChange;
import io.blockdb.client.rows.RowOutbox;
import io.blockdb.client.rows.StoredRecord;
import io.blockdb.service.SourceRecords.RelayPeriod;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The {@link RowOutbox} implementation, which inserts rows of format 2 into the tables of an {@link Outbox}. */
record RowOutboxTables(OutboxTable source, Ledger ledger) implements RowOutbox {
    /**
     * The key that a recording gap lists for writes to tables that the relay cannot reach. No row has this key, because
     * record keys escape the percent sign.
     */
    private static final String FOREIGN_KEY = "%other tables";

    /** The number of a table's newest recording gaps that are searched for {@link #FOREIGN_KEY}. */
    private static final int GAPS_MAX = 1000;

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
    public Optional<Instant> lastCompared(String table) {
        return new Markers(ledger.backend())
                .lastComparison(table)
                .map(period -> Instant.EPOCH.plus(period.until(), ChronoUnit.MICROS));
    }

    /**
     * Describes each table's foreign writes as a mixed change of an absent record. Every relay that reads format 2
     * answers that with a recording gap and no other write.
     */
    @Override
    public void addForeignWrites(Collection<String> tables) {
        List<RowChange> changes = tables.stream()
                .map(table -> new RowChange(Key.of(table, FOREIGN_KEY), null, null, true, Version.ABSENT))
                .toList();
        transact("insert into blockdb_outbox", connection -> {
            insert(connection, new RowTransaction(Author.NONE, Instant.now(), changes, Map.of()));
            return true;
        });
    }

    @Override
    public boolean hasForeignWrites(String table) {
        long compared = new Markers(ledger.backend())
                .lastComparison(table)
                .map(RelayPeriod::from)
                .orElse(0L);
        String prefix = RelayPeriod.GAP_PREFIX + table + "/";
        return ledger.backend().last(Markers.key(prefix), GAPS_MAX).entrySet().stream()
                .filter(gap -> RelayPeriod.parse(gap.getKey().text().substring(prefix.length()))
                        .filter(period -> period.from() >= compared)
                        .isPresent())
                .map(gap -> JsonText.fields(gap.getValue().value()).get("keys"))
                .anyMatch(("[" + JsonText.quote(FOREIGN_KEY) + "]")::equals);
    }

    @Override
    public long sourceId(Connection connection) throws SQLException {
        return OutboxTable.sourceId(connection);
    }

    @Override
    public boolean tryLease(String name, String holder, Duration length) {
        return new Lease(ledger.backend(), name).tryTake(holder, length);
    }

    @Override
    public Author author() {
        return ledger.author();
    }

    @Override
    public void add(Connection connection, Author author, List<RowChange> changes, String reason) {
        if (!changes.isEmpty()) {
            new RowTransaction(author, Instant.now(), changes, Map.of())
                    .encode(reason)
                    .forEach(content -> OutboxTable.insert(connection, content));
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
        transaction.encode("").forEach(content -> OutboxTable.insert(connection, content));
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
