package io.blockdb.system.years;

import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.blockdb.bucket.Bucket;
import io.blockdb.bucket.Buckets;
import io.blockdb.client.BlockDbClient;
import io.blockdb.proof.Checkpoint;
import io.blockdb.system.fixtures.Launched;
import io.blockdb.system.fixtures.MovableClock;
import io.blockdb.testing.S3Server;
import io.blockdb.tls.PemFile;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;

/** Watches the health of a database, and compares it with what the test knows. */
record Monitoring(Deployment database) {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final Duration CERTIFICATE_WARNING = Duration.ofDays(30);

    /** Waits for a report of a server, such as {@code /health}, that meets a condition. */
    JsonNode awaitReport(Machine machine, String path, Predicate<JsonNode> expected) throws IOException {
        SSLSocketFactory sockets = database.tls().getSocketFactory();
        return await(() -> report(machine, path, sockets), expected);
    }

    private static JsonNode report(Machine machine, String path, SSLSocketFactory sockets) {
        machine.assertRunning();
        try {
            var connection = (HttpsURLConnection)
                    URI.create(machine.url() + path).toURL().openConnection();
            connection.setSSLSocketFactory(sockets);
            connection.setReadTimeout(30_000);
            try (InputStream body =
                    connection.getResponseCode() == 200 ? connection.getInputStream() : connection.getErrorStream()) {
                return JSON.readTree(body);
            }
        } catch (IOException e) {
            return JSON.createObjectNode().put("unreachable", machine + ": " + e);
        }
    }

    void awaitReady(Machine machine) throws IOException {
        awaitReport(machine, "/health/ready", status("ready"));
    }

    /** Nothing is wrong, so each server must say that, without a warning. */
    void awaitHealthy() throws IOException {
        for (Machine machine : database.machines) {
            awaitReport(
                    machine,
                    "/health",
                    status("healthy").and(health -> health.get("warnings").isEmpty()));
        }
        int spare = database.machines.size() - database.majority();
        awaitReport(database.oldest(), "/cluster/health", status("healthy").and(survives(spare)));
    }

    /** One of three members is gone, so the others must say that. */
    void awaitMissing(Machine lost) throws IOException {
        for (Machine machine : database.machines) {
            awaitReport(
                    machine,
                    "/cluster/health",
                    status("degraded")
                            .and(survives(0))
                            .and(health -> health.toString().contains(lost.name)));
        }
    }

    /** Whether the certificate is in its last 30 days. Each server must then warn of it. */
    boolean warnsOfCertificate() throws IOException {
        if (certificate().getNotAfter().toInstant().isAfter(Instant.now().plus(CERTIFICATE_WARNING))) {
            return false;
        }
        for (Machine machine : database.machines) {
            awaitReport(
                    machine,
                    "/health",
                    health -> health.path("warnings").toString().contains("certificate"));
        }
        return true;
    }

    /** Waits until a server presents the certificate that {@code keep} has. */
    void awaitCertificate(Machine machine) {
        await("the new certificate of " + machine, () -> {
            try (var socket = (SSLSocket) database.tls().getSocketFactory().createSocket("127.0.0.1", machine.port)) {
                socket.setSoTimeout(30_000);
                return socket.getSession().getPeerCertificates()[0].equals(certificate());
            } catch (SSLException ofTheFormerAuthority) {
                return false;
            }
        });
    }

    private X509Certificate certificate() throws IOException {
        return PemFile.read(database.serverFiles.resolve("tls.pem"))
                .certificates()
                .get(0);
    }

    /** The newest checkpoint of each shard. Monitoring trusts the servers, so it needs no keys from the operator. */
    List<Checkpoint> heads() throws Exception {
        String keys = database.admin().run("key list");
        try (BlockDbClient client = database.client("root").verifierKeys(keys).build()) {
            return client.checkpoints();
        }
    }

    /** Waits until the backup has the blocks that exist now. */
    void awaitBackup() throws Exception {
        List<Checkpoint> heads = heads();
        await("the backup has caught up", () -> isBackedUp(heads));
    }

    boolean isBackedUp(List<Checkpoint> heads) throws Exception {
        Launched.Outcome report = database.offline()
                .attempt("backup verify %s --backup-key %s --output json", database.backupUrl, database.backupKey);
        if (report.exit() != 0
                && Printout.of(report).says("the first upload has not finished|is not a continuous backup")) {
            return false;
        }
        assertEquals(0, report.exit(), report::toString);
        List<JsonNode> blocks = Terminal.parse(report.out()).findValues("blocks");
        return IntStream.range(0, heads.size())
                .allMatch(
                        shard -> blocks.get(shard).asLong() >= heads.get(shard).treeSize());
    }

    /** After a loss of blocks, retention must say that it waits. */
    void awaitPauseOfRetention() throws IOException {
        awaitReport(
                database.oldest(),
                "/health",
                status("degraded")
                        .and(health -> health.path("duties").findParents("name").stream()
                                .anyMatch(duty -> duty.path("name").asText().equals("retention")
                                        && duty.path("state").asText().equals("paused"))));
    }

    /** The servers that say that they do not write the backup, because its former writer might still run. */
    List<Machine> waitingForBackup() throws IOException {
        SSLSocketFactory sockets = database.tls().getSocketFactory();
        Predicate<JsonNode> waits = status("degraded")
                .and(health -> health.at("/backup/state").asText().equals("waiting"));
        return database.machines.stream()
                .filter(machine -> waits.test(report(machine, "/health", sockets)))
                .toList();
    }

    /** Waits until the anchors have a checkpoint of every block. If months passed before that, an audit would rightly fail. */
    void awaitAnchors() throws Exception {
        // Otherwise the root of a proved table could follow in a later block.
        try (BlockDbClient client = database.verifyingClient("root").build()) {
            client.proved().scan(Application.INVOICES, "").forEach(invoice -> {});
            client.proved().scan(Application.PAYMENTS, "none").forEach(payment -> {});
            Bucket bucket = Buckets.open(database.anchorUrl, S3Server.VARIABLES);
            await("all blocks are anchored", () -> {
                List<String> notes = bucket.list("", "", Integer.MAX_VALUE);
                List<Checkpoint> heads = client.checkpoints();
                return heads.stream()
                                .map(head -> Pattern.compile(head.origin().ledgerId() + "/0*" + head.treeSize() + "-"))
                                .allMatch(name -> notes.stream().anyMatch(name.asPredicate()))
                        && areAnchored(heads, healthOfAll());
            });
        }
    }

    /** The same while somebody writes. If the backup fails, the checkpoints first wait for it. */
    void awaitAnchorsOfPresentBlocks() throws Exception {
        List<Checkpoint> heads = heads();
        MovableClock.awaitWithinMinutes(
                "the anchors have " + heads, Duration.ofSeconds(4), () -> areAnchored(heads, healthOfAll()));
    }

    /** The same, unless an anchor knows another history. Returns the alarms; empty if there is none. */
    Printout awaitAnchorsOrAlarm() throws Exception {
        List<Checkpoint> heads = heads();
        List<JsonNode> reports = await(
                this::healthOfAll,
                all -> areAnchored(heads, all) || !alarms(all).isEmpty());
        return new Printout(String.join("\n", alarms(reports)));
    }

    private static List<String> alarms(List<JsonNode> reports) {
        return reports.stream()
                .map(health -> health.path("cause").asText())
                .filter(cause -> cause.contains("knows another history"))
                .toList();
    }

    /** Whether each anchor has each of some checkpoints, or a later one. */
    private boolean areAnchored(List<Checkpoint> heads, List<JsonNode> reports) {
        List<JsonNode> anchors = new ArrayList<>();
        reports.forEach(health -> health.path("anchors").forEach(anchors::add));
        return IntStream.range(0, heads.size())
                .allMatch(shard -> anchors.stream()
                                .filter(anchor -> anchor.path("shard").asInt() == shard
                                        && anchor.path("blocks").asLong()
                                                >= heads.get(shard).treeSize())
                                .map(anchor -> anchor.path("anchor").asText())
                                .distinct()
                                .count()
                        == (database.witness == null ? 1 : 2));
    }

    private List<JsonNode> healthOfAll() throws IOException {
        SSLSocketFactory sockets = database.tls().getSocketFactory();
        return database.machines.stream()
                .map(machine -> report(machine, "/health", sockets))
                .toList();
    }

    private static Predicate<JsonNode> status(String status) {
        return report -> report.path("status").asText().equals(status);
    }

    private static Predicate<JsonNode> survives(int losses) {
        return report -> report.path("losses_survived").asInt(-1) == losses;
    }
}
