package io.blockdb.evidence;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.db.Revision;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.WriteBatch;
import io.blockdb.db.format.Break;
import io.blockdb.evidence.EvidenceQuestion.Kind;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.ShardLayout;
import io.blockdb.service.LocalStore;
import io.blockdb.service.ReadPoint;
import io.blockdb.service.Recording;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Honest files pass also after the database has gone on. Wrong ones fail, although a checker finds them valid. */
@Tag("gate")
class EvidenceAuditTest {
    private static final TableName PAY = TableName.of("pay");

    @TempDir
    private Path temp;

    private volatile Instant now = Instant.parse("2026-03-31T12:00:00Z");
    private BlockDb db;
    private final LocalStore store = new LocalStore(() -> db);
    private ReadPoint from;
    private ReadPoint to = ReadPoint.NOW;
    private int version = 4;

    @BeforeEach
    void closeTheBooks() throws IOException {
        db = BlockDb.open(
                temp.resolve("db"),
                Options.defaults()
                        .withClock(() -> now)
                        .withCheckpointIntervalMillis(0)
                        .withRootPauseMillis(0));
        db.createTable(PAY, TablePolicy.VERSIONED, true);
        put("a", 1);
        put("a", 120);
        put("b", 75);
        from = later();
    }

    @AfterEach
    void close() throws IOException {
        db.close();
    }

    /** Lets two minutes pass, and returns the time between them. */
    private ReadPoint later() {
        now = now.plusSeconds(120);
        return ReadPoint.NOW.time(now.minusSeconds(60).toEpochMilli() * 1000);
    }

    private static byte[] total(int total) {
        return ("{\"total\":" + total + "}").getBytes(UTF_8);
    }

    private long put(String key, int total) throws IOException {
        return db.put(PAY, key.getBytes(UTF_8), total(total)).sequence();
    }

    private String answer(Kind kind, Map<String, String> filters) throws IOException {
        EvidenceQuestion question = EvidenceQuestion.of(PAY, kind, kind == Kind.FIND ? null : from, to, filters);
        AnswerRequest request = AnswerRequest.of(
                store, question, EvidenceRights.EVERYTHING, db.snapshot().timeMicros(), true);
        AnswerWriter writer = new AnswerWriter(() -> db, EvidenceWriter.Cosigners.NONE, request, 1 << 22);
        return new String(
                version == 3
                        ? writer.write(db::checkpoint, List.of())
                        : writer.write(db::checkpoint, List.of(), question.recording(store), true),
                UTF_8);
    }

    /** A file of version 1. */
    private String history(byte[] record) throws IOException {
        EvidenceSelection key = new EvidenceSelection(PAY, true, record);
        return new String(
                new EvidenceWriter(() -> db, EvidenceWriter.Cosigners.NONE, key, EvidenceRights.EVERYTHING, 1 << 20)
                        .write(
                                db.checkpoint(),
                                List.of(),
                                EvidencePage.current().hash(),
                                db.snapshot().timeMicros(),
                                true),
                UTF_8);
    }

    /** Replaces a pattern, and seals the lines again. */
    private String forged(String data, String pattern, String replacement) throws Exception {
        String honest = data.substring(0, data.indexOf("{\"seal\""));
        String edited = honest.replaceAll(pattern, replacement);
        assertNotEquals(honest, edited);
        EvidenceLineBuffer lines = new EvidenceLineBuffer(1 << 20);
        edited.lines().forEach(lines::add);
        Checkpoint head = EvidencePartChecker.beginning(data.lines().findFirst().orElseThrow())
                .head();
        String seal = db.seal(head, lines.hash()).note();
        lines.add(json -> json.writeStringField("seal", seal));
        return new String(lines.bytes(), UTF_8);
    }

    /** The file without the entries that have a total, and without its count. */
    private String without(String data, int total) throws Exception {
        return forged(data, "(?m)^\\{\"(record\".*total..:" + total + "}|count\").*\n", "");
    }

    private AuditFindings audit(String data) throws Exception {
        return EvidenceAudit.of(EvidenceChecker.checkWithOwnKeys(data), List.of(store), store::recording);
    }

    private void passes(String note, String data) throws Exception {
        AuditFindings found = audit(data);
        assertEquals(List.of(), found.differences(), () -> data.substring(0, 200));
        assertTrue(found.notes().toString().contains(note), found.notes()::toString);
        assertEquals(List.of(), EvidenceChecker.checkWithOwnKeys(data).revealedRecords());
    }

    private void fails(String difference, String data) throws Exception {
        List<String> found = audit(data).differences();
        assertTrue(found.toString().contains(difference), found::toString);
    }

    private static Verdict verdict(String data) throws Exception {
        return Verdict.of(EvidenceChecker.checkWithOwnKeys(data), Map.of());
    }

    private void changeAtRandom(Random random) throws IOException {
        for (int i = 0; i < 20; i++) {
            later();
            byte[] key = ("k" + random.nextInt(8)).getBytes(UTF_8);
            List<Revision> puts = db.history(PAY, key).stream()
                    .filter(each -> each.value() != null)
                    .toList();
            WriteBatch batch = new WriteBatch().onBehalfOf(random.nextBoolean() ? "ann" : "bob", "T-" + i % 3);
            int choice = random.nextInt(5);
            if (choice == 0 && db.find(PAY, key) != null) {
                db.write(batch.delete(PAY, key));
            } else if (choice == 1 && !puts.isEmpty()) {
                db.erase(PAY, key, puts.get(random.nextInt(puts.size())).sequence(), "asked", "eve");
            } else {
                db.write(batch.put(
                        PAY, key, total(random.nextInt(2)), choice == 2 ? db.expiryAfter(Duration.ofMinutes(9)) : 0));
            }
        }
    }

    @Test
    void honestFilesPassAfterLaterWritesExpiriesAndErasures() throws Exception {
        Random random = Seed.random();
        List<String> files = new ArrayList<>();
        changeAtRandom(random);
        for (int each : List.of(3, 4)) {
            version = each;
            from = later();
            changeAtRandom(random);
            to = random.nextBoolean() ? later() : ReadPoint.NOW;
            changeAtRandom(random);
            for (Map<String, String> filters : List.of(
                    Map.<String, String>of(),
                    Map.of("kind", "added,erased"),
                    Map.of("author", "/ann"),
                    Map.of("where", "total > 0"),
                    Map.of("changed_field", "total"))) {
                files.add(answer(Kind.DIFF, filters));
                files.add(answer(Kind.LOG, filters));
            }
            files.add(answer(Kind.FIND, Map.of("where", "total > 0")));
            files.add(answer(Kind.FIND, Map.of("since_expired", "true")));
        }
        changeAtRandom(random);
        for (String file : files) {
            passes("has the true answer", file);
        }
    }

    /** Whether a file has each record that was written again from a sequence on. */
    private boolean hasAllCorrected(String file, long first) throws IOException {
        for (int i = 0; i < 8; i++) {
            List<Revision> history = db.history(PAY, ("k" + i).getBytes(UTF_8));
            boolean corrected = history.size() > 1 && history.stream().anyMatch(each -> each.sequence() >= first);
            if (corrected && !file.contains("{\"record\":\"k" + i + '"')) {
                return false;
            }
        }
        return true;
    }

    @Test
    void correctionsAreProvedExactlyIfTheAnswerHasThemAll() throws Exception {
        Random random = Seed.random();
        db.provedTables().set(PAY, true, "");
        for (String kinds : List.of("changed,deleted", "deleted", "changed")) {
            long first = db.snapshot().sequence();
            from = later();
            changeAtRandom(random);
            put("new " + kinds, 1);
            for (Kind kind : List.of(Kind.DIFF, Kind.LOG)) {
                String file = answer(kind, Map.of("kind", kinds));
                assertEquals(
                        hasAllCorrected(file, first) ? Verdict.Mark.TICK : Verdict.Mark.SIGNED,
                        verdict(file).mark(),
                        kind + " " + kinds);
                passes("has the true answer", file);
            }
        }
    }

    @Test
    void oneCorrectionAmongAHundredThousandNewRecordsTakesUnder500Kb() throws Exception {
        Random random = Seed.random();
        for (int i = 0; i < 20; i++) {
            WriteBatch batch = new WriteBatch();
            for (int j = 0; j < 5000; j++) {
                batch.put(
                        PAY,
                        new UUID(random.nextLong(), random.nextLong())
                                .toString()
                                .getBytes(UTF_8),
                        total(j));
            }
            db.write(i == 10 ? batch.put(PAY, "a".getBytes(UTF_8), total(1200)) : batch);
        }
        db.provedTables().set(PAY, true, "");
        db.provedTables().build(PAY, (done, total) -> {});

        String data = answer(Kind.DIFF, Map.of("kind", "changed,deleted"));
        assertTrue(verdict(data).headline().matches("✓ .*: 1 changed .*"), verdict(data)::headline);
        int bytes = EvidencePage.current().around(List.of(data.getBytes(UTF_8))).length;
        assertTrue(bytes < 500_000, bytes + " bytes");
    }

    @Test
    void theLedgerDecidesWhereThePeriodEnds() throws Exception {
        version = 3;
        put("c", 5);
        String withoutEnd = answer(Kind.DIFF, Map.of());
        String ofOldCopy = forged(
                withoutEnd, "\"to\":null", "\"to\":\"@" + now.plusSeconds(600).toEpochMilli() + "000\"");
        passes("no block after the end of the period", ofOldCopy);

        later();
        put("a", 120_000);
        now = now.plusSeconds(3600);
        fails("lacks a row: 'a' changed", ofOldCopy);
        passes("has 1 later write.", withoutEnd);
    }

    @Test
    void theFiltersAreAppliedAgain() throws Exception {
        put("a", 1200);
        put("c", 500);
        for (Kind kind : Kind.values()) {
            fails("lacks a row: 'c' added", forged(answer(kind, Map.of("where", "total > 900")), "> 900", "> 400"));
            fails(
                    "does not answer its question: 'c' added",
                    forged(answer(kind, Map.of("where", "total > 400")), "> 400", "> 900"));
        }
    }

    @Test
    void aLateDateCannotLetARecordExpire() throws Exception {
        db.write(new WriteBatch().put(PAY, "c".getBytes(UTF_8), total(500), db.expiryAfter(Duration.ofDays(9))));
        String lacking = without(answer(Kind.FIND, Map.of()), 500);
        fails("lacks a row: 'c'", lacking);
        fails("lies in the future", forged(lacking, "\"made\":1", "\"made\":2"));
    }

    @Test
    void aRecordMustHaveAllItsEntries() throws Exception {
        put("a", 9000);
        put("a", 121);
        String changes = answer(Kind.DIFF, Map.of());
        fails("lacks an entry of 'a': changed", without(changes, 9000));
        fails("a row differs: expected 'a' changed", without(changes, 120));

        String history = history("a".getBytes(UTF_8));
        passes("has no break", history);
        fails("lacks an entry of 'a': added", without(history, 1));
    }

    @Test
    void aShardCannotAnswerForAnother() throws Exception {
        db.close();
        db = BlockDb.open(temp.resolve("first"), Options.defaults());
        try (BlockDb second = BlockDb.open(temp.resolve("second"), Options.defaults())) {
            ShardLayout layout = new ShardLayout(
                    1, List.of(db.keys().get(0).key(), second.keys().get(0).key()));
            db.shard().declare(layout);
            second.shard().declare(layout);
            byte[] key = {0};
            while (layout.shardOf(PAY, key) == 0) {
                key[0]++;
            }
            second.put(PAY, key, total(9));
            Evidence empty = EvidenceChecker.checkWithOwnKeys(forged(history(key), "\"shard\":0", "\"shard\":1"));

            String found = EvidenceAudit.of(empty, List.of(store, new LocalStore(() -> second)), store::recording)
                    .differences()
                    .toString();
            assertTrue(found.contains("the ledger of shard 1 differs"), found);
            fails("one of 2 shards", forged(history(key), "\"shards\":2", "\"shards\":1"));
        }
    }

    @Test
    void aLaterErasureExcusesOnlyTheRowsThatItAffects() throws Exception {
        long raised = put("a", 1200);
        long same = put("b", 75);
        put("c", 500);
        String large = answer(Kind.DIFF, Map.of("where", "total > 400"));
        String changed = answer(Kind.LOG, Map.of("changed_field", "total"));
        db.erase(PAY, "a".getBytes(UTF_8), raised, "asked", "");
        db.erase(PAY, "b".getBytes(UTF_8), same, "asked", "");

        passes("not compared: whether 'b', 'a' matched", large);
        passes("not compared", changed);
        fails("does not answer its question: 'c'", forged(large, "> 400", "> 900"));
    }

    @Test
    void aNameMustBeThatOfTheAuthor() throws Exception {
        String id = db.principals().add("ada", List.of(), "").id();
        db.write(new WriteBatch().author(id).put(PAY, "a".getBytes(UTF_8), total(1200)));
        String honest = answer(Kind.DIFF, Map.of("author", "ada"));
        passes("has the true answer", honest);
        fails("expected 'ada', found 'bob'", forged(honest, "\"name\":\"ada\"", "\"name\":\"bob\""));
    }

    @Test
    void aBreakCannotBeLeftOutOrShortenedAndAnOldFormatLearnsOfIt() throws Exception {
        put("a", 1200);
        db.shard().record(Break.after(Break.Kind.RESTORED, db.engine().head(), later().micros()));
        String honest = answer(Kind.DIFF, Map.of());
        passes("the period has a break", honest);
        fails("lacks a break", forged(honest, "\"breaks\":\\[.*]", "\"breaks\":[]"));
        fails(
                "lacks a break",
                forged(
                        honest,
                        "\"until\":\\d+",
                        "\"until\":" + now.minusSeconds(90).toEpochMilli() * 1000));
        fails("lacks a break", forged(honest, "\"restored\"", "\"unauthenticated\""));
        version = 3;
        passes("restored from a backup", answer(Kind.DIFF, Map.of()));
    }

    @Test
    void aFileCannotClaimMoreOfItsSourceThanHasArrived() throws Exception {
        Evidence direct = EvidenceChecker.checkWithOwnKeys(answer(Kind.DIFF, Map.of()));
        Recording behind = new Recording(Recording.Source.POSTGRESQL, 1, from.micros(), List.of());
        String found = EvidenceAudit.of(direct, List.of(store), (table, start, end) -> behind)
                .differences()
                .toString();
        assertTrue(found.contains("the source differs"), found);
    }
}
