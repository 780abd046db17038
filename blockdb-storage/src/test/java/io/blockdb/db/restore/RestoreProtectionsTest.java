package io.blockdb.db.restore;

import static io.blockdb.db.fixtures.BackupScene.PEOPLE;
import static io.blockdb.db.fixtures.BackupScene.RESTORED;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.access.Grant;
import io.blockdb.access.Group;
import io.blockdb.access.Identity;
import io.blockdb.access.Role;
import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.ErasedException;
import io.blockdb.db.LedgerKey;
import io.blockdb.db.OpenPart;
import io.blockdb.db.Operation;
import io.blockdb.db.Principals;
import io.blockdb.db.RestoreRequest;
import io.blockdb.db.RestoreRequest.Mode;
import io.blockdb.db.Retention;
import io.blockdb.db.RetentionRule;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.copies.BreakList;
import io.blockdb.db.fixtures.BackupScene;
import io.blockdb.db.fixtures.BackupScene.Restored;
import io.blockdb.db.format.Break;
import io.blockdb.db.results.ProtectionReport;
import io.blockdb.db.rules.HoldsTable;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.proof.CommitRecord;
import io.blockdb.proof.ShardLayout;
import io.blockdb.testing.Sample;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A restore that leaves blocks out keeps what they have tightened, and nothing that they have loosened. */
@Tag("gate")
final class RestoreProtectionsTest {
    private static final TableName OTHER = TableName.of("other");
    private static final List<Grant> ADMIN = List.of(Grant.of(Role.ADMIN));
    private static final char[] PASSWORD = "correct horse".toCharArray();
    private static final int ROUNDS = 1000;

    private BackupScene scene;
    private BlockDb db;
    private long then;
    private Restored restored;

    private void begin(int shards) throws IOException {
        scene = new BackupScene(shards);
        db = scene.shards.get(0);
        scene.write();
    }

    @AfterEach
    void close() throws IOException {
        scene.close();
    }

    /** What follows is left out. */
    private void cut() throws IOException {
        scene.backup.copy();
        then = scene.now();
    }

    private RestoreRequest toTheCut() {
        return new RestoreRequest(List.of(), null, then, Mode.STRICT);
    }

    private BlockDb restore(RestoreRequest request) throws IOException {
        scene.backup.copy();
        restored = scene.restore(scene.bucket, new MemoryFileSystem(), request);
        return verified(0);
    }

    private BlockDb verified(int shard) throws IOException {
        BlockDb past = scene.open(
                shard == 0 ? RESTORED : RESTORED.resolve("shards/" + shard),
                scene.options(restored.files()).withReadOnly(true));
        assertEquals(List.of(), past.verify((done, total, blocks) -> {}).failures());
        return past;
    }

    private ProtectionReport report() {
        return restored.result().protections();
    }

    private static List<String> facts(List<String> sentences) {
        return sentences.stream().map(each -> each.replaceFirst(" \\(.*", "")).toList();
    }

    private static Operation placing(String name, TableName table, String prefix) {
        return new Operation.PlaceHold(name, table, prefix.getBytes(UTF_8), "court order");
    }

    private void place(String name, String prefix) throws IOException {
        db.shard().define(List.of(placing(name, PEOPLE, prefix)), "ann");
    }

    private void release(String name) throws IOException {
        db.retention().releaseHold(name, "closed", "ann");
    }

    private static List<String> holds(BlockDb of) throws IOException {
        return of.retention().holds().stream()
                .map(hold -> hold.name() + " " + new String(hold.prefix(), UTF_8) + " by " + hold.author())
                .toList();
    }

    @Test
    void aRestoreKeepsEveryLegalHoldActiveAtOrAfterTheRestorePoint() throws IOException {
        begin(1);
        place("released", "a");
        place("erased", "key-");
        place("reused", "b");
        place("again", "c");
        cut();
        for (String name : List.of("released", "erased", "reused", "again")) {
            release(name);
        }
        scene.erase(0);
        place("reused", "d");
        place("again", "c");
        place("brief", "e");
        release("brief");
        db.createTable(OTHER, TablePolicy.VERSIONED, true);
        db.shard().define(List.of(placing("new-table", OTHER, "")), "");

        BlockDb past = restore(toTheCut());

        assertEquals(
                List.of(
                        "again c by ann",
                        "brief e by restore",
                        "erased key- by restore",
                        "released a by ann",
                        "reused b by ann",
                        "reused-2 d by restore"),
                holds(past));
        assertThrows(
                ErasedException.class,
                () -> past.get(PEOPLE, scene.erased.get(0).key()));
        assertEquals(
                List.of(
                        "hold reused-2 covers the prefix 'd' of table people",
                        "hold brief covers the prefix 'e' of table people, although it was released later"),
                facts(report().carried()));
        assertTrue(report().carried().get(0).endsWith(", by ann)"));
        assertEquals(List.of("hold new-table covers table other"), facts(report().leftOut()));
    }

    @Test
    void releasedLegalHoldsAreDroppedFirstAtTheHoldLimit() throws IOException {
        begin(1);
        db.shard()
                .define(
                        IntStream.range(0, HoldsTable.STANDING_MAX)
                                .mapToObj(i -> placing("h" + i, PEOPLE, "a"))
                                .toList(),
                        "");
        cut();
        release("h7");
        place("brief", "b");
        release("brief");
        place("new", "c");

        List<String> holds = holds(restore(toTheCut()));

        assertTrue(holds.contains("new c by restore") && !holds.contains("h7 a by "));
        assertTrue(report().leftOut().get(0).matches("hold brief .*the limit.*"), report()::toString);
    }

    @Test
    void periodsOnlyGrowAndNeedNoOtherLevel() throws IOException {
        begin(1);
        TableName ended = TableName.of("ended");
        db.createTable(OTHER, TablePolicy.VERSIONED, true);
        db.createTable(ended, TablePolicy.VERSIONED, true);
        Retention rules = db.retention();
        rules.eraseAfter(PEOPLE, Duration.ofDays(10), "");
        rules.eraseAfter(ended, Duration.ofDays(10), "");
        int level = db.shard().level();
        cut();
        rules.eraseAfter(PEOPLE, Duration.ofDays(90), "");
        rules.eraseAfter(PEOPLE, Duration.ofDays(5), "");
        rules.keep(PEOPLE, Duration.ofDays(2), "");
        rules.eraseAfter(ended, Duration.ZERO, "");
        rules.eraseAfter(OTHER, Duration.ofDays(1), "");
        db.shard().define(List.of(new Operation.SetImplicitTables(false)), "");

        BlockDb past = restore(toTheCut());

        assertEquals(
                new RetentionRule(Duration.ofDays(2), Duration.ofDays(90)),
                past.retention().rule(PEOPLE));
        assertEquals(RetentionRule.NONE, past.retention().rule(ended));
        assertEquals(RetentionRule.NONE, past.retention().rule(OTHER));
        assertEquals(level, past.shard().level());
        assertEquals(
                List.of(
                        "table other has --keep off and --erase-after 1d",
                        "table people has --keep 2d and --erase-after 5d"),
                facts(report().leftOut()));
    }

    @Test
    void rightsOnlyShrink() throws IOException {
        begin(1);
        Principals all = db.principals();
        String ann = all.add("ann", ADMIN, PASSWORD, ROUNDS, "").id();
        String bob = all.add("bob", ADMIN, "").id();
        String eve = all.addSignOn(new Identity("https://login.example.org", "17", "Eve"), ADMIN, "")
                .id();
        String group = all.addGroup("staff", new Group("https://login.example.org", "groups", "staff"), ADMIN, "")
                .id();
        Principals.Issued revoked = all.createToken(bob, "", 0, "");
        Principals.Issued kept = all.createToken(bob, "", 0, "");
        cut();
        List<Grant> reader = List.of(Grant.of(Role.READER, PEOPLE));
        all.changeGrants(bob, reader, ADMIN, ann);
        all.changeGrants(bob, ADMIN, List.of(), "");
        all.revokeToken(bob, revoked.token().id(), "");
        all.revokeToken(bob, all.createToken(bob, "later", 0, "").token().id(), "");
        all.remove(eve, "");
        all.remove(group, "");
        String later = all.add("later", ADMIN, "").id();
        all.remove(later, "");

        Principals past = restore(toTheCut()).principals();

        assertEquals(reader, past.byToken(kept.text(), 0).principal().grants());
        assertFalse(past.token(bob, revoked.token().id()).active());
        assertFalse(past.find(eve).active() || past.find(group).active());
        assertNull(past.find(later));
        assertNotNull(past.byPassword("ann", PASSWORD, ROUNDS));
        assertEquals(new ProtectionReport(report().carried(), List.of(), false, false), report());
        assertEquals(4, report().carried().size());

        all.setPassword(ann, "of an intruder".toCharArray(), ROUNDS, "");
        assertEquals(-1, restore(toTheCut()).principals().passwordSequence(ann));
        assertTrue(report().noAdmin());
    }

    @Test
    void laterKeyChangesAreCarriedOverOnlyOnceAKeyIsRetired() throws IOException {
        begin(1);
        cut();
        db.prepareKey("");
        assertEquals(1, restore(toTheCut()).keys().size());

        db.rotateKey();
        db.rotateKey();
        BlockDb past = restore(toTheCut());

        assertEquals(
                List.of(false, false, true),
                past.keys().stream().map(LedgerKey::active).toList());
        assertEquals(db.keys().get(2).key(), past.keys().get(2).key());
    }

    @Test
    void aRestoreRecordsACompromisedKeyInItsShardImmediately() throws IOException {
        begin(2);
        cut();
        BlockDb second = scene.shards.get(1);
        second.rotateKey();
        second.shard()
                .record(Break.stolenKey(second.keys().get(0).key().keyId(), 1, "00".repeat(32), scene.now(), "ann"));

        assertEquals(1, restore(toTheCut()).shard().breaks().waiting().size());
        BlockDb past = verified(1);
        assertEquals(List.of(), past.shard().breaks().waiting());
        assertEquals(
                List.of(Break.Kind.STOLEN_KEY, Break.Kind.RESTORED),
                past.shard().breaks().all().stream().map(Break::kind).toList());
    }

    @Test
    void aRestoreGivesEachShardTheRecordingGapsThatAffectItsBlocks() throws IOException {
        begin(2);
        BlockDb second = scene.shards.get(1);
        Break earlier = Break.after(Break.Kind.RECOVERED, second.engine().pointAt(1), scene.now());
        Break theft = Break.stolenKey(second.keys().get(0).key().keyId(), 1, "00".repeat(32), scene.now(), "ann");
        cut();
        second.put(OTHER, scene.newKey(OTHER, 1), new byte[1]);
        for (Break each : List.of(
                earlier, theft, Break.after(Break.Kind.REPAIRED, second.engine().head(), scene.now()))) {
            scene.backup.addBreaks(new BreakList(List.of(List.of(), List.of(each))));
        }

        assertEquals(List.of(Break.Kind.RESTORED), kinds(restore(toTheCut())));
        assertEquals(List.of(earlier.kind(), theft.kind(), Break.Kind.RESTORED), kinds(verified(1)));
        assertTrue(scene.lastNote.contains("The key stays marked"));

        restore(new RestoreRequest(List.of(), null, null, Mode.SALVAGE, false));
        assertEquals(List.of(earlier.kind(), Break.Kind.REPAIRED, Break.Kind.RESTORED), kinds(verified(1)));
    }

    private static List<Break.Kind> kinds(BlockDb of) throws IOException {
        return of.shard().breaks().all().stream().map(Break::kind).toList();
    }

    @Test
    void aTokenWhoseSecretIsErasedStaysRevokedAlsoOnRequest() throws IOException {
        begin(1);
        String ann = db.principals().add("ann", ADMIN, "").id();
        String token = db.principals().createToken(ann, "", 0, "").token().id();
        cut();
        db.principals().revokeToken(ann, token, "");

        BlockDb past = restore(new RestoreRequest(List.of(), null, then, Mode.STRICT, false));
        assertFalse(past.principals().token(ann, token).active());
        assertEquals(List.of(), report().leftOut());
    }

    @Test
    void onRequestOnlyErasuresAreRepeated() throws IOException {
        begin(1);
        cut();
        scene.erase(0);
        db.retention().keep(PEOPLE, RetentionRule.period("1000y"), "intruder");

        BlockDb past = restore(new RestoreRequest(List.of(), null, then, Mode.STRICT, false));

        assertEquals(RetentionRule.NONE, past.retention().rule(PEOPLE));
        assertEquals(List.of("table people has --keep 1000y and --erase-after off"), facts(report().leftOut()));
        assertEquals(1, restored.result().report().laterErasures());
    }

    @Test
    void afterAGapASalvageWithKeysOnlyListsProtections() throws IOException {
        begin(1);
        String ann = db.principals().add("ann", ADMIN, PASSWORD, ROUNDS, "").id();
        db.retention().keep(PEOPLE, Duration.ofSeconds(10), "");
        place("old", "key-");
        cut();
        release("old");
        db.principals().setPassword(ann, "in the lost step".toCharArray(), ROUNDS, "");
        scene.backup.copy();
        scene.pass(Duration.ofSeconds(11));
        scene.erase(0);
        place("new", "a");
        db.principals().remove(ann, "");
        scene.backup.copy();
        scene.bucket.lose(scene.bucket.names("steps/").get(1));

        BlockDb past = restore(new RestoreRequest(List.of(), null, null, Mode.SALVAGE));
        assertEquals(List.of("new a by restore", "old key- by restore"), holds(past));
        assertNull(past.principals().byPassword("ann", PASSWORD, ROUNDS));

        past = restore(new RestoreRequest(scene.trusted(), null, null, Mode.SALVAGE));
        assertEquals(List.of("old key- by ann"), holds(past));
        assertEquals(
                List.of(
                        "hold new covers the prefix 'a' of table people",
                        "principal ann is removed",
                        "1 value is erased"),
                facts(report().leftOut()));
    }

    @Test
    void shardsGetTheSameHoldsAlsoIfTheCutSplitsTheirCommits() throws IOException {
        begin(2);
        BlockDb second = scene.shards.get(1);
        ShardLayout layout = db.shard().layout();
        second.put(OTHER, scene.newKey(OTHER, 1), new byte[1]);
        for (BlockDb shard : scene.shards) {
            shard.retention().keep(PEOPLE, Duration.ofSeconds(1), "");
        }
        List<String> names = List.of("decided", "undecided");
        for (String name : names) {
            second.shard()
                    .write(
                            "ann",
                            List.of(placing(name, PEOPLE, "a"), new Operation.Prepare(name, layout.ledger(0), 1)),
                            List.of(),
                            null);
        }
        for (OpenPart open : second.shard().open(second.snapshot())) {
            String name = open.transaction();
            CommitRecord.Part part = new CommitRecord.Part(layout.ledger(1), open.sequence(), 1, open.digest());
            db.shard()
                    .write(
                            "ann",
                            List.of(placing(name, PEOPLE, "a"), new Operation.Decide(name, List.of(part))),
                            List.of(),
                            null);
            if (name.equals("decided")) {
                cut();
            }
            long decision = db.transactions().outcome(name).sequence();
            second.shard().write("", List.of(new Operation.EndPart(name, decision)), List.of(), null);
        }
        second.shard().define(List.of(placing("implicit", OTHER, "b")), "");

        for (BlockDb past : List.of(restore(toTheCut()), verified(1))) {
            assertEquals(List.of("decided a by ann", "implicit b by restore", "undecided a by restore"), holds(past));
            assertTrue(past.shard().table(OTHER).declared());
            assertEquals(
                    List.of(Break.Kind.RESTORED),
                    past.shard().breaks().waiting().stream().map(Break::kind).toList());
        }
        assertEquals(2, report().carried().size());
    }

    @Test
    void aRestoreThatCrashedGivesTheSameWhenItIsRepeated() throws IOException {
        begin(1);
        place("old", "key-");
        for (int step = 0; step < 100; step++) { // So many that the restore saves its progress.
            db.put(scene.newKey(TableName.DEFAULT, 0), new byte[1]);
            cut();
        }
        long blocks = db.stats().blocks();
        release("old");
        scene.erase(0);
        place("new", "a");
        scene.backup.copy();
        MemoryFileSystem files = new MemoryFileSystem();
        List<MemoryFileSystem> crashes = new ArrayList<>();
        files.failWhen((operation, path, number) -> {
            // From the saved progress on.
            if (operation.mutates() && (!crashes.isEmpty() || path.toString().contains("RESTORED_STEPS"))) {
                crashes.add(files.processCrashClone());
                crashes.add(files.crashClone(MemoryFileSystem.UnsyncedPolicy.DROP_ALL, scene.random));
            }
            return false;
        });
        scene.restore(scene.bucket, files, toTheCut());

        assertFalse(crashes.isEmpty());
        for (long place : Sample.places(0, crashes.size() - 1, 8)) {
            MemoryFileSystem crashed = crashes.get((int) place);
            restored = BackupScene.isRestored(crashed, RESTORED)
                    ? new Restored(null, crashed, List.of())
                    : scene.restore(scene.bucket, crashed, toTheCut());
            try (BlockDb past = verified(0)) {
                assertEquals(List.of("new a by restore", "old key- by restore"), holds(past));
                assertEquals(
                        List.of(blocks),
                        past.shard().breaks().all().stream().map(Break::blocks).toList());
            }
        }
    }
}
