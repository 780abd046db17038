package io.blockdb.cli.audit;

import static io.blockdb.cli.audit.AuditScene.url;
import static io.blockdb.cli.fixtures.CliHarness.assertSays;
import static io.blockdb.cli.output.ExitCode.COULD_NOT;
import static io.blockdb.cli.output.ExitCode.DONE;
import static io.blockdb.cli.output.ExitCode.NO;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Map.entry;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.blockdb.base.Hash;
import io.blockdb.base.TableName;
import io.blockdb.bucket.Buckets;
import io.blockdb.cli.fixtures.CliHarness;
import io.blockdb.cli.fixtures.CliHarness.Result;
import io.blockdb.cli.fixtures.ScriptedServer;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Operation;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.Receipt;
import io.blockdb.proof.StateRoot;
import io.blockdb.server.Server;
import io.blockdb.testing.Directories;
import io.blockdb.testing.S3Server;
import io.blockdb.testing.lies.LyingProxy;
import io.blockdb.testing.lies.Responder;
import io.blockdb.testing.lies.RoundTrip;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Plays the operator of each row of the table "An operator who lies" in docs/audit/threat-model.md. */
class LyingOperatorTest {
    private static final String CHANGED = "The history was changed";
    private static final Duration DAYS_AGO = Duration.ofDays(-3);

    private final Map<String, Executable> operators = Map.ofEntries(
            entry("changes a value, key, author or time, with all hashes, and signs again", this::rewrites),
            entry("cuts off anchored blocks", this::cutsOff),
            entry("replaces the database by a new ledger", this::replacesTheLedger),
            entry("overwrites or deletes a checkpoint in the bucket", this::hidesACheckpoint),
            entry("uploads checkpoints without a lock, or with a weak or short one", this::locksBadly),
            entry("rewrites the history, and makes some anchored checkpoints unreadable", this::obstructs),
            entry("deletes the time stamps, rewrites the history, and has new stamps made", this::stampsAgain),
            entry("drops the cosignatures of the newest blocks, and rewrites these", this::dropsCosignatures),
            entry("switches the anchors off", this::switchesOff),
            entry("sends an old checkpoint late", this::sendsLate),
            entry("sets the clock ahead, and erases a value that must be kept", this::setsTheClockAhead),
            entry("shows two clients different histories", this::forks),
            entry("shows the auditor the true hashes, but gives readers other values", this::servesOtherValues),
            entry("serves an old entry as the newest, denies a key, or leaves a row out of a list", this::omits),
            entry("signs a false root of a proved table", this::signsAFalseRoot),
            entry("answers with a valid proof of an outdated state", this::provesAnOldState),
            entry("acknowledges a write, but does not store it", this::dropsAWrite),
            entry("restores an erased value on the disk", this::restoresAnErasedValue),
            entry("gives a verifier a wrong public key", this::givesAWrongKey));

    @TempDir
    private Path temp;

    private AuditScene scene;
    private CliHarness cli;

    static List<String> rows() throws IOException {
        return Files.readAllLines(Path.of("../docs/audit/threat-model.md")).stream()
                .dropWhile(line -> !line.startsWith("| what the operator does |"))
                .skip(2)
                .takeWhile(line -> line.startsWith("|"))
                .map(line -> line.split("\\|", -1)[1].strip())
                .toList();
    }

    @Test
    void eachRowHasAnOperator() throws IOException {
        assertEquals(new TreeSet<>(rows()), new TreeSet<>(operators.keySet()));
    }

    @ParameterizedTest
    @MethodSource("rows")
    @Tag("full")
    void isFoundByTheNamedCheck(String row) throws Throwable {
        scene = new AuditScene(temp);
        cli = scene.cli;
        operators.get(row).execute();
    }

    @AfterEach
    void end() {
        if (scene != null) {
            scene.close();
        }
    }

    private Result run(String words) {
        return cli.run(words.split(" ", -1));
    }

    private void assertBucketSays(int exit, String text) throws IOException {
        assertSays(exit, text, scene.auditBucket());
        try (Server server = scene.serve()) {
            assertSays(exit, text, scene.auditBucket("--url", url(server.port())));
        }
    }

    /** Anchors a block, and removes it from the directory. Returns its checkpoint. */
    private Checkpoint anchorAndGoBack() throws IOException {
        scene.upload(scene.write("first"));
        Path before = scene.copy();
        Checkpoint honest = scene.upload(scene.write("true"));
        assertSays(DONE, "✓", scene.auditBucket());
        scene.goBackTo(before);
        return honest;
    }

    private void rewrites() throws IOException {
        Checkpoint honest = anchorAndGoBack();
        scene.write("false");
        scene.write("more");
        assertBucketSays(NO, CHANGED);
        assertSays(NO, CHANGED, scene.audit("--checkpoint", scene.file(honest.note())));
    }

    private void cutsOff() throws IOException {
        anchorAndGoBack();
        assertBucketSays(NO, "the ledger has only 2");
    }

    private void replacesTheLedger() throws IOException {
        scene.upload(scene.write("true"));
        Directories.delete(cli.directory());
        scene.upload(scene.write("false"));
        assertBucketSays(NO, "it was replaced");
    }

    private void hidesACheckpoint() throws IOException {
        anchorAndGoBack();
        String name = "db/"
                + Buckets.open(scene.bucket, S3Server.VARIABLES).list("", "", 9).get(1);
        scene.s3.overwrite(scene.bucketName, name, scene.write("false").note().getBytes(UTF_8));
        assertSays(NO, CHANGED, scene.auditBucket());
        scene.s3.hide(scene.bucketName, name);
        assertSays(NO, CHANGED, scene.auditBucket());
    }

    private void locksBadly() throws IOException {
        String unlocked = "no checkpoint is locked in compliance mode";
        Checkpoint first = scene.write("first");
        scene.s3.overwrite(
                scene.bucketName, scene.beside(first, "0"), first.note().getBytes(UTF_8));
        assertSays(NO, unlocked, scene.auditBucket());
        scene.upload(scene.write("short"), Duration.ofHours(2));
        assertSays(NO, unlocked, scene.auditBucket());
        scene.s3.lockForGovernance();
        scene.upload(scene.write("weak"));
        assertSays(NO, unlocked, scene.auditBucket());
        assertSays(DONE, "✓ The history up to block 2,", scene.auditBucket("--min-lock", "1h"));
    }

    private void obstructs() throws IOException {
        Checkpoint honest = anchorAndGoBack();
        Checkpoint forged = scene.write("false");
        scene.s3.overwrite(scene.bucketName, scene.beside(honest, "0-large"), new byte[2 << 20]);
        scene.s3.overwrite(scene.bucketName, scene.beside(honest, "0\u0001"), new byte[1]);
        for (int i = 0; i < 40; i++) {
            scene.s3.overwrite(scene.bucketName, scene.beside(honest, "0-" + i), new byte[1]);
            scene.s3.forbid(scene.beside(honest, "0-" + i));
        }
        scene.cosign(forged);
        Files.writeString(
                Directories.filesWith(cli.directory().resolve("anchors"), "witness")
                        .get(0),
                "damaged");
        Result result = scene.auditBucket("--witnesses", scene.file(AuditScene.WITNESS.key()));
        assertSays(NO, CHANGED, result);
        assertSays(NO, "Not audited: an object in the bucket", result);
    }

    private void stampsAgain() throws Exception {
        scene.remember();
        String[] options = {"--stamp-ca", scene.stampRoot(), "--max-age", "2h"};
        scene.write("first");
        Path before = scene.copy();
        scene.stamp(scene.write("true"), Duration.ZERO);
        assertSays(DONE, "✓", scene.audit(options));
        scene.goBackTo(before);
        scene.stamp(scene.write("false"), Duration.ofHours(20));
        assertSays(NO, CHANGED, scene.audit(options));
        cli.unset("HOME");
        assertSays(NO, "before its first anchor in the stamps", scene.audit(options));
    }

    private void dropsCosignatures() throws IOException {
        scene.cosign(scene.write("first"));
        Path before = scene.copy();
        String atWitness = AuditScene.cosigned(scene.write("true"), AuditScene.WITNESS);
        scene.goBackTo(before);
        scene.write("false");
        String policy = scene.file(AuditScene.WITNESS.key());
        assertSays(DONE, "✓ The history up to block 1,", scene.audit("--witnesses", policy));
        try (ScriptedServer witness = new ScriptedServer().text(200, "text/plain", atWitness)) {
            assertSays(NO, CHANGED, scene.audit("--witnesses", policy, "--ask", witness.url()));
        }
    }

    private void switchesOff() throws IOException {
        scene.s3.dateBack(DAYS_AGO.negated());
        scene.upload(scene.write("first", DAYS_AGO));
        assertSays(DONE, "✓", scene.auditBucket());
        scene.write("unanchored");
        assertBucketSays(NO, "that checkpoint is older than --max-age");
    }

    private void sendsLate() throws IOException {
        Checkpoint old = scene.write("first", DAYS_AGO);
        Checkpoint newest = scene.write("second", DAYS_AGO);
        scene.upload(old);
        assertBucketSays(NO, "Nothing after block 1 is proved by the bucket, and block 2, of ");
        scene.upload(newest);
        assertBucketSays(NO, "more than --max-age before its first anchor");
    }

    private void setsTheClockAhead() throws IOException {
        scene.upload(scene.write("first"));
        run("table create kept --policy versioned --erasable --keep 10y").done();
        run("put c signed -t kept").done();
        TableName table = TableName.of("kept");
        try (BlockDb db = scene.open(Duration.ofDays(11 * 365))) {
            byte[] key = {'c'};
            db.erase(table, key, db.snapshot().newestSequence(table, key), "old", "");
        }
        assertSays(NO, "in the future", scene.auditBucket());
        scene.upload(scene.write("later"));
        assertBucketSays(NO, "later than its anchor in the bucket");
        assertSays(NO, "{\"result\":\"misdated\"", scene.auditBucket("--output", "json"));
    }

    private void forks() throws IOException {
        scene.write("first");
        Path before = scene.copy();
        Checkpoint one = scene.write("true");
        scene.cosign(one);
        String check =
                "check-receipt --key " + scene.key + " --witnesses " + scene.file(AuditScene.WITNESS.key()) + " ";
        run(check + scene.file(run("receipt true --witnessed").done())).done();
        scene.goBackTo(before);
        scene.write("false");
        assertSays(
                NO,
                "too few witnesses",
                run(check + scene.file(run("receipt false").done())));
        assertSays(NO, CHANGED, scene.audit("--checkpoint", scene.file(one.note())));
    }

    private void servesOtherValues() throws Exception {
        scene.upload(scene.write("pay100"));
        scene.upload(scene.write("later"));
        Receipt receipt = Receipt.parse(run("receipt pay100").done());
        String check = "check-receipt --key " + scene.key + " ";
        run(check + scene.file(receipt.toJson())).done();
        String forged = receipt.withValue("pay900".getBytes(UTF_8), new byte[0]).toJson();
        assertEquals(NO, run(check + scene.file(forged)).exit());

        Path segment = Directories.filesWith(cli.directory().resolve("ledger"), "pay100")
                .get(0);
        byte[] bytes = Files.readAllBytes(segment);
        bytes[new String(bytes, ISO_8859_1).lastIndexOf("pay100") + 3] = '9';
        Files.write(segment, bytes);
        assertSays(NO, "The files were changed", scene.auditBucket());
    }

    private void fillProvedTable() throws IOException {
        scene.remember();
        scene.write("first");
        run("table create t --policy versioned").done();
        run("table alter t --proved").done();
        run("put a old -t t").done();
    }

    private Result proved(String words) {
        return run(words + " -t t --proved --verifier-key " + scene.key);
    }

    /** Each lie is the honest answer to another question. */
    private void omits() throws IOException {
        fillProvedTable();
        assertSays(DONE, "old", proved("get a"));
        String old = run("checkpoint").done().lines().toList().get(1);
        run("put a new -t t").done();
        run("put b other -t t").done();
        try (Server server = scene.serve();
                LyingProxy proxy = new LyingProxy(Responder.at(server.port()))) {
            Responder real = Responder.at(server.port());
            for (List<String> lie : List.of(
                    List.of("get a", "(/state/key.*)", "$1&at=" + old),
                    List.of("get a", "(/state/key)/[^?]*", "$1/none"),
                    List.of("scan", "(/state/scan.*?)&?(prefix|from)=[^&]*", "$1&$2=Yg%3D%3D"))) {
                String command = "--url " + proxy.url() + " " + lie.get(0);
                proxy.answerWith(real);
                assertSays(DONE, "new", proved(command));
                proxy.answerWith(request -> real.answer(new RoundTrip.Request(
                        request.method(),
                        request.target().replaceFirst(lie.get(1), lie.get(2)),
                        request.headers(),
                        request.body())));
                Result lied = proved(command);
                assertEquals(COULD_NOT, lied.exit(), lie + lied.err());
                assertEquals("", lied.out());
            }
        }
    }

    private void signsAFalseRoot() throws IOException {
        fillProvedTable();
        run("verify").done();
        try (BlockDb db = scene.open(Duration.ZERO)) {
            StateRoot root = new StateRoot(db.snapshot().height() + 1, 1, 0, 1, Hash.ZERO);
            db.shard().write("", List.of(new Operation.AddRoot(TableName.of("t"), root)), List.of(), null);
            db.checkpoint();
        }
        assertSays(NO, "the root of table 't' is false", run("verify"));
    }

    private void provesAnOldState() throws IOException {
        fillProvedTable();
        Path before = scene.copy();
        run("put a new -t t").done();
        assertSays(DONE, "new", proved("get a"));
        scene.goBackTo(before);
        Result old = proved("get a");
        assertEquals(COULD_NOT, old.exit(), old.err());
        assertFalse(old.out().contains("old"));
    }

    private void dropsAWrite() throws IOException {
        scene.write("first");
        Path before = scene.copy();
        run("put paid v").done();
        run("receipt paid").done();
        scene.goBackTo(before);
        assertSays(NO, "not found", run("receipt paid"));
    }

    private void restoresAnErasedValue() throws IOException {
        scene.write("first");
        run("table create people --policy versioned --erasable").done();
        run("put p secret -t people").done();
        Path segment = Directories.filesWith(cli.directory().resolve("ledger"), "secret")
                .get(0);
        byte[] before = Files.readAllBytes(segment);
        TableName table = TableName.of("people");
        try (BlockDb db = scene.open(Duration.ZERO)) {
            byte[] key = {'p'};
            db.erase(table, key, db.snapshot().newestSequence(table, key), "asked", "");
        }
        run("verify").done();
        Files.write(segment, before, StandardOpenOption.WRITE);
        assertSays(NO, "still exists", run("verify"));
        assertSays(NO, "erased", run("get p -t people"));
    }

    /** The table says that nobody finds this one. */
    private void givesAWrongKey() throws IOException {
        scene.upload(scene.write("true"));
        Directories.delete(cli.directory());
        scene.upload(scene.write("false"));
        assertSays(NO, "it was replaced", scene.auditBucket());
        scene.key = run("key").done().strip();
        assertSays(DONE, "✓", scene.auditBucket());
    }
}
