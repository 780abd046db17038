package io.blockdb.records;

import static io.blockdb.records.ChangesContract.insert;
import static io.blockdb.records.RecordsContract.fails;
import static io.blockdb.records.TestDatabase.texts;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.access.Grant;
import io.blockdb.access.Role;
import io.blockdb.base.Author;
import io.blockdb.base.TableName;
import io.blockdb.client.BlockDbClient;
import io.blockdb.client.rows.RowOutbox;
import io.blockdb.db.Options;
import io.blockdb.records.LedgerException.Reason;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The contract of queries in each kind of database, and their permissions. */
@Tag("gate")
class ChangesTest {
    @Nested
    class Embedded extends ChangesContract {
        @Override
        TestDatabase open(Path directory) throws IOException {
            return TestDatabase.embedded(directory, Options.defaults());
        }
    }

    @Nested
    class Served extends ChangesContract {
        @Override
        TestDatabase open(Path directory) throws IOException {
            return TestDatabase.served(directory, false, Map.of());
        }
    }

    @Nested
    class Sharded extends ChangesContract {
        @Override
        TestDatabase open(Path directory) throws IOException {
            return TestDatabase.sharded(directory, false);
        }
    }

    @Nested
    class ShardedAndVerified extends ChangesContract {
        @Override
        TestDatabase open(Path directory) throws IOException {
            return TestDatabase.sharded(directory, true);
        }
    }

    private static String token(TestDatabase database, String name, Stream<Grant> grants) throws IOException {
        var principals = database.db().principals();
        String id = principals.add(name, grants.toList(), "").id();
        return principals.createToken(id, "", 0, "").text().reveal();
    }

    private static Stream<Grant> grants(Role role, String... tables) {
        return Stream.of(tables).map(table -> Grant.of(role, TableName.of(table)));
    }

    private static Ledger connect(TestDatabase database, String token) {
        return Ledger.of(
                BlockDbClient.builder("http://127.0.0.1:" + database.server().port())
                        .token(token)
                        .build());
    }

    private static SourceCommit commitOf(Ledger ledger, String key) {
        return texts(ledger, "bills")
                .changes(key, ChangeQuery.all())
                .changes()
                .get(0)
                .commit();
    }

    @Test
    void aCallerSeesTheCommitsAndReasonsThatItMayRead(@TempDir Path temp) throws Exception {
        String[] all = {"bills", "blockdb_outbox", "blockdb_reasons"};
        JdbcDataSource source = new JdbcDataSource();
        source.setURL("jdbc:h2:mem:" + UUID.randomUUID());
        try (Connection connection = source.getConnection()) {
            connection.setAutoCommit(false);
            List<String> tokens;
            try (TestDatabase database = TestDatabase.embedded(temp, Options.defaults())) {
                RowOutbox outbox = Outbox.of(source, database.ledger()).rows();
                outbox.createSourceTables();
                outbox.createLedgerTables(List.of("bills", "hidden"));
                outbox.add(connection, Author.NONE, List.of(insert("bills", "1", "{}"), Reasons.insert("T-17")));
                outbox.add(connection, Author.NONE, List.of(insert("bills", "2", "{}")));
                connection.commit();
                tokens = List.of(
                        token(database, "root", Stream.of(Grant.of(Role.ADMIN))),
                        token(database, "shop", Stream.concat(grants(Role.READER, all), grants(Role.WRITER, all))),
                        token(database, "clerk", grants(Role.READER, "bills", "blockdb_outbox")),
                        token(database, "guest", grants(Role.READER, "bills")));
            }
            try (TestDatabase database = TestDatabase.served(temp, false, Map.of("auth.enabled", "true"));
                    Ledger root = connect(database, tokens.get(0));
                    Ledger shop = connect(database, tokens.get(1));
                    Ledger clerk = connect(database, tokens.get(2));
                    Ledger guest = connect(database, tokens.get(3))) {
                String waiting = fails(Reason.REFUSED, () -> ChangesContract.move(source, shop))
                        .getMessage();
                assertTrue(waiting.contains("table create blockdb_reasons --policy versioned --erasable"), waiting);
                root.createTable("blockdb_reasons");
                ChangesContract.move(source, shop);

                SourceCommit commit = commitOf(shop, "1");
                assertEquals("T-17", commit.reason());
                assertEquals(new SourceCommit(commit.id(), commit.time(), null), commitOf(clerk, "1"));
                assertEquals("", commitOf(clerk, "2").reason());
                assertNull(commitOf(guest, "1"));
                assertEquals(
                        texts(root, "bills").at("1", Instant.MAX),
                        texts(guest, "bills").at("1", Instant.MAX));
                assertEquals(
                        2,
                        texts(guest, "bills")
                                .changes(ChangeQuery.all())
                                .changes()
                                .size());
                Records<String> hidden = texts(guest, "hidden");
                fails(Reason.REFUSED, () -> hidden.changes(ChangeQuery.all()));
                fails(Reason.REFUSED, () -> hidden.changes("1", ChangeQuery.all()));
                fails(Reason.REFUSED, () -> hidden.at("1", Instant.now()));
            }
        }
    }
}
