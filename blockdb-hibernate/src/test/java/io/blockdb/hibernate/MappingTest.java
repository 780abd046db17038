package io.blockdb.hibernate;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.blockdb.hibernate.Shop.Address;
import io.blockdb.hibernate.Shop.Invoice;
import io.blockdb.records.ChangeQuery;
import jakarta.persistence.CascadeType;
import jakarta.persistence.CollectionTable;
import jakarta.persistence.Column;
import jakarta.persistence.ElementCollection;
import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import jakarta.persistence.IdClass;
import jakarta.persistence.Inheritance;
import jakarta.persistence.InheritanceType;
import jakarta.persistence.JoinColumn;
import jakarta.persistence.ManyToOne;
import jakarta.persistence.OneToMany;
import jakarta.persistence.OrderColumn;
import jakarta.persistence.SecondaryTable;
import jakarta.persistence.Table;
import jakarta.persistence.Version;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.hibernate.annotations.ListIndexBase;
import org.hibernate.annotations.OnDelete;
import org.hibernate.annotations.OnDeleteAction;
import org.hibernate.annotations.SQLDelete;
import org.hibernate.annotations.SoftDelete;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The mappings that the {@link Shop} lacks. */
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

    @Entity(name = "Letter")
    @SQLDelete(sql = "update Letter set REMOVED = true where id = ?")
    static class Letter {
        @Id
        long id;

        boolean removed;
    }

    @Test
    void aSoftDeleteIsAChangeOfItsUser() {
        app.boot(List.of(Letter.class)).load();
        app.as("ann", entities -> entities.persist(new Letter()));
        app.as("bob", entities -> entities.remove(entities.find(Letter.class, 0L)));
        assertEquals(List.of("ann: id=0 removed=false", "bob: removed=true"), app.changes("letter", "0"));
    }

    record SaleId(long invoice, String article) {}

    @Entity(name = "Sale")
    @Table(name = "sale")
    @IdClass(SaleId.class)
    static class Sale {
        @Id
        long invoice;

        @Id
        String article;
    }

    @Test
    void anEntityOnAJoinTableCanBeQueriedAndItsWritesAreAGap() throws Exception {
        app.boot(Shop.ENTITIES, choice -> choice.entities("Invoice"), "create");
        List<Class<?>> all = new ArrayList<>(Shop.ENTITIES);
        all.add(Sale.class);
        app.boot(all, choice -> choice.entities("Invoice"), "none").load();
        try (Warnings warnings = new Warnings()) {
            app.as("ann", entities -> {
                Invoice invoice = new Invoice(1, "Acme");
                invoice.articles.add(new Shop.Article("a"));
                invoice.articles.forEach(entities::persist);
                entities.persist(invoice);
            });
            app.as("bob", entities -> assertEquals("a", entities.find(Sale.class, new SaleId(1, "a")).article));
            app.assertWhole("invoice", "sale");
            assertEquals(List.of(), warnings.containing("$Sale"));

            app.as("cid", entities -> entities.remove(entities.find(Sale.class, new SaleId(1, "a"))));
            assertEquals(
                    1,
                    warnings.containing("$Sale, because its table belongs to").size());
        }
        app.history.reconcile();
        assertEquals(
                List.of("", "ann"),
                app.history.records("sale").changes(ChangeQuery.all()).changes().stream()
                        .map(change -> change.version().user())
                        .toList());
        assertEquals(1, app.gaps("sale").size());
    }
}
