package io.blockdb.cli.audit;

import static io.blockdb.cli.audit.AuditScene.url;
import static io.blockdb.cli.fixtures.CliHarness.assertSays;
import static io.blockdb.cli.output.ExitCode.COULD_NOT;
import static io.blockdb.cli.output.ExitCode.DONE;
import static io.blockdb.cli.output.ExitCode.NO;
import static io.blockdb.cli.output.ExitCode.USAGE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.Hash;
import io.blockdb.cli.fixtures.CliHarness.Result;
import io.blockdb.cli.fixtures.ScriptedServer;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.NoteSigner;
import io.blockdb.proof.SigningKey;
import io.blockdb.server.Server;
import io.blockdb.testing.Directories;
import io.blockdb.testing.FaultyProxy;
import io.blockdb.testing.lies.LyingProxy;
import io.blockdb.testing.lies.Responder;
import io.blockdb.testing.lies.RoundTrip;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** How {@code audit} treats honest, unreadable and remembered evidence. {@link LyingOperatorTest} has the lies. */
@Tag("gate")
class AuditEvidenceTest {
    private static final SigningKey SECOND_SIGNER = SigningKey.of(new byte[SigningKey.SEED_LENGTH]);

    @TempDir
    private Path temp;

    private AuditScene scene;

    @BeforeEach
    void begin() throws IOException {
        scene = new AuditScene(temp);
    }

    @AfterEach
    void end() {
        scene.close();
    }

    @Test
    @Tag("full")
    void aDailyAuditCostsTheRequestsOfOneDay() throws Exception {
        scene.remember();
        scene.write("first");
        try (Server server = scene.serve();
                FaultyProxy database = new FaultyProxy(server.port());
                FaultyProxy s3 = new FaultyProxy(scene.s3.port())) {
            String bucket = scene.bucket.replace(":" + scene.s3.port(), ":" + s3.port());
            List<Integer> costs = new ArrayList<>();
            for (int checkpoints : List.of(16, 3, 3)) {
                for (int i = 0; i < checkpoints; i++) {
                    scene.cli
                            .run("--url", url(server.port()), "put", costs + "/" + i, "v")
                            .done();
                    scene.upload(Checkpoint.parse(scene.cli
                            .run("--url", url(server.port()), "checkpoint")
                            .done()));
                }
                String said = scene.audit("--bucket", bucket, "--url", url(database.port()))
                        .done();
                assertEquals(!costs.isEmpty(), said.contains("From memory: "), said);
                costs.add(database.requests().size() + s3.requests().size());
                database.requests().clear();
                s3.requests().clear();
            }
            // Four for each checkpoint, and eight for the head, the listing, the remembered checkpoint and two times.
            assertTrue(costs.get(0) >= 4 * 16 && costs.get(1) <= 4 * 3 + 8, costs::toString);
            assertEquals(costs.get(1), costs.get(2));
            assertSays(DONE, "From memory: 22 checkpoints", scene.audit("--bucket", bucket));
            s3.requests().clear();
            assertFalse(scene.audit("--bucket", bucket, "--full").done().contains("memory"));
            assertTrue(s3.requests().size() > 22);
        }
    }

    @Test
    void anchorsFromBeforeASecondMemberAreNotLate() throws Exception {
        scene.s3.dateBack(Duration.ofDays(3));
        scene.upload(scene.write("alone", Duration.ofDays(-3)));
        scene.s3.dateBack(Duration.ZERO);
        Checkpoint newest = scene.write("together");
        String[] twoSigners = twoSigners(newest);

        Result tooFew = scene.auditBucket(twoSigners);
        assertSays(NO, "Nothing is proved", tooFew);
        assertTrue(tooFew.err().contains("2 are needed"), tooFew.err());

        uploadWithSecondSigner(newest);
        String verdict = scene.auditBucket(twoSigners).done();
        assertFalse(verdict.contains("is dated"), verdict);
    }

    @Test
    void aThresholdHidesNoMisdatedBlock() throws Exception {
        scene.s3.dateBack(Duration.ofHours(3));
        scene.upload(scene.write("ahead"));
        scene.s3.dateBack(Duration.ZERO);
        Checkpoint newest = scene.write("together");
        uploadWithSecondSigner(newest);

        assertSays(NO, "later than its anchor", scene.auditBucket(twoSigners(newest)));
    }

    private static String[] twoSigners(Checkpoint checkpoint) {
        return new String[] {
            "--key", SECOND_SIGNER.verifierKey(checkpoint.origin()).toString(), "--threshold", "2"
        };
    }

    private void uploadWithSecondSigner(Checkpoint checkpoint) throws IOException {
        scene.upload(checkpoint.withSignaturesOf(Checkpoint.sign(
                checkpoint.origin(), checkpoint.treeSize(), checkpoint.root(), List.of(SECOND_SIGNER))));
    }

    @Test
    void savedAuditStateKeepsFindingsAndIsRebuiltIfDamaged() throws Exception {
        scene.remember();
        scene.upload(scene.write("old", Duration.ofDays(-3)));
        assertSays(NO, "Block 0 is dated", scene.auditBucket());
        Result again = scene.auditBucket();
        assertSays(NO, "Block 0 is dated", again);
        assertSays(NO, "From memory", again);
        assertSays(
                DONE,
                "Block 0 is dated",
                scene.auditBucket("--since", Instant.now().plusSeconds(1).toString()));
        assertSays(USAGE, "--since: expected", scene.auditBucket("--since", "monday"));
        assertSays(USAGE, "is in the future", scene.auditBucket("--since", "2999-01-01"));
        assertFalse(scene.auditBucket("--max-age", "4d").done().contains("Block 0"));
        try (Stream<Path> files = Files.list(temp.resolve(".local/state/blockdb/audits"))) {
            Files.writeString(files.findAny().orElseThrow(), "last=damaged");
        }
        assertSays(NO, "all evidence is read again", scene.auditBucket());
    }

    @Test
    void anAuditAfterARollbackNamesTheSavedStateFileToMoveAway() throws Exception {
        scene.remember();
        scene.write("first");
        Path early = scene.copy();
        scene.stamp(scene.write("lost"), Duration.ZERO);
        String roots = "--stamp-ca=" + scene.stampRoot();
        assertFalse(scene.audit(roots).done().contains("move away"));
        scene.goBackTo(early);
        scene.stamp(scene.write("other"), Duration.ZERO);
        Result changed = scene.audit(roots);
        assertSays(NO, "move away ", changed);
        Files.delete(Path.of(changed.out().replaceFirst("(?s).*move away ([^\r\n]*).*", "$1")));
        assertSays(DONE, "✓", scene.audit(roots));
    }

    /**
     * The operator has the key and a past. After an honest audit he shows any of his ledgers with the stamps of any other.
     * Then he shows a rewrite with a new stamp.
     */
    @Test
    @Tag("full")
    void aRewrittenHistoryIsDetectedWhateverAuditRanInBetween() throws Exception {
        Map<String, Path> states = new LinkedHashMap<>();
        scene.write("first");
        states.put("unstamped", scene.copy());
        scene.stamp(scene.write("second"), Duration.ZERO);
        states.put("early", scene.copy());
        scene.stamp(scene.write("true"), Duration.ZERO);
        states.put("audited", scene.copy());
        scene.goBackTo(states.get("early"));
        scene.stamp(scene.write("false"), Duration.ZERO);
        states.put("rewritten", scene.copy());
        List<String> findings = new ArrayList<>();
        for (String ledger : states.keySet()) {
            for (String stamps : states.keySet()) {
                for (String option : List.of("--full", "--max-age=1d", "--max-age=2d")) {
                    scene.cli.set(
                            "HOME", Files.createTempDirectory(temp, "home").toString());
                    assertSays(DONE, "✓", audit(states.get("audited"), states.get("audited"), "--full"));
                    audit(states.get(ledger), states.get(stamps), option);
                    Result last = audit(states.get("rewritten"), states.get("rewritten"), "--full");
                    if (last.exit() != NO || !last.out().contains("The history was changed")) {
                        findings.add("[the " + ledger + " ledger with the " + stamps + " stamps, " + option + "] "
                                + last.out().lines().findFirst().orElse(last.err()));
                    }
                }
            }
        }
        assertEquals(List.of(), findings);
    }

    private Result audit(Path ledger, Path stamps, String option) throws Exception {
        scene.goBackTo(ledger);
        Path anchors = scene.cli.directory().resolve("anchors");
        if (Files.exists(anchors)) {
            Directories.delete(anchors);
        }
        if (Files.exists(stamps.resolve("anchors"))) {
            Directories.copy(stamps.resolve("anchors"), anchors);
        }
        return scene.audit("--stamp-ca", scene.stampRoot(), option);
    }

    @Test
    @Tag("full")
    void anAuditWithOnlyTimeStampsNeedsSavedStateOrACheckpoint() throws Exception {
        Checkpoint first = scene.write("first");
        scene.stamp(first, Duration.ZERO);
        String roots = "--stamp-ca=" + scene.stampRoot();
        assertSays(COULD_NOT, "no home directory", scene.audit(roots));
        assertSays(COULD_NOT, "\"result\":\"not_audited\"", scene.audit(roots, "--output", "json"));
        assertSays(DONE, "no home directory", scene.audit(roots, "--checkpoint", scene.file(first.note())));
        scene.cli.set("HOME", scene.file("no directory"));
        assertSays(COULD_NOT, "Not audited: whether the stamps are replaced", scene.audit(roots));
        scene.remember();
        assertSays(DONE, "✓", scene.audit(roots));
        try (Stream<Path> files = Files.list(temp.resolve(".local/state/blockdb/audits"))) {
            Files.writeString(files.findAny().orElseThrow(), "last=damaged");
        }
        assertSays(COULD_NOT, "Restore or remove that file", scene.audit(roots));
        assertSays(COULD_NOT, "Restore or remove that file", scene.audit(roots));
    }

    @Test
    void aPastOutageAndAnEndedLockAreNoAlarm() throws Exception {
        Checkpoint old = scene.write("old", Duration.ofDays(-9));
        scene.s3.dateBack(Duration.ofDays(5));
        scene.upload(old, Duration.ofDays(-1));
        scene.s3.dateBack(Duration.ZERO);
        scene.upload(scene.write("new"));
        assertSays(DONE, "more than --max-age before its first anchor", scene.auditBucket());
        assertSays(NO, "more than --max-age before its first anchor", scene.auditBucket("--since", "2020-01-01"));
    }

    @Test
    void theWitnessesThemselvesProveARestoredDirectory() throws Exception {
        Checkpoint newest = scene.write("paid");
        NoteSigner other = AuditScene.witness("other.example", 2);
        String both = scene.file(AuditScene.WITNESS.key() + "\n" + other.key());
        assertSays(NO, "give --ask", scene.audit("--witnesses", both));
        try (ScriptedServer server = new ScriptedServer()) {
            String first = AuditScene.cosigned(newest, AuditScene.WITNESS);
            server.text(200, "text/plain", first).text(200, "text/plain", AuditScene.cosigned(newest, other));
            String[] asking = {"--witnesses", both, "--ask", server.url() + "/a", "--ask", server.url() + "/b"};
            assertSays(DONE, "✓", scene.audit(asking));
            server.text(200, "text/plain", first).text(200, "text/plain", first);
            assertSays(NO, "missing: other.example", scene.audit(asking));
            server.text(200, "text/plain", first).text(503, "text/plain", "down");
            assertSays(COULD_NOT, "Not audited: a witness", scene.audit(asking));
        }
    }

    @Test
    void conflictingSignedCheckpointsProveAForkWithoutTheDatabase() throws Exception {
        scene.write("first");
        Path before = scene.copy();
        Checkpoint honest = scene.upload(scene.write("true"));
        scene.goBackTo(before);
        String kept = scene.file(scene.write("false").note());
        String nowhere = temp.resolve("nowhere").toString();
        assertSays(COULD_NOT, "Not audited: the ledger", scene.auditBucket("-d", nowhere));
        assertSays(NO, "has the root " + honest.root(), scene.auditBucket("-d", nowhere, "--checkpoint", kept));

        Checkpoint unsigned = Checkpoint.sign(honest.origin(), 1, Hash.ZERO, List.of(SigningKey.of(new byte[32])));
        scene.s3.overwrite(
                scene.bucketName, scene.beside(honest, "0"), unsigned.note().getBytes(UTF_8));
        assertSays(NO, "The anchor has:\n" + honest.note(), scene.auditBucket());
    }

    @Test
    @Tag("full")
    void aRefusalOfTheServerIsNoVerdict() throws Exception {
        scene.upload(scene.write("first"));
        Path before = scene.copy();
        scene.write("second");
        String[] tokens = new String[2];
        for (int i = 0; i < tokens.length; i++) {
            String role = List.of("reader", "auditor").get(i);
            scene.cli.run("auth", "add-principal", role, "--role", role, "--role", "reader");
            tokens[i] = scene.cli.run("auth", "token", "create", role).out().strip();
        }
        scene.cli.run("auth", "revoke", "auditor", "--role", "reader");
        scene.cli.run("auth", "add-principal", "root", "--role", "admin");
        try (Server server = scene.serve("auth.enabled", "true")) {
            scene.cli.set("BLOCKDB_TOKEN", tokens[0]);
            assertSays(COULD_NOT, "needs the role auditor", scene.auditBucket("--url", url(server.port())));
            scene.cli.set("BLOCKDB_TOKEN", tokens[1]);
            assertSays(DONE, "✓", scene.auditBucket("--url", url(server.port())));
        }
        scene.cli.unset("BLOCKDB_TOKEN");
        scene.goBackTo(before);
        Checkpoint later = scene.write("later");
        Path grown = scene.copy();
        String kept = scene.file(scene.write("cut off").note());
        scene.goBackTo(grown);
        try (Server server = scene.serve();
                LyingProxy proxy = new LyingProxy(Responder.at(server.port()))) {
            Responder real = Responder.at(server.port());
            for (String route : List.of("/checkpoints", "/consistency", "/blocks", "/receipt")) {
                proxy.answerWith(request -> request.target().contains(route)
                        ? new RoundTrip.Reply(400, Map.of("content-type", "text/plain"), "no")
                        : real.answer(request));
                Result honest = scene.auditBucket("--url", proxy.url());
                assertSays(COULD_NOT, "Not audited", honest);
                assertFalse(honest.out().contains("✓"), route);
                assertSays(
                        NO,
                        "the ledger has only " + later.treeSize(),
                        scene.auditBucket("--url", proxy.url(), "--checkpoint", kept));
            }
            proxy.answerWith(request -> real.answer(new RoundTrip.Request(
                    "GET", request.target().replaceFirst("sequence=\\d+", "sequence=0"), request.headers(), "")));
            assertSays(COULD_NOT, "has not proved the header", scene.auditBucket("--url", proxy.url()));
        }
    }

    @Test
    @Tag("full")
    void onlyTheFirstStampOfAnHourIsKept() throws Exception {
        scene.remember();
        scene.cli.clock(Clock.offset(Clock.systemUTC(), Duration.ofHours(31)));
        String[] options = {"--stamp-ca", scene.stampRoot(), "--max-age", "2h", "--since", "2020-01-01", "--full"};
        scene.stamp(scene.write("first"), Duration.ZERO);
        scene.write("in the same hour");
        scene.stamp(scene.write("next day", Duration.ofHours(20)), Duration.ofHours(20));
        assertFalse(scene.audit(options).done().contains("is dated"));
        scene.write("in that hour", Duration.ofHours(20));
        scene.write("unstamped", Duration.ofHours(23));
        scene.stamp(scene.write("last", Duration.ofHours(30)), Duration.ofHours(30));
        assertSays(NO, "Block 5 is dated", scene.audit(options));
    }
}
