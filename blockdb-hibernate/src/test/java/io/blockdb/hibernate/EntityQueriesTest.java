package io.blockdb.hibernate;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.hibernate.Shop.Article;
import io.blockdb.hibernate.Shop.CardPayment;
import io.blockdb.hibernate.Shop.Invoice;
import io.blockdb.hibernate.Shop.Line;
import io.blockdb.hibernate.Shop.Payment;
import io.blockdb.records.ChangePage;
import io.blockdb.records.ChangeQuery;
import jakarta.persistence.CollectionTable;
import jakarta.persistence.Column;
import jakarta.persistence.ElementCollection;
import jakarta.persistence.Embeddable;
import jakarta.persistence.EmbeddedId;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.Id;
import jakarta.persistence.JoinTable;
import jakarta.persistence.ManyToMany;
import jakarta.persistence.ManyToOne;
import jakarta.persistence.OneToMany;
import jakarta.persistence.OrderColumn;
import jakarta.persistence.Table;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** Which records make up an entity's history, for each kind of mapping and id, and what its reasons are. */
@Tag("gate")
class EntityQueriesTest {
    private static final List<Class<?>> TEAMS = List.of(Member.class, Team.class, Shelf.class);

    private Application app;

    @Entity(name = "Member")
    @Table(name = "person")
    static class Member {
        @Id
        UUID id = UUID.randomUUID();

        @ManyToMany
        @JoinTable(name = "membership")
        Set<Team> teams = new HashSet<>();

        @ManyToOne
        Member boss;

        @OneToMany(mappedBy = "boss")
        Set<Member> staff = new HashSet<>();
    }

    @Entity(name = "Team")
    @Table(name = "team")
    static class Team {
        @Id
        String name;

        @ManyToMany(mappedBy = "teams")
        Set<Member> members = new HashSet<>();
    }

    @Embeddable
    record Spot(String room, int bay) {}

    @Entity(name = "Shelf")
    @Table(name = "shelf")
    static class Shelf {
        @EmbeddedId
        Spot spot;

        @ElementCollection
        @CollectionTable(name = "book")
        @OrderColumn(name = "place")
        @Column(name = "title")
        List<String> books = new ArrayList<>();
    }

    @BeforeEach
    void open(@TempDir Path temp) throws IOException {
        app = new Application(Application.h2(), temp);
    }

    @AfterEach
    void close() {
        app.close();
    }

    private ChangePage<?> page(Class<?> type, Object id, ChangeQuery query) {
        app.awaitRelay();
        return app.history.changes(type, id, query);
    }

    /** Returns the user, the table and the state of each change, sorted. */
    private List<String> changes(Class<?> type, Object id) {
        return page(type, id, ChangeQuery.all()).changes().stream()
                .map(change -> change.version().user() + " " + change.table() + " "
                        + change.version().state())
                .sorted()
                .toList();
    }

    private List<String> tablesNow(Class<?> type, Object id) {
        app.awaitRelay();
        return app.history.at(type, id, Instant.MAX).rows().stream()
                .map(row -> row.table())
                .toList();
    }

    @Test
    void anEntityHasTheRowsOfEachKindOfCollection() {
        app.boot(Shop.ENTITIES).load();
        app.as("ann", entities -> {
            Article article = new Article("1");
            entities.persist(article);
            for (long id : List.of(1L, 11L)) {
                Invoice invoice = new Invoice(id, "Acme");
                invoice.notes.add("paid");
                invoice.steps.addAll(List.of("sent"));
                invoice.fees.put("1", 5);
                invoice.articles.add(article);
                invoice.lines.add(new Line());
                entities.persist(invoice);
            }
        });
        assertEquals(List.of("invoice", "note", "sale", "fee", "line", "step"), tablesNow(Invoice.class, 1L));
        app.as("bob", entities -> {
            Invoice invoice = entities.find(Invoice.class, 1L);
            invoice.articles.clear();
            invoice.lines.clear();
            entities.find(Invoice.class, 11L).fees.clear();
        });
        List<String> expected = List.of(
                "ann fee PRESENT",
                "ann invoice PRESENT",
                "ann line PRESENT",
                "ann note PRESENT",
                "ann sale PRESENT",
                "ann step PRESENT",
                "bob line PRESENT",
                "bob sale DELETED");
        for (Object id : List.of(1L, 1, "1")) {
            assertEquals(expected, changes(Invoice.class, id));
        }
        assertEquals(List.of("invoice", "note", "fee", "step"), tablesNow(Invoice.class, 1L));
        assertEquals(
                2, page(Invoice.class, 1, ChangeQuery.all().by("bob")).changes().size());
        ChangePage<?> moved = page(Invoice.class, 1, ChangeQuery.all().field("article"));
        assertEquals(1, moved.changes().size());
        assertTrue(moved.warnings().stream().noneMatch(warning -> warning.contains("article")), moved::toString);
    }

    @Test
    void aClassIncludesTheTablesOfItsHierarchy() {
        app.boot(Shop.ENTITIES).load();
        app.as("ann", entities -> entities.persist(new CardPayment()));
        assertEquals(List.of("payment", "card"), tablesNow(Payment.class, 0));
        assertEquals(changes(Payment.class, 0), changes(CardPayment.class, 0));
    }

    @Test
    void bothSidesOfAnAssociationHaveItsChanges() {
        app.boot(TEAMS).load();
        String name = "a/\"b\" 100%";
        Member member = new Member();
        app.as("ann", entities -> {
            Team team = new Team();
            team.name = name;
            entities.persist(team);
            member.teams.add(team);
            member.boss = member;
            entities.persist(member);
        });
        assertEquals(List.of("person", "membership"), tablesNow(Member.class, member.id));
        app.as("bob", entities -> entities.find(Member.class, member.id).teams.clear());
        assertEquals(
                List.of("ann membership PRESENT", "ann person PRESENT", "bob membership DELETED"),
                changes(Member.class, member.id));
        assertEquals(
                List.of("ann membership PRESENT", "ann team PRESENT", "bob membership DELETED"),
                changes(Team.class, name));
    }

    @Test
    void aCompositeIdSelectsByAllItsColumns() {
        app.boot(TEAMS).load();
        for (Spot spot : List.of(new Spot("1", 2), new Spot("2", 1), new Spot("1", 1), new Spot("a/b", 2))) {
            app.as(spot.room().length() + "-" + spot.bay(), entities -> {
                Shelf shelf = new Shelf();
                shelf.spot = spot;
                shelf.books.add(spot.toString());
                entities.persist(shelf);
            });
        }
        app.awaitRelay();
        for (Spot spot : List.of(new Spot("1", 2), new Spot("a/b", 2))) {
            var state = app.history.at(Shelf.class, spot, Instant.MAX);
            assertEquals(
                    List.of(spot.toString()),
                    state.values("book").stream().map(row -> row.get("title")).toList());
            assertEquals(
                    state.rows(),
                    app.history
                            .at(Shelf.class, state.rows().get(0).key(), Instant.MAX)
                            .rows());
            assertEquals(2, changes(Shelf.class, spot).size());
        }
        refuses(IllegalArgumentException.class, "is a " + Spot.class.getName(), () -> changes(Shelf.class, 1));
        refuses(IllegalArgumentException.class, "its key columns are", () -> changes(Shelf.class, "1"));
        refuses(IllegalArgumentException.class, "its key columns are", () -> changes(Member.class, 1));
        refuses(IllegalArgumentException.class, "key of its record", () -> changes(Member.class, 1.5));
        refuses(IllegalArgumentException.class, "blockdb.entities", () -> changes(Invoice.class, 1));
    }

    private static void refuses(Class<? extends Exception> type, String words, Executable call) {
        String message = assertThrows(type, call).getMessage();
        assertTrue(message.contains(words), message);
    }

    @Test
    void aReasonBelongsToOneTransaction() {
        app.boot(Shop.ENTITIES).load();
        try (EntityManager entities = app.factory.openSession()) {
            refuses(IllegalStateException.class, "has none", () -> app.history.setReason(entities, "early"));
            entities.getTransaction().begin();
            Invoice invoice = new Invoice(1, "first");
            entities.persist(invoice);
            entities.flush();
            app.history.setReason(entities, "replaced");
            app.history.setReason(entities, "T-1");
            refuses(IllegalArgumentException.class, "1000", () -> app.history.setReason(entities, "x".repeat(1001)));
            entities.getTransaction().commit();

            entities.getTransaction().begin();
            app.history.setReason(entities, "changes nothing");
            entities.getTransaction().commit();

            entities.getTransaction().begin();
            app.history.setReason(entities, "rolled back");
            entities.getTransaction().rollback();

            entities.getTransaction().begin();
            entities.find(Invoice.class, 1L).customer = "second";
            entities.getTransaction().commit();
        }
        assertEquals(
                List.of("", "T-1"),
                page(Invoice.class, 1, ChangeQuery.all()).changes().stream()
                        .map(change -> change.commit().reason())
                        .toList());
        assertEquals(
                1,
                app.ledger
                        .records("blockdb_reasons", bytes -> new byte[0], bytes -> "")
                        .changes(ChangeQuery.all())
                        .changes()
                        .size());
    }
}
