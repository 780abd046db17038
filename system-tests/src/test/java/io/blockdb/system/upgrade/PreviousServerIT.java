package io.blockdb.system.upgrade;

import static io.blockdb.client.Revision.Order.NEWEST_FIRST;
import static io.blockdb.client.Revision.Order.OLDEST_FIRST;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.Author;
import io.blockdb.base.TableName;
import io.blockdb.cli.fixtures.CliHarness;
import io.blockdb.client.AsOf;
import io.blockdb.client.BlockDbClient;
import io.blockdb.client.BlockDbClientException;
import io.blockdb.client.Key;
import io.blockdb.client.RefusedException;
import io.blockdb.client.Scan;
import io.blockdb.client.Table;
import io.blockdb.db.ActivityQuery;
import io.blockdb.db.DiffQuery;
import io.blockdb.system.fixtures.Launched;
import io.blockdb.testing.Ports;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Today's client asks a server of the previous release. It may get a refusal, but never a wrong answer. */
@Tag("previous-release")
final class PreviousServerIT {
    @Test
    void noOrderAndNoFilterIsIgnored(@TempDir Path temp) throws Exception {
        int port = Ports.reserve();
        Path program = Path.of(System.getProperty("blockdb.previous", ""), "bin/blockdb-server");
        Process server = Launched.prepare(program.toString(), "--port", Integer.toString(port))
                .directory(temp.toFile())
                .redirectErrorStream(true)
                .redirectOutput(temp.resolve("log").toFile())
                .start();
        try (BlockDbClient client = BlockDbClient.builder("http://127.0.0.1:" + port)
                .retryFor(Duration.ofMinutes(3))
                .build()) {
            Key key = Key.of("invoices", "17");
            client.createTable(new Table("invoices", Table.Policy.VERSIONED, false));
            client.put(key, "old");
            client.put(key, "new", Author.onBehalfOf("ann", null));
            ActivityQuery all = ActivityQuery.all();

            String cursor = client.historyPage(key, OLDEST_FIRST, 1, null).cursor();
            assertEquals(
                    "new",
                    client.historyPage(key, OLDEST_FIRST, 1, cursor)
                            .items()
                            .get(0)
                            .text());
            assertEquals(
                    1,
                    client.activity(null, AsOf.NOW, all.by("/ann"), null)
                            .entries()
                            .size());

            assertRightOrRefused(
                    "new",
                    () -> client.history(key, NEWEST_FIRST).iterator().next().text());
            for (ActivityQuery none : List.of(
                    all.reference("T-1"),
                    all.keyContains("18"),
                    all.changedField("n"),
                    all.by("/ann").scope(ActivityQuery.Scope.ADMIN))) {
                assertRightOrRefused(
                        List.of(),
                        () -> client.activity(null, AsOf.NOW, none, null).entries());
            }
            DiffQuery none = DiffQuery.of(TableName.of("invoices")).changedField("n");
            assertRightOrRefused(
                    List.of(),
                    () -> client.diff(null, AsOf.NOW, none).page(null).items());

            client.put(Key.of("invoices", "18"), "other");
            Scan scan = Scan.of("invoices").pageSize(1);
            String foreign = client.scanPage(scan.prefix("1"), null).cursor();
            assertThrows(BlockDbClientException.class, () -> client.scanPage(scan.prefix("2"), foreign));
            client.delete(Key.of("invoices", "18"));
            assertRightOrRefused(
                    List.of(), () -> client.scanPageUntrusted(scan, foreign).items());

            client.setProved("invoices", true);
            try (BlockDbClient checking = BlockDbClient.builder("http://127.0.0.1:" + port)
                    .verifierKeys(client.verifierKeys().toArray(String[]::new))
                    .build()) {
                for (String value : List.of("first", "second")) {
                    checking.put(key, value);
                    assertEquals(
                            value,
                            new String(checking.proved().get(key).orElseThrow().value(), UTF_8));
                }
            }

            CliHarness.Result log = new CliHarness(temp.resolve("none"))
                    .unset("BLOCKDB_DATA_DIR")
                    .run("--url", "http://127.0.0.1:" + port, "log", "-t", "invoices");
            assertEquals(0, log.exit(), log.err());
            assertFalse(log.err().contains("Ask again later"), log.err());
        } finally {
            server.destroyForcibly().waitFor();
        }
    }

    private static void assertRightOrRefused(Object expected, Supplier<Object> call) {
        try {
            assertEquals(expected, call.get());
        } catch (RefusedException e) {
            assertTrue(e.toString().contains("unknown query parameter"), e::toString);
        }
    }
}
