package io.blockdb.evidence;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.DiffTotals;
import io.blockdb.db.Options;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.WriteBatch;
import io.blockdb.db.find.ChangedField;
import io.blockdb.evidence.AnswerModel.Question;
import io.blockdb.evidence.AnswerModel.Value;
import io.blockdb.evidence.EvidenceQuestion.Kind;
import io.blockdb.service.ReadPoint;
import io.blockdb.service.Recording;
import io.blockdb.testing.Program;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/**
 * Asks every question with every filter about random histories, and compares each count, sum and claim of the verdicts
 * with the {@link AnswerModel}, in Java and in JavaScript. {@code system.verdict.VerdictModelTest} covers the dates and
 * blocks of verdicts, and dishonest servers.
 */
@Tag("gate")
final class AnswerModelTest {
    private static final TableName PAY = TableName.of("pay");
    private static final Recording DIRECT = new Recording(Recording.Source.DIRECT, 0, 0, List.of());
    private static final List<String> KEYS = List.of("a1", "a2", "a3", "b1", "b2", "b3");
    private static final int ROUNDS = 4;
    private static final int FILE_BYTES_MAX = 16 << 20;
    private static final long MICROS = 1_000_000;

    private final Random random = Seed.random();
    private final AnswerModel model = new AnswerModel();

    /** The Java checker's report on each file. */
    private final Map<Path, String> reports = new HashMap<>();

    private final List<Executable> comparisons = new ArrayList<>();

    @TempDir
    private Path temp;

    private volatile Instant now = Instant.parse("2026-03-31T12:00:00Z");
    private BlockDb db;

    @BeforeEach
    void open() throws IOException {
        db = BlockDb.open(
                temp.resolve("db"),
                Options.defaults()
                        .withClock(() -> now)
                        .withCheckpointIntervalMillis(0)
                        .withRootPauseMillis(0));
        db.createTable(PAY, TablePolicy.VERSIONED, true);
        db.provedTables().set(PAY, true, "");
        db.provedTables().build(PAY, (done, total) -> {});
    }

    @AfterEach
    void close() throws IOException {
        db.close();
    }

    @Test
    void everyVerdictSaysWhatTheModelCounts() throws Exception {
        for (int round = 0; round < ROUNDS; round++) {
            change(8);
            long from = later();
            // Alternate between periods in which most records have one event at most, and those with several.
            change(round % 2 == 0 ? random.nextInt(4) : random.nextInt(10, 25));
            long to = later();
            boolean isOpen = round >= ROUNDS / 2;
            if (!isOpen) {
                change(3);
            }
            for (Kind kind : Kind.values()) {
                for (Map<String, String> filters : filtersOf(kind)) {
                    // Version 3 cannot show that an idle ledger has reached the period.
                    int version = !isOpen && random.nextInt(3) == 0 ? 3 : 4;
                    boolean proof = version == 4 && random.nextInt(8) > 0;
                    ask(new Question(kind.toString(), from, to, filters, version, proof), isOpen);
                }
            }
            askForHistories(oneOf("a", "b", "a1"));
        }
        assertAll(comparisons);
        assertJavaScriptAgrees();
    }

    private String oneOf(String... choices) {
        return choices[random.nextInt(choices.length)];
    }

    /** Lets two minutes pass, and returns the new time in seconds. */
    private long later() {
        now = now.plusSeconds(120);
        model.advance(now.getEpochSecond());
        return now.getEpochSecond();
    }

    private void change(int times) throws IOException {
        for (int i = 0; i < times; i++) {
            long time = later();
            String key = KEYS.get(random.nextInt(KEYS.size()));
            String user = oneOf("ann", "bob");
            String reference = oneOf("T-1", "T-2");
            WriteBatch batch = new WriteBatch().onBehalfOf(user, reference);
            List<Value> erasable = model.erasable(key);
            int choice = random.nextInt(8);
            if (choice < 2 && model.valueAt(key, time) != null) {
                db.write(batch.delete(PAY, key.getBytes(UTF_8)));
                model.write(time, key, user, reference, null);
            } else if (choice == 2 && !erasable.isEmpty()) {
                Value value = erasable.get(random.nextInt(erasable.size()));
                db.awaitErased(db.erase(PAY, key.getBytes(UTF_8), value.sequence(), "asked", "eve"));
                model.erase(time, key, value);
            } else {
                model.write(time, key, user, reference, put(batch, key, time));
            }
        }
    }

    private Value put(WriteBatch batch, String key, long time) throws IOException {
        int total = random.nextInt(1, 4);
        int shape = random.nextInt(14);
        String text = switch (shape) {
            case 0 -> "plain text";
            case 1 -> "{\"note\":" + time + "}";
            case 2 -> "{\"note\":";
            case 3 -> "{\"total\":" + total + ",\"scan\":\"" + "A".repeat(ChangedField.VALUE_BYTES_MAX) + "\"}";
            default -> "{\"total\":" + total + ",\"note\":" + time + "}";
        };
        // An expiry falls between two steps of the clock.
        long expiry = random.nextInt(4) == 0 ? time + 120L * random.nextInt(12) + 60 : 0;
        long sequence = db.write(batch.put(PAY, key.getBytes(UTF_8), text.getBytes(UTF_8), expiry * MICROS))
                .sequence();
        return new Value(sequence, shape < 3 ? null : total, shape != 2 && shape != 3, expiry);
    }

    /** Returns no filter, each filter of a type of query alone, and random combinations. */
    private List<Map<String, String>> filtersOf(Kind kind) {
        List<String> names = EvidenceQuestion.PARAMETERS.entrySet().stream()
                .filter(each -> each.getValue().contains(kind))
                .map(Map.Entry::getKey)
                .filter(name -> !List.of("sum", "group_by").contains(name))
                .sorted()
                .toList();
        List<List<String>> choices = new ArrayList<>(List.of(List.of()));
        names.forEach(name -> choices.add(List.of(name)));
        if (kind != Kind.FIND) {
            choices.addAll(List.of(
                    List.of("kind"),
                    List.of("kind"),
                    List.of("author", "kind"),
                    List.of("author", "changed_field"),
                    List.of("changed_field", "kind")));
        }
        for (int i = 0; i < 3; i++) {
            List<String> some = new ArrayList<>(
                    names.stream().filter(name -> random.nextInt(3) == 0).toList());
            // A key or a prefix excludes the other filters on keys.
            Stream.of("key", "prefix")
                    .filter(some::contains)
                    .findFirst()
                    .ifPresent(kept ->
                            some.removeIf(name -> EvidenceQuestion.KEY_FILTERS.contains(name) && !name.equals(kept)));
            choices.add(some);
        }
        List<Map<String, String>> all = new ArrayList<>();
        for (List<String> choice : choices) {
            Map<String, String> filters = new TreeMap<>();
            choice.forEach(name -> filters.put(name, valueOf(name, kind)));
            all.add(filters);
        }
        return all;
    }

    private String valueOf(String filter, Kind kind) {
        return switch (filter) {
            case "key" -> base64(KEYS.get(random.nextInt(KEYS.size())));
            case "prefix" -> base64(oneOf("a", "b"));
            case "from_key" -> base64("a2");
            case "to_key" -> base64("b2");
            case "kind" -> kinds(kind);
            case "author" -> oneOf("/ann", "/bob");
            case "changed_field", "order" -> "total";
            case "reference" -> oneOf("T-1", "T-2");
            case "key_contains" -> oneOf("1", "b");
            case "where" -> AnswerModel.WHERE;
            case "since_expired" -> "true";
            default -> throw new AssertionError("the model lacks the filter " + filter);
        };
    }

    private String kinds(Kind question) {
        String some = Stream.of("added", "changed", "deleted", "expired", "erased")
                .filter(kind -> random.nextInt(5) < 2 && !(question == Kind.LOG && kind.equals("expired")))
                .collect(Collectors.joining(","));
        return some.isEmpty() ? "deleted" : some;
    }

    private static String base64(String key) {
        return Base64.getEncoder().encodeToString(key.getBytes(UTF_8));
    }

    /** @param isOpen whether the query names no end, so that it ends at the present */
    private void ask(Question asked, boolean isOpen) throws Exception {
        Kind kind = Kind.parse(asked.kind());
        Map<String, String> parameters = new HashMap<>(asked.filters());
        parameters.put("sum", "total");
        EvidenceQuestion question = EvidenceQuestion.of(
                PAY,
                kind,
                kind == Kind.FIND ? null : ReadPoint.NOW.time(asked.from() * MICROS),
                isOpen ? ReadPoint.NOW : ReadPoint.NOW.time(asked.to() * MICROS),
                parameters);
        long made = db.snapshot().timeMicros();
        AnswerRequest request = new AnswerRequest(
                question,
                question.diff().authors(),
                kind == Kind.FIND ? 0 : asked.from() * MICROS,
                isOpen ? made : asked.to() * MICROS,
                made,
                EvidencePage.current().hash(),
                EvidenceRights.EVERYTHING,
                asked.proof());
        AnswerWriter writer = new AnswerWriter(() -> db, EvidenceWriter.Cosigners.NONE, request, FILE_BYTES_MAX);
        compare(
                asked.toString(),
                model.answer(asked, now.getEpochSecond()),
                asked.version() == 3
                        ? writer.write(db::checkpoint, List.of())
                        : writer.write(db::checkpoint, List.of(), DIRECT, true));
    }

    private void askForHistories(String prefix) throws Exception {
        EvidenceWriter writer = new EvidenceWriter(
                () -> db,
                EvidenceWriter.Cosigners.NONE,
                new EvidenceSelection(PAY, false, prefix.getBytes(UTF_8)),
                EvidenceRights.EVERYTHING,
                FILE_BYTES_MAX);
        long made = db.snapshot().timeMicros();
        compare(
                "histories of " + prefix,
                model.histories(prefix),
                writer.write(db::checkpoint, List.of(), EvidencePage.current().hash(), made, true, DIRECT, true));
    }

    private void compare(String name, String expected, byte[] data) throws Exception {
        String report = report(EvidenceChecker.checkWithOwnKeys(new String(data, UTF_8)));
        comparisons.add(() -> assertEquals(expected, withoutDatesAndBlocks(report), name));
        reports.put(Files.write(temp.resolve(reports.size() + ".jsonl"), data), report);
    }

    private static String withoutDatesAndBlocks(String report) {
        return report.replaceFirst("pay(, [^U]+UTC)?: ", "")
                .replaceFirst(" up to block \\d+", "")
                .replaceFirst("(?<=without a break) until .*", "")
                .replaceFirst("(?m)(?<=^open this format does not tell of breaks).*", "")
                .replaceFirst("(?<=give a checkpoint).*", "");
    }

    private static String report(Evidence evidence) throws IOException {
        Verdict verdict = Verdict.of(evidence, Map.of());
        List<String> lines = new ArrayList<>(List.of(verdict.headline()));
        verdict.lines().forEach(line -> lines.add(line.replaceFirst(".{17}(\\w+) +", "$1 ")));
        Answer answer = evidence.answer();
        if (answer != null) {
            AnswerSummary summary = new AnswerSummary(answer);
            DiffTotals.Sum sum =
                    AnswerRow.totals(AnswerRow.of(answer), "total").sums().get(0);
            lines.add(sum.before() + " before, " + sum.after() + " after, " + sum.unreadable() + " unreadable"
                    + summary.sumRemarks().stream().map(remark -> "; " + remark).collect(Collectors.joining()));
            lines.add("uncompared "
                    + summary.uncompared().stream()
                            .map(row -> new String(row.key(), UTF_8))
                            .distinct()
                            .toList());
        }
        return String.join("\n", lines);
    }

    private void assertJavaScriptAgrees() throws Exception {
        List<Path> files = List.copyOf(reports.keySet());
        List<String> command = new ArrayList<>(List.of(Program.NODE.require(), "src/test/js/answers.mjs"));
        files.forEach(file -> command.add(file.toString()));
        Process node = new ProcessBuilder(command).redirectErrorStream(true).start();
        String output = new String(node.getInputStream().readAllBytes(), UTF_8);
        assertEquals(0, node.waitFor(), output);
        String[] printed = output.strip().split("\n\n", -1);
        assertEquals(files.size(), printed.length, output);
        for (int i = 0; i < printed.length; i++) {
            assertEquals(reports.get(files.get(i)), printed[i]);
        }
    }
}
