package io.blockdb.hibernate;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import jakarta.persistence.CollectionTable;
import jakarta.persistence.Column;
import jakarta.persistence.ElementCollection;
import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import jakarta.persistence.JoinColumn;
import jakarta.persistence.Table;
import jakarta.persistence.Version;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import org.hibernate.MappingException;
import org.hibernate.annotations.SQLDelete;
import org.hibernate.annotations.Subselect;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The mappings and settings that stop the start, and their messages. */
@Tag("gate")
class RefusedMappingTest {
    private Application app;

    @BeforeEach
    void open(@TempDir Path temp) throws IOException {
        app = new Application(Application.h2(), temp);
    }

    @AfterEach
    void close() {
        app.close();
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

    @Test
    void aSoftDeleteMustChangeARecordedColumn() {
        assertRefused(
                "$Offer: its @SQLDelete sets only [removed_at, version]",
                choice -> choice.entities("Offer"),
                Offer.class);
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
        assertRefused("leave it out of blockdb.entities", choice -> choice.entities("Invoice", "Note"), Note.class);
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
