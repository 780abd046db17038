package io.blockdb.hibernate;

import static io.blockdb.hibernate.Application.MARK;
import static io.blockdb.testing.Await.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.client.rows.RowOutbox;
import io.blockdb.hibernate.Shop.Article;
import io.blockdb.hibernate.Shop.Invoice;
import io.blockdb.records.LedgerException;
import io.blockdb.records.Outbox;
import io.blockdb.records.Records;
import io.blockdb.records.Relay;
import io.blockdb.records.Writes;
import io.blockdb.service.Recording;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The library with plain Hibernate on H2. */
@Tag("gate")
class EntityHistoryTest {
    private Application app;

    @BeforeEach
    void open(@TempDir Path temp) throws IOException {
        app = new Application(Application.h2(), temp);
    }

    @AfterEach
    void close() {
        app.close();
    }

    @Test
    @Tag("smoke")
    void theHistoryHasTheRowAndNotTheObject() throws Exception {
        app.boot(Shop.ENTITIES).load();
        app.as("ann", entities -> {
            Invoice invoice = new Invoice(1, "Acme");
            invoice.amount = new BigDecimal("23.7881");
            invoice.creator = "ann";
            invoice.password = "swordfish";
            entities.persist(invoice);
        });
        app.as("bob", entities -> {
            Invoice detached = new Invoice(1, "Acme Ltd");
            detached.amount = new BigDecimal("23.79");
            entities.merge(detached);
        });
        app.as(
                "eve",
                entities ->
                        entities.createQuery("update Invoice set amount = 9000").executeUpdate());
        assertEquals(List.of(), app.gaps("invoice"));
        app.as("cid", entities -> entities.find(Invoice.class, 1L).customer = "Acme Inc");
        app.as("dan", entities -> entities.remove(entities.getReference(Invoice.class, 1L)));
        assertEquals(
                List.of(
                        "ann: amount=23.79 creator=ann customer=Acme id=1",
                        "bob: customer=Acme Ltd",
                        "cid (" + MARK + "): amount=9000.00 customer=Acme Inc",
                        "dan: DELETED"),
                app.changes("invoice", "1"));
        assertEquals(Recording.Kind.GAP, app.gaps("invoice").get(0).kind());
        assertEquals(List.of(), app.gaps("note"));
    }

    @Test
    void theFirstStartLoadsTheRowsAndLaterOnesDoNot() throws Exception {
        app.boot(Shop.ENTITIES, choice -> choice.entities("Invoice"), "create");
        app.sql("INSERT INTO invoice (id, customer) SELECT x, 'Acme' FROM SYSTEM_RANGE(1, 2500)");
        app.sql("INSERT INTO note (invoice, words) SELECT 1 + x / 2, 'n' FROM SYSTEM_RANGE(0, 899)");
        app.as("ann", entities -> entities.find(Invoice.class, 1L).customer = "early");
        app.load();
        assertEquals(List.of("ann (" + MARK + "): customer=early id=1"), app.changes("invoice", "1"));
        assertEquals(List.of(": customer=Acme id=2500"), app.changes("invoice", "2500"));
        assertEquals(List.of(": invoice=450 words=[n, n]"), app.changes("note", "450"));
        app.assertWhole("invoice", "note");

        app.sql("DELETE FROM invoice WHERE id > 2000");
        app.boot(Shop.ENTITIES, choice -> choice.entities("Invoice"), "none").load();
        assertEquals(1, app.versions("invoice", "2500").size());
        app.history.reconcile();
        assertEquals(List.of(": customer=Acme id=2500", ": DELETED"), app.changes("invoice", "2500"));
        assertEquals(1, app.gaps("invoice").size());
    }

    @Test
    void anErasedRowStaysWithheld() throws Exception {
        app.boot(Shop.ENTITIES).load();
        app.as("ann", entities -> entities.persist(new Invoice(1, "Jane Doe")));
        long sequence = app.versions("invoice", "1").get(0).sequence();
        app.db.awaitErased(app.db.erase(TableName.of("invoice"), "1".getBytes(UTF_8), sequence, "asked", ""));
        app.assertWhole("invoice");
        for (BigDecimal amount : List.of(BigDecimal.ONE, BigDecimal.TEN)) {
            app.as("bob", entities -> entities.find(Invoice.class, 1L).amount = amount);
        }
        assertEquals(Recording.Kind.GAP, app.gaps("invoice").get(0).kind());
        app.history.reconcile();
        app.as("cid", entities -> entities.remove(entities.find(Invoice.class, 1L)));
        assertEquals(List.of("ann: ERASED", "cid: DELETED"), app.changes("invoice", "1"));
        app.assertWhole("note");
    }

    @Test
    void aTableThatErasesByAgeGetsNoRows() throws Exception {
        app.ledger.createTable("invoice");
        app.db.retention().eraseAfter(TableName.of("invoice"), Duration.ofDays(30), "");
        app.boot(Shop.ENTITIES).history.start();
        app.as("ann", entities -> entities.persist(new Invoice(1, "Acme")));
        await(app.history::status, status -> String.valueOf(status.problem()).endsWith("--erase-after off"));
        assertThrows(LedgerException.class, app.history::reconcile);
        assertFalse(app.history.records("invoice").latest("1").isPresent());
    }

    @Test
    void aCommitOfTenThousandEntitiesSucceeds() throws Exception {
        app.boot(Shop.ENTITIES).load();
        app.as("ann", entities -> IntStream.range(0, 10_000).forEach(i -> entities.persist(new Article("a" + i))));
        app.as(
                "bob",
                entities -> entities.createQuery("from Article", Article.class)
                        .getResultList()
                        .forEach(article -> article.price = 1));
        assertEquals(List.of("ann: code=a9999 price=0", "bob: price=1"), app.changes("article", "a9999"));
        app.assertWhole("article");
    }

    @Test
    void theAuthorIsWhoeverFlushesAChange() {
        app.boot(Shop.ENTITIES).load();
        app.as("ann", entities -> {
            entities.persist(new Invoice(1, "Acme"));
            entities.flush();
            Application.USER.remove();
        });
        app.as("bob", entities -> {
            entities.find(Invoice.class, 1L).customer = "second";
            entities.flush();
            Application.USER.set("cid");
            entities.find(Invoice.class, 1L).customer = "third";
        });
        assertEquals(List.of("ann: customer=Acme id=1", "several users: customer=third"), app.changes("invoice", "1"));
    }

    @Test
    void aSessionForgetsItsEarlierTransactions() throws Exception {
        app.boot(Shop.ENTITIES).load();
        app.as("ann", entities -> {
            entities.persist(new Invoice(1, "undone"));
            entities.flush();
            entities.getTransaction().rollback();
            for (String user : List.of("bob", "cid")) {
                Application.USER.set(user);
                entities.getTransaction().begin();
                entities.merge(new Invoice(1, "of " + user));
                entities.getTransaction().commit();
            }
            entities.getTransaction().begin();
        });
        assertEquals(List.of("bob: customer=of bob id=1", "cid: customer=of cid"), app.changes("invoice", "1"));
    }

    /** The events of Hibernate 6 do not name such a session. */
    @Test
    void aStatelessSessionIsRecordedOrElseAGap() throws Exception {
        app.boot(Shop.ENTITIES).load();
        Application.USER.set("ann");
        try (var session = app.factory.openStatelessSession()) {
            session.beginTransaction();
            session.insert(new Article("a"));
            session.upsert(new Article("b"));
            session.getTransaction().commit();
        }
        app.history.reconcile();
        boolean seen = !org.hibernate.Version.getVersionString().startsWith("6.");
        for (String code : List.of("a", "b")) {
            assertEquals(List.of((seen ? "ann" : "") + ": code=" + code + " price=0"), app.changes("article", code));
        }
        assertEquals(seen, app.gaps("article").isEmpty());
    }

    @Test
    void withoutTheOutboxNothingCommits() throws Exception {
        app.boot(Shop.ENTITIES);
        app.sql("DROP TABLE blockdb_outbox");
        assertThrows(RuntimeException.class, () -> app.as("ann", entities -> entities.persist(new Invoice(1, "Acme"))));
        assertEquals(List.of(), app.sql("SELECT id FROM invoice"));
    }

    /** The steps of docs/develop/spring.md. The class wrote its chosen fields with {@link Outbox#add}. */
    @Test
    void theHistoryOfTheCopiedClassGoesOn() throws Exception {
        app.configuration(Shop.ENTITIES, "create").buildSessionFactory().close();
        app.sql("INSERT INTO invoice (id, customer, amount) VALUES (1, 'Acme', 100)");
        app.ledger.createTable("invoices");
        Records<String> old =
                app.ledger.records("invoices", text -> text.getBytes(UTF_8), bytes -> new String(bytes, UTF_8));
        Outbox outbox = Outbox.of(app.source, app.ledger.withUser(() -> "ann"));
        outbox.createTables();
        try (Connection connection = app.source.getConnection()) {
            connection.setAutoCommit(false);
            outbox.add(connection, new Writes().put(old, "1", "{\"customer\":\"Acme\",\"amount\":120}"));
            connection.commit();
            try (Relay relay = outbox.startRelay()) {
                await(relay::status, status -> status.relayed() == 1);
            }
            // This one is still waiting at the switch.
            outbox.add(connection, new Writes().put(old, "1", "{\"customer\":\"Acme\",\"amount\":100}"));
            connection.commit();
        }

        app.boot(Shop.ENTITIES, choice -> choice.entities("Invoice").table("invoice", "invoices"), "none")
                .load();
        app.as("bob", entities -> entities.find(Invoice.class, 1L).customer = "Acme Ltd");
        assertEquals(
                List.of(
                        "ann: customer=Acme amount=120",
                        "ann: amount=100",
                        ": amount=100.00 id=1",
                        "bob: customer=Acme Ltd"),
                app.changes("invoices", "1"));
        app.assertWhole("invoices");
    }

    /** The lease stands for an instance that is reconciling, and then for one that has crashed while it did. */
    @Test
    void aScheduledReconciliationWaitsForAnotherInstancesLease() throws Exception {
        List<Class<?>> entities = List.of(Article.class);
        app.boot(entities, choice -> choice.entities("Article"), "create").load();
        app.as("ann", session -> session.persist(new Article("a")));
        app.sql("DELETE FROM article");
        Instant loaded = app.history.status().reconciled();
        RowOutbox other = Outbox.of(app.source, app.ledger).rows();
        assertTrue(other.tryLease("article", "other", Duration.ofHours(1)));
        AtomicInteger connections = new AtomicInteger();
        app.boot(entities, choice -> choice.entities("Article").reconcileEvery(Duration.ofSeconds(1)), "none")
                .load();
        app.onConnect = connection -> {
            if (Thread.currentThread().getName().equals("blockdb-reconciliation")) {
                connections.incrementAndGet();
            }
            return connection;
        };
        // Each attempt checks one connection before it asks for the lease.
        await(connections::get, attempts -> attempts >= 2);
        assertEquals(List.of("ann: code=a price=0"), app.changes("article", "a"));
        assertEquals(loaded, app.history.status().reconciled());

        assertTrue(other.tryLease("article", "other", Duration.ZERO));
        await(app.history::status, status -> status.reconciled().isAfter(loaded));
        assertEquals(List.of("ann: code=a price=0", ": DELETED"), app.changes("article", "a"));
        assertFalse(other.tryLease("article", "other", Duration.ofHours(1)));
    }

    @Test
    void aScheduledReconciliationThatFailsIsAProblemUntilOneSucceeds() throws Exception {
        app.boot(
                        List.of(Article.class),
                        choice -> choice.entities("Article").reconcileEvery(Duration.ofSeconds(1)),
                        "create")
                .load();
        app.sql("ALTER TABLE article RENAME TO away");
        await(app.history::status, status -> String.valueOf(status.problem()).startsWith("the scheduled"));
        Instant last = app.history.status().reconciled();
        app.sql("ALTER TABLE away RENAME TO article");
        await(
                app.history::status,
                status -> status.problem() == null && status.reconciled().isAfter(last));
    }

    @Test
    void sqlOfTheSameTransactionAfterAFlushIsItsUsersChange() throws Exception {
        app.boot(Shop.ENTITIES).load();
        app.as("ann", entities -> entities.persist(new Invoice(1, "Acme")));
        app.as("bob", entities -> {
            entities.find(Invoice.class, 1L).customer = "Acme Ltd";
            entities.createQuery("update Invoice set amount = 5").executeUpdate();
        });
        assertEquals(
                "bob: amount=5.00 customer=Acme Ltd",
                app.changes("invoice", "1").get(1));
        app.assertWhole("invoice");
    }

    @Test
    void aWrongCallSaysWhatIsMissing() {
        EntityHistory unused = EntityHistory.builder(app.source, app.ledger)
                .entities("Invoice")
                .build();
        assertTrue(assertThrows(IllegalStateException.class, unused::start)
                .getMessage()
                .contains("settings"));
        app.boot(Shop.ENTITIES);
        assertTrue(assertThrows(IllegalArgumentException.class, () -> app.history.records("invoices"))
                .getMessage()
                .contains("invoice, "));
        app.history.close();
        assertThrows(IllegalStateException.class, app.history::reconcile);
    }
}
