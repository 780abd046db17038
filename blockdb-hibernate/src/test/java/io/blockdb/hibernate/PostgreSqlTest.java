package io.blockdb.hibernate;

import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.zaxxer.hikari.HikariDataSource;
import io.blockdb.hibernate.Shop.Article;
import io.blockdb.hibernate.Shop.Invoice;
import io.blockdb.records.LedgerException;
import io.blockdb.testing.SourceServer;
import jakarta.persistence.CollectionTable;
import jakarta.persistence.Column;
import jakarta.persistence.ElementCollection;
import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import jakarta.persistence.JoinColumn;
import jakarta.persistence.Lob;
import jakarta.persistence.Table;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.hibernate.cfg.Configuration;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("gate")
class PostgreSqlTest extends DatabaseContract {
    private static SourceServer server;

    @BeforeAll
    static void start(@TempDir Path folder) throws Exception {
        server = SourceServer.start("PostgreSQL", folder);
    }

    @AfterAll
    static void stop() throws IOException {
        if (server != null) {
            server.close();
        }
    }

    @Override
    String url() {
        return server.url();
    }

    @Override
    String zonedTimestamp() {
        return "timestamptz";
    }

    @Override
    String setTimeZone(String offset) {
        return "SET TIME ZONE INTERVAL '" + offset + "' HOUR TO MINUTE";
    }

    @Override
    Triggers triggers() {
        return Triggers.POSTGRESQL;
    }

    @Override
    String otherDatabase(String name) throws SQLException {
        app.sql("CREATE DATABASE " + name);
        return url().replace("/postgres?", "/" + name + "?");
    }

    @Test
    void aSwitchOfTheTenantAfterAFlushRecordsNoRowOfTheOtherTenant() throws Exception {
        app.boot(Shop.ENTITIES).load();
        app.as("ann", entities -> entities.persist(new Article("a")));
        app.sql(
                "CREATE SCHEMA west; CREATE TABLE west.article AS SELECT * FROM article; UPDATE west.article SET price = 9");
        app.as("bob", entities -> {
            entities.find(Article.class, "a").price = 1;
            entities.flush();
            entities.createNativeQuery("SELECT set_config('search_path', 'west, public', true)")
                    .getSingleResult();
        });
        app.sql("DROP SCHEMA west CASCADE");
        List<String> changes = app.changes("article", "a");
        assertTrue(changes.stream().noneMatch(change -> change.contains("price=9")), changes::toString);
    }

    @Test
    void tenantsWithASearchPathShareNoRecordAndLoseNone() throws Throwable {
        List<Class<?>> entities = List.of(Article.class, Shop.Stock.class);
        app.boot(entities, choice -> choice.entities("Article", "Stock"), "create")
                .load();
        app.as("ann", session -> session.persist(new Article("a")));
        app.sql("CREATE SCHEMA south; CREATE TABLE south.article (LIKE public.article INCLUDING ALL)");
        app.recordFormerly("article", "south", "{\"code\":\"south\",\"price\":0}");
        app.routed(
                url() + "&currentSchema=south,public",
                () -> app.as("bea", session -> {
                    Article article = new Article("a");
                    article.price = 7;
                    session.persist(article);
                    Shop.Stock shared = new Shop.Stock();
                    shared.place = new Shop.Place("x", 1);
                    session.persist(shared);
                }));
        assertEquals(List.of("ann: code=a price=0"), app.changes("article", "a"));
        assertEquals(1, app.gaps("article").size());
        assertEquals(List.of("bea: bin=1 pieces=0 shelf=x"), app.changes("stock", "1/x"));
        assertEquals(List.of(), app.gaps("stock"));

        // After a restart, only the ledger knows of the other tenant.
        app.boot(entities, choice -> choice.entities("Article", "Stock"), "none")
                .load();
        String message =
                assertThrows(LedgerException.class, app.history::reconcile).getMessage();
        assertTrue(message.contains("the record 'south' may belong"), message);
        app.ledger.records("article", (byte[] bytes) -> bytes, bytes -> bytes).delete("south");
        app.history.reconcile();
        app.sql("DROP SCHEMA south CASCADE; DROP TABLE article, stock");
    }

    @Test
    void readsFromAReplicaAreNoProblemButItIsNotReconciled() throws Throwable {
        app.boot(Shop.ENTITIES).load();
        app.as("ann", entities -> entities.persist(new Article("a")));
        app.routed(url() + "&options=-c%20default_transaction_read_only=on", () -> {
            app.as("bob", entities -> assertEquals(0, entities.find(Article.class, "a").price));
            assertTrue(assertThrows(LedgerException.class, app.history::reconcile)
                    .getMessage()
                    .contains("replica"));
        });
        assertNull(app.history.status().problem());
        app.assertWhole("article");
    }

    @Test
    void aTableThatIsReplacedWhileTheApplicationRunsIsStillRecorded() throws Exception {
        app.boot(List.of(Article.class)).load();
        app.sql(
                "CREATE TABLE fresh (LIKE article INCLUDING ALL); DROP TABLE article; ALTER TABLE fresh RENAME TO article");
        app.as("ann", entities -> entities.persist(new Article("a")));
        assertEquals(List.of("ann: code=a price=0"), app.changes("article", "a"));
        assertNull(app.history.status().problem());
    }

    @Entity(name = "Contract")
    @Table(name = "contract")
    static class Contract {
        @Id
        long id;

        String title = "Draft";

        @Lob
        @Column(columnDefinition = "text")
        String body = "Pay 100";

        @Lob
        @Column(columnDefinition = "bigint")
        byte[] seal = {-1};

        /** Holds digits, but no large object. */
        @Column(columnDefinition = "text")
        String code;

        @ElementCollection
        @CollectionTable(name = "clause", joinColumns = @JoinColumn(name = "contract"))
        @Column(name = "words")
        Set<String> clauses = new HashSet<>();

        Contract() {}

        Contract(long id) {
            this.id = id;
        }
    }

    @Test
    void aLargeObjectInAnyColumnIsRecordedAsItsContent() throws Exception {
        app.boot(List.of(Contract.class)).load();
        String oid = app.sql("SELECT lo_from_bytea(0, 'other')").get(0).get(0);
        app.as("ann", entities -> entities.persist(new Contract(1)));
        app.as("bob", entities -> entities.find(Contract.class, 1L).code = oid);
        app.as("eve", entities -> entities.find(Contract.class, 1L).body = "Pay 9000");
        assertEquals(
                List.of("ann: body=Pay 100 id=1 seal=\\xff title=Draft", "bob: code=" + oid, "eve: body=Pay 9000"),
                app.changes("contract", "1"));
        app.assertWhole("contract");
        app.sql("INSERT INTO contract (id, body) VALUES (2, 'plain'), (3, '7'), (4, '9999999999')");
        app.history.reconcile();
        assertEquals(List.of(": body=plain id=2"), app.changes("contract", "2"));
        assertEquals(List.of(": body=7 id=3"), app.changes("contract", "3"));
        assertEquals(List.of(": body=9999999999 id=4"), app.changes("contract", "4"));
    }

    @Test
    void aWriterThatWaitedForALockSeesTheOtherOnesLargeObjects() throws Exception {
        app.boot(List.of(Contract.class)).load();
        app.as("ann", entities -> entities.persist(new Contract(1)));
        CompletableFuture<Void> edited = new CompletableFuture<>();
        app.as("bob", entities -> {
            entities.find(Contract.class, 1L).title = "Final";
            entities.flush();
            edited.completeAsync(
                    () -> {
                        app.as("cid", other -> other.find(Contract.class, 1L).title = "Signed");
                        return null;
                    },
                    task -> new Thread(task).start());
            await(
                    "cid waits",
                    () -> !app.sql("SELECT 1 FROM pg_locks WHERE NOT granted").isEmpty());
        });
        edited.join();
        assertEquals(
                List.of("bob: title=Final", "cid: title=Signed"),
                app.changes("contract", "1").subList(1, 3));
        app.assertWhole("contract");
    }

    @Test
    void recordsWithObjectNumbersAreConvertedWithoutBlameOrGap() throws Exception {
        app.boot(List.of(Contract.class)).load();
        for (String id : List.of("1", "2", "3")) {
            List<String> row = app.sql("INSERT INTO contract (id, title, body, seal) VALUES (" + id
                            + ", 'Draft', lo_from_bytea(0, 'Pay 100'), lo_from_bytea(0, 'ok')) RETURNING body, seal")
                    .get(0);
            app.recordFormerly(
                    "contract",
                    id,
                    "{\"body\":\"%s\",\"code\":null,\"id\":%s,\"seal\":%s,\"title\":\"Draft\"}"
                            .formatted(row.get(0), id, row.get(1)));
        }
        app.as("bob", entities -> entities.find(Contract.class, 1L).title = "Final");
        app.as("bob", entities -> entities.remove(entities.find(Contract.class, 3L)));
        app.assertWhole("contract");
        assertEquals(
                "bob (may include a migration): body=Pay 100 seal=ok title=Final",
                app.changes("contract", "1").get(1));
        assertEquals(": body=Pay 100 seal=ok", app.changes("contract", "2").get(1));
        assertEquals("bob: DELETED", app.changes("contract", "3").get(1));
    }

    @Test
    void anInnerTransactionChangesTheCollectionOfAnOwnerThatTheOuterOneHasWritten() throws Exception {
        app.boot(List.of(Contract.class)).load();
        app.as("ann", entities -> entities.persist(new Contract(1)));
        app.as("bob", entities -> {
            entities.find(Contract.class, 1L).title = "Final";
            entities.flush();
            meanwhile("cid", inner -> inner.find(Contract.class, 1L).clauses.addAll(List.of("a", "b")));
            meanwhile("dan", inner -> inner.find(Contract.class, 1L).clauses.remove("a"));
        });
        app.as("eve", entities -> {
            // A savepoint gives the inserted row the id of a subtransaction.
            entities.createNativeQuery("SAVEPOINT kept").executeUpdate();
            entities.find(Contract.class, 1L).clauses.add("c");
            entities.flush();
            meanwhile("fay", inner -> {
                inner.find(Contract.class, 1L).title = "Signed";
                inner.find(Contract.class, 1L).clauses.add("d");
            });
        });
        assertEquals(
                List.of("cid: contract=1 words=[a, b]", "dan: words=[b]", "fay: words=[b, d]", "eve: words=[b, c, d]"),
                app.changes("clause", "1"));
        app.assertWhole("contract", "clause");
    }

    @Test
    void anInsertInSqlBesideTheWriterOfACollectionIsNotBlamedOnIt() throws Exception {
        app.boot(Shop.ENTITIES).load();
        app.as("ann", entities -> entities.persist(new Invoice(1, "Acme")));
        app.as("bob", entities -> {
            entities.find(Invoice.class, 1L).notes.add("of bob");
            entities.flush();
            assertDoesNotThrow(() -> app.sql("INSERT INTO note (invoice, words) VALUES (1, 'of eve')"));
        });
        assertEquals(
                List.of("bob (" + Application.MARK + "): invoice=1 words=[of bob, of eve]"), app.changes("note", "1"));
        assertEquals(1, app.gaps("note").size());
    }

    @Test
    void aRowThatIsReplacedWhileAWriterWaitsIsNoGap() throws Exception {
        app.boot(Shop.ENTITIES).load();
        app.as("ann", entities -> entities.persist(new Article("a")));
        CompletableFuture<Void> edited = new CompletableFuture<>();
        app.as("bob", entities -> {
            entities.remove(entities.find(Article.class, "a"));
            entities.flush();
            entities.persist(new Article("a"));
            entities.flush();
            edited.completeAsync(
                    () -> {
                        app.as("cid", other -> other.find(Article.class, "a").price = 1);
                        return null;
                    },
                    task -> new Thread(task).start());
            await(
                    "cid waits",
                    () -> !app.sql("SELECT 1 FROM pg_locks WHERE NOT granted").isEmpty());
        });
        edited.join();
        assertEquals(List.of("ann: code=a price=0", "cid: price=1"), app.changes("article", "a"));
        app.assertWhole("article");
    }

    @Test
    void rowsThatAPolicyHidesAreNotRecordedAsDeleted() throws Exception {
        app.boot(Shop.ENTITIES).load();
        app.as("ann", entities -> entities.persist(new Article("a")));
        app.awaitRelay();
        app.sql("CREATE ROLE tenant; GRANT ALL ON ALL TABLES IN SCHEMA public TO tenant");
        app.sql("ALTER TABLE article ENABLE ROW LEVEL SECURITY");
        app.history.close();
        try (HikariDataSource ofTenant = new HikariDataSource()) {
            ofTenant.setJdbcUrl(url());
            ofTenant.setConnectionInitSql("SET ROLE tenant");
            Configuration configuration = app.configuration(Shop.ENTITIES, "none");
            try (EntityHistory history = EntityHistory.builder(ofTenant, app.ledger)
                    .entities("Article")
                    .build()) {
                configuration.getProperties().putAll(history.settings());
                configuration.buildSessionFactory().close();
                String message =
                        assertThrows(LedgerException.class, history::reconcile).getMessage();
                assertTrue(message.contains("rows of article") && message.contains("BYPASSRLS"), message);
            }
        }
        assertEquals(List.of("ann: code=a price=0"), app.changes("article", "a"));
    }
}
