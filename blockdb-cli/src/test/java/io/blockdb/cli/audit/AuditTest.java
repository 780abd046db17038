package io.blockdb.cli.audit;

import static io.blockdb.cli.fixtures.CliHarness.assertSays;
import static io.blockdb.testing.Await.await;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.anchors.AnchorBucket;
import io.blockdb.bucket.Buckets;
import io.blockdb.cli.fixtures.CliHarness;
import io.blockdb.cli.fixtures.CliHarness.Result;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.proof.Checkpoint;
import io.blockdb.server.Server;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.testing.Directories;
import io.blockdb.testing.FakeS3;
import io.blockdb.testing.Ports;
import io.blockdb.testing.S3Server;
import io.blockdb.testing.StampAuthority;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The command {@code audit}. {@code AnchorsIT} has the whole way from a server to a conviction. */
@Tag("gate")
public class AuditTest {
    @TempDir
    Path temp;

    private FakeS3 s3;
    private String bucket;
    private String url;
    private CliHarness cli;
    private String key;

    @BeforeEach
    void start() throws IOException {
        s3 = new FakeS3();
        bucket = s3.newBucket(true);
        url = s3.url(bucket, "db");
        cli = new CliHarness(temp.resolve("db"));
        S3Server.VARIABLES.forEach(cli::set);
    }

    @AfterEach
    void stop() {
        s3.close();
    }

    private Checkpoint putAndAnchor(String value) throws Exception {
        cli.run("put", Integer.toString(value.hashCode()), value).done();
        key = cli.run("key").out().strip();
        Checkpoint checkpoint = Checkpoint.parse(cli.run("checkpoint").done());
        new AnchorBucket(Buckets.open(url, S3Server.VARIABLES))
                .put(checkpoint, Instant.now().plus(Duration.ofDays(365)));
        return checkpoint;
    }

    private Result audit(String... more) {
        return cli.run(Stream.concat(Stream.of("audit", "--key", key, "--bucket", url), Stream.of(more))
                .toArray(String[]::new));
    }

    @Test
    void aHiddenObjectVersionInTheAnchorExposesARewrittenLedger() throws Exception {
        putAndAnchor("first");
        Directories.copy(cli.directory(), temp.resolve("old"));
        Checkpoint honest = putAndAnchor("true");
        Map<String, String> before = cli.fingerprint();
        assertTrue(
                audit().done().matches("(?s)✓ The history up to block 2, of \\S+Z, is unchanged\n.*2 checkpoints.*"));
        assertEquals(before, cli.fingerprint());

        Directories.delete(cli.directory());
        Directories.copy(temp.resolve("old"), cli.directory());
        assertSays(ExitCode.NO, "covers 3 blocks, and the ledger has only 2", audit());

        String name =
                "db/" + Buckets.open(url, S3Server.VARIABLES).list("", "", 10).get(1);
        Checkpoint forged = putAndAnchor("false");
        s3.overwrite(bucket, name, forged.note().getBytes(UTF_8));
        s3.hide(bucket, name);
        s3.overwrite(bucket, "db/" + honest.origin().ledgerId() + "/0", new byte[] {1});
        Result convicted = audit();
        assertSays(
                ExitCode.NO,
                "The anchor has:\n" + honest.note() + "\nThe ledger has signed:\n" + forged.note(),
                convicted);
        assertSays(ExitCode.NO, "hides a checkpoint", convicted);
        assertSays(ExitCode.NO, "is not a checkpoint", convicted);
        assertSays(ExitCode.NO, "{\"result\":\"changed\",\"ledgers\":[{", audit("--output", "json"));
    }

    @Test
    void missingOrLateEvidenceProvesNothing() throws Exception {
        putAndAnchor("first");
        assertSays(
                ExitCode.NO,
                "Nothing is proved by the bucket",
                cli.run("audit", "--key", key, "--bucket", s3.url(bucket, "other")));
        assertSays(ExitCode.USAGE, "name the evidence", cli.run("audit", "--key", key));
        assertSays(ExitCode.USAGE, "--max-age: expected", audit("--max-age", "soon"));
        assertSays(
                ExitCode.COULD_NOT, "NoSuchBucket", cli.run("audit", "--key", key, "--bucket", s3.url("absent", "db")));

        cli.run("put", "k", "unanchored").done();
        audit().done();
        Result late = await(
                "a failed audit",
                Duration.ofMinutes(2),
                () -> audit("--max-age", "1s"),
                result -> result.exit() != ExitCode.DONE);
        assertSays(ExitCode.NO, "Nothing after block 1 is proved by the bucket", late);

        String first = key;
        cli.run("key", "rotate");
        putAndAnchor("rotated");
        Result oldKey = cli.run("audit", "--key", first, "--bucket", url);
        assertSays(ExitCode.DONE, "up to block 1, of", oldKey);
        assertSays(ExitCode.DONE, "That is a rotation or a forgery", oldKey);

        Directories.delete(cli.directory());
        cli.run("put", "k", "another ledger").done();
        assertSays(ExitCode.NO, "it was replaced", audit());
    }

    @Test
    void aChangedValueIsFoundAlthoughTheTreeIsIntact() throws Exception {
        putAndAnchor("pay 100 to Alice");
        putAndAnchor("later");
        Path segment = Directories.filesWith(cli.directory().resolve("ledger"), "pay 100")
                .get(0);
        byte[] bytes = Files.readAllBytes(segment);
        bytes[new String(bytes, ISO_8859_1).indexOf("pay 100") + 4] = '9';
        Files.write(segment, bytes);
        assertSays(ExitCode.NO, "The files were changed or are damaged", audit());
    }

    @Test
    @Tag("full")
    void stampsOfEachShard() throws Exception {
        try (StampAuthority authority = new StampAuthority(temp.resolve("tsa"))) {
            String root = authority.root().toString();
            Map<String, String> settings = Map.of(
                    "database.data_dir",
                    cli.directory().toString(),
                    "server.port",
                    Integer.toString(Ports.reserveForMember()),
                    "cluster.shards",
                    "2",
                    "anchors.interval",
                    "100ms",
                    "anchors.stamp_url",
                    authority.url(),
                    "anchors.stamp_ca",
                    root);
            try (Server server = Server.start(ServerConfig.of(settings))) {
                CliHarness remote = new CliHarness(temp.resolve("none"))
                        .unset("BLOCKDB_DATA_DIR")
                        .set("BLOCKDB_URL", "http://127.0.0.1:" + server.port());
                for (String each : List.of("a", "b", "c", "d")) {
                    remote.run("put", each, "v").done();
                }
                key = remote.run("key").out();
                remote.set("HOME", temp.toString());
                cli.set("HOME", temp.toString());
                Result result = await(
                        "a passed audit",
                        Duration.ofMinutes(2),
                        () -> remote.run("audit", "--key", key, "--stamp-ca", root),
                        each -> each.exit() == 0);
                assertEquals(
                        2,
                        result.done()
                                .lines()
                                .filter(line -> line.contains("is unchanged"))
                                .count());
                assertSays(ExitCode.DONE, "stamps: ", cli.run("audit", "--key", key, "--stamp-ca", root));
            }
            String one = key.lines().findFirst().orElseThrow();
            assertSays(ExitCode.COULD_NOT, "no key of this ledger", cli.run("audit", "--key", one, "--stamp-ca", root));
            Directories.delete(cli.directory().resolve("shards/1"));
            assertSays(ExitCode.COULD_NOT, "shard 1 is not in", cli.run("audit", "--key", key, "--stamp-ca", root));
            authority.certify("stranger", "", StampAuthority.NEW_KEY, "basicConstraints=critical,CA:true");
            String stranger = temp.resolve("tsa/stranger.pem").toString();
            assertSays(ExitCode.NO, "no valid chain", cli.run("audit", "--key", key, "--stamp-ca", stranger));
        }
    }
}
