package io.blockdb.hibernate;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.hibernate.Shop.Address;
import io.blockdb.hibernate.Shop.Invoice;
import jakarta.persistence.CollectionTable;
import jakarta.persistence.Column;
import jakarta.persistence.Convert;
import jakarta.persistence.ElementCollection;
import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import jakarta.persistence.JoinColumn;
import jakarta.persistence.JoinTable;
import jakarta.persistence.ManyToMany;
import jakarta.persistence.ManyToOne;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.hibernate.type.YesNoConverter;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Which columns are recorded, and which are excluded or omitted as secrets. */
@Tag("gate")
class ColumnChoiceTest {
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
}
