package io.blockdb.hibernate;

import static io.blockdb.hibernate.Application.MARK;
import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.hibernate.EntityQueriesTest.Member;
import io.blockdb.hibernate.EntityQueriesTest.Team;
import io.blockdb.hibernate.Shop.Article;
import io.blockdb.hibernate.Shop.Invoice;
import io.blockdb.records.ChangeQuery;
import io.blockdb.records.LedgerException;
import io.blockdb.testing.Sample;
import io.blockdb.testing.Seed;
import jakarta.persistence.CollectionTable;
import jakarta.persistence.Column;
import jakarta.persistence.ElementCollection;
import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import jakarta.persistence.JoinColumn;
import jakarta.persistence.SecondaryTable;
import jakarta.persistence.Table;
import java.math.BigDecimal;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.hibernate.annotations.SoftDelete;
import org.hibernate.annotations.SoftDeleteType;
import org.hibernate.type.YesNoConverter;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What depends on a database's SQL and locks: concurrent writers, tenants and reconciliation. */
abstract class DatabaseContract extends SavepointContract {
    abstract Triggers triggers();

    /** Creates another, empty database, and returns its URL. */
    abstract String otherDatabase(String name) throws SQLException;

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theLedgerAgreesWithTriggers(boolean bulk) throws Exception {
        System.out.println("The seed is " + Seed.value());
        endAllDeadlocks();
        app.boot(Shop.ENTITIES).load();
        triggers().install(app);
        RandomWork work = new RandomWork(app, triggers(), bulk);
        work.run(Seed.random(), Sample.size("blockdb.hibernate.transactions", 100, 600));
        app.history.reconcile();
        new TrueHistory(app, work.bulkTimes()).check();
    }

    /** For a database that does not detect every deadlock. It is called before the first connection is opened. */
    void endAllDeadlocks() {}

    @Test
    void aWriterBlocksNoRowThatItDoesNotWrite() throws Exception {
        app.boot(Shop.ENTITIES).load();
        app.as("ann", entities -> {
            List.of("a", "b").forEach(code -> entities.persist(new Article(code)));
            List.of(1, 2, 3).forEach(id -> entities.persist(new Invoice(id, "Acme")));
        });
        app.as("bob", entities -> {
            Invoice first = entities.find(Invoice.class, 1L);
            first.articles.add(entities.find(Article.class, "a"));
            entities.find(Invoice.class, 2L).notes.add("first of 2");
            entities.flush();
            meanwhile("cid", other -> {
                other.find(Invoice.class, 3L).customer = "Acme Ltd";
                other.find(Invoice.class, 1L).articles.add(other.find(Article.class, "b"));
                other.find(Invoice.class, 3L).notes.add("first of 3");
            });
        });
        assertEquals(List.of("ann: customer=Acme id=3", "cid: customer=Acme Ltd"), app.changes("invoice", "3"));
        assertEquals(List.of("bob: invoice=2 words=[first of 2]"), app.changes("note", "2"));
        app.assertWhole("invoice", "sale", "note");
    }

    @Entity(name = "Customer")
    @Table(name = "customer")
    @SecondaryTable(name = "extra")
    static class Customer {
        @Id
        long id;

        String name = "Acme";

        @Column(table = "extra")
        String phone;
    }

    @Test
    void anAbsentSecondaryRowBlocksNoOtherEntity() throws Exception {
        app.boot(List.of(Customer.class)).load();
        for (long id : List.of(1L, 2L)) {
            Customer customer = new Customer();
            customer.id = id;
            app.as("ann", entities -> entities.persist(customer));
        }
        app.as("bob", entities -> {
            entities.find(Customer.class, 1L).name = "Acme Ltd";
            entities.flush();
            meanwhile("cid", other -> other.find(Customer.class, 2L).phone = "222");
            entities.find(Customer.class, 1L).phone = "111";
        });
        app.as("dan", entities -> entities.find(Customer.class, 1L).phone = null);
        assertEquals(List.of("bob: id=1 phone=111", "dan: DELETED"), app.changes("extra", "1"));
        assertEquals(List.of("cid: id=2 phone=222"), app.changes("extra", "2"));
        app.assertWhole("customer", "extra");
    }

    @Test
    void aStaleWriterIsNotBlamedForTheOtherOnesColumnsAndRows() throws Exception {
        app.boot(Shop.ENTITIES).load();
        app.as("ann", entities -> entities.persist(new Invoice(1, "Acme")));
        app.as("bob", entities -> {
            Invoice stale = entities.find(Invoice.class, 1L);
            stale.notes.add("of bob");
            meanwhile("cid", other -> {
                other.find(Invoice.class, 1L).amount = BigDecimal.TEN;
                other.find(Invoice.class, 1L).notes.add("of cid");
            });
            stale.customer = "Acme Ltd";
        });
        assertEquals(
                List.of("ann: customer=Acme id=1", "cid: amount=10.00", "bob: customer=Acme Ltd"),
                app.changes("invoice", "1"));
        assertEquals(List.of("cid: invoice=1 words=[of cid]", "bob: words=[of bob, of cid]"), app.changes("note", "1"));
        app.assertWhole("invoice", "note");
    }

    @Test
    void anotherTenantCommitsWithAGapAndWithoutRecords() throws Throwable {
        app.boot(Shop.ENTITIES).load();
        app.as("ann", entities -> entities.persist(new Invoice(1, "of the north")));
        String south = otherDatabase("south");
        app.routed(south, () -> {
            app.configuration(Shop.ENTITIES, "create").buildSessionFactory().close();
            String message =
                    assertThrows(LedgerException.class, app.history::reconcile).getMessage();
            assertTrue(message.contains("without a tenant"), message);
            assertNull(app.history.status().problem());
            app.as("bea", entities -> entities.persist(new Invoice(1, "of the south")));
            app.as("bea", entities -> entities.find(Invoice.class, 1L).notes.add("paid"));
            assertEquals(List.of(List.of("paid")), app.sql("SELECT words FROM note"));
        });
        app.as("bob", entities -> entities.find(Invoice.class, 1L).amount = BigDecimal.ONE);
        assertEquals(List.of("ann: customer=of the north id=1", "bob: amount=1.00"), app.changes("invoice", "1"));
        assertEquals(List.of(), app.changes("note", "1"));
        assertEquals(
                List.of(1, 1, 0),
                List.of(
                        app.gaps("invoice").size(),
                        app.gaps("note").size(),
                        app.gaps("line").size()));
        assertTrue(String.valueOf(app.history.status().problem()).contains("[invoice] in another database"));
        assertEquals(
                LedgerException.Reason.REFUSED,
                assertThrows(LedgerException.class, app.history::reconcile).reason());
    }

    @Entity(name = "Post")
    @Table(name = "post")
    @SoftDelete
    static class Post {
        @Id
        long id;

        @ElementCollection
        @CollectionTable(name = "topic", joinColumns = @JoinColumn(name = "post"))
        @Column(name = "name")
        Set<String> topics = new HashSet<>();

        @ElementCollection
        @CollectionTable(name = "reader", joinColumns = @JoinColumn(name = "post"))
        @Column(name = "name", nullable = false)
        @SoftDelete(strategy = SoftDeleteType.ACTIVE, converter = YesNoConverter.class)
        Set<String> readers = new HashSet<>();
    }

    @Test
    void theSoftDeletedRowsOfACollectionAreRecordedAsDeleted() throws Exception {
        app.boot(List.of(Post.class)).load();
        app.as("ann", entities -> {
            Post post = new Post();
            post.topics.addAll(List.of("a", "b"));
            post.readers.addAll(List.of("x", "y"));
            entities.persist(post);
        });
        app.as("bob", entities -> {
            entities.find(Post.class, 0L).topics.remove("a");
            entities.find(Post.class, 0L).readers.remove("x");
        });
        app.as("cid", entities -> entities.find(Post.class, 0L).topics.add("c"));
        // When Hibernate 7.4 removes an owner, it expects exactly one row in each collection with soft deletes.
        app.as("ann", entities -> {
            Post post = new Post();
            post.id = 1;
            post.topics.add("a");
            post.readers.add("x");
            entities.persist(post);
        });
        app.as("dan", entities -> entities.remove(entities.find(Post.class, 1L)));
        assertEquals(List.of("ann: deleted=false id=1", "dan: deleted=true"), app.changes("post", "1"));
        assertEquals(List.of("ann: name=[a] post=1", "dan: DELETED"), app.changes("topic", "1"));
        assertEquals(
                List.of("ann: name=[a, b] post=0", "bob: name=[b]", "cid: name=[b, c]"), app.changes("topic", "0"));
        assertEquals(List.of("ann: name=x post=0", "bob: DELETED"), app.changes("reader", "0/x"));
        app.assertWhole("post", "topic", "reader");
    }

    @Test
    void anEntitysQueriesMatchItsCollectionsByAUuidAndByAString() {
        app.boot(List.of(Member.class, Team.class)).load();
        Member member = new Member();
        app.as("ann", entities -> {
            Team team = new Team();
            team.name = "a/b 100%";
            entities.persist(team);
            member.teams.add(team);
            entities.persist(member);
            entities.persist(new Member());
        });
        app.awaitRelay();
        Instant joined = app.history
                .changes(Member.class, member.id)
                .changes()
                .get(0)
                .version()
                .time();
        app.as("bob", entities -> entities.find(Member.class, member.id).teams.clear());
        app.awaitRelay();

        ChangeQuery ofBob = ChangeQuery.all().by("bob");
        var removal = app.history.records("membership").changes(ofBob).changes();
        assertEquals(1, removal.size());
        assertEquals(
                removal, app.history.changes(Member.class, member.id, ofBob).changes());
        assertEquals(removal, app.history.changes(Team.class, "a/b 100%", ofBob).changes());
        assertEquals(2, app.history.at(Member.class, member.id, joined).rows().size());
        assertEquals(
                1, app.history.at(Member.class, member.id, Instant.MAX).rows().size());
    }

    @Test
    void aScheduledReconciliationFindsABulkDelete() throws Exception {
        app.boot(
                        Shop.ENTITIES,
                        choice -> choice.entities("Article").reconcileEvery(Duration.ofSeconds(1)),
                        "create-drop")
                .load();
        Instant loaded = app.history.status().reconciled();
        app.as("ann", entities -> entities.persist(new Article("a")));
        app.as("bob", entities -> entities.createQuery("delete from Article").executeUpdate());
        await(() -> app.changes("article", "a"), List.of("ann: code=a price=0", ": DELETED")::equals);
        await(app.history::status, status -> status.reconciled().isAfter(loaded) && status.problem() == null);
    }

    @Test
    void reconciliationWaitsForALockedRowWithoutHoldingOthers() throws Exception {
        app.boot(Shop.ENTITIES).load();
        app.as("ann", entities -> List.of(1, 2).forEach(id -> entities.persist(new Invoice(id, "Acme"))));
        app.sql("UPDATE invoice SET amount = 5");
        CompletableFuture<Void> reconciled = new CompletableFuture<>();
        app.as("bob", entities -> {
            entities.find(Invoice.class, 2L).customer = "second";
            entities.flush();
            reconciled.completeAsync(
                    () -> {
                        app.history.reconcile();
                        return null;
                    },
                    task -> new Thread(task).start());
            await(() -> app.history.records("invoice").history("1").versions(), versions -> versions.size() == 2);
            entities.find(Invoice.class, 1L).customer = "first";
            entities.flush();
            assertFalse(reconciled.isDone());
        });
        reconciled.join();
        assertEquals(
                List.of("ann: customer=Acme id=1", ": amount=5.00", "bob (" + MARK + "): customer=first"),
                app.changes("invoice", "1"));
        assertEquals(
                List.of("ann: customer=Acme id=2", "bob (" + MARK + "): amount=5.00 customer=second"),
                app.changes("invoice", "2"));
    }
}
