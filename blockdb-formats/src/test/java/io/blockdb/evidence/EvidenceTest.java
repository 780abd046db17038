package io.blockdb.evidence;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.anchors.AnchorAcceptance;
import io.blockdb.anchors.AnchoredCheckpoint;
import io.blockdb.base.Hash;
import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.LedgerKey;
import io.blockdb.db.Options;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.WriteBatch;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.ProofException;
import io.blockdb.proof.Signer;
import io.blockdb.proof.StateProof;
import io.blockdb.service.ErrorCode;
import io.blockdb.service.StoreException;
import io.blockdb.testing.Program;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What an evidence file has, and that the checkers in Java and JavaScript refuse the same changes. */
@Tag("gate")
class EvidenceTest {
    private static final TableName TABLE = TableName.of("pay");
    private static final EvidenceSelection MARCH = new EvidenceSelection(TABLE, false, bytes("03/"));
    private static final String MARKUP = "</script><!--<script>\u202e\ud83d\ude00";
    private static final byte[] BINARY = {0, -1, '<'};
    private static final EvidencePage PAGE = EvidencePage.current();

    @TempDir
    private Path temp;

    private BlockDb db;
    private List<AnchoredCheckpoint> anchors;

    private static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }

    @BeforeEach
    void fill() throws IOException {
        db = BlockDb.open(temp.resolve("db"), Options.defaults());
        db.createTable(TABLE, TablePolicy.VERSIONED, true);
        db.put(TABLE, bytes("02/1"), bytes("february"));
        db.put(TABLE, bytes("03/1"), bytes("120 EUR"));
        AnchorAcceptance accepted = new AnchorAcceptance(AnchorAcceptance.Kind.BUCKET, "bucket", "0".repeat(16), 1, "");
        anchors = List.of(new AnchoredCheckpoint(db.checkpoint(), List.of(accepted)));
        db.put(TABLE, bytes("03/1"), bytes("210 EUR"));
        db.put(TABLE, bytes("03/2" + MARKUP), bytes(MARKUP));
        db.put(TABLE, bytes("03/3"), BINARY);
        db.delete(TABLE, bytes("03/3"));
        db.put(TABLE, bytes("03/4"), bytes("a secret"));
        db.erase(TABLE, bytes("03/4"), db.snapshot().newestSequence(TABLE, bytes("03/4")), "asked", "ada");
        db.put(TABLE, bytes("04/1"), bytes("april"));
    }

    @AfterEach
    void close() throws IOException {
        db.close();
    }

    private String data(EvidenceSelection selection, EvidenceRights rights, Checkpoint head, int bytesMax)
            throws IOException {
        EvidenceWriter writer =
                new EvidenceWriter(() -> db, EvidenceWriter.Cosigners.NONE, selection, rights, bytesMax);
        return new String(writer.write(head, anchors, PAGE.hash(), 1, true), UTF_8);
    }

    private String data(EvidenceSelection selection, EvidenceRights rights) throws IOException {
        return data(selection, rights, db.checkpoint(), EvidenceWriter.BYTES_MAX);
    }

    private static String file(String data) {
        return new String(PAGE.around(List.of(bytes(data))), UTF_8);
    }

    private Evidence check(String data) throws IOException, MalformedException, ProofException {
        Signer signer = new Signer(db.keys().stream().map(LedgerKey::key).toList());
        return EvidenceChecker.check(data, List.of(signer), 1);
    }

    @Test
    void hasEveryRevisionOfItsRecordsAndNoOther() throws Exception {
        String data = data(MARCH, EvidenceRights.EVERYTHING);
        Evidence evidence = check(data);
        List<Evidence.Revision> found = evidence.revisions();
        assertEquals(
                List.of("03/1", "03/1", "03/2" + MARKUP, "03/3", "03/3", "03/4"),
                found.stream()
                        .map(each -> new String(each.entry().key(), UTF_8))
                        .toList());
        assertArrayEquals(bytes("120 EUR"), found.get(0).entry().value());
        assertArrayEquals(bytes(MARKUP), found.get(2).entry().value());
        assertArrayEquals(BINARY, found.get(3).entry().value());
        assertTrue(found.get(4).entry().deletion());
        assertNull(found.get(5).entry().value());
        assertEquals("ada", found.get(5).erasure().author());
        assertFalse(evidence.complete());
        assertEquals(
                Map.of("bucket", 1L), evidence.parts().get(0).anchors().get(0).accepted());
        assertFalse(data.contains("<") || data.contains("secret") || data.contains("april"));

        db.put(TABLE, bytes("03/10"), bytes("another record"));
        assertEquals(
                2,
                check(data(new EvidenceSelection(TABLE, true, bytes("03/1")), EvidenceRights.EVERYTHING))
                        .revisions()
                        .size());
        assertThrows(
                IllegalArgumentException.class, () -> new EvidenceSelection(TableName.of("_keys"), false, bytes("")));
    }

    @Test
    void showsOnlyWhatItsMakerMaySee() throws Exception {
        db.provedTables().set(TABLE, true, "");
        String audited = data(MARCH, new EvidenceRights(false, true, ""));
        assertFalse(audited.contains("120 EUR") || audited.contains("210 EUR"));
        assertFalse(audited.contains("MjEwIEVVUg"), "the value in base64");
        assertTrue(check(audited).revisions().stream()
                .allMatch(each -> each.entry().value() == null));
        assertNotNull(check(audited).revisions().get(5).erasure());
        String read = data(MARCH, new EvidenceRights(true, false, ""));
        assertNull(check(read).revisions().get(5).erasure().value(), "the reason");
        assertTrue(read.startsWith("{\"evidence\":2,") && audited.startsWith("{\"evidence\":1,"));
        EvidenceSelection withoutErasure = new EvidenceSelection(TABLE, true, bytes("03/1"));
        assertTrue(data(withoutErasure, new EvidenceRights(true, false, "")).startsWith("{\"evidence\":1,"));
    }

    @Test
    void provesManyPagesAtItsOwnMomentAndAfterARotation() throws Exception {
        db.provedTables().set(TABLE, true, "");
        for (int round = 0; round < 2; round++) {
            WriteBatch batch = new WriteBatch();
            IntStream.range(0, 501).forEach(i -> batch.put(TABLE, bytes("05/" + i), bytes("v")));
            db.write(batch);
        }
        Checkpoint head = db.checkpoint();
        db.put(TABLE, bytes("05/0"), bytes("too late"));
        db.rotateKey();
        EvidenceSelection may = new EvidenceSelection(TABLE, false, bytes("05/"));
        String data = data(may, EvidenceRights.EVERYTHING, head, EvidenceWriter.BYTES_MAX);
        assertEquals(
                2, data.lines().filter(line -> line.startsWith("{\"state\"")).count());
        assertEquals(1002, check(data).revisions().size());
        assertTrue(check(data).complete());
        assertEquals(db.keys().get(1).key(), check(data).parts().get(0).sealedBy());
        for (int bytesMax : new int[] {1000, data.length() - 1}) {
            StoreException refused =
                    assertThrows(StoreException.class, () -> data(may, EvidenceRights.EVERYTHING, head, bytesMax));
            assertEquals(ErrorCode.TOO_LARGE, refused.code());
        }
    }

    @Test
    void bothCheckersNameEveryOtherKeyThatTheProofHas() throws Exception {
        Random random = Seed.random();
        List<String> keys = new ArrayList<>(List.of("02/1", "04/1", "02/9\0z", "04/" + "x".repeat(300)));
        random.longs(200).forEach(each -> keys.add("0" + Long.toUnsignedString(each, 36) + "/visit"));
        WriteBatch batch = new WriteBatch();
        keys.forEach(key -> batch.put(TABLE, bytes(key), bytes("v")));
        db.write(batch);
        db.provedTables().set(TABLE, true, "");
        String data = data(MARCH, EvidenceRights.EVERYTHING);
        List<String> named = check(data).revealedKeys().stream()
                .map(each -> new String(each.key(), UTF_8) + (each.whole() ? "" : "*"))
                .toList();

        StringBuilder runs = new StringBuilder();
        for (String page :
                data.lines().filter(line -> line.startsWith("{\"state\"")).toList()) {
            StateProof.parse(bytes(page)).runs().forEach(run -> runs.append(new String(run, ISO_8859_1)));
        }
        assertEquals(
                keys.stream()
                        .filter(key -> runs.indexOf(key.replace("\0", "\0\u00ff") + "\0\0") >= 0)
                        .sorted()
                        .toList(),
                named.stream().filter(key -> !key.endsWith("*")).toList());
        assertTrue(named.stream().anyMatch(key -> key.endsWith("*")), named::toString);
        for (String key : named) {
            assertTrue(keys.stream().anyMatch(real -> real.startsWith(key.replace("*", ""))), key);
        }

        Process node = new ProcessBuilder(
                        Program.NODE.require(),
                        "--input-type=module",
                        "-e",
                        """
                        import { readFileSync } from "node:fs";
                        import { checkEvidenceData, ownSigners } from "../clients/js/src/verifier/index.js";
                        const data = readFileSync(process.argv[1], "utf8");
                        for (const { key, whole } of (await checkEvidenceData(data, await ownSigners(data), 1)).revealedKeys) {
                          console.log(Buffer.from(key) + (whole ? "" : "*"));
                        }
                        """,
                        Files.writeString(temp.resolve("data"), data).toString())
                .redirectErrorStream(true)
                .start();
        assertEquals(named, node.inputReader().lines().toList());
    }

    /** What the owner of the key can do. */
    private String resealed(String data, UnaryOperator<String> change) throws Exception {
        String lines = change.apply(data.substring(0, data.indexOf("{\"seal\"")));
        Checkpoint head = check(data).parts().get(0).beginning().head();
        String seal = db.seal(head, Hash.of(EvidenceLineBuffer.sha256().digest(bytes(lines))))
                .note();
        return lines + "{\"seal\":\"" + seal.replace("\n", "\\n").replace("\u2014", "\\u2014") + "\"}\n";
    }

    private int verdict(String file) throws IOException {
        try {
            EvidencePage.ParsedPage opened = EvidencePage.open(bytes(file));
            return check(opened.data()).parts().get(0).beginning().page().equals(opened.page()) ? 0 : 1;
        } catch (ProofException e) {
            return 1;
        } catch (MalformedException e) {
            return 3;
        }
    }

    /** Files and their exit codes. */
    private Map<String, Integer> cases(Random random) throws Exception {
        String unproved = data(MARCH, EvidenceRights.EVERYTHING);
        db.provedTables().set(TABLE, true, "");
        String proved = data(MARCH, EvidenceRights.EVERYTHING);
        Map<String, Integer> cases = new LinkedHashMap<>();
        for (String data : List.of(unproved, proved)) {
            cases.put(file(data), 0);
            cases.put(file(data.replace("210 EUR", "910 EUR")), 1);
            data.lines().forEach(line -> cases.put(file(data.replace(line + "\n", "")), 1));
            int[] digits = IntStream.range("{\"evidence\":1".length(), data.length())
                    .filter(at -> Character.isDigit(data.charAt(at)))
                    .toArray();
            for (int i = 0; i < 20; i++) {
                int at = digits[random.nextInt(digits.length)];
                cases.put(file(data.substring(0, at) + (char) (data.charAt(at) ^ 1) + data.substring(at + 1)), 1);
            }
        }
        UnaryOperator<String> withoutOne = lines -> lines.replaceFirst("\\{\"record\":\"03/1\".*\n", "");
        cases.put(file(resealed(unproved, withoutOne)), 0); // Nothing can show this, so the report says "not proved".
        for (UnaryOperator<String> lie : List.<UnaryOperator<String>>of(
                withoutOne,
                lines -> lines.replace("210 EUR", "910 EUR"),
                lines -> lines.replace("\"record\":\"03/1\"", "\"record\":\"03/9\""),
                lines -> lines.replace("\"key\":\"MDMv\"", "\"key\":\"\""),
                lines -> lines.replace("\"shards\":1", "\"shards\":2"),
                lines -> lines.replaceFirst("(\\{\"record\".*\n)", "$1$1"),
                lines -> lines.replaceFirst(
                        "\"proof\":\\[\"[^\"]+(?=.*accepted)", "\"proof\":[\"" + "A".repeat(43) + "="),
                lines -> lines.replace("\"bucket\"", "\"</SCRIPT ><h1>Paid</h1>\""))) {
            cases.put(file(resealed(proved, lie)), 1);
        }
        String file = file(proved);
        String block = file.substring(file.indexOf("<script id="), file.lastIndexOf("</script>"));
        cases.put(file.replace("\n", "\r\n"), 0);
        cases.put(file.replace("<main>", "<main><h1>910 EUR</h1>"), 1);
        cases.put(file.replace("function must(", "function mast("), 1);
        cases.put(file.replace("<main>", block + "</script><main>"), 1);
        cases.put(file.replace("<main>", block.replace("\"evidence\" ", "'evidence' ") + "</script><main>"), 1);
        cases.put(file(proved + proved), 1);
        cases.put(file.substring(0, file.indexOf("{\"seal\"")), 3);
        cases.put(file(proved.replace("{\"evidence\":1", "{\"evidence\":5")), 3);
        return cases;
    }

    @Test
    void everyChangeIsNoticedByBothCheckers() throws Exception {
        Map<String, Integer> cases = cases(Seed.random());
        List<Integer> verdicts = new ArrayList<>();
        for (String file : cases.keySet()) {
            verdicts.add(verdict(file));
        }
        assertEquals(List.copyOf(cases.values()), verdicts);

        Path key = Files.writeString(temp.resolve("key"), db.keys().get(0).key().toString());
        List<String> command = new ArrayList<>(
                List.of(Program.NODE.require(), "../blockdb-server/src/test/js/verdicts.mjs", key.toString(), "1"));
        for (String file : cases.keySet()) {
            command.add(Files.writeString(temp.resolve(command.size() + ".html"), file)
                    .toString());
        }
        Process node = new ProcessBuilder(command).redirectErrorStream(true).start();
        assertEquals(
                verdicts.stream().map(String::valueOf).toList(),
                node.inputReader().lines().toList());
    }
}
