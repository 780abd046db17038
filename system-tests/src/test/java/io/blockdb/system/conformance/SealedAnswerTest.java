package io.blockdb.system.conformance;

import static io.blockdb.system.conformance.ClosedBooks.TABLE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.Hash;
import io.blockdb.base.TableName;
import io.blockdb.db.Revision;
import io.blockdb.evidence.EvidencePage;
import io.blockdb.evidence.EvidenceQuestion.Kind;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.SigningKey;
import io.blockdb.proof.StateRoot;
import io.blockdb.proof.evidence.EntryCount;
import io.blockdb.service.ReadPoint;
import io.blockdb.system.conformance.CommandLineDriver.Printed;
import io.blockdb.testing.Program;
import io.blockdb.testing.Seed;
import io.blockdb.testing.lies.BodyEdit;
import io.blockdb.testing.lies.LieGenerator;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The owner of a key edits the answer to a question, and seals it again. The command line refuses the file, or claims no more
 * than is true. JavaScript says the same.
 */
@Tag("gate")
final class SealedAnswerTest {
    private static final ReadPoint CLOSING = ReadPoint.NOW.time(ClosedBooks.CLOSING.toEpochMilli() * 1000);
    private static final String NOT_PROVED = "signed  the server has chosen the records";
    private static final String PROVED = "Complete       proved";

    @TempDir
    private Path temp;

    /** For each threshold, the files and what Java has said of each. */
    private final Map<Integer, Map<String, String>> verdicts = new TreeMap<>();

    private ClosedBooks books;
    private String keys;
    private List<String> signers;
    private int files;

    /** Version 3 has roots, which version 4 uses only where it gets no totals. */
    private int version = 3;

    /** The true lines of shard 0 without their seal, and the parts of the other shards. */
    private String lines;

    private String otherParts;

    private void begin(int shards, boolean inflated) throws IOException {
        books = new ClosedBooks(temp.resolve("db"), shards, inflated);
        signers = List.of(books.keys().split("\n\n", -1));
        keys = Files.writeString(temp.resolve("keys"), books.keys()).toString();
        ask(Kind.DIFF, Map.of(), CLOSING);
    }

    private void ask(Kind kind, Map<String, String> filters, ReadPoint from) throws IOException {
        List<String> parts = books.parts(kind, filters, from, version);
        lines = parts.get(0).replace(line(parts.get(0), "seal"), "");
        otherParts = String.join("", parts.subList(1, parts.size()));
    }

    @AfterEach
    void javaScriptAgrees() throws Exception {
        books.close();
        for (var each : verdicts.entrySet()) {
            List<String> command = new ArrayList<>(List.of(
                    Program.NODE.require(),
                    "../blockdb-server/src/test/js/verdicts.mjs",
                    keys,
                    each.getKey().toString(),
                    "--json"));
            command.addAll(each.getValue().keySet());
            List<String> said = new ProcessBuilder(command)
                    .redirectErrorStream(true)
                    .start()
                    .inputReader()
                    .lines()
                    .toList();
            assertEquals(each.getValue().size(), said.size(), said::toString);
            Iterator<String> next = said.iterator();
            assertAll(each.getValue().entrySet().stream()
                    .map(java -> () -> assertEquals(java.getValue(), claimsOfJavaScript(next.next()), java.getKey())));
        }
    }

    @ParameterizedTest(name = "shards: {0}")
    @ValueSource(ints = {1, 2})
    void aWriteCannotBeLeftOut(int shards) throws Exception {
        begin(shards, false);
        assertSays(PROVED, check(file("true", lines), 2), 0);
        for (String record : List.of("raised", "deleted", "erased", "last")) {
            refused("a write is missing", without(record));
        }
        String lacking = without("last");
        String count = line(lines, "count");
        String erased = record("erased");
        refused("not in the order", lacking.replace(erased, erased + erased));
        refused("does not belong to the records", lacking.replace(count, entry(ClosedBooks.OTHER, "last", 0) + count));
        String before = record("deleted");
        refused("a write is missing", lacking.replace(before, before + entry(TABLE, "untouched", 0)));
        assertSays(NOT_PROVED, check(file("no count", lacking.replace(count, "")), 1), 0);

        Checkpoint head = books.head();
        Checkpoint fork = Checkpoint.sign(
                head.origin(), head.treeSize(), Hash.of(new byte[32]), List.of(SigningKey.of(new byte[32])));
        refused("another history", lacking.replace(count, falseCount(fork, TABLE, 0)));
        refused("another history", lacking.replace(count, falseCount(head, ClosedBooks.OTHER, 0)));
        refused("another history", lacking.replace(count, falseCount(head, TABLE, 1)));
        refused("count of the writes is false", lines.replace(count, falseCount(head, TABLE, 0)));
    }

    @Test
    void verifyDoesNotVouchForAnotherPageAroundTrueData() throws Exception {
        begin(1, false);
        UnaryOperator<String> forged = replacing("<main>", "<main>Nothing has changed");
        Path changed = Path.of(file("changed", lines));
        assertFalse(verify(changed.toString()).toString().contains("the page around"));
        Files.writeString(changed, forged.apply(Files.readString(changed)));
        assertSays("was changed after it was made", verify(changed.toString()), 1);

        Hash page = EvidencePage.open(Files.readAllBytes(changed)).page();
        Path sealed = Path.of(
                file("sealed", lines.replace(EvidencePage.current().hash().toString(), page.toString())));
        Files.writeString(sealed, forged.apply(Files.readString(sealed)));
        assertSays("does not know the page", verify(sealed.toString()), 0);
    }

    @ParameterizedTest(name = "shards: {0}")
    @ValueSource(ints = {1, 2})
    void aFalseCountProvesNothingAndVerifyFindsIt(int shards) throws Exception {
        begin(shards, false);
        assertSays("has the true answer", verify(file("true", lines)), 0);
        String lowered = lowered("last");
        assertSays("as counted by 1 signer", check(file("lowered", lowered), 1), 0);
        assertSays(NOT_PROVED, check(file("lowered", lowered), 2), 0);

        // The root before the last write is true. So the proof must end there, and must not cover another gap.
        List<Revision> roots = books.first().history(StateRoot.TABLE, "pay".getBytes(UTF_8));
        UnaryOperator<String> stale = replacing(receipt(roots.get(0)), receipt(roots.get(1)));
        long covered = StateRoot.parse(roots.get(1).value()).blocks() - 1;
        String file = file("stale", stale.apply(lowered));
        assertSays("every write up to block " + covered + "[.;]", check(file, 1), 0);
        assertSays(NOT_PROVED, check(file, 2), 0);
        assertSays("has 4 writes .* counted 3", verify(file), 1);
        assertSays("Complete       signed", check(file("stale", stale.apply(lowered("raised"))), 1), 0);
        refused("first root is not from before", lowered.replace(receipt(roots.get(2)), receipt(roots.get(1))));

        ask(Kind.DIFF, Map.of(), null);
        String all = without("last");
        EntryCount seven =
                new EntryCount(EntryCount.hashOf(TABLE), 1, books.head().treeSize(), 7);
        refused(
                "the roots show at least 8",
                all.replace(line(all, "count"), ClosedBooks.line("count", books.falseCount(books.head(), seven))));
    }

    @ParameterizedTest(name = "shards: {0}")
    @ValueSource(ints = {1, 2})
    void oneMemberCannotHideAWriteBehindAnInflatedRoot(int shards) throws Exception {
        begin(shards, true);
        assertSays("as counted by 2 signers", check(file("true", lines), 2), 0);
        refused("a write is missing", without("last"));
        String file = file("lowered", lowered("last"));
        assertSays(NOT_PROVED, check(file, 2), 0);
        assertSays("root", verify(file), 1);
    }

    @ParameterizedTest(name = "shards: {0}")
    @ValueSource(ints = {1, 2})
    void valuesCannotBeReplacedOrHidden(int shards) throws Exception {
        begin(shards, false);
        String before = record("raised");
        String older = lines.replace(before, entry(TABLE, "raised", 2));
        refused("the newest entry of a record was", older);
        refused("the newest entry of a record was", lines.replace(before, ""));
        refused("does not belong to the period", lines.replace(before, entry(TABLE, "raised", 2) + before));
        String stateless = older.substring(0, older.indexOf("{\"state\""));
        refused("proof of state are missing", stateless);
        assertSays("Complete       signed", check(file("older", stateless.replace(line(lines, "roots"), "")), 1), 0);

        String withheld = before.replaceFirst("\"text\":\"120\",\"salt\":\"[^\"]*\"", "\"text\":null,\"salt\":null");
        assertSays("1 value withheld", check(file("withheld", lines.replace(before, withheld)), 1), 0);
        String erasure = record("erased").substring(record("erased").indexOf("\"erasure\":"));
        refused("is not the erasure", lines.replace(before, withheld.replace("\"erasure\":null}\n", erasure)));
    }

    @ParameterizedTest(name = "shards: {0}")
    @ValueSource(ints = {1, 2})
    void theQuestionCannotBeChanged(int shards) throws Exception {
        begin(shards, false);
        String[] asked = {"--table", "pay", "--from", ClosedBooks.CLOSING.toString()};
        assertSays(PROVED, check(file("true", lines), 1, asked), 0);
        String first = line(lines, "evidence");
        for (long shift : List.of(-120_000_000L, 60_000_000L)) {
            ask(Kind.DIFF, Map.of(), ReadPoint.NOW.time(CLOSING.micros() + shift));
            assertSays("answers another question", check(file("shifted", lines), 1, asked), 1);
            refused("the period begins with", lines.replace(line(lines, "evidence"), first));
        }
        ask(Kind.DIFF, Map.of("kind", "deleted"), CLOSING);
        assertSays(
                shards + " of the period's " + 4 * shards + " writes, as counted", check(file("filter", lines), 2), 0);
        assertSays("answers another question", check(file("filter", lines), 1, asked), 1);
        refused("a write is missing", lines.replace(line(lines, "evidence"), first));
        refused("the period ends with", lines.replace("\"to\":null", "\"to\":\"@" + CLOSING.micros() + "\""));
    }

    @Test
    void theRootOfTheClosingDoesNotProveThatNothingHasChanged() throws Exception {
        begin(1, false);
        String closing = receipt(
                books.first().history(StateRoot.TABLE, "pay".getBytes(UTF_8)).get(2));
        EntryCount none =
                new EntryCount(EntryCount.hashOf(TABLE), start(), books.head().treeSize(), 0);
        String bounds = line(lines, "evidence") + line(lines, "start");
        String file = file(
                "nothing",
                bounds + ClosedBooks.line("count", books.falseCount(books.head(), none)) + "{\"roots\":[" + closing
                        + "," + closing + "]}\n");
        assertSays("0 of the period's 0 writes, as counted by 1 signer", check(file, 1), 0);
        assertSays("has 4 writes .* counted 0", verify(file), 1);
        refused("belongs to BlockDB", bounds.replace("\"pay\"", "\"_holds\""));
    }

    @Test
    void aShardCannotBeLeftOut() throws Exception {
        begin(2, false);
        otherParts = "";
        refused("1 ledgers, not 2", lines);
        String alone = lines.replace("\"shards\":2", "\"shards\":1");
        refused("the layout has other shards", alone);
        alone = alone.replaceFirst("\"layout\":.*", "\"layout\":null}");
        refused("a root comes from another shard", alone);
        refused("a shard is missing", alone.substring(0, alone.indexOf("{\"roots\"")));
    }

    /** Each edit that drops a line, and a sample of those that change a field. */
    @ParameterizedTest(name = "shards: {0}, {1} {2}, version {3}")
    @CsvSource({"1,DIFF,'',3", "2,DIFF,'',4", "1,LOG,'changed,erased',4", "2,LOG,'',3", "1,FIND,'',4"})
    @Tag("full")
    void noGeneratedEditPassesForTheWholeTruth(int shards, Kind kind, String kinds, int format) throws Exception {
        version = format;
        begin(shards, false);
        ask(kind, Map.of("kind", kinds), kind == Kind.FIND ? null : CLOSING);
        List<String> truth = entries(check(file("true", lines), 1));
        List<BodyEdit> edits = new ArrayList<>(LieGenerator.ofLines(lines));
        Collections.shuffle(edits, Seed.random());
        int sample = Integer.getInteger("blockdb.lies", Boolean.getBoolean("blockdb.soak") ? edits.size() : 20);
        for (BodyEdit edit : edits) {
            if (edit.name().matches("line \\d+ dropped") || sample-- > 0) {
                Printed checked = check(file(edit.name(), edit.change().apply(lines)), 1);
                assertFalse(checked.err().contains("internal error"), () -> edit.name() + checked.err());
                assertTrue(
                        checked.err().matches("(?s).*every (such )?write up to.*")
                                ? truth.equals(entries(checked))
                                : truth.containsAll(entries(checked)),
                        edit::name);
            }
        }
    }

    /** The key, sequence, height and time of each entry of the table. */
    private static List<String> entries(Printed checked) {
        return checked.out()
                .lines()
                .filter(row -> row.contains("\"table\":\"pay\""))
                .map(row -> row.substring(0, row.indexOf("\"state\"")))
                .toList();
    }

    private static UnaryOperator<String> replacing(String old, String other) {
        return text -> text.replace(old, other);
    }

    private static String line(String text, String field) {
        return text.lines()
                        .filter(line -> line.startsWith("{\"" + field + "\":"))
                        .findFirst()
                        .orElseThrow() + "\n";
    }

    /** The first line of a record. */
    private String record(String name) {
        return line(lines.substring(lines.indexOf("{\"record\":\"" + name)), "record");
    }

    /** The lines without the entries of a record, and without its proof of state. */
    private String without(String name) {
        List<String> all = new ArrayList<>(lines.lines().toList());
        if (lines.contains("{\"state\"")) {
            int state = all.indexOf(line(lines, "state").strip())
                    + 2 * List.of("deleted", "erased", "last", "raised").indexOf(name);
            all.subList(state, state + 2).clear();
        }
        all.removeIf(line -> line.startsWith("{\"record\":\"" + name));
        return String.join("\n", all) + "\n";
    }

    /** The same with a count that agrees. */
    private String lowered(String name) throws IOException {
        return without(name).replace(line(lines, "count"), falseCount(books.head(), TABLE, 0));
    }

    /** A count of three writes, for a period that begins some blocks later than the true one. */
    private String falseCount(Checkpoint tree, TableName table, int later) throws IOException {

        return ClosedBooks.line(
                "count",
                books.falseCount(tree, new EntryCount(EntryCount.hashOf(table), start() + later, tree.treeSize(), 3)));
    }

    private long start() throws IOException {
        return Site.JSON.readTree(line(lines, "start")).get("start").asLong();
    }

    private String receipt(Revision entry) throws IOException {
        return books.first().receipt(entry.sequence(), books.head()).toJson().replace("—", "\\u2014");
    }

    /** The line of a true entry. Its age is the number of newer ones. */
    private String entry(TableName table, String name, int age) throws IOException {
        return "{\"record\":null,\"text\":null,\"salt\":null,\"receipt\":"
                + receipt(books.first().history(table, books.key(0, name)).get(age)) + ",\"erasure\":null}\n";
    }

    private String file(String name, String edited) throws IOException {
        byte[] page = EvidencePage.current().around(List.of((books.sealed(edited) + otherParts).getBytes(UTF_8)));
        return Files.write(temp.resolve("%d-%.100s.html".formatted(files++, name.replaceAll("\\W+", "-"))), page)
                .toString();
    }

    private Printed check(String file, int threshold, String... question) throws IOException {
        List<String> command = new ArrayList<>(List.of("check", file, "--threshold", "" + threshold, "-o", "jsonl"));
        // Below a threshold of 2, all keys of one --key are one signer.
        signers.forEach(signer -> command.addAll(List.of("--key", signer)));
        command.addAll(List.of(question));
        Printed checked = CommandLineDriver.execute(Map.of(), "", command);
        if (checked.exit() == 0) {
            boolean proved = checked.err().contains(PROVED);
            assertFalse(
                    checked.err().contains("✓")
                            && (!proved || version == 3 || checked.err().contains("withheld")),
                    checked::err);
            assertEquals(!proved, checked.out().contains("\"unproved\":[\"complete\""), checked::out);
        }
        if (question.length == 0) {
            verdicts.computeIfAbsent(threshold, any -> new LinkedHashMap<>())
                    .put(
                            file,
                            checked.exit() == 0
                                    ? claims(checked.out().lines().findFirst().orElseThrow())
                                    : "refused");
        }
        return checked;
    }

    private static String claims(String json) throws IOException {
        return Site.JSON.readTree(json).get("claims").toString();
    }

    private static String claimsOfJavaScript(String line) throws IOException {
        return line.matches("[13]") ? "refused" : claims(line.substring("0 ".length()));
    }

    private Printed verify(String file) {
        return CommandLineDriver.execute(
                Map.of(), "", List.of("-d", temp.resolve("db").toString(), "verify", "--evidence", file));
    }

    private void refused(String reason, String edited) throws IOException {
        assertSays(reason, check(file(reason, edited), 1), 1);
    }

    private static void assertSays(String pattern, Printed printed, int exit) {
        assertTrue(printed.err().matches("(?s).*" + pattern + ".*"), printed::err);
        assertEquals(exit, printed.exit(), printed::err);
    }
}
