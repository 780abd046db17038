package io.blockdb.server;

import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.server.Machine.Answer;
import io.blockdb.testing.Directories;
import io.blockdb.testing.Ports;
import io.blockdb.testing.SignerScript;
import io.blockdb.testing.Vault;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Servers whose keys are outside the process, while the signer fails and comes back. */
@Timeout(600)
@Tag("gate")
class SignerOutageTest {
    private static final String WARNED = "blockdb_warning{name=\"not_signed\"} 1";

    @TempDir
    private Path root;

    private static Answer put(Machine machine, String key) throws Exception {
        return await(() -> machine.send("POST", "/api/v1/put", "{'key':'" + key + "','value':'v'}"), Answer::succeeded);
    }

    private static void awaitHealth(Machine machine, String status) throws Exception {
        await(() -> machine.get("/health"), health -> health.field("status").equals(status));
    }

    private List<Path> keyFiles(Machine machine) throws IOException {
        try (Stream<Path> files = Files.walk(machine.directory)) {
            return files.filter(file -> file.toString().endsWith(".pem")).toList();
        }
    }

    @Test
    void aServerStartsWritesAndStopsWithoutItsSigner() throws Exception {
        SignerScript script = new SignerScript(root.resolve("signer"));
        Map<String, String> settings = Map.of("database.signer", script.address(), "database.signer_timeout", "60");
        Machine server = new Machine("one", root.resolve("db"), Ports.reserve(), false);
        try {
            server.start(settings);
            put(server, "a");
            script.switchOff();
            server.close();
            server.start(settings);

            await(() -> server.get("/health"), health -> health.body().contains("ended with exit code 3"));
            awaitHealth(server, "degraded");
            await(() -> server.get("/metrics"), metrics -> metrics.body().contains(WARNED));
            assertEquals(200, server.get("/health/ready").status());
            put(server, "b");
            Answer refused = server.get("/api/v1/receipt/b");
            assertEquals(409, refused.status(), refused::body);
            assertTrue(refused.body().contains("the signer command:/bin/sh does not work"), refused::body);

            script.switchOn();
            awaitHealth(server, "healthy");
            assertEquals(200, server.get("/api/v1/receipt/b").status());
            await(() -> server.get("/metrics"), metrics -> !metrics.body().contains(WARNED));
            assertEquals(List.of(), keyFiles(server));
        } finally {
            server.close();
        }
    }

    private static void start(Machines cluster, Machine member, Vault vault, String key) throws IOException {
        Map<String, String> settings = new HashMap<>(Machines.SMALL);
        settings.put("cluster.node_id", member.name);
        settings.put(
                "cluster.peers", cluster.members.stream().map(Machine::entry).collect(Collectors.joining(",")));
        settings.put("cluster.shards", "2");
        settings.put("database.signer", vault.signer(key));
        settings.put("database.signer_timeout", "60");
        settings.put("database.vault_token", Vault.ROOT_TOKEN);
        settings.put("database.vault_ca", vault.authority().toString());
        member.start(settings);
    }

    private static Answer awaitCosigned(Machine member, String ledger) throws Exception {
        return await(() -> member.get("/api/v1/ledger/checkpoint?cosigned=true&ledger=" + ledger), Answer::succeeded);
    }

    @Test
    @Tag("soak")
    void eachMemberOfAShardedClusterSignsWithItsOwnKeyInVault() throws Exception {
        try (Vault vault = new Vault(root.resolve("vault"));
                Machines cluster = new Machines(root, 2, false)) {
            for (int i = 0; i < 3; i++) {
                cluster.members.add(cluster.create(Ports.reserveForMember()));
            }
            Machine first = cluster.members.get(0);
            Machine third = cluster.members.get(2);
            for (Machine member : cluster.members) {
                vault.createKey(member.name);
                start(cluster, member, vault, member.name);
            }
            cluster.awaitWhole();
            put(first, "a");
            List<String> ledgers = await(() -> first.get("/api/v1/ledger/checkpoints"), Answer::succeeded)
                    .fields("ledger_id");
            assertEquals(2, ledgers.size());
            for (String ledger : ledgers) {
                awaitCosigned(third, ledger);
            }
            String ofSecond = "/api/v1/ledger/keys?ledger=" + ledgers.get(1);
            String keys = first.get(ofSecond).body();

            // A member that starts during an outage serves, and does not take its key for lost.
            vault.seal();
            third.close();
            start(cluster, third, vault, third.name);
            await(() -> third.get("/health/ready"), Answer::succeeded);
            await(() -> first.get("/cluster/health"), health -> health.body().contains("it cannot sign: the signer"));
            put(third, "b");
            await(() -> third.get("/health"), health -> health.body().contains("Vault is sealed"));
            assertFalse(third.get("/api/v1/receipt/b").succeeded());
            vault.unseal();
            await(() -> third.get("/api/v1/receipt/b"), Answer::succeeded);
            awaitHealth(third, "healthy");
            cluster.awaitWhole();
            assertEquals(keys, first.get(ofSecond).body());

            // A rotation inside Vault reaches each shard without a restart.
            vault.post("transit/keys/node3/rotate", "{}");
            for (String ledger : ledgers) {
                Answer rotated = third.send("POST", "/api/v1/ledger/keys/rotate?ledger=" + ledger, "{}");
                assertTrue(rotated.succeeded(), rotated::body);
                awaitCosigned(third, ledger);
            }
            assertNotEquals(keys, third.get(ofSecond).body());

            // The key of another member is refused, because two members would count as one signer.
            third.close();
            Directories.delete(third.directory);
            start(cluster, third, vault, first.name);
            await(() -> third.get("/health"), health -> health.body().contains("belongs to member node1"));

            // A member that has lost its disk signs again, although it has lost its record of what it signed.
            third.close();
            start(cluster, third, vault, third.name);
            put(third, "c");
            await(() -> third.get("/api/v1/receipt/c"), Answer::succeeded);
            for (Machine member : cluster.members) {
                assertEquals(List.of(), keyFiles(member));
            }
        }
    }
}
