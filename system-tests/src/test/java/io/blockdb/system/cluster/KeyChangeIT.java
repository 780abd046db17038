package io.blockdb.system.cluster;

import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.cli.fixtures.CliHarness;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.client.BlockDbClient;
import io.blockdb.client.Key;
import io.blockdb.proof.Signer;
import io.blockdb.proof.VerifierKey;
import io.blockdb.system.fixtures.ClusterMember;
import io.blockdb.system.fixtures.LaunchedServer;
import io.blockdb.testing.Directories;
import io.blockdb.testing.Ports;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The commands that change, save and load signing keys, with shards and in a cluster. */
@Tag("gate")
class KeyChangeIT {
    private static final int SHARDS = 3;

    @TempDir
    private Path temp;

    private static String ok(CliHarness.Result result) {
        assertEquals(ExitCode.DONE, result.exit(), result.err());
        return result.out();
    }

    private static List<String> lines(CliHarness.Result result) {
        return ok(result).lines().filter(line -> !line.isEmpty()).toList();
    }

    private CliHarness at(String url) {
        return new CliHarness(temp)
                .unset("BLOCKDB_DATA_DIR")
                .set("BLOCKDB_URL", url)
                .set("HOME", temp.toString());
    }

    private LaunchedServer start(Path directory, String settings) throws IOException {
        return LaunchedServer.start(
                directory,
                settings + "\n[cluster]\nshards = " + SHARDS + "\nraft_port = " + Ports.reserve(),
                Ports.reserve());
    }

    private static String ledgerOf(String key) {
        return key.substring(key.indexOf('/') + 1, key.indexOf('+'));
    }

    /** Writes to all shards, and checks each receipt with these keys alone. */
    private static void assertProves(String url, String prefix, List<String> keys) {
        try (BlockDbClient client =
                BlockDbClient.builder(url).verifierKeys(String.join("\n", keys)).build()) {
            for (int i = 0; i < 4 * SHARDS; i++) {
                client.verified().put(Key.of(prefix + i), "v");
            }
        }
    }

    @Test
    void oneCommandCoversAllShards() throws Exception {
        Path saved = temp.resolve("saved");
        List<String> first;
        try (LaunchedServer server = start(temp.resolve("db"), "[database]\nbackup_dir = '" + temp + "'")) {
            CliHarness cli = at(server.url());
            first = lines(cli.run("key"));
            assertEquals(first, lines(new CliHarness(temp.resolve("db")).run("key")));
            assertEquals(List.of(first.get(2)), lines(new CliHarness(temp.resolve("db/shards/2")).run("key")));
            assertEquals(
                    SHARDS,
                    lines(new CliHarness(temp.resolve("db")).run("key", "save", saved.toString()))
                            .size());
            assertProves(server.url(), "old", first);
            ok(cli.run("backup", "nightly"));
            rotateInTwoSteps(cli, first);
        }

        // The loop of the manual of release 0.3.0.
        CliHarness looped = restored("looped");
        assertEquals(SHARDS, lines(looped.run("key", "rotate", "--lost")).size());
        for (int shard = 1; shard < SHARDS; shard++) {
            CliHarness one = new CliHarness(looped.directory().resolve("shards/" + shard));
            assertEquals("", ok(one.run("key", "rotate", "--lost")));
        }

        // A password manager has kept the key of shard 1, under another name.
        CliHarness again = restored("again");
        Path kept = Files.createDirectory(temp.resolve("kept"));
        String pem = Files.readString(saved.resolve(first.get(1).split("\\+")[1] + ".pem"));
        Files.writeString(kept.resolve("note.txt"), pem.replace('\n', ' '), StandardCharsets.UTF_16);
        Directories.delete(again.directory().resolve("keys"));
        try (LaunchedServer server = start(again.directory(), "")) {
            CliHarness cli = at(server.url());
            assertEquals(first, lines(cli.run("key")));
            await("it is degraded", () -> cli.run("cluster", "health").out().contains("key load FOLDER"));
            CliHarness.Result loaded = again.run("key", "load", kept.toString());
            assertEquals(1, lines(loaded).size());
            assertTrue(loaded.err().contains(again.directory().resolve("shards/2") + " still has no"), loaded.err());

            List<String> fresh = lines(cli.run("key", "rotate", "--lost"));

            assertEquals(
                    List.of(ledgerOf(first.get(0)), ledgerOf(first.get(2))),
                    fresh.stream().map(KeyChangeIT::ledgerOf).toList());
            assertProves(server.url(), "new", lines(cli.run("key")));
            assertEquals("", ok(cli.run("key", "rotate", "--lost")));
            await("it is healthy", () -> cli.run("cluster", "health").out().contains("healthy"));
        }
    }

    /** A rotation that has reached only one shard is repeated. */
    private void rotateInTwoSteps(CliHarness cli, List<String> first) {
        List<String> prepared = lines(cli.run("key", "prepare"));
        assertEquals(SHARDS, prepared.size());
        assertEquals(prepared, lines(cli.run("key", "prepare")));
        assertEquals(2 * SHARDS, lines(cli.run("key")).size());
        assertEquals(prepared.subList(0, 1), lines(cli.run("key", "rotate", "--ledger", ledgerOf(first.get(0)))));
        assertEquals(prepared.subList(1, SHARDS), lines(cli.run("key", "rotate")));
        assertEquals(SHARDS, lines(cli.run("key", "rotate")).size());
    }

    private CliHarness restored(String name) {
        CliHarness cli = new CliHarness(temp.resolve(name));
        ok(cli.run("restore", temp.resolve("nightly").toString()));
        return cli;
    }

    @Test
    void onlyAnAdminPreparesAKeyAndTheLedgerNamesThem() throws Exception {
        CliHarness local = new CliHarness(temp.resolve("db"));
        ok(local.run("auth", "add-principal", "root", "--role", "admin"));
        ok(local.run("auth", "add-principal", "clerk", "--role", "writer"));
        String admin = ok(local.run("auth", "token", "create", "root")).strip();
        String clerk = ok(local.run("auth", "token", "create", "clerk")).strip();
        try (LaunchedServer server = LaunchedServer.start(local.directory(), "[auth]\nenabled = true")) {
            CliHarness cli = at(server.url());
            assertFalse(cli.set("BLOCKDB_TOKEN", clerk).run("key", "prepare").exit() == ExitCode.DONE);
            assertEquals(1, lines(cli.run("key")).size());

            cli.set("BLOCKDB_TOKEN", admin);
            assertEquals(
                    ExitCode.USAGE, cli.run("key", "prepare", "--author", "eve").exit());
            ok(cli.run("key", "prepare"));
            ok(cli.run("key", "rotate"));

            for (String key : lines(cli.run("key"))) {
                String history = ok(cli.run("history", key.split("\\+")[1], "--table", "_keys", "--output", "table"));
                assertTrue(history.contains("root"), history);
            }
        }
    }

    /** Each member holds only some shards, and all change their keys while a client needs two signatures. */
    @Test
    @Tag("full")
    void noVerifiedWriteFailsWhileAClusterChangesItsKeys() throws Exception {
        List<ClusterMember> members = ClusterMember.prepare(4, temp);
        try {
            for (ClusterMember member : members) {
                member.variables().put("BLOCKDB_CLUSTER_SHARDS", Integer.toString(SHARDS));
                member.start(members);
            }
            for (ClusterMember member : members) {
                member.awaitServing();
            }
            CliHarness first = at(members.get(0).url());
            ok(first.run("cluster", "balance"));
            await("all have keys", () -> active(first).size() == 4 + 3 * (SHARDS - 1));
            List<String> prepared = new ArrayList<>();
            for (ClusterMember member : members) {
                prepared.addAll(lines(at(member.url()).run("key", "prepare")));
            }
            await("all keys are listed", () -> active(first).containsAll(prepared));

            writeDuring(members.get(0).url(), ok(first.run("key")), () -> {
                members.forEach(member -> ok(at(member.url()).run("key", "rotate")));
            });

            await("only the prepared keys are left", () -> active(first).size() == prepared.size());
            assertTrue(active(first).containsAll(prepared));
        } finally {
            members.forEach(ClusterMember::close);
        }
    }

    private static List<String> active(CliHarness cli) {
        return lines(cli.run("key", "--output", "csv")).stream()
                .map(line -> line.split(",", -1))
                .filter(fields -> fields[1].equals("active"))
                .map(fields -> fields[5])
                .toList();
    }

    private static void writeDuring(String url, String keys, Runnable change) throws Exception {
        List<Signer> signers = new ArrayList<>();
        for (String paragraph : keys.split("\n\n", -1)) {
            List<VerifierKey> ofMember = new ArrayList<>();
            for (String line : paragraph.lines().toList()) {
                ofMember.add(VerifierKey.parse(line));
            }
            signers.add(new Signer(ofMember));
        }
        AtomicInteger written = new AtomicInteger();
        AtomicBoolean stop = new AtomicBoolean();
        try (BlockDbClient client =
                BlockDbClient.builder(url).signers(signers, 2).build()) {
            CompletableFuture<Void> writer = CompletableFuture.runAsync(
                    () -> {
                        while (!stop.get()) {
                            client.verified().put(Key.of("k" + written.get()), "v");
                            written.incrementAndGet();
                        }
                    },
                    task -> new Thread(task).start());
            try {
                await("writes before", () -> written.get() > 10 || writer.isDone());
                change.run();
                int before = written.get();
                await("writes after", () -> written.get() > before + 10 || writer.isDone());
            } finally {
                stop.set(true);
                writer.join();
            }
        }
    }
}
