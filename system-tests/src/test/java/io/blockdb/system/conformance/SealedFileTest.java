package io.blockdb.system.conformance;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.blockdb.base.Hash;
import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.db.TablePolicy;
import io.blockdb.evidence.EvidencePage;
import io.blockdb.evidence.EvidenceRights;
import io.blockdb.evidence.EvidenceSelection;
import io.blockdb.evidence.EvidenceWriter;
import io.blockdb.proof.Checkpoint;
import io.blockdb.system.conformance.CommandLineDriver.Printed;
import io.blockdb.testing.Program;
import io.blockdb.testing.Seed;
import io.blockdb.testing.lies.BodyEdit;
import io.blockdb.testing.lies.LieGenerator;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The owner of the key edits an evidence file, and seals it again. A checker refuses it, or says only what is true. */
@Tag("full")
final class SealedFileTest {
    private static final TableName TABLE = TableName.of("pay");

    @TempDir
    private Path temp;

    private final List<String> files = new ArrayList<>();
    private String key;

    private static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }

    /** The first value has no salt. Of the other two, one is erased. */
    private static void fill(BlockDb db) throws IOException {
        db.createTable(TABLE, TablePolicy.VERSIONED, false);
        db.provedTables().set(TABLE, true, "");
        db.put(TABLE, bytes("a"), bytes("120"));
        db.alterTable(TABLE, true);
        db.put(TABLE, bytes("b"), bytes("90000"));
        db.put(TABLE, bytes("c"), bytes("75"));
        db.erase(TABLE, bytes("c"), db.snapshot().newestSequence(TABLE, bytes("c")), "asked", "ada");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void noEditHidesAValueAsErased(boolean audits) throws Exception {
        List<Printed> verdicts = new ArrayList<>();
        List<String> names = new ArrayList<>(List.of("no edit"));
        List<String> findings = new ArrayList<>();
        try (BlockDb db = BlockDb.open(temp.resolve("db"), Options.defaults())) {
            fill(db);
            key = Files.writeString(temp.resolve("key"), db.keys().get(0).key().toString())
                    .toString();

            EvidenceWriter writer = new EvidenceWriter(
                    () -> db,
                    EvidenceWriter.Cosigners.NONE,
                    new EvidenceSelection(TABLE, false, new byte[0]),
                    new EvidenceRights(true, audits, ""),
                    1 << 20);
            String data = new String(
                    writer.write(
                            db::checkpoint,
                            List.of(),
                            EvidencePage.current().hash(),
                            1,
                            true,
                            ClosedBooks.UNBROKEN,
                            true),
                    UTF_8);
            Checkpoint head = db.checkpoint();
            String lines = data.substring(0, data.indexOf("{\"seal\""));
            Printed honest = check(sealed(db, head, lines));
            verdicts.add(honest);
            List<String> truth = rows(honest);
            assertEquals(List.of("a put 120", "b put 90000", "c erased", "c erasure"), truth, honest.err());
            for (BodyEdit edit : chosen(LieGenerator.ofLines(lines))) {
                Printed checked = check(sealed(db, head, edit.change().apply(lines)));
                verdicts.add(checked);
                names.add(edit.name());
                if (checked.exit() == 0
                        ? !isTrue(checked, truth)
                        : checked.err().contains("internal error")) {
                    findings.add("[" + edit.name() + "] " + rows(checked) + ": " + checked.err());
                }
            }
        }
        List<Boolean> valid = validInJavaScript();
        assertEquals(verdicts.size(), valid.size());
        for (int i = 0; i < valid.size(); i++) {
            Printed verdict = verdicts.get(i);
            if (valid.get(i) != (verdict.exit() == 0)) {
                findings.add("[" + names.get(i) + "] JavaScript disagrees with: " + verdict.err());
            }
        }
        assertTrue(findings.isEmpty(), () -> findings.size() + " findings:\n" + String.join("\n", findings));
    }

    /** Each edit that leaves out a value or an erasure, and a sample of the others. */
    private static List<BodyEdit> chosen(List<BodyEdit> all) {
        List<BodyEdit> shuffled = new ArrayList<>(all);
        Collections.shuffle(shuffled, Seed.random());
        int sample = Integer.getInteger("blockdb.lies", Boolean.getBoolean("blockdb.soak") ? all.size() : 20);
        return all.stream()
                .filter(edit -> edit.name().matches(".*( and salt|/erasure) nulled") || shuffled.indexOf(edit) < sample)
                .toList();
    }

    private String sealed(BlockDb db, Checkpoint head, String lines) throws Exception {
        String seal = db.seal(head, Hash.of(MessageDigest.getInstance("SHA-256").digest(bytes(lines))))
                .note();
        String data = lines + "{\"seal\":\"" + seal.replace("\n", "\\n").replace("—", "\\u2014") + "\"}\n";
        Path file = temp.resolve(files.size() + ".html");
        files.add(Files.write(file, EvidencePage.current().around(List.of(bytes(data))))
                .toString());
        return file.toString();
    }

    private Printed check(String file) {
        return CommandLineDriver.execute(Map.of(), "", List.of("check-evidence", file, "--key", key, "-o", "jsonl"));
    }

    private static List<String> rows(Printed printed) throws IOException {
        List<String> rows = new ArrayList<>();
        for (String line : printed.out().lines().toList()) {
            JsonNode row = Site.JSON.readTree(line);
            if (!row.has("key")) {
                continue;
            }
            String state = row.get("state").asText();
            rows.add(row.get("key").asText() + " " + state
                    + (state.equals("put") ? " " + row.get("value").asText() : ""));
        }
        return rows;
    }

    /** Each row is true or withheld. The verdict names withheld values. It and the JSON name a possible gap. */
    private static boolean isTrue(Printed checked, List<String> truth) throws IOException {
        List<String> rows = rows(checked);
        boolean withholds = rows.stream().anyMatch(row -> row.endsWith(" withheld"));
        String verdict = checked.err();
        boolean whole = rows.stream().filter(row -> !row.endsWith(" erasure")).count() == 3;
        boolean mayLack = !verdict.contains("Complete       proved");
        return (whole || mayLack)
                && mayLack == checked.out().contains("\"unproved\":[\"complete\"")
                && withholds == checked.out().contains("\"withheld\"]")
                && verdict.contains("✓") == !(mayLack || withholds)
                && rows.stream().allMatch(row -> truth.contains(row) || row.endsWith(" withheld"))
                && rows.contains("c erased") == rows.contains("c erasure")
                && withholds == verdict.contains("withheld without an erasure");
    }

    private List<Boolean> validInJavaScript() throws Exception {
        List<String> command = new ArrayList<>(
                List.of(Program.NODE.require(), "../blockdb-server/src/test/js/verdicts.mjs", key, "1"));
        command.addAll(files);
        Process node = new ProcessBuilder(command).redirectErrorStream(true).start();
        return node.inputReader().lines().map("0"::equals).toList();
    }
}
