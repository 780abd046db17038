package io.blockdb.client;

import static io.blockdb.client.Revision.Order.NEWEST_FIRST;
import static io.blockdb.client.Revision.Order.OLDEST_FIRST;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.access.Grant;
import io.blockdb.access.Role;
import io.blockdb.base.Author;
import io.blockdb.base.TableName;
import io.blockdb.db.Activity;
import io.blockdb.db.ActivityQuery;
import io.blockdb.db.BlockDb;
import io.blockdb.db.DiffQuery;
import io.blockdb.db.JsonObjects;
import io.blockdb.db.Options;
import io.blockdb.db.RecordChange;
import io.blockdb.server.Server;
import io.blockdb.server.config.ServerConfig;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.StreamSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What an application needs to show its own history. */
@Tag("gate")
class OwnHistoryTest {
    private static final TableName INVOICES = TableName.of("invoices");
    private static final Key INVOICE = Key.of("invoices", "17");
    private static final Author ANN = Author.onBehalfOf("ann", "T-874");

    @TempDir
    private Path data;

    private String root;
    private String token;
    private String verifierKey;
    private Server server;
    private BlockDbClient client;

    @BeforeEach
    void create() throws IOException {
        try (BlockDb db = BlockDb.open(data, Options.defaults())) {
            root = db.principals()
                    .add("root", List.of(Grant.of(Role.ADMIN)), "")
                    .id();
            token = db.principals().createToken(root, "", 0, "").text().reveal();
            verifierKey = db.keys().get(0).key().toString();
        }
        start();
        client.createTable(new Table("invoices", Table.Policy.VERSIONED, true));
    }

    private void start() throws IOException {
        server = Server.start(ServerConfig.of(Map.of(
                "database.data_dir",
                data.toString(),
                "server.port",
                "0",
                "server.shutdown_timeout",
                "0s",
                "auth.enabled",
                "true")));
        client = connect(token);
    }

    private BlockDbClient connect(String secret) {
        return BlockDbClient.builder("http://127.0.0.1:" + server.port())
                .token(secret)
                .verifierKeys(verifierKey)
                .build();
    }

    private BlockDbClient as(Role role) {
        String id = client.admin().addPrincipal("clerk").id();
        client.admin().grant(id, Grant.of(role, INVOICES));
        return connect(client.admin().createToken(id, "", Duration.ofDays(1)).secret());
    }

    @AfterEach
    void stop() throws IOException {
        client.close();
        server.close();
    }

    private static <T, R> List<R> each(Iterable<T> items, Function<T, R> part) {
        return StreamSupport.stream(items.spliterator(), false).map(part).toList();
    }

    @Test
    void aCursorOutlivesWritesErasuresAndARestart() throws IOException {
        List<Long> written = each(
                List.of("1", "2", "3", "4"), value -> client.put(INVOICE, value).sequence());
        Page<Revision> newest = client.historyPage(INVOICE, NEWEST_FIRST, 2, null);
        client.delete(INVOICE);
        long erasure = client.erase(INVOICE, written.get(0), "asked for");
        stop();
        start();

        Page<Revision> older = client.historyPage(INVOICE, NEWEST_FIRST, 2, newest.cursor());

        assertEquals(List.of("4", "3"), each(newest.items(), Revision::text));
        assertEquals(List.of(written.get(1), written.get(0)), each(older.items(), Revision::sequence));
        assertEquals(erasure, older.items().get(1).erasureSequence());
        assertNull(older.cursor());
        assertTrue(client.history(INVOICE, NEWEST_FIRST).iterator().next().deletion());
        assertEquals(new Page<Revision>(List.of(), null), client.historyPage(Key.of("absent"), NEWEST_FIRST, 2, null));
        assertThrows(RefusedException.class, () -> client.historyPage(INVOICE, OLDEST_FIRST, 2, newest.cursor()));
        try (BlockDbClient writer = as(Role.WRITER)) {
            assertEquals(
                    403,
                    assertThrows(RefusedException.class, () -> writer.historyPage(INVOICE, NEWEST_FIRST, 2, null))
                            .status());
        }
    }

    @Test
    void theCursorOfOneCustomerShowsNothingToAnother() {
        client.createIndex("invoices", "by_customer", "customer");
        for (String key : List.of("a1", "a2", "b1", "b2")) {
            client.put(Key.of("invoices", key), JsonObjects.toBytes(Map.of("customer", key.substring(0, 1))));
        }
        Scan scan = Scan.of("invoices").pageSize(1);
        String forward = client.scanPage(scan.prefix("a"), null).cursor();
        String backward = client.scanPage(scan.prefix("b").reversed(), null).cursor();
        Find find = Find.in("invoices").pageSize(1);
        String found =
                client.findPage(find.where("customer = 'a'"), null).page().cursor();

        assertThrows(RefusedException.class, () -> client.scanPage(scan.prefix("b"), forward));
        assertThrows(
                RefusedException.class, () -> client.scanPage(scan.prefix("a").reversed(), backward));
        assertEquals(
                List.of("b1"),
                each(
                        client.findPage(find.where("customer = 'b'"), found)
                                .page()
                                .items(),
                        row -> row.key().text()));
    }

    @Test
    void aProgramLearnsTheBreaksOfAPeriod() {
        assertEquals(List.of(), client.breaks("invoices", null, AsOf.NOW));
        client.createTable(new Table("blockdb_outbox", Table.Policy.WRITE_ONCE, false));
        client.put(Key.of("blockdb_outbox", "table/invoices/1"), "{\"micros\":1}");
        assertEquals(
                List.of("Changes may be missing: nothing records how far the source was read."),
                client.breaks("invoices", AsOf.height(1), AsOf.NOW));
        assertEquals(1, client.breaks(null, null, AsOf.NOW).size());
    }

    @Test
    void singleWritesNameTheirEndUser() {
        client.put(INVOICE, "1", ANN);
        client.delete(INVOICE, ANN);
        client.verified().put(INVOICE, "2", ANN);
        client.verified().delete(INVOICE, ANN);
        assertThrows(IllegalArgumentException.class, () -> client.put(INVOICE, "3", Author.parse("somebody else")));

        String author = root + "/ann#T-874";
        assertEquals(List.of(author, author, author, author), each(client.history(INVOICE), Revision::author));
    }

    @Test
    void resultsPrintTextsAndTimes() throws IOException {
        Map<String, Object> invoice = Map.of("amount", new BigDecimal("4.50"));
        Commit commit = client.put(INVOICE, JsonObjects.toBytes(invoice));
        Revision revision = client.get(INVOICE).orElseThrow();
        Row row = client.scan(Scan.of("invoices")).iterator().next();

        assertEquals(commit.timestamp(), ChronoUnit.MICROS.between(Instant.EPOCH, revision.time()));
        assertEquals(List.of(invoice, invoice), List.of(revision.json(), row.json()));
        assertEquals(
                "Row[key=invoices/17, value='{\"amount\":4.50}', sequence=" + commit.sequence() + "]", row.toString());
        for (Object result : List.of(commit, revision, client.receipt(INVOICE).orElseThrow())) {
            assertTrue(result.toString().contains("timestamp=" + commit.time()), result::toString);
            assertFalse(result.toString().contains("[B@"), result::toString);
        }
        assertEquals(Optional.empty(), row.expiry());
        assertEquals(Optional.of(Instant.ofEpochSecond(2, 1000)), new Row(INVOICE, null, 1, 2_000_001, -1).expiry());
        try (BlockDb db = BlockDb.open(data, Options.defaults().withReadOnly(true))) {
            var embedded = db.history(INVOICES, INVOICE.bytes()).get(0);
            assertEquals("invoices/'17'#" + commit.sequence() + " PRESENT '{\"amount\":4.50}'", embedded.toString());
            assertEquals(commit.time(), embedded.time());
        }
    }

    @Test
    void activityAndChangesComeInPagesAndWarnOfWhatWasNotSearched() {
        Commit other = client.put(Key.of("invoices", "16"), "{\"n\": 1}");
        Commit added = client.put(INVOICE, "{\"n\": 1}");
        Commit changed = client.put(INVOICE, "{\"n\": 2}", ANN);
        ActivityQuery one = ActivityQuery.all().limit(1);

        Activity first = client.activity(null, AsOf.NOW, one, null);
        assertEquals(ANN.through(root), first.entries().get(0).author());
        assertEquals(changed.time(), first.entries().get(0).time());
        assertEquals(
                added.sequence(),
                client.activity(null, AsOf.NOW, one, first.cursor())
                        .entries()
                        .get(0)
                        .sequence());
        Activity between =
                client.activity(AsOf.height(other.height()), AsOf.height(added.height()), one.limit(9), null);
        assertEquals(List.of(added.sequence()), each(between.entries(), entry -> entry.sequence()));

        Diff diff = client.diff(null, AsOf.NOW, DiffQuery.of(INVOICES).limit(1));
        assertEquals(List.of(2L), each(diff.page(diff.page(null).cursor()).items(), RecordChange::eventCount));
        assertEquals(List.of(), diff.warnings());
        client.setProved("invoices", true);
        List<RecordChange> checked = new ArrayList<>();
        client.verified().diff(null, AsOf.NOW, DiffQuery.of(INVOICES).changedField("n"), checked::add);
        client.proved().diff(null, AsOf.NOW, DiffQuery.of(INVOICES).changedField("n"), checked::add);
        assertEquals(List.of(2L, 2L), each(checked, RecordChange::eventCount));

        try (BlockDbClient reader = as(Role.READER)) {
            assertEquals(
                    1,
                    reader.activity(null, AsOf.NOW, one.by("root"), null)
                            .warnings()
                            .size());
            assertEquals(
                    1,
                    reader.diff(null, AsOf.NOW, DiffQuery.of(INVOICES).by("root"))
                            .warnings()
                            .size());
        }
    }
}
