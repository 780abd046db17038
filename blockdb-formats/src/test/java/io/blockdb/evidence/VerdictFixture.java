package io.blockdb.evidence;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.LedgerKey;
import io.blockdb.db.Options;
import io.blockdb.db.TablePolicy;
import io.blockdb.evidence.EvidenceQuestion.Kind;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.CheckpointVerifier.KeyEnd;
import io.blockdb.proof.ConsistencyProof;
import io.blockdb.proof.GrowthProof;
import io.blockdb.proof.ProofException;
import io.blockdb.proof.ShardLayout;
import io.blockdb.proof.keys.KeyList;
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
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.regex.Matcher;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

/** Closed books, their honest and forged files, and the verdicts on them. JavaScript must give each the same verdict, word for word. */
abstract class VerdictFixture {
    static final TableName PAY = TableName.of("pay");
    private static final Recording DIRECT = new Recording(Recording.Source.DIRECT, 0, 0, List.of());
    static final String TICK = "TICK [receipts] [writes, erasures] [unbroken] [no-checkpoint]";
    static final String CORRECTED = TICK.replace("writes", "corrections");
    static final String COUNTED = "SIGNED [receipts] [counted, no-totals] [unbroken] [no-checkpoint]";
    static final String FILTERED = COUNTED.replace("no-totals", "filtered");

    @TempDir
    Path temp;

    volatile Instant now = Instant.parse("2026-03-31T12:00:00Z");
    final List<ConsistencyProof> proofs = new ArrayList<>();
    Checkpoint kept;
    Recording recording = DIRECT;
    EvidenceRights rights = EvidenceRights.EVERYTHING;
    boolean admin = true;
    KeyEnd keyEnd;
    BlockDb db;
    ReadPoint closing;
    EvidenceSelection records = new EvidenceSelection(PAY, true, "a".getBytes(UTF_8));
    List<BlockDb> shards = List.of();
    private final List<BlockDb> others = new ArrayList<>();

    /** The ledgers whose keys the reader has. Empty for only {@link #db}. */
    final List<BlockDb> trusted = new ArrayList<>();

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
    void openShards(String name) throws IOException {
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
    String ofAllShards(Callable<String> part) throws Exception {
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
    ReadPoint later() {
        now = now.plusSeconds(7200);
        return ReadPoint.NOW.time(now.minusSeconds(3600).toEpochMilli() * 1000);
    }

    void put(String key, String value) throws IOException {
        db.put(PAY, key.getBytes(UTF_8), value.getBytes(UTF_8));
    }

    AnswerWriter writer(Kind kind, ReadPoint to, Map<String, String> filters) throws IOException {
        EvidenceQuestion question = EvidenceQuestion.of(PAY, kind, kind == Kind.FIND ? null : closing, to, filters);
        long made = db.snapshot().timeMicros();
        AnswerRequest request = new AnswerRequest(
                question, List.of(), made, made, made, EvidencePage.current().hash(), rights, true);
        return new AnswerWriter(() -> db, EvidenceWriter.Cosigners.NONE, request, 1 << 20);
    }

    private String written(AnswerWriter writer) throws IOException {
        return new String(writer.write(db::checkpoint, List.of(), recording, admin), UTF_8);
    }

    String answer(Kind kind, Map<String, String> filters) throws IOException {
        return written(writer(kind, ReadPoint.NOW, filters));
    }

    String changes(ReadPoint to) throws IOException {
        return written(writer(Kind.DIFF, to, Map.of()));
    }

    EvidenceWriter histories() throws IOException {
        return new EvidenceWriter(() -> db, EvidenceWriter.Cosigners.NONE, records, rights, 1 << 20);
    }

    String history() throws IOException {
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
    String forged(String data, String pattern, String replacement) throws Exception {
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

    String without(String data, String fields) throws Exception {
        return forged(data, "(?m)^\\{\"(" + fields + ")\":.*\n", "");
    }

    static String line(String data, String field) {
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

    Verdict expect(String name, String data, String expected) throws Exception {
        Verdict verdict = inJava(data);
        assertEquals(
                expected,
                verdict.mark()
                        + Stream.of(Claim.values())
                                .map(claim -> " " + verdict.reasons(claim))
                                .collect(Collectors.joining()),
                name);
        assertEquals("0 " + toJson(verdict), inJavaScript(data), name);
        return verdict;
    }

    void refused(String name, String data, String reason) throws Exception {
        String found =
                assertThrows(ProofException.class, () -> inJava(data), name).reason();
        assertTrue(found.contains(reason), found);
        assertEquals("1", inJavaScript(data), name);
    }

    /** The whole verdict, as the JavaScript checker returns it. */
    private static String toJson(Verdict verdict) throws IOException {
        return EvidenceLineBuffer.object(json -> {
            json.writeStringField("mark", verdict.mark().name().toLowerCase(Locale.ROOT));
            json.writeStringField("headline", verdict.headline());
            json.writeObjectField("from", verdict.from());
            json.writeNumberField("until", verdict.until());
            json.writeFieldName("claims");
            json.writeRawValue(verdict.claimsJson());
        });
    }
}
