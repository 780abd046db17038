package io.blockdb.server;

import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.server.Machine.Answer;
import io.blockdb.testing.Directories;
import io.blockdb.testing.Ports;
import io.blockdb.testing.Together;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** "Ready" and "healthy" can be relied on. */
@Timeout(600)
@Tag("gate")
class ClusterHealthTest {
    private static final int KEYS = 12;

    @TempDir
    private Path root;

    @Test
    void healthNamesTheMissingMemberAndWhatTheClusterStillSurvives() throws Exception {
        try (Machines cluster = new Machines(root, 1, false)) {
            cluster.form();
            Machine first = cluster.members.get(0);
            Machine third = cluster.members.get(2);
            Answer whole = await(
                    () -> first.get("/cluster/health"),
                    health -> health.field("status").equals("healthy"));
            assertEquals("1", whole.field("losses_survived"));

            // Nobody writes, so the member has not met the end of its disk yet.
            third.disk.setUsable(0);
            assertEquals("0", awaitCause(first, "node3: its disk").field("losses_survived"));
            third.disk.setUsable(-1);

            third.announceStop();
            assertEquals("0", awaitCause(first, "node3: it is stopping").field("losses_survived"));

            third.close();
            // The other two may have to elect a leader first.
            Answer degraded = await(
                    () -> first.get("/cluster/health"),
                    health -> health.field("cause").contains("node3: it does not answer")
                            && !health.field("cause").contains("no leader"));
            assertEquals(200, degraded.status());
            assertEquals("0", degraded.field("losses_survived"));
            assertEquals("degraded", degraded.field("status"));
            await(() -> first.get("/cluster/status"), status -> status.body().contains("it does not answer"));
            await(
                    () -> first.get("/metrics"),
                    metrics -> metrics.body().contains("blockdb_cluster_member_problem{member=\"node3\"} 1"));

            // Its directory is enough: it has no name and no peers in its settings.
            third.start(Machines.SMALL);
            cluster.awaitWhole();
            assertEquals("node3", third.get("/cluster/status").field("node_id"));
            assertEquals("serving", third.get("/cluster/status").field("phase"));

            third.close();
            cluster.members.get(1).close();
            Answer lost = await(
                    () -> first.get("/cluster/health"),
                    health -> health.field("cause").contains("cluster recover"));
            assertEquals(503, lost.status());
            assertEquals("unhealthy", lost.field("status"));
            await(() -> first.get("/health/readable"), readable -> readable.status() == 503);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    @Tag("full")
    void membersWhoseDisksAreAllFullStayReadable(int shards) throws Exception {
        try (Machines cluster = new Machines(root, shards, false)) {
            cluster.form();
            await(
                    () -> cluster.members.get(0).send("POST", "/api/v1/put", "{'key':'k','value':'v'}"),
                    Answer::succeeded);
            // Less than the watermark, at which a server stops taking writes.
            cluster.members.forEach(member -> member.disk.setUsable(100 << 20));
            for (Machine member : cluster.members) {
                await(() -> member.get("/health/ready"), ready -> ready.status() == 507);
            }
            for (Machine member : cluster.members) {
                await(() -> member.get("/health/readable"), Answer::succeeded);
                await(() -> member.get("/api/v1/get/k"), Answer::succeeded);
            }
        }
    }

    @Test
    @Tag("full")
    void machinesWithShardsAreReplacedOneByOneAsSoonAsEachIsReady() throws Exception {
        try (Machines cluster = new Machines(root, 3, false)) {
            cluster.form();
            Machine first = cluster.members.get(0);
            for (int i = 0; i < KEYS; i++) {
                String put = "{'key':'k" + i + "','value':'v'}";
                await(() -> first.send("POST", "/api/v1/put", put), Answer::succeeded);
            }

            for (Machine member : cluster.members) {
                member.close();
                if (member.equals(first)) {
                    await(
                            () -> cluster.otherThan(member).get("/cluster/health"),
                            health -> health.field("status").equals("degraded")
                                    && Set.copyOf(health.fields("shard")).equals(Set.of("0", "1", "2")));
                }
                Directories.delete(member.directory);
                cluster.start(member);
                await(() -> member.get("/health/ready"), Answer::succeeded);
                assertTrue(Files.exists(member.directory.resolve("shards/1/ledger")), member.name);
                assertTrue(Files.exists(member.directory.resolve("shards/2/ledger")), member.name);
            }

            List<String> keys = await(() -> first.get("/api/v1/scan?prefix=k"), Answer::succeeded)
                    .fields("key");
            assertEquals(
                    IntStream.range(0, KEYS).mapToObj(i -> "k" + i).sorted().toList(), keys);
        }
    }

    private static Answer awaitCause(Machine asked, String part) throws Exception {
        return await(
                () -> asked.get("/cluster/health"),
                health -> health.field("cause").contains(part));
    }

    /** Writes a key that lives for ten minutes through each member, and checks the times that the member gives. */
    private static void assertRightTime(Machine... members) throws Exception {
        for (Machine member : members) {
            String key = "k" + System.nanoTime();
            await(
                    () -> member.send(
                            "POST", "/api/v1/put", "{'table':'t','key':'" + key + "','value':'v','ttl_seconds':600}"),
                    Answer::succeeded);
            Answer entry = await(() -> member.get("/api/v1/get/" + key + "?table=t"), answer -> answer.status() < 500);
            assertEquals(200, entry.status(), entry::body);
            Answer health = member.get("/health");
            for (String micros :
                    List.of(entry.field("expires_at"), health.field("time"), health.field("newest_block"))) {
                long off = TimeUnit.MICROSECONDS.toSeconds(Long.parseLong(micros))
                        - Instant.now().getEpochSecond();
                assertTrue(Math.abs(off) < 1800, () -> member.name + " is off by " + off + " s");
            }
        }
    }

    @Test
    @Tag("full")
    void oneWrongClockIsOutvotedAndTwoStopTheWrites() throws Exception {
        wrongClocks(1);
    }

    @Test
    @Tag("soak")
    void oneWrongClockIsOutvotedWithShards() throws Exception {
        wrongClocks(2);
    }

    private void wrongClocks(int shards) throws Exception {
        try (Machines cluster = new Machines(root, shards, false)) {
            cluster.form();
            Machine wrong = cluster.members.get(0);
            Machine right = cluster.members.get(1);
            await(
                    () -> right.send("POST", "/api/v1/tables", "{'name':'t','policy':'versioned'}"),
                    answer -> answer.succeeded() || answer.status() == 409);

            wrong.setClockOffset(Duration.ofHours(3));
            assertRightTime(wrong, right);
            awaitCause(right, ": its clock is 3 hours ahead");

            // Only the newest block shows which of two clocks is right.
            Together.close(cluster.members);
            wrong.setClockOffset(Duration.ofDays(1825));
            cluster.start(wrong);
            cluster.start(right);
            assertRightTime(wrong, right);

            right.setClockOffset(Duration.ofHours(-3));
            await(() -> right.get("/health/ready"), ready -> ready.body().contains("the time is not known"));
            Answer refused = right.send("POST", "/api/v1/put", "{'key':'refused','value':'v'}");
            assertEquals(503, refused.status(), refused::body);
            assertTrue(refused.body().contains("node1 says"), refused::body);
            assertEquals("unhealthy", right.get("/cluster/health").field("status"));

            right.setClockOffset(Duration.ZERO);
            assertRightTime(wrong, right);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    @Tag("soak")
    void aDiskThatHangsIsNamedWhileNobodyWrites(int shards) throws Exception {
        try (Machines cluster = new Machines(root, shards, false)) {
            cluster.form();
            Machine hanging = cluster.members.get(0);
            Machine other = cluster.otherThan(hanging);

            hanging.hangDisk();
            assertEquals("0", awaitCause(other, "has not finished a sync").field("losses_survived"));
            for (int i = 0; i < KEYS; i++) {
                String put = "{'key':'k" + i + "','value':'v'}";
                await(
                        () -> other.send("POST", "/api/v1/put", put),
                        answer -> answer.succeeded() || answer.status() == 409);
            }
            hanging.releaseDisk();
            cluster.awaitWhole();
        }
    }

    @Test
    @Tag("soak")
    void anExpiredCertificateCountsAsALossUntilItsFileIsReplaced() throws Exception {
        try (Machines cluster = new Machines(root, 1, false)) {
            cluster.useCertificates();
            cluster.form();
            Machine expiring = cluster.members.get(0);
            Machine other = cluster.otherThan(expiring);

            await(
                    () -> {
                        cluster.issueCertificate(expiring, Duration.ofSeconds(10));
                        return expiring.get("/health");
                    },
                    health -> health.body().contains("node1.pem: the certificate expire"));
            assertTrue(expiring.get("/metrics")
                    .body()
                    .contains("blockdb_certificate_expiry_timestamp_seconds{setting=\"cluster.ca\"}"));
            assertEquals(
                    "0",
                    awaitCause(other, "node1: its cluster.certificate expired").field("losses_survived"));
            other.close();
            cluster.start(other);
            awaitCause(other, "node1: it is refused in the TLS handshake");
            awaitCause(expiring, "node2: it refuses the TLS handshake");

            cluster.issueCertificate(expiring, Duration.ofDays(365));
            cluster.awaitWhole();
        }
    }

    /** No watchdog runs, so only the wrong answers can renew the connections. */
    @ParameterizedTest
    @ValueSource(ints = {2, 3})
    @Tag("full")
    @EnabledOnOs(value = OS.LINUX, disabledReason = "needs a second loopback address")
    void swappedAddressesAreReportedAndResolvedAgain(int swapped) throws Exception {
        try (Machines cluster = new Machines(root, 1, true)) {
            cluster.settings.put("cluster.watchdog_timeout", "0");
            cluster.form();
            Machine first = cluster.members.get(0);
            Runnable correctNames = Machines.swapAddresses(cluster.members.subList(3 - swapped, 3));

            awaitCause(first, "of node2 answers as node3");
            await(
                    () -> first.get("/health/ready"),
                    ready -> ready.status() == 503 && ready.body().contains("check the name service"));

            correctNames.run();
            cluster.awaitWhole();
            for (Machine member : cluster.members) {
                await(
                        () -> member.send("POST", "/api/v1/put", "{'key':'k','value':'v'}"),
                        answer -> answer.succeeded() || answer.status() == 409);
            }
        }
    }

    @Test
    @Tag("soak")
    void aServerWithAnotherNumberOfShardsNamesItselfAndTheSetting() throws Exception {
        try (Machines cluster = new Machines(root, 1, false);
                Machine newcomer = cluster.create(Ports.reserveForMember())) {
            cluster.form();
            Map<String, String> settings = new HashMap<>(Machines.SMALL);
            settings.put("cluster.node_id", newcomer.name);
            settings.put("cluster.join", cluster.members.get(0).entry());
            settings.put("cluster.shards", "2");
            newcomer.start(settings);

            assertEquals(
                    List.of(newcomer.name),
                    awaitCause(newcomer, "cluster.shards is 2").fields("member"));
        }
    }
}
