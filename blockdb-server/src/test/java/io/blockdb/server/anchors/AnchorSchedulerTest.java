package io.blockdb.server.anchors;

import static io.blockdb.testing.Await.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.anchors.AnchorAcceptance;
import io.blockdb.anchors.AnchorBucket;
import io.blockdb.bucket.Buckets;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.io.Environment;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.GrowthProof;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.metrics.NodeDuties;
import io.blockdb.server.node.EmbeddedNode;
import io.blockdb.server.node.Node;
import io.blockdb.testing.Directories;
import io.blockdb.testing.FakeS3;
import io.blockdb.testing.S3Server;
import io.blockdb.testing.StampAuthority;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.function.Predicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The schedule and the anchors, with one ledger. */
@Tag("gate")
class AnchorSchedulerTest {
    @TempDir
    Path temp;

    /** A node with its anchors. */
    private final class Running implements AutoCloseable {
        final Node node;
        final NodeDuties duties;
        final AnchorScheduler anchors;

        Running(Map<String, String> more, Anchor... further) throws IOException {
            Map<String, String> settings = new HashMap<>(Map.of("anchors.interval", "100ms"));
            settings.put("database.data_dir", temp.resolve("db").toString());
            settings.putAll(more);
            ServerConfig config = ServerConfig.of(settings);
            node = EmbeddedNode.start(temp.resolve("db"), config.options(), "n", "localhost:1", 0, true);
            node.awaitOpen();
            duties = new NodeDuties(node);
            anchors = new AnchorScheduler(
                    config, node, Environment.system(), List.of(further), BackupProgress.NONE, duties);
            anchors.start();
        }

        void put(String key) throws IOException {
            node.database().put(key.getBytes(UTF_8), new byte[1]);
        }

        AnchorStatus until(String name, Predicate<AnchorStatus> expected) throws Exception {
            Predicate<AnchorStatus> wanted = each -> each.name().equals(name) && expected.test(each);
            AnchorStatus[] found = new AnchorStatus[1];
            await(name, () -> {
                anchors.status().stream().filter(wanted).forEach(each -> found[0] = each);
                return found[0] != null;
            });
            return found[0];
        }

        void untilCovered(String name) throws Exception {
            long blocks = AnchorSubmission.blocks(node);
            until(name, each -> each.blocks() == blocks && each.state().equals("ok") && each.ageSeconds() == 0);
        }

        @Override
        public void close() throws IOException {
            anchors.close();
            node.close();
        }
    }

    private static Anchor bucket(String url) {
        return new ObjectLockAnchor(
                Buckets.open(url, S3Server.VARIABLES),
                url,
                Duration.ofDays(1),
                Environment.system().clock());
    }

    @Test
    void theAgeOfABlockFromTheFutureGrows() throws Exception {
        Environment ahead =
                Environment.system().withCalendar(InstantSource.offset(InstantSource.system(), Duration.ofDays(400)));
        BlockDb.open(temp.resolve("db"), Options.defaults().withEnvironment(ahead))
                .close();
        try (Hook hook = new Hook()) {
            hook.status = 503;
            try (Running running = new Running(Map.of("anchors.webhook", hook.url()))) {
                running.until("webhook", each -> each.ageSeconds() > 0);
            }
        }
    }

    @Test
    void aWebHookGetsAChainOfProofsAndNothingTwice() throws Exception {
        try (Hook hook = new Hook()) {
            Map<String, String> settings = Map.of("anchors.webhook", hook.url(), "anchors.webhook_token", "t0ken");
            try (Running running = new Running(settings)) {
                running.untilCovered("webhook");
                hook.status = 503;
                running.put("a");
                String problem = running.until("webhook", each -> each.state().equals("failing"))
                        .problem();
                assertTrue(problem.contains("has answered 503") && !problem.contains("secret"), problem);
                await(
                        "the duty keeps failing",
                        () -> running.duties.status().stream()
                                .anyMatch(each -> ("sending checkpoints to webhook keeps failing: " + problem)
                                        .equals(each.problem())));
                hook.status = 200;
                running.untilCovered("webhook");
            }
            try (Running running = new Running(settings)) {
                running.untilCovered("webhook");
                running.put("b");
                running.untilCovered("webhook");
            }
            assertEquals("Bearer t0ken", hook.authorization);
            assertEquals(3, hook.received.size());
            for (int i = 1; i < 3; i++) {
                hook.received.get(i).verify(checkpoint(hook.received.get(i - 1)), checkpoint(hook.received.get(i)));
            }

            try (Running running = new Running(Map.of("anchors.webhook", hook.url() + "/moved"))) {
                running.untilCovered("webhook");
                assertEquals(0, hook.received.get(3).proof().oldSize());
                hook.answerLength = 1 << 20;
                running.put("c");
                running.until("webhook", each -> each.problem().contains("more than 64 KB"));
            }
        }
    }

    private static Checkpoint checkpoint(GrowthProof proof) throws Exception {
        return Checkpoint.parse(Objects.requireNonNull(proof.checkpoint()));
    }

    @Test
    void anAnchorThatHangsDelaysNeitherWritesNorOtherAnchors() throws Exception {
        CountDownLatch entered = new CountDownLatch(1);
        Anchor hanging = new Anchor() {
            @Override
            public AnchorAcceptance.Kind kind() {
                return AnchorAcceptance.Kind.WITNESS;
            }

            @Override
            public String address() {
                return "";
            }

            @Override
            public byte[] send(AnchorSubmission submission) throws IOException {
                entered.countDown();
                try {
                    new CountDownLatch(1).await();
                } catch (InterruptedException closing) {
                    Thread.currentThread().interrupt();
                }
                throw new InterruptedIOException();
            }
        };
        try (Hook hook = new Hook();
                Running running = new Running(Map.of("anchors.webhook", hook.url()), hanging)) {
            entered.await();
            running.put("a");
            running.untilCovered("webhook");
            running.until("witness", each -> each.blocks() == 0);
        }
    }

    @Test
    void aBucketThatIgnoresOrLacksLocksGetsNothing() throws Exception {
        try (FakeS3 s3 = new FakeS3()) {
            try (Running running = new Running(Map.of(), bucket(s3.url(s3.newBucket(false), "db")))) {
                running.until("bucket", each -> each.problem().contains("Does it have Object Lock"));
            }
            s3.ignoreConditionsAndLocks();
            String url = s3.url(s3.newBucket(true), "db");
            try (Running running = new Running(Map.of(), bucket(url))) {
                running.until("bucket", each -> each.problem().contains("has deleted a locked object"));
                // The next attempt may be testing the locks right now.
                assertEquals(
                        List.of(),
                        Buckets.open(url, S3Server.VARIABLES).list("", "", 10).stream()
                                .filter(name -> !name.startsWith("lock-tests/"))
                                .toList());
            }
        }
    }

    @Test
    void anInconclusiveObjectLockTestGivesAWarning() throws Exception {
        try (FakeS3 s3 = new FakeS3()) {
            try (Running running = new Running(Map.of(), bucket(s3.url(s3.newBucket(true), "db")))) {
                running.untilCovered("bucket");
                assertEquals("", running.anchors.doubts());
            }
            s3.ignoreConditionsAndLocks();
            s3.deny("DeleteObjectVersion", "");
            try (Running running = new Running(Map.of(), bucket(s3.url(s3.newBucket(true), "db")))) {
                running.untilCovered("bucket");
                assertTrue(running.anchors.doubts().contains("Allow s3:DeleteObject and s3:DeleteObjectVersion"));
            }
        }
    }

    @Test
    void anOlderCopyAndAnotherHistoryAreAlarms() throws Exception {
        Path db = temp.resolve("db");
        BlockDb.open(db, Options.defaults()).close();
        Directories.copy(db, temp.resolve("old"));
        try (FakeS3 s3 = new FakeS3()) {
            String url = s3.url(s3.newBucket(true), "db");
            Checkpoint honest;
            try (Running running = new Running(Map.of(), bucket(url))) {
                running.put("true");
                running.untilCovered("bucket");
                honest = running.node.database().checkpoint();
            }
            Directories.copy(db.resolve("anchors"), temp.resolve("records"));
            Directories.delete(db);
            Directories.copy(temp.resolve("old"), db);

            try (Running running = new Running(Map.of(), bucket(url))) {
                running.until("bucket", each -> each.alarm() && each.problem().contains("the ledger has only"));
                running.put("false");
                running.until("bucket", each -> each.alarm() && each.problem().contains("another root"));
                assertTrue(running.anchors.alarm().startsWith("anchor bucket knows another history"));
                assertTrue(running.anchors.alarm().contains("move anchors/ out"));
            }
            AnchorBucket kept = new AnchorBucket(Buckets.open(url, S3Server.VARIABLES));
            assertEquals(honest, kept.largest(honest.origin().ledgerId(), 0));

            Directories.copy(temp.resolve("records"), db.resolve("anchors"));
            try (Hook hook = new Hook();
                    Running running = new Running(Map.of("anchors.webhook", hook.url()))) {
                running.until("webhook", each -> each.alarm() && each.problem().contains("own record"));
                assertEquals(List.of(), hook.received);
                // In one step, because the scheduler writes there as soon as the record is gone.
                Files.move(db.resolve("anchors"), temp.resolve("discarded"));
                running.untilCovered("webhook");
            }
        }
    }

    @Test
    void aStampOfAnotherAuthorityIsNotKept() throws Exception {
        try (StampAuthority authority = new StampAuthority(temp.resolve("tsa"))) {
            authority.certify("stranger", "", StampAuthority.NEW_KEY, "basicConstraints=critical,CA:true");
            String stranger = temp.resolve("tsa/stranger.pem").toString();
            try (Running running =
                    new Running(Map.of("anchors.stamp_url", authority.url(), "anchors.stamp_ca", stranger))) {
                running.until("stamp", each -> each.problem().contains("no valid chain") && !each.alarm());
                assertEquals(List.of(), running.anchors.files(0).newest());
            }
        }
    }

    @Test
    void badSettingsAreRefused() {
        for (Map<String, String> bad : List.of(
                Map.of("anchors.bucket", "/a/directory"),
                Map.of("anchors.webhook", "ftp://127.0.0.1/"),
                Map.of("anchors.stamp_url", "http://127.0.0.1:1/"),
                Map.of("anchors.stamp_ca", "root.pem"))) {
            String refusal = assertThrows(IllegalArgumentException.class, () -> ServerConfig.of(bad))
                    .toString();
            assertTrue(refusal.contains(bad.keySet().iterator().next()), refusal);
        }
        assertFalse(ServerConfig.of(Map.of("anchors.webhook_token", "t0ken"))
                .toString()
                .contains("t0ken"));
    }
}
