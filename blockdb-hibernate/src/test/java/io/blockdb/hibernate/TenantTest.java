package io.blockdb.hibernate;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import io.blockdb.records.ChangePage;
import io.blockdb.records.ChangeQuery;
import jakarta.persistence.CollectionTable;
import jakarta.persistence.Column;
import jakarta.persistence.ElementCollection;
import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import jakarta.persistence.ManyToOne;
import jakarta.persistence.OneToMany;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import org.hibernate.MappingException;
import org.hibernate.Session;
import org.hibernate.SessionFactory;
import org.hibernate.annotations.TenantId;
import org.hibernate.cfg.Configuration;
import org.hibernate.context.spi.CurrentTenantIdentifierResolver;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What is recorded for the tenants that Hibernate knows, and what each of them may read. */
@Tag("gate")
class TenantTest {
    private final AtomicReference<String> tenant = new AtomicReference<>("south");
    private Application app;

    @BeforeEach
    void open(@TempDir Path temp) throws IOException {
        app = new Application(Application.h2(), temp);
    }

    @AfterEach
    void close() {
        app.close();
    }

    @Entity(name = "Memo")
    static class Memo {
        @Id
        long id;

        @TenantId
        String tenant;

        String text = "";

        @ElementCollection
        @CollectionTable(name = "recipient")
        @Column(name = "name", nullable = false)
        Set<String> recipients = new HashSet<>();
    }

    /** An entity that all tenants share. */
    @Entity(name = "Product")
    static class Product {
        @Id
        long id;

        @OneToMany(mappedBy = "product")
        Set<Review> reviews = new HashSet<>();
    }

    @Entity(name = "Review")
    static class Review {
        @Id
        String id;

        @TenantId
        String tenant;

        @ManyToOne
        Product product;

        String text = "";
    }

    private SessionFactory withTenant(EntityHistory history, Map<String, Object> settings) {
        Configuration configuration = app.configuration(List.of(Memo.class, Product.class, Review.class), "create");
        configuration.getProperties().putAll(history.settings());
        configuration.getProperties().putAll(settings);
        return configuration.buildSessionFactory();
    }

    private void startWithResolver() {
        CurrentTenantIdentifierResolver<String> resolver = new CurrentTenantIdentifierResolver<>() {
            @Override
            public String resolveCurrentTenantIdentifier() {
                return tenant.get();
            }

            @Override
            public boolean validateExistingCurrentSessions() {
                return false;
            }

            @Override
            public boolean isRoot(String id) {
                return id.equals("root");
            }
        };
        app.history = EntityHistory.builder(app.source, app.ledger)
                .entities("Memo", "Product", "Review")
                .build();
        app.factory = withTenant(app.history, Map.of("hibernate.tenant_identifier_resolver", resolver));
        app.load();
    }

    @Test
    void aTenantReadsOnlyTheHistoryOfItsOwnEntities() {
        startWithResolver();
        app.as("ann", entities -> entities.persist(new Memo()));
        app.as("ann", entities -> entities.remove(entities.find(Memo.class, 0L)));
        assertEquals(2, app.changes("memo", "0").size());
        Instant inserted = app.versions("memo", "0").get(0).time();

        for (String reader : List.of("south", "north", "root")) {
            tenant.set(reader);
            boolean sees = !reader.equals("north");
            assertEquals(
                    sees ? 2 : 0, app.history.changes(Memo.class, 0L).changes().size(), reader);
            assertEquals(
                    sees ? 1 : 0,
                    app.history.at(Memo.class, 0L, inserted).rows().size(),
                    reader);
        }
    }

    /** Inserts the memo as a tenant, with a text and a recipient of that tenant's name. */
    private void insertAs(String name) {
        tenant.set(name);
        app.as(name, entities -> {
            Memo memo = new Memo();
            memo.text = name;
            memo.recipients.add(name);
            entities.persist(memo);
        });
    }

    /** Returns all changes of the memo that a tenant sees, from pages of two. */
    private List<ChangePage.Entry<Map<String, Object>>> seenBy(String reader) {
        tenant.set(reader);
        app.awaitRelay();
        List<ChangePage.Entry<Map<String, Object>>> changes = new ArrayList<>();
        String cursor = null;
        do {
            var page = app.history.changes(
                    Memo.class, 0L, ChangeQuery.all().limit(2).after(cursor));
            changes.addAll(page.changes());
            cursor = page.cursor();
        } while (cursor != null);
        return changes;
    }

    private List<String> usersSeenBy(String reader) {
        return seenBy(reader).stream().map(change -> change.version().user()).toList();
    }

    @Test
    void tenantsThatUsedTheSameIdSeeOnlyTheirOwnVersions() {
        startWithResolver();
        insertAs("south");
        Instant ofSouth = seenBy("south").get(0).version().time();
        app.as("south", entities -> entities.remove(entities.find(Memo.class, 0L)));
        insertAs("north");
        for (int i = 0; i < 25; i++) {
            app.as("north", entities -> entities.find(Memo.class, 0L).text += "!");
        }

        assertEquals(Collections.nCopies(26, "north"), usersSeenBy("north"));
        assertEquals(List.of(), app.history.at(Memo.class, 0L, ofSouth).rows());
        var present = app.history.at(Memo.class, 0L, Instant.MAX);
        assertEquals(1, present.rows().size());
        assertEquals(List.of(), present.values("recipient"));
        var omitted = List.of("Table recipient: Rows are left out, because their tenant is unknown.");
        assertEquals(omitted, present.warnings());
        assertEquals(omitted, app.history.changes(Memo.class, 0L).warnings());
        assertEquals(Collections.nCopies(2, "south"), usersSeenBy("south"));
        assertEquals(1, app.history.at(Memo.class, 0L, ofSouth).rows().size());
        assertEquals(List.of(), app.history.at(Memo.class, 0L, Instant.MAX).rows());
        assertEquals(List.of(), usersSeenBy("west"));
        assertEquals(List.of(), app.history.at(Memo.class, 0L, Instant.MAX).values("recipient"));
        assertEquals(31, usersSeenBy("root").size());
    }

    @Test
    void theSoleOwnerOfAnIdSeesItsCollectionButNoRowThatHasOvertakenTheNextInsert() {
        startWithResolver();
        for (int life = 0; life < 2; life++) {
            insertAs("south");
            app.as("south", entities -> entities.remove(entities.find(Memo.class, 0L)));
        }
        assertEquals(Collections.nCopies(8, "south"), usersSeenBy("south"));

        app.recordFormerly("recipient", "0/north", "{\"memo_id\": 0, \"name\": \"north\"}");
        assertEquals(9, seenBy("root").size());
        assertEquals(8, seenBy("south").size());
    }

    @Test
    void aSharedEntityShowsEachTenantOnlyItsOwnElements() throws Exception {
        startWithResolver();
        app.as("ann", entities -> entities.persist(new Product()));
        for (String name : List.of("south", "north")) {
            tenant.set(name);
            app.as(name, entities -> {
                Review review = new Review();
                review.id = name.substring(0, 1);
                review.text = name;
                review.product = entities.find(Product.class, 0L);
                entities.persist(review);
            });
        }
        app.as("north", entities -> entities.remove(entities.find(Review.class, "n")));
        app.awaitRelay();
        app.sql("UPDATE Review SET tenant = 'north', text = 'north'");
        app.history.reconcile();

        // North also has the delete of its review, and the review that has moved to it.
        for (var expected : Map.of("south", 2, "north", 4).entrySet()) {
            tenant.set(expected.getKey());
            var changes = app.history.changes(Product.class, 0L).changes();
            assertEquals(expected.getValue(), changes.size(), changes::toString);
            assertFalse(
                    changes.toString().contains(tenant.get().equals("south") ? "north" : "south"), changes::toString);
            assertEquals(
                    expected.getValue() / 2,
                    app.history.at(Product.class, 0L, Instant.MAX).rows().size());
        }
    }

    @Test
    void aChangeOfTheTenantRevealsNoValueOfThePreviousOne() throws Exception {
        startWithResolver();
        insertAs("south");
        app.awaitRelay();
        app.sql("UPDATE Memo SET tenant = 'north', text = 'north'");
        app.history.reconcile();

        var ofNorth = seenBy("north");
        assertEquals(1, ofNorth.size(), ofNorth::toString);
        assertFalse(ofNorth.toString().contains("south"), ofNorth::toString);
        var ofSouth = seenBy("south");
        assertFalse(ofSouth.isEmpty() || ofSouth.toString().contains("north"), ofSouth::toString);
    }

    @Test
    void tenantsThatShareATableAreRecorded() {
        app.history =
                EntityHistory.builder(app.source, app.ledger).entities("Memo").build();
        app.factory = withTenant(app.history, Map.of());
        app.load();
        try (Session session =
                app.factory.withOptions().tenantIdentifier((Object) "south").openSession()) {
            session.beginTransaction();
            session.persist(new Memo());
            session.getTransaction().commit();
        }
        assertEquals(List.of(": id=0 tenant=south text="), app.changes("memo", "0"));
    }

    @Test
    void aSchemaForEachTenantIsRefused() throws ClassNotFoundException {
        assumeFalse(org.hibernate.Version.getVersionString().startsWith("6."), "Hibernate 6 has no such mapper");
        Class<?> type = Class.forName("org.hibernate.context.spi.TenantSchemaMapper");
        Object mapper =
                Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (proxy, method, args) -> "PUBLIC");
        app.history =
                EntityHistory.builder(app.source, app.ledger).entities("Memo").build();
        String message = assertThrows(
                        MappingException.class,
                        () -> withTenant(app.history, Map.of("hibernate.multi_tenant.schema_mapper", mapper)))
                .getMessage();
        assertTrue(message.contains("tenants with their own databases or schemas"), message);
    }
}
