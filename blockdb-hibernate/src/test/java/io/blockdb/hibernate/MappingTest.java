package io.blockdb.hibernate;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import io.blockdb.hibernate.Shop.Address;
import io.blockdb.hibernate.Shop.Invoice;
import jakarta.persistence.CascadeType;
import jakarta.persistence.CollectionTable;
import jakarta.persistence.Column;
import jakarta.persistence.Convert;
import jakarta.persistence.ElementCollection;
import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import jakarta.persistence.IdClass;
import jakarta.persistence.Inheritance;
import jakarta.persistence.InheritanceType;
import jakarta.persistence.JoinColumn;
import jakarta.persistence.JoinTable;
import jakarta.persistence.ManyToMany;
import jakarta.persistence.ManyToOne;
import jakarta.persistence.OneToMany;
import jakarta.persistence.OrderColumn;
import jakarta.persistence.SecondaryTable;
import jakarta.persistence.Table;
import jakarta.persistence.Version;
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
import java.util.function.UnaryOperator;
import org.hibernate.MappingException;
import org.hibernate.Session;
import org.hibernate.SessionFactory;
import org.hibernate.annotations.ListIndexBase;
import org.hibernate.annotations.OnDelete;
import org.hibernate.annotations.OnDeleteAction;
import org.hibernate.annotations.SQLDelete;
import org.hibernate.annotations.SoftDelete;
import org.hibernate.annotations.Subselect;
import org.hibernate.annotations.TenantId;
import org.hibernate.cfg.Configuration;
import org.hibernate.context.spi.CurrentTenantIdentifierResolver;
import org.hibernate.type.YesNoConverter;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The mappings that the {@link Shop} lacks, and those that are refused. */
@Tag("gate")
class MappingTest {
    private Application app;

    @BeforeEach
    void open(@TempDir Path temp) throws IOException {
        app = new Application(Application.h2(), temp);
    }

    @AfterEach
    void close() {
        app.close();
    }

    @Entity(name = "Animal")
    @SecondaryTable(name = "chip")
    static class Animal {
        @Id
        long id;

        @Column(table = "chip")
        String serial;
    }

    @Entity(name = "Dog")
    static class Dog extends Animal {
        String breed;
    }

    @Test
    void aSingleTableAndASecondaryOne() throws Exception {
        app.boot(List.of(Animal.class, Dog.class), choice -> choice.entities("Dog"), "create")
                .load();
        app.as("ann", entities -> entities.persist(new Dog()));
        app.as("bob", entities -> entities.find(Dog.class, 0L).serial = "17");
        app.as("cid", entities -> entities.find(Dog.class, 0L).breed = "pug");
        app.as("dan", entities -> entities.find(Dog.class, 0L).serial = null);
        assertEquals(List.of("ann: dtype=Dog id=0", "cid: breed=pug"), app.changes("animal", "0"));
        assertEquals(List.of("bob: id=0 serial=17", "dan: DELETED"), app.changes("chip", "0"));
        app.assertWhole("animal", "chip");
    }

    @Entity(name = "Vehicle")
    @Inheritance(strategy = InheritanceType.TABLE_PER_CLASS)
    abstract static class Vehicle {
        @Id
        long id;

        @Version
        int version;

        @ElementCollection
        @CollectionTable(name = "garage", joinColumns = @JoinColumn(name = "vehicle"))
        List<Address> garages = new ArrayList<>();
    }

    @Entity(name = "Car")
    static class Car extends Vehicle {
        int seats;
    }

    @Entity(name = "Truck")
    static class Truck extends Vehicle {}

    @Test
    void aTableForEachClassAndACollectionOfEmbeddables() throws Exception {
        app.boot(List.of(Vehicle.class, Car.class, Truck.class)).load();
        app.as("ann", entities -> entities.persist(new Car()));
        app.as("bob", entities -> entities.find(Car.class, 0L).garages.add(new Address("Rome")));
        app.as("cid", entities -> entities.find(Car.class, 0L).garages.add(new Address("Oslo")));
        assertEquals(List.of("ann: id=0 seats=0"), app.changes("car", "0"));
        app.assertWhole("car", "truck", "garage");
        app.sql("UPDATE garage SET city = 'Bonn' WHERE city = 'Rome'");
        app.history.reconcile();
        assertEquals(
                List.of("bob: city=[Rome] vehicle=0", "cid: city=[Oslo, Rome]", ": city=[Bonn, Oslo]"),
                app.changes("garage", "0"));
    }

    @Entity(name = "Book")
    @Table(name = "\"Book\"")
    static class Book {
        @Id
        long id;

        @OneToMany(mappedBy = "book", cascade = CascadeType.ALL)
        @OrderColumn(name = "place")
        List<Chapter> chapters = new ArrayList<>();

        @ElementCollection
        @CollectionTable(name = "tag", joinColumns = @JoinColumn(name = "book"))
        @Column(name = "\"Name\"", nullable = false)
        @OnDelete(action = OnDeleteAction.CASCADE)
        Set<String> tags = new HashSet<>();

        @ElementCollection
        @CollectionTable(name = "printing", joinColumns = @JoinColumn(name = "book"))
        @OrderColumn(name = "place")
        @ListIndexBase(1)
        List<Integer> copies = new ArrayList<>();
    }

    record ChapterId(long book, String title) {}

    @Entity(name = "Chapter")
    @IdClass(ChapterId.class)
    static class Chapter {
        @Id
        @ManyToOne
        Book book;

        @Id
        String title;

        Chapter() {}

        Chapter(Book book, String title) {
            this.book = book;
            this.title = title;
        }
    }

    @Test
    void anIdClassQuotedNamesPositionsAndACascade() throws Exception {
        app.boot(List.of(Book.class, Chapter.class)).load();
        app.as("ann", entities -> {
            Book book = new Book();
            book.chapters.addAll(List.of(new Chapter(book, "a"), new Chapter(book, "b")));
            book.tags.add("new");
            book.copies.add(100);
            entities.persist(book);
        });
        app.as("bob", entities -> {
            Book book = entities.find(Book.class, 0L);
            Collections.reverse(book.chapters);
            book.copies.set(0, 200);
        });
        app.as("cid", entities -> entities.remove(entities.find(Book.class, 0L)));
        assertEquals(List.of("ann: id=0", "cid: DELETED"), app.changes("Book", "0"));
        assertEquals(
                List.of("ann: book_id=0 place=0 title=a", "bob: place=1", "cid: DELETED"),
                app.changes("chapter", "0/a"));
        assertEquals(List.of("ann: Name=new book=0", "cid: DELETED"), app.changes("tag", "0/new"));
        // Each version of Hibernate gives this primary key its own order.
        List<String> printing = new ArrayList<>(app.changes("printing", "0/1"));
        printing.addAll(app.changes("printing", "1/0"));
        assertEquals(List.of("ann: book=0 copies=100 place=1", "bob: copies=200", "cid: DELETED"), printing);
        app.assertWhole("Book", "chapter", "tag", "printing");
    }

    @Entity(name = "Draft")
    @SoftDelete
    static class Draft {
        @Id
        long id;
    }

    @Test
    void aSoftDeleteIsAnUpdate() {
        app.boot(List.of(Draft.class)).load();
        app.as("ann", entities -> entities.persist(new Draft()));
        app.as("bob", entities -> entities.remove(entities.find(Draft.class, 0L)));
        assertEquals(List.of("ann: deleted=false id=0", "bob: deleted=true"), app.changes("draft", "0"));
    }

    @Test
    void excludedColumnsAndSecretsStayOutAndANewColumnIsNoGap() throws Exception {
        app.boot(Shop.ENTITIES, choice -> choice.entities("Invoice").exclude("invoice.customer", "note"), "create")
                .load();
        app.as("ann", entities -> {
            Invoice invoice = new Invoice(1, "Acme");
            invoice.password = "swordfish";
            entities.persist(invoice);
        });
        assertThrows(IllegalArgumentException.class, () -> app.history.records("note"));
        app.awaitRelay();
        app.boot(Shop.ENTITIES, choice -> choice.entities("Invoice"), "none").load();
        app.as("bob", entities -> entities.find(Invoice.class, 1L).address = new Address("Rome"));
        assertEquals(
                List.of("ann: id=1", "bob (may include a migration): city=Rome customer=Acme"),
                app.changes("invoice", "1"));
        app.assertWhole("invoice");
    }

    @Entity(name = "Talk")
    static class Talk {
        @Id
        long id;

        @ElementCollection
        @CollectionTable(name = "slide", joinColumns = @JoinColumn(name = "session_id"))
        List<String> slides = new ArrayList<>();
    }

    @Entity(name = "Attendee")
    static class Attendee {
        @Id
        long id;

        boolean pass;

        @Convert(converter = YesNoConverter.class)
        Boolean secret;

        String pin = "1234";

        @Column(name = "reset_key")
        String resetKey;

        @ManyToOne
        @JoinColumn(name = "session_id")
        Talk favourite;

        @ManyToMany
        @JoinTable(
                name = "booking",
                joinColumns = @JoinColumn(name = "attendee"),
                inverseJoinColumns = @JoinColumn(name = "session_id"))
        Set<Talk> talks = new HashSet<>();
    }

    private void attend() {
        app.as("ann", entities -> {
            Attendee attendee = new Attendee();
            for (long id : List.of(1L, 2L)) {
                attendee.favourite = new Talk();
                attendee.favourite.id = id;
                attendee.favourite.slides.add("first");
                entities.persist(attendee.favourite);
            }
            attendee.talks.add(attendee.favourite);
            entities.persist(attendee);
        });
    }

    private void moveBooking() {
        app.as("eve", entities -> {
            Attendee attendee = entities.find(Attendee.class, 0L);
            attendee.pass = true;
            attendee.talks.clear();
            attendee.talks.add(entities.find(Talk.class, 1L));
        });
    }

    @Test
    void booleansAndForeignKeysToRecordedIdsAreNoSecrets() throws Exception {
        try (Warnings warnings = new Warnings()) {
            app.boot(List.of(Talk.class, Attendee.class)).load();
            assertEquals(
                    1, warnings.containing("attendee.reset_key is recorded").size());
        }
        attend();
        moveBooking();
        assertEquals(List.of("ann: id=0 pass=false session_id=2", "eve: pass=true"), app.changes("attendee", "0"));
        assertTrue(app.versions("attendee", "0").get(0).value().containsKey("secret"));
        assertEquals(List.of("ann: attendee=0 session_id=[2]", "eve: session_id=[1]"), app.changes("booking", "0"));
        assertEquals(List.of("ann: session_id=1 slides=[first]"), app.changes("slide", "1"));
        app.assertWhole("attendee", "booking", "slide");
    }

    @Test
    void anIncludedColumnIsRecordedWithoutAWarningButAnUnrecordedIdStaysOut() {
        try (Warnings warnings = new Warnings()) {
            app.boot(
                            List.of(Talk.class, Attendee.class),
                            choice -> choice.entities("Attendee").include("attendee.pin", "attendee.reset_key"),
                            "create")
                    .load();
            assertEquals(List.of(), warnings.containing("secret"));
        }
        attend();
        assertEquals(List.of("ann: id=0 pass=false pin=1234"), app.changes("attendee", "0"));
    }

    @Test
    void columnsThatWereOmittedAsSecretsAppearWithoutBlameOrGap() throws Exception {
        List<Class<?>> entities = List.of(Talk.class, Attendee.class);
        app.boot(
                        entities,
                        choice -> choice.entities("Attendee", "Talk").exclude("attendee.pass", "booking.session_id"),
                        "create")
                .load();
        attend();
        app.awaitRelay();
        app.boot(entities, choice -> choice.entities("Attendee", "Talk"), "none")
                .load();
        moveBooking();
        assertEquals(
                "eve (may include a migration): pass=true",
                app.changes("attendee", "0").get(1));
        assertEquals(
                List.of("ann: attendee=0", "eve (may include a migration): session_id=[1]"),
                app.changes("booking", "0"));
        app.assertWhole("attendee", "booking");
    }

    @Entity(name = "Memo")
    static class Memo {
        @Id
        long id;

        @TenantId
        String tenant;
    }

    private SessionFactory withTenant(EntityHistory history, Map<String, Object> settings) {
        Configuration configuration = app.configuration(List.of(Memo.class), "create");
        configuration.getProperties().putAll(history.settings());
        configuration.getProperties().putAll(settings);
        return configuration.buildSessionFactory();
    }

    @Test
    void aTenantReadsOnlyTheHistoryOfItsOwnEntities() {
        AtomicReference<String> tenant = new AtomicReference<>("south");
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
        app.history =
                EntityHistory.builder(app.source, app.ledger).entities("Memo").build();
        app.factory = withTenant(app.history, Map.of("hibernate.tenant_identifier_resolver", resolver));
        app.load();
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
        assertEquals(List.of(": id=0 tenant=south"), app.changes("memo", "0"));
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

    @Entity(name = "Login")
    @Table(name = "user_sessions")
    static class Login {
        @Id
        String id;
    }

    @Entity(name = "Total")
    @Subselect("select 1 as id")
    static class Total {
        @Id
        long id;
    }

    @Entity(name = "Reading")
    static class Reading {
        @Id
        double id;
    }

    @Entity(name = "Shelf")
    static class Shelf {
        @Id
        long id;

        @Column(unique = true)
        String code;

        @ElementCollection
        @CollectionTable(name = "label", joinColumns = @JoinColumn(name = "code", referencedColumnName = "code"))
        List<String> labels;
    }

    @Entity(name = "Note")
    @Table(name = "note")
    static class Note {
        @Id
        String words;
    }

    @Entity(name = "Offer")
    @SQLDelete(
            sql = "UPDATE Offer SET removed_at = CURRENT_TIMESTAMP, version = version + 1 WHERE id = ? AND version = ?")
    static class Offer {
        @Id
        long id;

        @Version
        int version;
    }

    @Entity(name = "Letter")
    @SQLDelete(sql = "update Letter set REMOVED = true where id = ?")
    static class Letter {
        @Id
        long id;

        boolean removed;
    }

    @Test
    void aSoftDeleteMustChangeARecordedColumn() {
        assertRefused(
                "$Offer: its @SQLDelete sets only [removed_at, version]",
                choice -> choice.entities("Offer"),
                Offer.class);
    }

    @Test
    void aSoftDeleteIsAChangeOfItsUser() {
        app.boot(List.of(Letter.class)).load();
        app.as("ann", entities -> entities.persist(new Letter()));
        app.as("bob", entities -> entities.remove(entities.find(Letter.class, 0L)));
        assertEquals(List.of("ann: id=0 removed=false", "bob: removed=true"), app.changes("letter", "0"));
    }

    private void assertRefused(String expected, UnaryOperator<EntityHistory.Builder> choice, Class<?>... more) {
        List<Class<?>> entities = new ArrayList<>(Shop.ENTITIES);
        entities.addAll(List.of(more));
        String message = assertThrows(MappingException.class, () -> app.boot(entities, choice, "none"))
                .getMessage();
        assertTrue(message.contains(expected), message);
    }

    @Test
    void whatCannotBeRecordedIsRefusedByName() {
        assertRefused("$Login: its rows in user_sessions", choice -> choice.entities("Login"), Login.class);
        assertRefused("$Total: it is mapped to a query", choice -> choice.entities("Total"), Total.class);
        assertRefused("$Reading: its id has a floating", choice -> choice.entities("Reading"), Reading.class);
        assertRefused("$Shelf.labels: it refers to its owner", choice -> choice.entities("Shelf"), Shelf.class);
        assertRefused("$Note: it shares the table note", choice -> choice.entities("Invoice"), Note.class);
        assertRefused("$Invoice.notes: it shares the table note", choice -> choice.entities("Note"), Note.class);
    }

    @Test
    void aMisspeltNameIsRefused() {
        assertRefused("has 'Bill', but the entities are [Article,", choice -> choice.entities("Bill"));
        assertRefused(
                "has [invoice.costumer]", choice -> choice.entities("Invoice").exclude("invoice.costumer"));
        assertRefused(
                "include has [invoice.pin]",
                choice -> choice.entities("Invoice").include("invoice.pin"));
        assertRefused(
                "include has [invoice.password]",
                choice -> choice.entities("Invoice").include("invoice.password").exclude("invoice.password"));
        assertRefused("are found by [id]", choice -> choice.entities("Invoice").exclude("invoice.id"));
        assertRefused("has [bill]", choice -> choice.entities("Invoice").table("bill", "bills"));
        assertRefused(
                "under the name 'note'", choice -> choice.entities("Invoice").table("invoice", "note"));
    }
}
