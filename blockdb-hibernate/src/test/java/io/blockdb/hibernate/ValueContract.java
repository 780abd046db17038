package io.blockdb.hibernate;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.proof.Sha256;
import jakarta.persistence.CollectionTable;
import jakarta.persistence.Column;
import jakarta.persistence.ElementCollection;
import jakarta.persistence.Embeddable;
import jakarta.persistence.EmbeddedId;
import jakarta.persistence.Entity;
import jakarta.persistence.EnumType;
import jakarta.persistence.Enumerated;
import jakarta.persistence.Id;
import jakarta.persistence.JoinColumn;
import jakarta.persistence.Lob;
import jakarta.persistence.Table;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.math.BigDecimal;
import java.sql.Blob;
import java.sql.Clob;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.time.DayOfWeek;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TimeZone;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.rowset.serial.SerialBlob;
import javax.sql.rowset.serial.SerialClob;
import org.junit.jupiter.api.Test;

/** How the values and keys of a database's column types are recorded. */
abstract class ValueContract extends DatabaseFixture {
    /** The type of a column whose values the database shows in the session's time zone. */
    abstract String zonedTimestamp();

    abstract String setTimeZone(String offset);

    @Embeddable
    record Moment(
            @Column(columnDefinition = "timestamp(0)") LocalDateTime seen,
            @Column(precision = 5, scale = 2) BigDecimal dose) {}

    @Entity(name = "Visit")
    @Table(name = "visit")
    static class Visit {
        @EmbeddedId
        Moment moment;
    }

    @Test
    void aKeyThatTheDatabaseRoundsIsRecorded() throws Exception {
        app.boot(List.of(Visit.class)).load();
        app.as("ann", entities -> {
            for (String dose : List.of("7.551", "8.559")) {
                Visit visit = new Visit();
                visit.moment = new Moment(LocalDateTime.parse("2026-05-01T10:00:00.123"), new BigDecimal(dose));
                entities.persist(visit);
            }
        });
        app.assertWhole("visit");
    }

    @Entity(name = "Upload")
    @Table(name = "upload")
    static class Upload {
        @Id
        long id;

        String name = "scan";

        @Lob
        @Column(length = 100_000_000)
        Blob content;

        @Lob
        @Column(length = 100_000_000)
        Clob transcript;

        @Column(length = 100_000_000)
        byte[] preview;

        @Column(length = 100_000_000)
        String summary;

        @ElementCollection
        @CollectionTable(name = "page", joinColumns = @JoinColumn(name = "upload"))
        @Lob
        @Column(name = "image", length = 100_000_000)
        List<byte[]> pages = new ArrayList<>();
    }

    private static Object recorded(String text) {
        byte[] utf8 = text.getBytes(UTF_8);
        return text.length() <= 32_768
                ? text
                : Map.of("sha256", HexFormat.of().formatHex(Sha256.create().digest(utf8)), "bytes", (long) utf8.length);
    }

    /** Wraps a JDBC object and those that it returns, to note the length of the longest value that is fetched. */
    private static <T> T watched(Class<T> type, Object target, AtomicInteger longest) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (proxy, method, args) -> {
            try {
                Object result = method.invoke(target, args);
                if (result instanceof PreparedStatement || result instanceof ResultSet) {
                    return watched(method.getReturnType(), result, longest);
                }
                int length =
                        result instanceof byte[] bytes ? bytes.length : result instanceof String s ? s.length() : 0;
                longest.accumulateAndGet(length, Math::max);
                return result;
            } catch (InvocationTargetException e) {
                throw e.getCause();
            }
        }));
    }

    /** The sizes lie around those at which a value becomes a digest, is no longer fetched whole, and needs pieces. */
    @Test
    void largeValuesKeepTheirDigestsAndAreNotFetchedWhole() throws Exception {
        app.boot(List.of(Upload.class)).load();
        Random random = new Random(1);
        for (int size : List.of(0, 16_383, 40_000, 131_072, 131_073, 4 << 20, 5_000_001)) {
            byte[] bytes = new byte[size];
            random.nextBytes(bytes);
            String text = "a\uD83D\uDE00\u20AC".repeat(size / 8) + "b".repeat(size % 8);
            for (boolean first : List.of(true, false)) {
                // One large value in each statement stays below the packet size of MariaDB.
                app.as("ann", entities -> {
                    Upload upload = new Upload();
                    upload.id = 2L * size + (first ? 0 : 1);
                    if (first) {
                        upload.content = assertDoesNotThrow(() -> new SerialBlob(bytes));
                        upload.summary = text;
                        upload.pages.addAll(List.of(bytes, new byte[] {-1}));
                    } else {
                        upload.transcript = assertDoesNotThrow(() -> new SerialClob(text.toCharArray()));
                        upload.preview = bytes;
                    }
                    entities.persist(upload);
                });
            }
            Object binary = recorded("\\x" + HexFormat.of().formatHex(bytes));
            Map<String, Object> one =
                    app.versions("upload", "" + 2L * size).get(0).value();
            Map<String, Object> two =
                    app.versions("upload", "" + (2L * size + 1)).get(0).value();
            assertEquals(
                    List.of(recorded(text), recorded(text), binary),
                    List.of(one.get("summary"), two.get("transcript"), two.get("preview")));
            if (size > 0) {
                assertEquals(binary, one.get("content"));
                assertEquals(Set.of(binary, "\\xff"), Set.copyOf((List<?>)
                        app.versions("page", "" + 2L * size).get(0).value().get("image")));
            }
        }
        AtomicInteger longest = new AtomicInteger();
        app.onConnect = connection -> watched(Connection.class, connection, longest);
        app.assertWhole("upload", "page");
        assertTrue(longest.get() <= 4 << 20, longest::toString);
    }

    @Entity(name = "Sample")
    @Table(name = "sample")
    static class Values {
        @Id
        UUID id = UUID.fromString("01234567-89ab-4def-8123-456789abcdef");

        boolean flag = true;
        float ratio = 1.2345678f;
        double large = 1e22;
        LocalDate due = LocalDate.parse("2026-03-29");
        LocalTime alarm = LocalTime.parse("10:20:00");
        LocalDateTime wall = LocalDateTime.parse("2026-03-29T02:30:00.250");
        byte[] bytes = {0, -1};
        String quoted = "\"ü\"\n";
        Integer absent;

        @Enumerated(EnumType.STRING)
        DayOfWeek weekday = DayOfWeek.MONDAY;

        @Lob
        @Column(length = 1_000_000)
        String letter = "Dear Ann";

        @Lob
        @Column(length = 1_000_000)
        byte[] scan = new byte[100_000];

        @Column(insertable = false, updatable = false)
        Instant seen;
    }

    @Test
    void valuesDependOnNoTimeZone() throws Exception {
        app.boot(List.of(Values.class), choice -> choice.entities("Sample"), "create");
        app.sql("ALTER TABLE sample DROP COLUMN seen");
        app.sql("ALTER TABLE sample ADD COLUMN seen " + zonedTimestamp());
        app.load();
        Values values = new Values();
        values.scan[0] = -1;
        app.as("ann", entities -> {
            entities.createNativeQuery(setTimeZone("+00:00")).executeUpdate();
            entities.persist(values);
            entities.flush();
            entities.createNativeQuery("UPDATE sample SET seen = '2026-10-25 00:30:00.5'")
                    .executeUpdate();
        });
        String hex = "\\x" + HexFormat.of().formatHex(values.scan);
        assertEquals(
                "{absent=null, alarm=10:20:00, bytes=\\x00ff, due=2026-03-29, flag=true, id=" + values.id
                        + ", large=10000000000000000000000, letter=Dear Ann, quoted=\"ü\"\n, ratio=1.2345678, scan={sha256="
                        + HexFormat.of().formatHex(Sha256.create().digest(hex.getBytes(UTF_8)))
                        + ", bytes=200002}, seen=2026-10-25T00:30:00.5+00:00, wall=2026-03-29T02:30:00.25, weekday=MONDAY}",
                new TreeMap<>(app.versions("sample", "" + values.id).get(0).value()).toString());

        TimeZone zone = TimeZone.getDefault();
        // There, the value of wall does not exist.
        TimeZone.setDefault(TimeZone.getTimeZone("Europe/Berlin"));
        try {
            app.source.getHikariPoolMXBean().softEvictConnections();
            // A driver may change its protocol for a statement that it has often seen.
            for (int i = 0; i < 8; i++) {
                app.as("bob", entities -> {
                    entities.createNativeQuery(setTimeZone("+05:00")).executeUpdate();
                    Values found = entities.find(Values.class, values.id);
                    found.flag = !found.flag;
                });
            }
            app.assertWhole("sample");
        } finally {
            TimeZone.setDefault(zone);
        }
        app.sql("DROP TABLE sample");
    }

    @Embeddable
    record Slot(@Enumerated(EnumType.STRING) DayOfWeek weekday, LocalDate due, UUID room, String name, boolean early) {}

    @Entity(name = "Booking")
    @Table(name = "booking")
    static class Booking {
        @EmbeddedId
        Slot slot;

        int seats;
    }

    @Test
    void aCompositeKeyHasTheOrderOfThePrimaryKeyAndIsReconciledInPages() throws Exception {
        app.boot(List.of(Booking.class));
        app.sql("CREATE TABLE copied AS SELECT * FROM booking");
        app.sql("DROP TABLE booking");
        app.sql("ALTER TABLE copied RENAME TO booking");
        for (String change : notNull("booking", "weekday", "due", "room", "name", "early")) {
            app.sql(change);
        }
        app.sql("ALTER TABLE booking ADD PRIMARY KEY (weekday, room, name, due, early)");
        app.load();
        UUID room = UUID.fromString("00000000-0000-4000-8000-000000000001");
        app.as("ann", entities -> {
            for (int i = 0; i < 450; i++) {
                Booking booking = new Booking();
                booking.slot =
                        new Slot(DayOfWeek.of(1 + i % 7), LocalDate.ofEpochDay(i / 14), room, "a/b%", i % 14 < 7);
                entities.persist(booking);
            }
        });
        app.assertWhole("booking");
        app.sql("UPDATE booking SET seats = 2");
        app.sql("DELETE FROM booking WHERE due = '1970-01-02'");
        app.history.reconcile();
        for (int i = 0; i < 450; i++) {
            String key = DayOfWeek.of(1 + i % 7) + "/" + room + "/a%2Fb%25/" + LocalDate.ofEpochDay(i / 14)
                    + (i % 14 < 7 ? "/t" : "/f");
            Map<String, Object> value =
                    app.history.records("booking").latest(key).orElseThrow().value();
            if (i / 14 == 1) {
                assertNull(value, key);
            } else {
                assertEquals(2L, value.get("seats"), key);
            }
        }
    }

    /** The statements that make columns fit for a primary key, if the database does not do that itself. */
    List<String> notNull(String table, String... columns) {
        return List.of();
    }
}
