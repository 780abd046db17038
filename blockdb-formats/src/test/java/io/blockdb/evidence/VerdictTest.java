package io.blockdb.evidence;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.LedgerKey;
import io.blockdb.db.Options;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.signing.KeyFiles;
import io.blockdb.evidence.EvidenceQuestion.Kind;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.CheckpointVerifier.KeyEnd;
import io.blockdb.proof.ConsistencyProof;
import io.blockdb.proof.GrowthProof;
import io.blockdb.proof.ProofException;
import io.blockdb.proof.ShardLayout;
import io.blockdb.proof.StateConfirmation;
import io.blockdb.proof.StateProof;
import io.blockdb.proof.StateQuestion;
import io.blockdb.proof.VerifierKey;
import io.blockdb.proof.keys.KeyList;
import io.blockdb.service.Cut;
import io.blockdb.service.ReadPoint;
import io.blockdb.service.Recording;
import io.blockdb.testing.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.regex.Matcher;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Honest and forged files, and the reasons of their claims. JavaScript must give each the same verdict, word for word. */
@Tag("gate")
class VerdictTest {
    private static final TableName PAY = TableName.of("pay");
    private static final Recording DIRECT = new Recording(Recording.Source.DIRECT, 0, 0, List.of());
    private static final String TICK = "TICK [receipts] [writes, erasures] [unbroken] [no-checkpoint]";
    private static final String CORRECTED = TICK.replace("writes", "corrections");
    private static final String COUNTED = "SIGNED [receipts] [counted, no-totals] [unbroken] [no-checkpoint]";
    private static final String FILTERED = COUNTED.replace("no-totals", "filtered");

    @TempDir
    private Path temp;

    private volatile Instant now = Instant.parse("2026-03-31T12:00:00Z");
    private final List<ConsistencyProof> proofs = new ArrayList<>();
    private Checkpoint kept;
    private Recording recording = DIRECT;
    private EvidenceRights rights = EvidenceRights.EVERYTHING;
    private boolean admin = true;
    private KeyEnd keyEnd;
    private BlockDb db;
    private ReadPoint closing;
    private EvidenceSelection records = new EvidenceSelection(PAY, true, "a".getBytes(UTF_8));
    private List<BlockDb> shards = List.of();
    private final List<BlockDb> others = new ArrayList<>();

    /** The ledgers whose keys the reader has. Empty for only {@link #db}. */
    private final List<BlockDb> trusted = new ArrayList<>();

    @BeforeEach
    void closeTheBooks() throws IOException {
        db = open("db");
        db.createTable(PAY, TablePolicy.VERSIONED, true);
        put("a", "120");
        put("b", "75");
        db.provedTables().set(PAY, true, "");
        db.provedTables().build(PAY, (done, total) -> {});
        closing = later();
    }

    private BlockDb open(String name) throws IOException {
        return BlockDb.open(
                temp.resolve(name),
                Options.defaults()
                        .withClock(() -> now)
                        .withCheckpointIntervalMillis(0)
                        .withRootPauseMillis(0));
    }

    /** Goes on with a new database of two shards, and with the first of them as {@link #db}. */
    private void openShards(String name) throws IOException {
        List<BlockDb> both = List.of(open(name + 0), open(name + 1));
        others.add(db);
        shards = both;
        others.addAll(both);
        db = both.get(0);
        ShardLayout layout = new ShardLayout(
                1, List.of(db.keys().get(0).key(), both.get(1).keys().get(0).key()));
        for (BlockDb shard : both) {
            shard.shard().declare(layout);
            shard.createTable(PAY, TablePolicy.VERSIONED, true);
            shard.provedTables().set(PAY, true, "");
            shard.provedTables().build(PAY, (done, total) -> {});
        }
        trusted.addAll(both);
        closing = later();
    }

    /** The file that has a part of each shard. */
    private String ofAllShards(Callable<String> part) throws Exception {
        StringBuilder data = new StringBuilder();
        for (BlockDb shard : shards) {
            db = shard;
            data.append(part.call());
        }
        return data.toString();
    }

    @AfterEach
    void close() throws IOException {
        db.close();
        for (BlockDb other : others) {
            other.close();
        }
    }

    /** Lets two hours pass, and returns the time between them. */
    private ReadPoint later() {
        now = now.plusSeconds(7200);
        return ReadPoint.NOW.time(now.minusSeconds(3600).toEpochMilli() * 1000);
    }

    private void put(String key, String value) throws IOException {
        db.put(PAY, key.getBytes(UTF_8), value.getBytes(UTF_8));
    }

    private AnswerWriter writer(Kind kind, ReadPoint to, Map<String, String> filters, int bytesMax) throws IOException {
        EvidenceQuestion question = EvidenceQuestion.of(PAY, kind, kind == Kind.FIND ? null : closing, to, filters);
        long made = db.snapshot().timeMicros();
        AnswerRequest request = new AnswerRequest(
                question, List.of(), made, made, made, EvidencePage.current().hash(), rights, true);
        return new AnswerWriter(() -> db, EvidenceWriter.Cosigners.NONE, request, bytesMax);
    }

    private String written(AnswerWriter writer) throws IOException {
        return new String(writer.write(db::checkpoint, List.of(), recording, admin), UTF_8);
    }

    private String answer(Kind kind, Map<String, String> filters) throws IOException {
        return written(writer(kind, ReadPoint.NOW, filters, 1 << 20));
    }

    private String changes(ReadPoint to) throws IOException {
        return written(writer(Kind.DIFF, to, Map.of(), 1 << 20));
    }

    private EvidenceWriter histories() throws IOException {
        return new EvidenceWriter(() -> db, EvidenceWriter.Cosigners.NONE, records, rights, 1 << 20);
    }

    private String history() throws IOException {
        return new String(
                histories()
                        .write(
                                db::checkpoint,
                                List.of(),
                                EvidencePage.current().hash(),
                                db.snapshot().timeMicros(),
                                true,
                                recording,
                                admin),
                UTF_8);
    }

    /** What the owner of the key can do: replace a pattern, and seal the lines again. */
    private String forged(String data, String pattern, String replacement) throws Exception {
        String honest = data.substring(0, data.indexOf("{\"seal\""));
        String lines = honest.replaceAll(pattern, Matcher.quoteReplacement(replacement));
        assertNotEquals(honest, lines);
        EvidenceLineBuffer all = new EvidenceLineBuffer(1 << 20);
        lines.lines().forEach(all::add);
        Checkpoint head = EvidencePartChecker.beginning(data.lines().findFirst().orElseThrow())
                .head();
        String seal = db.seal(head, all.hash()).note();
        all.add(json -> json.writeStringField("seal", seal));
        return new String(all.bytes(), UTF_8);
    }

    private String without(String data, String fields) throws Exception {
        return forged(data, "(?m)^\\{\"(" + fields + ")\":.*\n", "");
    }

    private static String line(String data, String field) {
        return data.lines()
                .filter(line -> line.startsWith("{\"" + field + "\":"))
                .findFirst()
                .orElseThrow();
    }

    private String keyList() throws IOException {
        StringBuilder list = new StringBuilder("blockdb key list 1\n");
        for (BlockDb ledger : trusted.isEmpty() ? List.of(db) : trusted) {
            list.append(keysOf(ledger));
        }
        return list.toString();
    }

    private String keysOf(BlockDb ledger) throws IOException {
        StringBuilder keys =
                new StringBuilder("ledger " + ledger.keys().get(0).key().origin() + "\n");
        for (LedgerKey key : ledger.keys()) {
            keys.append("key owner ").append(key.key());
            if (keyEnd != null && key.key().equals(db.keys().get(0).key())) {
                keys.append(" until " + keyEnd.size() + " "
                        + Base64.getEncoder().encodeToString(keyEnd.root().toBytes())
                        + (keyEnd.stolen() ? " stolen" : ""));
            }
            keys.append('\n');
        }
        return keys.toString();
    }

    private Verdict inJava(String data) throws Exception {
        Evidence evidence = EvidenceChecker.check(
                data,
                KeyList.parse(keyList()).keyring(1),
                (signed, end) -> proofs.stream().anyMatch(proof -> proof.proves(signed.root(), end.root())));
        return Verdict.of(
                evidence, kept == null ? Map.of() : Map.of(kept.origin().ledgerId(), kept.treeSize()));
    }

    private String saved(String text) throws IOException {
        return Files.writeString(Files.createTempFile(temp, "", ""), text).toString();
    }

    private String inJavaScript(String data) throws Exception {
        List<String> command = new ArrayList<>(List.of(
                Program.NODE.require(), "../blockdb-server/src/test/js/verdicts.mjs", saved(keyList()), "1", "--json"));
        for (ConsistencyProof proof : proofs) {
            command.addAll(List.of("--with", saved(new GrowthProof(proof, null).toJson())));
        }
        if (kept != null) {
            command.addAll(List.of("--with", saved(kept.note())));
        }
        command.add(saved(new String(EvidencePage.current().around(List.of(data.getBytes(UTF_8))), UTF_8)));
        return new String(
                        new ProcessBuilder(command)
                                .redirectErrorStream(true)
                                .start()
                                .getInputStream()
                                .readAllBytes(),
                        UTF_8)
                .strip();
    }

    private Verdict expect(String name, String data, String expected) throws Exception {
        Verdict verdict = inJava(data);
        assertEquals(
                expected,
                verdict.mark()
                        + Stream.of(Claim.values())
                                .map(claim -> " " + verdict.reasons(claim))
                                .collect(Collectors.joining()),
                name);
        assertEquals("0 " + verdict.toJson(), inJavaScript(data), name);
        return verdict;
    }

    private void refused(String name, String data, String reason) throws Exception {
        String found =
                assertThrows(ProofException.class, () -> inJava(data), name).reason();
        assertTrue(found.contains(reason), found);
        assertEquals("1", inJavaScript(data), name);
    }

    @Test
    void theOrdinaryCasesGetTheTick() throws Exception {
        expect("no-change", changes(ReadPoint.NOW), TICK);
        put("a", "1200");
        ReadPoint end = later();
        put("b", "750");
        assertEquals(
                "✓ pay, from 2026-03-31 13:00 until 2026-03-31 15:00 UTC: 1 changed",
                expect("past-period", changes(end), TICK).headline());
        assertEquals(
                "✓ pay, until 2026-03-31 16:00 UTC: 2 entries of 1 record (filtered by key)",
                expect("history", history(), TICK).headline());
    }

    @Test
    void aWriteCannotHideBehindOtherTotals() throws Exception {
        String idle = changes(ReadPoint.NOW);
        put("a", "1200");
        String honest = changes(ReadPoint.NOW);
        String empty = without(honest, "record|count|state|old_size");
        refused("write-dropped", empty, "a write is missing");
        expect("totals-dropped", without(empty, "totals"), COUNTED.replace("counted", "sealed"));
        String first = line(honest, "totals").replaceFirst(".*?\\[(\\{.*?\\}),\\{.*", "$1");
        refused(
                "totals-swapped",
                forged(empty, "\\{\"totals.*", "{\"totals\":[" + first + "," + first + "]}"),
                "does not show the expected value");
        refused("states-dropped", without(honest, "state|old_size"), "proof of state are missing");
        refused("breaks-dropped", without(idle, "source"), "the data was changed");
    }

    @Test
    void oneShardCannotPassForTheWholeDatabase() throws Exception {
        openShards("shard");
        trusted.clear();
        String alone = forged(
                forged(changes(ReadPoint.NOW), "\"shards\":2", "\"shards\":1"), "\"layout\":.*", "\"layout\":null}");
        refused("one-shard", alone, "the totals come from another shard");
        expect("one-shard-signed", without(alone, "totals"), COUNTED);
    }

    @Test
    void aShardOfAnotherDatabaseCannotStandIn() throws Exception {
        records = new EvidenceSelection(PAY, false, new byte[0]);
        openShards("real");
        BlockDb real = db;
        openShards("trial");
        shards = List.of(real, shards.get(1));
        refused("mixed-shards", ofAllShards(this::history), "do not belong together");
    }

    @Test
    void aFalseConfirmationDoesNotProveAnOlderValueBefore() throws Exception {
        StateProof old = db.provedTables().prove(StateQuestion.key(PAY, "a".getBytes(UTF_8)), 1);
        long replaced = db.snapshot().newestSequence(PAY, "a".getBytes(UTF_8));
        put("a", "130");
        closing = later();
        put("a", "1200");
        String honest = changes(ReadPoint.NOW);
        Checkpoint head = db.checkpoint();
        String older = forged(
                honest,
                ".*\"text\":\"130\".*",
                "{\"record\":null,\"text\":null,\"salt\":null,\"receipt\":"
                        + db.receipt(replaced, head).toJson() + ",\"erasure\":null}");
        expect("stale-root", forged(older, "\\{\"state\".*\n.*", falselyConfirmed(old)), COUNTED);
    }

    /** The two lines of an old proof of state, with the signed lie that the table has not changed since. */
    private String falselyConfirmed(StateProof old) throws Exception {
        Checkpoint head = db.checkpoint();
        VerifierKey key = db.keys().get(0).key();
        KeyFiles files = KeyFiles.in(temp.resolve("db"), Options.defaults());
        long root = old.receipt().sequence();
        Checkpoint lie = Checkpoint.sign(
                key,
                head.treeSize(),
                head.root(),
                new StateConfirmation(root, head.treeSize()),
                files.readIfKey(files.path(key.keyId())));
        return new StateProof(db.receipt(root, lie), null, old.runs(), old.entries())
                        .withheld()
                        .toJson() + "\n"
                + new GrowthProof(db.consistency(head.treeSize(), head.treeSize()), null).toJson();
    }

    @ParameterizedTest
    @EnumSource(names = {"DIFF", "LOG"})
    void correctionsAreProvedWithoutTheNewRecords(Kind kind) throws Exception {
        put("new", "a secret");
        put("a", "1200");
        db.delete(PAY, "b".getBytes(UTF_8));
        Map<String, String> changed = Map.of("kind", "changed");
        String honest = answer(kind, changed);
        assertFalse(honest.contains("secret"));
        assertTrue(
                expect(kind + "-corrections", honest, CORRECTED).headline().endsWith(": 1 changed (filtered by kind)"));
        String small = written(writer(kind, ReadPoint.NOW, changed, honest.length() - 2000));
        expect(kind + "-corrections-too-large", small, FILTERED);
        refused(kind + "-unknown-kind", forged(honest, "\"changed\"", "\"moved\""), "moved");
        expect(kind + "-corrections-as-added", forged(honest, "\"changed\"", "\"added,changed\""), FILTERED);
        if (kind == Kind.LOG) {
            refused("row-unlisted", forged(honest, "\"listed\":\\[\\d+", "\"listed\":["), "the listed writes");
        }
    }

    @Test
    void otherFiltersAreSigned() throws Exception {
        put("a", "1200");
        expect(
                "filter-added",
                forged(answer(Kind.DIFF, Map.of("kind", "changed")), "\"kind\":\"changed\"", "\"author\":\"/ann\""),
                FILTERED);
        String changed = answer(Kind.DIFF, Map.of("kind", "changed"));
        expect("only-erasures", forged(changed, "\"changed\"", "\"expired,erased\""), FILTERED);
        refused("no-kind", forged(changed, "\"changed\"", "\",\""), "the data was changed");
        expect("find", answer(Kind.FIND, Map.of()), FILTERED.replace("counted", "sealed"));
        rights = new EvidenceRights(false, true, "");
        expect("withheld", changes(ReadPoint.NOW), TICK.replace("TICK [receipts]", "OPEN [withheld]"));
    }

    @Test
    void nothingAfterTheLastProvedBlockGetsTheTick() throws Exception {
        admin = false;
        put("a", "1200");
        db.provedTables().build(PAY, (done, total) -> {});
        ReadPoint end = later();
        expect("old-copy", changes(end), "OPEN [receipts] [no-totals, early] [unbroken] [no-checkpoint]");
        db.put(TableName.DEFAULT, new byte[1], new byte[1]);
        expect("root-before-the-end", changes(end), COUNTED);
        assertTrue(expect("root-dates-the-file", changes(ReadPoint.NOW), TICK)
                .headline()
                .contains("until 2026-03-31 14:00"));
    }

    @Test
    void aFollowedTableEndsAtItsSourceTimeAndShowsItsBreaks() throws Exception {
        long time = closing.micros();
        put("a", "1200");
        recording = new Recording(Recording.Source.POSTGRESQL, time, time + 60_000_000, List.of());
        assertTrue(expect("followed", history(), TICK)
                .headline()
                .contains("from its initial load at 2026-03-31 13:00 until 2026-03-31 13:01"));
        refused("followed-without-time", forged(history(), "\"reached\":\\d+", "\"reached\":0"), "a followed table");
        recording = new Recording(
                Recording.Source.OUTBOX,
                0,
                0,
                List.of(
                        new Recording.Span(Recording.Kind.GAP, 0, time, 0),
                        new Recording.Span(Recording.Kind.LAG, time, 0, 0)));
        assertEquals(
                List.of("complete"),
                expect("breaks", history(), "OPEN [receipts] [writes, erasures] [break] [no-checkpoint]")
                        .unproved());
    }

    @Test
    void noTickEndsBeforeItsStart() throws Exception {
        long start = closing.micros();
        String early = "OPEN [receipts] [early] [unbroken] [no-checkpoint]";
        expect("no-date", forged(history(), "\"made\":\\d+", "\"made\":0"), early);
        expect("made-before", forged(changes(ReadPoint.NOW), "\"made\":\\d+", "\"made\":" + (start - 1)), early);
        recording = new Recording(Recording.Source.POSTGRESQL, 1, start - 60_000_000, List.of());
        assertEquals(
                "Open: pay: no change",
                expect(
                                "source-behind",
                                changes(ReadPoint.NOW),
                                "OPEN [receipts] [writes, erasures] [break] [no-checkpoint]")
                        .headline());
        recording = new Recording(Recording.Source.POSTGRESQL, start, start, List.of());
        String loaded = history();
        expect("root-before-the-load", loaded, TICK);
        expect("root-before-the-load-alone", without(loaded, "totals"), early);
    }

    /** The server looks for breaks only between the times. */
    @Test
    void aMomentWithBlocksAndATimeClaimsNothingBeyondThatTime() throws Exception {
        closing = ReadPoint.NOW.dated(new Cut(List.of(db.snapshot().height())), closing.micros());
        put("a", "1200");
        long time = later().micros();
        put("a", "1300");
        ReadPoint end = ReadPoint.NOW.dated(new Cut(List.of(db.snapshot().height())), time);
        assertEquals(
                "✓ pay, from 2026-03-31 13:00 until 2026-03-31 15:00 UTC: 1 changed",
                expect("dated-blocks", changes(end), TICK).headline());
    }

    @Test
    void anIdleShardDoesNotGiveTheFileAnOldDate() throws Exception {
        records = new EvidenceSelection(PAY, false, new byte[0]);
        openShards("shard");
        admin = false;
        assertTrue(expect("only-roots", ofAllShards(this::history), TICK).until() < closing.micros());
        admin = true;
        isOfThePresent("histories", this::history, TICK);
        admin = false;
        isOfThePresent("changes", () -> changes(ReadPoint.NOW), TICK);
        isOfThePresent("filtered", () -> answer(Kind.DIFF, Map.of("prefix", "YQ==")), FILTERED);
    }

    private void isOfThePresent(String name, Callable<String> part, String expected) throws Exception {
        now = now.plusSeconds(1);
        assertTrue(expect(name, ofAllShards(part), expected).until() >= now.toEpochMilli() * 1000 - 1, name);
    }

    @Test
    void totalsDoNotProveAHistoryFromAnOlderRoot() throws Exception {
        StateProof old = db.provedTables().prove(records.question(db.snapshot().height() + 1), 9);
        put("a", "1200");
        db.provedTables().build(PAY, (done, total) -> {});
        long loaded = later().micros();
        recording = new Recording(Recording.Source.POSTGRESQL, loaded, loaded, List.of());
        String lacking = forged(history(), ".*\"text\":\"1200\".*\n", "");
        expect(
                "stale-history",
                forged(lacking, "\\{\"state\".*\n.*", falselyConfirmed(old)),
                "OPEN [receipts] [early] [unbroken] [no-checkpoint]");
    }

    @Test
    void aKeptCheckpointMustCoverTheTotals() throws Exception {
        Checkpoint ofThePeriod = db.checkpoint();
        String data = changes(ReadPoint.NOW);
        kept = ofThePeriod;
        link(ofThePeriod.treeSize(), db.checkpoint().treeSize());
        expect("older-checkpoint", data, TICK);
        kept = db.checkpoint();
        expect("newest-checkpoint", data, TICK.replace("no-checkpoint", "checkpoint"));
    }

    private void link(long from, long to) throws IOException {
        proofs.add(db.consistency(from, to));
    }

    @Test
    void aRetiredKeyKeepsItsWordAndAStolenOneDoesNot() throws Exception {
        put("a", "1200");
        String proved = changes(ReadPoint.NOW);
        String signed = without(proved, "totals|state|old_size");
        db.rotateKey();
        Checkpoint end = db.checkpoint();
        db.rotateKey();
        keyEnd = new KeyEnd(end.treeSize(), end.root(), false);
        expect("unlinked", proved, "OPEN [unlinked] [unlinked] [unbroken, retired] [no-checkpoint]");
        for (long size = 1; size < end.treeSize(); size++) {
            link(size, end.treeSize());
        }
        assertEquals(
                List.of(),
                expect("retired", proved, TICK.replace("unbroken", "unbroken, retired"))
                        .unproved());
        expect(
                "retired-signed",
                signed,
                "SIGNED [receipts] [counted, no-totals, retired] [unbroken, retired] [no-checkpoint]");
        keyEnd = new KeyEnd(end.treeSize(), end.root(), true);
        expect("stolen", proved, "OPEN [receipts] [writes] [stolen] [no-checkpoint]");
        expect("stolen-signed", signed, "OPEN [receipts] [no-totals, stolen] [stolen] [no-checkpoint]");
        proofs.clear();
        refused("stolen-unlinked", signed, "stolen key");
    }

    @Test
    void olderVersionsKeepTheirProvedLinesWithoutTheTick() throws Exception {
        put("a", "1200");
        Checkpoint beforeTheRoot = db.checkpoint();
        byte[] first = histories()
                .write(
                        beforeTheRoot,
                        List.of(),
                        EvidencePage.current().hash(),
                        db.snapshot().timeMicros(),
                        true);
        byte[] third = writer(Kind.DIFF, ReadPoint.NOW, Map.of(), 1 << 20).write(db::checkpoint, List.of());
        expect("version-3", new String(third, UTF_8), "OLD [receipts] [writes, erasures] [old-format] [no-checkpoint]");
        kept = beforeTheRoot;
        expect("version-1", new String(first, UTF_8), "OLD [receipts] [writes, erasures] [old-format] [late-root]");
    }
}
