package io.blockdb.hibernate;

import static io.blockdb.hibernate.Application.MARK;
import static io.blockdb.testing.Await.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.hibernate.Shop.Article;
import io.blockdb.hibernate.Shop.Invoice;
import io.blockdb.proof.Sha256;
import io.blockdb.records.LedgerException;
import io.blockdb.testing.Sample;
import io.blockdb.testing.Seed;
import jakarta.persistence.CollectionTable;
import jakarta.persistence.Column;
import jakarta.persistence.ElementCollection;
import jakarta.persistence.Embeddable;
import jakarta.persistence.EmbeddedId;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EnumType;
import jakarta.persistence.Enumerated;
import jakarta.persistence.Id;
import jakarta.persistence.JoinColumn;
import jakarta.persistence.Lob;
import jakarta.persistence.SecondaryTable;
import jakarta.persistence.Table;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.math.BigDecimal;
import java.nio.file.Path;
import java.sql.Blob;
import java.sql.Clob;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TimeZone;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import javax.sql.rowset.serial.SerialBlob;
import javax.sql.rowset.serial.SerialClob;
import org.hibernate.annotations.SoftDelete;
import org.hibernate.annotations.SoftDeleteType;
import org.hibernate.type.YesNoConverter;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What depends on a database's SQL and locks. */
abstract class DatabaseContract {
    @TempDir
    Path temp;

    Application app;

    abstract String url();

    /** The type of a column whose values the database shows in the session's time zone. */
    abstract String zonedTimestamp();

    abstract String setTimeZone(String offset);

    abstract Triggers triggers();

    /** Creates another, empty database, and returns its URL. */
    abstract String otherDatabase(String name) throws SQLException;

    @BeforeEach
    void open() throws Exception {
        app = new Application(url(), temp);
    }

    @AfterEach
    void close() throws SQLException {
        try (Application closed = app) {
            closed.history.close();
            closed.sql("DROP TABLE IF EXISTS blockdb_outbox, blockdb_outbox_target, truth");
        }
    }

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

    /**
     * Runs a transaction in another thread, and waits for its commit. If it needed a lock of the caller, the test would
     * time out.
     */
    void meanwhile(String user, Consumer<EntityManager> work) {
        CompletableFuture.runAsync(() -> app.as(user, work), task -> new Thread(task).start())
                .join();
    }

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
    void aRollbackToASavepointLeavesNoTrace() throws Exception {
        app.boot(Shop.ENTITIES).load();
        app.as("ann", entities -> entities.persist(new Invoice(1, "Acme")));
        app.as("bob", entities -> {
            entities.persist(new Invoice(2, "kept"));
            entities.flush();
            entities.createNativeQuery("SAVEPOINT undone").executeUpdate();
            entities.remove(entities.find(Invoice.class, 1L));
            entities.persist(new Invoice(3, "undone"));
            entities.flush();
            entities.createNativeQuery("ROLLBACK TO SAVEPOINT undone").executeUpdate();
        });
        assertEquals(List.of("ann: customer=Acme id=1"), app.changes("invoice", "1"));
        assertEquals(List.of("bob: customer=kept id=2"), app.changes("invoice", "2"));
        assertEquals(List.of(), app.changes("invoice", "3"));
        app.assertWhole("invoice");
    }

    /** Writes and flushes, and then undoes that, which releases the locks. */
    static void undone(EntityManager entities, Runnable work) {
        entities.createNativeQuery("SAVEPOINT undone").executeUpdate();
        work.run();
        entities.flush();
        entities.createNativeQuery("ROLLBACK TO SAVEPOINT undone").executeUpdate();
        entities.clear();
    }

    @Test
    void aWriterAfterARollbackToASavepointKeepsItsChanges() throws Exception {
        app.boot(Shop.ENTITIES).load();
        app.as("ann", entities -> List.of(1, 2, 3).forEach(id -> entities.persist(new Invoice(id, "Acme"))));
        app.as("bob", entities -> {
            undone(entities, () -> {
                entities.find(Invoice.class, 1L).customer = "undone";
                entities.find(Invoice.class, 2L).customer = "undone";
                entities.remove(entities.find(Invoice.class, 3L));
            });
            meanwhile(
                    "cid",
                    other -> List.of(1L, 2L, 3L).forEach(id -> other.find(Invoice.class, id).amount = BigDecimal.TEN));
            entities.find(Invoice.class, 2L).customer = "kept";
        });
        assertEquals(List.of("ann: customer=Acme id=1", "cid: amount=10.00"), app.changes("invoice", "1"));
        assertEquals(
                List.of("ann: customer=Acme id=2", "cid: amount=10.00", "bob: customer=kept"),
                app.changes("invoice", "2"));
        assertEquals(List.of("ann: customer=Acme id=3", "cid: amount=10.00"), app.changes("invoice", "3"));
        app.assertWhole("invoice");
    }

    @Test
    void aWriterAfterTheRollbackOfAStatelessSessionKeepsItsChanges() throws Exception {
        app.boot(Shop.ENTITIES).load();
        app.as("ann", entities -> entities.persist(new Article("a")));
        Application.USER.set("bob");
        try (var session = app.factory.openStatelessSession()) {
            session.beginTransaction();
            session.createNativeMutationQuery("SAVEPOINT undone").executeUpdate();
            session.delete(session.get(Article.class, "a"));
            session.createNativeMutationQuery("ROLLBACK TO SAVEPOINT undone").executeUpdate();
            meanwhile("cid", other -> other.find(Article.class, "a").price = 7);
            session.getTransaction().commit();
        }
        assertEquals(List.of("ann: code=a price=0", "cid: price=7"), app.changes("article", "a"));
    }

    @Test
    void nobodyIsBlamedForTheSameColumnOrCollectionAfterARollbackToASavepoint() throws Exception {
        app.boot(Shop.ENTITIES).load();
        app.as("ann", entities -> {
            List.of(1, 2, 3).forEach(id -> entities.persist(new Invoice(id, "Acme")));
            entities.find(Invoice.class, 1L).notes.addAll(List.of("a", "b"));
        });
        app.as("bob", entities -> {
            undone(entities, () -> {
                List.of(1L, 2L, 3L).forEach(id -> entities.find(Invoice.class, id).customer = "undone");
                entities.find(Invoice.class, 1L).notes.remove("a");
            });
            meanwhile("cid", other -> {
                other.find(Invoice.class, 1L).customer = "of cid";
                other.find(Invoice.class, 1L).notes.remove("b");
            });
            assertDoesNotThrow(() -> app.sql("UPDATE invoice SET customer = 'of eve' WHERE id = 2"));
            assertDoesNotThrow(() -> app.sql("DELETE FROM invoice WHERE id = 3"));
        });
        app.history.reconcile();
        assertEquals(List.of("ann: customer=Acme id=1", "cid: customer=of cid"), app.changes("invoice", "1"));
        assertEquals(List.of("ann: invoice=1 words=[a, b]", "cid: words=[a]"), app.changes("note", "1"));
        for (String key : List.of("2", "3")) {
            List<String> changes = app.changes("invoice", key);
            assertTrue(changes.size() == 2 && !changes.get(1).startsWith("bob:"), changes::toString);
        }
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
