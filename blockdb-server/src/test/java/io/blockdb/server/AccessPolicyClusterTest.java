package io.blockdb.server;

import static io.blockdb.testing.Await.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.io.Windows;
import io.blockdb.server.http.fixtures.RunningServer;
import io.blockdb.server.security.RecordedReads;
import io.blockdb.testing.Ports;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** An operator switches authentication on and off, one member at a time, and forgets one member. */
@Tag("full")
@Timeout(900)
final class AccessPolicyClusterTest {
    private static final String PUT = "{\"table\":\"payments\",\"key\":\"k\",\"value\":\"secret\"}";
    private static final String GET = "/api/v1/get/k?table=payments";
    private static final String WHO = "/api/v1/auth/whoami";

    @Test
    void aMemberWithWeakerAuthSettingsEnforcesThoseOfTheMajority(@TempDir Path temp) throws Exception {
        try (RecordedReads reads = new RecordedReads("payments");
                Machines cluster = new Machines(temp, 1, false)) {
            cluster.form();
            Machine careless = cluster.members.get(2);
            List<Machine> careful = cluster.othersThan(careless);
            int redisPort = Ports.reserve();
            restart(cluster, careless, Map.of("redis.port", Integer.toString(redisPort)));
            await("a write", () -> http(careless).post("/api/v1/put", PUT).status() / 100 == 2);
            String admin = recoverAdmin(careful.get(0));
            Map<String, String> strict = reads.settings(Map.of("auth.enabled", "true", "auth.passwords", "false"));

            try (Socket redis = new Socket(InetAddress.getLoopbackAddress(), redisPort)) {
                restart(cluster, careful.get(0), strict);
                assertFalse(careless.get("/cluster/health").body().contains("weaker"));
                assertEquals("+OK", ask(redis, "SET a 1"));

                restart(cluster, careful.get(1), strict);
                await("the last member follows", () -> careless.get(WHO).status() == 401);
                assertTrue(ask(redis, "GET a").startsWith("-NOAUTH"), "an open connection loses its rights");
            }
            isStrict(careless, admin);
            Machine.Answer health =
                    Machines.awaitCause(careful.get(0), "auth.audit_reads, auth.enabled, auth.passwords");
            assertEquals(List.of(careless.name), health.fields("member"));
            assertTrue(careless.get("/health").body().contains("its settings are weaker"));
            assertEquals(200, careless.get("/health/ready").status());

            restartWithoutPeers(cluster, careless, strict, reads);
            await("it records the read", () -> http(careless).get(GET, admin).status() == 200);
            reads.checkAtLeastOnce("a read", "", true);
            for (Machine member : cluster.members) {
                readInTransaction(member, admin, reads);
            }

            String second = recoverAdmin(careless);
            assertNotEquals(admin, second);
            assertTrue(http(careless)
                    .get("/api/v1/auth/tokens", second)
                    .body()
                    .contains("RECOVER_ADMIN on " + careless.name));

            restart(cluster, careful.get(0), Map.of());
            await("two of three open it", () -> careless.get(GET).status() == 200);
            assertEquals(401, careful.get(1).get(GET).status());
            Machines.awaitCause(careless, careful.get(1).name + ": it has auth.enabled, but most members do not");
        }
    }

    private static void isStrict(Machine member, String admin) throws IOException {
        RunningServer http = http(member);
        assertEquals(401, http.get(GET + "&consistency=eventual").status());
        assertEquals(401, http.post("/api/v1/put", PUT).status());
        String password = Base64.getEncoder().encodeToString("root:correct horse".getBytes(UTF_8));
        assertTrue(http.get(WHO, "Authorization: Basic " + password).body().contains("accepts no passwords"));
        assertEquals(200, http.get(WHO, admin).status());
        RunningServer.Answer unrecorded = http.get(GET, admin);
        assertEquals(503, unrecorded.status());
        assertTrue(unrecorded.body().contains("auth.audit_file"), unrecorded.body());
    }

    /** The member comes back alone, and then with only one other. It has an audit file now, but names no table. */
    private static void restartWithoutPeers(
            Machines cluster, Machine careless, Map<String, String> strict, RecordedReads reads) throws Exception {
        cluster.close();
        start(cluster, careless, Map.of("auth.audit_file", "audit.log"));
        await("it waits", () -> careless.get("/health").body().contains("leader"));
        assertEquals(503, careless.get(GET + "&consistency=eventual").status());
        start(cluster, cluster.members.get(0), strict);
        await("it serves", () -> {
            int status = careless.get(GET + "&consistency=eventual").status();
            assertNotEquals(200, status);
            return status == 401;
        });
        reads.clear();
        restart(cluster, cluster.members.get(1), strict);
    }

    /** The leader has the transaction, and writes the line. */
    private static void readInTransaction(Machine member, String admin, RecordedReads reads) throws Exception {
        await("a read in a transaction", () -> {
            String path =
                    "/api/v1/tx/" + http(member).post("/api/v1/tx", "", admin).field("tx_id");
            return http(member)
                            .post(path + "/get", "{\"table\":\"payments\",\"key\":\"k\"}", admin)
                            .status()
                    == 200;
        });
        reads.checkAtLeastOnce("a transaction through " + member.name, "", true);
    }

    /** Returns the header of the new admin. */
    private static String recoverAdmin(Machine member) throws Exception {
        Path request = Files.createFile(member.directory.resolve("RECOVER_ADMIN"));
        Path token = member.directory.resolve("admin.token");
        await("the token", () -> Files.exists(token));
        assertFalse(Files.exists(request));
        if (!Windows.IS_HOST) {
            assertEquals("rw-------", PosixFilePermissions.toString(Files.getPosixFilePermissions(token)));
        }
        return "Authorization: Bearer " + Files.readString(token).strip();
    }

    private static void start(Machines cluster, Machine member, Map<String, String> settings) throws IOException {
        cluster.settings.putAll(settings);
        cluster.start(member);
        cluster.settings.keySet().removeAll(settings.keySet());
    }

    private static void restart(Machines cluster, Machine member, Map<String, String> settings) throws Exception {
        member.close();
        start(cluster, member, settings);
        for (Machine each : cluster.members) {
            await(() -> each.get("/health/ready"), Machine.Answer::succeeded);
        }
    }

    private static RunningServer http(Machine member) {
        return RunningServer.at(member.port);
    }

    private static String ask(Socket redis, String command) throws IOException {
        redis.setSoTimeout(60_000);
        redis.getOutputStream().write((command + "\r\n").getBytes(UTF_8));
        return new BufferedReader(new InputStreamReader(redis.getInputStream(), UTF_8)).readLine();
    }
}
