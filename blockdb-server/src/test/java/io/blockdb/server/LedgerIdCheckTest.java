package io.blockdb.server;

import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.db.BlockDb;
import io.blockdb.db.MemberFiles;
import io.blockdb.db.Options;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.testing.Directories;
import io.blockdb.testing.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A server with {@code database.ledger_id} serves only that ledger. */
class LedgerIdCheckTest {
    @TempDir
    private Path temp;

    private String id;

    @BeforeEach
    void createLedger() throws IOException {
        id = create("books");
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void aSingleServerBeginsNoLedger(int shards) throws IOException {
        Path volume = Files.createDirectory(temp.resolve("volume"));
        for (String directory : List.of("volume", "missing")) {
            assertRefused(directory, Map.of("cluster.shards", "" + shards), "found none");
        }
        assertFalse(Files.exists(temp.resolve("missing")));
        assertEquals(0, volume.toFile().list().length);
    }

    @Test
    void anotherLedgerIsRefusedAloneAndAsAMember() throws IOException {
        String found = "found ledger " + create("other");

        assertRefused("other", Map.of(), found);
        assertRefused("other", Map.of("cluster.join", "127.0.0.1:" + Ports.reserveForMember()), found);
    }

    @Test
    void theSettingTakesOnlyAnId() {
        Exception refusal = assertThrows(
                IllegalArgumentException.class, () -> ServerConfig.of(Map.of("database.ledger_id", "books")));
        assertTrue(refusal.getMessage().contains("32 lower-case hex digits"), refusal::toString);
    }

    @Test
    @Tag("gate")
    void aRunningServerDoesNotGiveUpItsLedgerToJoin() throws IOException {
        ServerConfig config = settings("books", Map.of());
        try (Server server = Server.start(config)) {
            ClusterJoin join = new ClusterJoin(server, config, new JoinFiles(temp.resolve("books")));
            Exception refusal = assertThrows(CompletionException.class, join.start("127.0.0.1:" + server.port())::join);
            assertTrue(refusal.getMessage().contains("database.ledger_id"), refusal::toString);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    @Tag("gate")
    void emptyMembersWaitForTheLedgerAndThenCopyIt(int shards) throws Exception {
        try (Machine a = machine("a");
                Machine b = machine("b");
                Machine stranger = machine("stranger")) {
            String peers = a.entry() + "," + b.entry();
            start(a, id, shards, "cluster.peers", peers);
            start(b, id, shards, "cluster.peers", peers);
            for (Machine member : List.of(a, b)) {
                await(() -> member.get("/health").body(), health -> health.contains("all members are empty"));
                assertNull(MemberFiles.ledgerId(member.directory));
            }

            stopAndGiveLedger(b);
            start(b, id, shards, "cluster.peers", peers);
            await(() -> a.get("/health/ready"), Machine.Answer::succeeded);
            assertEquals(id, String.valueOf(MemberFiles.ledgerId(a.directory)));

            start(stranger, create("other"), shards, "cluster.join", a.address());
            await(() -> stranger.get("/health").body(), health -> health.contains("holds ledger " + id));
            assertNull(MemberFiles.ledgerId(stranger.directory));
        }
    }

    private void stopAndGiveLedger(Machine member) throws IOException {
        member.close();
        Directories.delete(member.directory);
        Files.move(temp.resolve("books"), member.directory);
    }

    private Machine machine(String name) throws IOException {
        return new Machine(name, temp.resolve(name), Ports.reserveForMember(), false);
    }

    private static void start(Machine member, String ledger, int shards, String setting, String others)
            throws IOException {
        member.start(Map.of(
                "cluster.node_id",
                member.name,
                "database.ledger_id",
                ledger,
                "cluster.shards",
                "" + shards,
                setting,
                others));
    }

    private String create(String directory) throws IOException {
        try (BlockDb db =
                BlockDb.open(temp.resolve(directory), Options.defaults().withNodeName("b"))) {
            return db.stats().ledgerId();
        }
    }

    private ServerConfig settings(String directory, Map<String, String> more) throws IOException {
        Map<String, String> all = new HashMap<>(more);
        all.put("database.data_dir", temp.resolve(directory).toString());
        all.put("database.ledger_id", id);
        all.put("server.port", "" + Ports.reserveForMember());
        return ServerConfig.of(all);
    }

    private void assertRefused(String directory, Map<String, String> more, String found) throws IOException {
        ServerConfig config = settings(directory, more);
        String message = assertThrows(
                        IOException.class, () -> Server.listen(config).close())
                .getMessage();
        assertTrue(
                message.contains("expected ledger " + id + " in " + temp.resolve(directory) + ", " + found), message);
    }
}
