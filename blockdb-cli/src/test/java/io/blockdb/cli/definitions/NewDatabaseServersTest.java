package io.blockdb.cli.definitions;

import static io.blockdb.cli.definitions.OldDatabase.addPrincipals;
import static io.blockdb.cli.definitions.OldDatabase.admin;
import static io.blockdb.cli.definitions.OldDatabase.assertContains;
import static io.blockdb.cli.definitions.OldDatabase.assertProtectsAsTheOldOne;
import static io.blockdb.cli.definitions.OldDatabase.assertRefused;
import static io.blockdb.cli.definitions.OldDatabase.client;
import static io.blockdb.cli.definitions.OldDatabase.erase;
import static io.blockdb.cli.definitions.OldDatabase.field;
import static io.blockdb.cli.definitions.OldDatabase.ok;
import static io.blockdb.cli.definitions.OldDatabase.run;
import static io.blockdb.cli.definitions.OldDatabase.serve;
import static io.blockdb.cli.definitions.OldDatabase.state;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.blockdb.cli.fixtures.CliHarness;
import io.blockdb.cli.fixtures.CliHarness.Result;
import io.blockdb.server.Server;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.testing.Ports;
import io.blockdb.testing.Together;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The manual's recipe for continuing in a new database, between servers. */
@Tag("gate")
class NewDatabaseServersTest {
    @TempDir
    private Path temp;

    private final Queue<Server> started = new ConcurrentLinkedQueue<>();

    @AfterEach
    void stop() throws IOException {
        Together.close(started);
    }

    private CliHarness directory(String name) {
        return new CliHarness(temp.resolve(name));
    }

    /** Starts the new database. Returns its last member, which has joined with an empty directory if there are several. */
    private Server start(CliHarness first, int shards, int members) throws Exception {
        if (members == 1) {
            started.add(serve(first, shards));
            return started.element();
        }
        List<Integer> ports = new ArrayList<>();
        List<String> peers = new ArrayList<>();
        for (int i = 0; i < members; i++) {
            ports.add(Ports.reserveForMember());
            peers.add("node" + i + ":127.0.0.1:" + ports.get(i));
        }
        List<FutureTask<Server>> starts = new ArrayList<>();
        for (int i = 0; i < members; i++) {
            ServerConfig config = ServerConfig.of(Map.of(
                    "database.data_dir", (i == 0 ? first.directory() : temp.resolve("node" + i)).toString(),
                    "server.port", ports.get(i).toString(),
                    "server.shutdown_timeout", "0s",
                    "auth.enabled", "true",
                    "cluster.node_id", "node" + i,
                    "cluster.peers", String.join(",", peers),
                    "cluster.secret", "ab".repeat(32),
                    "cluster.shards", Integer.toString(shards)));
            starts.add(new FutureTask<>(() -> Server.start(config)));
            new Thread(starts.get(i)).start();
        }
        for (FutureTask<Server> start : starts) {
            started.add(start.get());
        }
        return starts.get(members - 1).get();
    }

    private void continueBetween(int oldShards, int newShards, int newMembers) throws Exception {
        CliHarness from = directory("from");
        CliHarness to = directory("to");
        String fromToken = admin(from);
        String toToken = admin(to);
        Path file = temp.resolve("move.jsonl.gz");
        try (Server fromServer = serve(from, oldShards)) {
            Server toServer = start(to, newShards, newMembers);
            CliHarness before = client(fromServer, fromToken);
            CliHarness next = client(toServer, toToken);
            OldDatabase.live(before);
            addPrincipals(next);
            String sequence = field(ok(before, "get i1 -t invoices -o json"), "sequence_number");
            String receipt = ok(before, "receipt i1 -t invoices --sequence " + sequence);
            List<String> open = state(before);
            assertContains(run(before, "export --definitions").err(), "1 principal can still write here (billing)");

            String billing = ok(before, "auth token create billing").strip();
            String closed = Instant.now().toString();
            ok(before, "auth revoke billing --role writer --table invoices");
            assertEquals(
                    1,
                    run(client(fromServer, billing), "put i2 {\"amount\":2} -t invoices")
                            .exit());
            Result export = run(before, "export --definitions --writers-at " + closed + " -o " + file);
            assertRefused(export, 0, "1 key left out");
            assertFalse(export.err().contains("can still write"));
            ok(next, "import --definitions " + file);
            assertEquals(open, state(next));

            // The auditor compares the recorded checkpoints with the old database, and gets a receipt of each record.
            CliHarness auditor =
                    client(toServer, ok(next, "auth token create audit").strip());
            Path oldKeys = Files.writeString(temp.resolve("old.vkey"), ok(before, "key"));
            Path newKeys = Files.writeString(temp.resolve("new.vkey"), ok(auditor, "key"));
            List<String> ids = ok(auditor, "checkpoint --previous")
                    .lines()
                    .filter(line -> line.startsWith("blockdb/"))
                    .map(line -> line.substring("blockdb/".length()))
                    .toList();
            assertEquals(oldShards, ids.size());
            for (String id : ids) {
                Path note = Files.writeString(temp.resolve(id), ok(auditor, "checkpoint --previous --ledger " + id));
                ok(before, "verify --checkpoint " + note + " --verifier-key " + oldKeys);
                assertNotEquals(0, run(next, "verify --checkpoint " + note).exit());
                Path proof = Files.writeString(temp.resolve("proof"), ok(auditor, "receipt -t _holds continues-" + id));
                ok(auditor, "check " + proof + " --key " + newKeys);
            }
            ok(next, "auth grant billing --role writer");
            CliHarness writer =
                    client(toServer, ok(next, "auth token create billing").strip());
            ok(writer, "put i2 {\"amount\":2} -t invoices");
            for (String forgery : List.of(
                    "hold place continues-" + ids.get(0) + " --table default --reason forged",
                    "put -t _holds continues-" + ids.get(0) + " forged",
                    "delete -t _holds continues-" + ids.get(0))) {
                assertNotEquals(0, run(writer, forgery).exit(), forgery);
            }
            assertProtectsAsTheOldOne(next);
            ok(next, "verify");

            // The old database still answers, proves and erases.
            assertEquals(2, ok(before, "history ada/1 -t people").lines().count());
            ok(before, "check " + Files.writeString(temp.resolve("proof"), receipt) + " --key " + oldKeys);
            run(before.set("HOME", temp.toString()), "get i1 -t invoices --proved --verifier-key " + oldKeys)
                    .proved();
            assertEquals(0, erase(before, "people", "bob/1").exit());

            if (newShards > 1) {
                CliHarness unique = directory("unique");
                ok(unique, "table create users\nindex create users by_mail --field mail --unique");
                ok(unique, "export --definitions --force -o " + file);
                String holds = ok(next, "scan -t _holds");
                assertRefused(run(next, "import --definitions " + file), 1, "shards have no unique indexes");
                assertEquals(holds, ok(next, "scan -t _holds"));
                assertFalse(ok(next, "table list").contains("users"));
            }
        }
        if (oldShards > 1) {
            assertRefused(run(from, "export --definitions"), 2, "only one shard");
            assertRefused(run(from, "import --definitions " + file), 2, "only shard 0");
        }
    }

    @Test
    void oneLedgerContinuesInShards() throws Exception {
        continueBetween(1, 2, 1);
    }

    @Test
    @Tag("full")
    void shardsContinueInOneLedger() throws Exception {
        continueBetween(3, 1, 1);
    }

    @Test
    @Tag("full")
    void oneLedgerContinuesInAClusterWithShards() throws Exception {
        continueBetween(1, 2, 3);
    }
}
