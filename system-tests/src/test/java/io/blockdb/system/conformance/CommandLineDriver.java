package io.blockdb.system.conformance;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.blockdb.cli.Cli;
import io.blockdb.cli.options.CliSession;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.cli.output.Streams;
import io.blockdb.client.Verdict.Caveat;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.MalformedException;
import io.blockdb.testing.Directories;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The command line, in this process. It also saves the evidence of a read, and checks the saved file. */
final class CommandLineDriver implements Driver {
    private static final Pattern KEY = Pattern.compile("blockdb/\\w+\\+\\w{8}\\+[\\w+/]{44}");
    private static final Pattern HEIGHTS = Pattern.compile("after \\D*(\\d+([.,]\\d+)*)");

    /** What leaves a result open, and its word in JSON. */
    private static final Map<Caveat, String> IN_PART = Map.of(
            Caveat.TIME, "time",
            Caveat.EXPIRY, "expiry",
            Caveat.GAPS, "gaps",
            Caveat.DELETES, "deletes",
            Caveat.OTHER_WRITES, "other-writes");

    record Printed(int exit, String out, String err) {}

    private final Path home;
    private final Path ledgers;
    private final Path saved;
    private final boolean savesProofs;
    private final List<String> shownKeys = new ArrayList<>();

    CommandLineDriver(Path home) {
        this(home, true);
    }

    /** @param savesProofs whether a proved read saves its proof, which then has no tail */
    CommandLineDriver(Path home, boolean savesProofs) {
        this.savesProofs = savesProofs;
        this.home = home;
        this.ledgers = home.resolve("blockdb/ledgers");
        this.saved = home.resolve("saved");
    }

    static Printed execute(Map<String, String> environment, String input, List<String> arguments) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        ByteArrayOutputStream err = new ByteArrayOutputStream();
        Streams streams = new Streams(new ByteArrayInputStream(input.getBytes(UTF_8)), out, err, "", environment);
        int exit = new Cli(new CliSession(streams, InstantSource.system())).run(arguments.toArray(String[]::new));
        return new Printed(exit, out.toString(UTF_8), err.toString(UTF_8));
    }

    static List<String> keysIn(String text) {
        return KEY.matcher(text).results().map(MatchResult::group).toList();
    }

    @Override
    public boolean offers(Scenario scenario) {
        return scenario.question().view() == null && scenario.question().via() == null;
    }

    @Override
    public CallOutcome run(Task task) throws IOException, MalformedException {
        if (!task.again()) {
            shownKeys.clear();
            Directories.delete(home);
            Files.createDirectories(ledgers);
            for (String note : task.checkpoints()) {
                Files.writeString(
                        ledgers.resolve(Checkpoint.parse(note).origin().ledgerId() + ".checkpoint"), note);
            }
        }
        Map<String, String> environment =
                new HashMap<>(Map.of("XDG_STATE_HOME", home.toString(), "BLOCKDB_URL", task.url()));
        if (task.token() != null) {
            environment.put("BLOCKDB_TOKEN", task.token());
        }
        Question question = task.question();
        List<String> arguments = arguments(question);
        task.keys().forEach(key -> arguments.addAll(List.of("--verifier-key", key)));
        Printed printed = question.isWrite() || question.writes().isEmpty()
                ? execute(environment, input(question), arguments)
                : inASession(environment, question, arguments);
        shownKeys.addAll(keysIn(printed.err()));

        End end = end(question, printed);
        List<Row> rows = rows(question, printed);
        String broken = end == End.ANSWER ? brokenPromise(task, printed, rows) : "";
        Set<String> unproved = JavaDriver.WORDS.entrySet().stream()
                .filter(word -> printed.err().contains(word.getKey().sentence()))
                .map(Map.Entry::getValue)
                .collect(Collectors.toSet());
        return new CallOutcome(
                broken.isEmpty() ? end : End.CRASH,
                rows,
                unproved,
                files(".checkpoint"),
                printed.exit(),
                broken + printed.err());
    }

    private static Printed inASession(Map<String, String> environment, Question question, List<String> read) {
        Printed printed = execute(
                environment, statements(question) + String.join(" ", read) + "\n", List.of("interactive", "--bail"));
        return new Printed(printed.exit(), printed.out().replaceAll("(?m)^[^{].*\n", ""), printed.err());
    }

    private static String statements(Question question) {
        return question.writes().stream()
                .map(write ->
                        (write.value() == null ? "delete " + write.key() : "put " + write.key() + " " + write.value())
                                + " --table " + question.table() + "\n")
                .collect(Collectors.joining());
    }

    private List<String> arguments(Question question) {
        String key = question.key();
        List<String> arguments = new ArrayList<>(
                switch (question.call()) {
                    case "get" -> List.of("get", key, "-o", "json");
                    case "scan" -> List.of("scan", "--prefix", key, "-o", "jsonl");
                    case "history" -> List.of("history", key, "-o", "jsonl");
                    case "diff" -> List.of("diff", "--prefix", key, "--kind", "added,changed,deleted", "-o", "jsonl");
                    case "put" -> List.of("put", key, question.writes().get(0).value(), "-o", "json");
                    case "batch" -> List.of("batch", "-", "-o", "json");
                    default -> List.of("tx", "run", "-", "-o", "json");
                });
        arguments.add(question.proved() ? "--proved" : "--verified");
        if (question.proved()
                ? savesProofs && !question.isADiff()
                : question.call().equals("get")) {
            arguments.addAll(List.of(question.proved() ? "--proof" : "--receipt", saved.toString()));
        }
        if (!question.call().equals("transaction")) {
            arguments.addAll(List.of("--table", question.table()));
        }
        if (question.at() != null) {
            arguments.addAll(List.of(question.isADiff() ? "--from" : "--at", question.at()));
        }
        if (question.isWrite() && question.writes().get(0).seconds() > 0) {
            arguments.addAll(List.of("--ttl", question.writes().get(0).seconds() + "s"));
        }
        return arguments;
    }

    private static String input(Question question) {
        if (question.call().equals("transaction")) {
            return statements(question);
        }
        StringBuilder lines = new StringBuilder();
        for (Write write : question.writes()) {
            ObjectNode operation = Site.JSON.createObjectNode().put("key", write.key());
            lines.append(
                    write.value() == null ? operation.put("type", "delete") : operation.put("value", write.value()));
            lines.append('\n');
        }
        return lines.toString();
    }

    /** Scripts see only the exit code, so it alone decides. */
    private static End end(Question question, Printed printed) {
        if (printed.err().contains("internal error")) {
            return End.CRASH;
        }
        return switch (printed.exit()) {
            case ExitCode.DONE -> End.ANSWER;
            case ExitCode.NO -> question.isWrite() ? End.NOT_WRITTEN : question.isList() ? End.ERROR : End.ANSWER;
            case ExitCode.USAGE -> question.isWrite() ? End.NOT_WRITTEN : End.ERROR;
            default ->
                printed.err().contains("nothing was written, because no trusted key") ? End.NOT_WRITTEN : End.ALARM;
        };
    }

    private static List<Row> rows(Question question, Printed printed) throws IOException {
        if (printed.exit() == ExitCode.NO
                && printed.err().matches("(?s)(.*\n)?✓[^\\n]*\\berased\\b.*")
                && !question.isList()) {
            return List.of(new Row(question.key(), "erased", ""));
        }
        List<Row> rows = new ArrayList<>();
        for (String line :
                printed.out().lines().filter(each -> each.startsWith("{")).toList()) {
            ObjectNode row = (ObjectNode) Site.JSON.readTree(line);
            row.remove("unproved");
            if (row.isEmpty() || (question.isWrite() && !question.call().equals("put"))) {
                continue;
            }
            String key = row.path("key").asText(question.key());
            if (question.isADiff()) {
                String state = row.path("after_state")
                        .asText()
                        .replace("absent", row.path("kind").asText());
                rows.add(new Row(
                        key, row.path("after").asText(state), row.path("events").toString()));
                continue;
            }
            String value = row.path("value").asText(row.path("state").asText());
            String place = row.path("sequence_number") + " " + row.path("height");
            rows.add(new Row(
                    key,
                    row.hasNonNull("value") ? value : row.path("state").asText(),
                    question.isWrite() ? place : row.toString()));
        }
        if (question.call().equals("history")) {
            Collections.reverse(rows);
        }
        return Collections.unmodifiableList(rows);
    }

    /** A success promises that each remembered key was named or shown, and that the saved file proves the printed value. */
    private String brokenPromise(Task task, Printed printed, List<Row> rows) throws IOException {
        List<String> remembered = keysIn(String.join("\n", files(".keys")));
        List<String> known =
                task.keys().isEmpty() ? shownKeys.stream().distinct().toList() : task.keys();
        if (!keysIn(String.join("\n", known)).containsAll(remembered)) {
            return "It trusts a key that the user has not seen. ";
        }
        if (printed.exit() == ExitCode.DONE && !saysTheSameInJson(printed)) {
            return "Its JSON, its tick and its verdict do not agree on what is unproved: " + printed.out();
        }
        Question question = task.question();
        if (question.call().equals("get") && !question.proved() && printed.exit() == ExitCode.DONE) {
            Path value = Files.writeString(home.resolve("value"), rows.get(0).value());
            Printed checked = execute(
                    Map.of(),
                    "",
                    List.of("check", saved.toString(), "--key", String.join(",", known), "--value", value.toString()));
            return checked.exit() == ExitCode.DONE ? "" : "The saved receipt is not valid: " + checked.err();
        }
        return question.proved() && savesProofs && !question.isADiff()
                ? checkState(question, known, printed, rows)
                : "";
    }

    private static boolean saysTheSameInJson(Printed printed) throws IOException {
        Set<String> open = IN_PART.entrySet().stream()
                .filter(word -> printed.err().contains(word.getKey().sentence()))
                .map(Map.Entry::getValue)
                .collect(Collectors.toSet());
        Set<String> said = new HashSet<>();
        for (String line : printed.out().lines().toList()) {
            Site.JSON.readTree(line).path("unproved").forEach(word -> said.add(word.asText()));
        }
        return said.equals(open) && open.isEmpty() == printed.err().contains("✓");
    }

    /** A file has no receipts of erasures, so its rows are compared by key and sequence. */
    private String checkState(Question question, List<String> keys, Printed read, List<Row> rows) throws IOException {
        List<String> arguments =
                new ArrayList<>(List.of("check", saved.toString(), "--key", String.join(",", keys), "-o", "jsonl"));
        arguments.addAll(List.of(
                "--table",
                question.table(),
                question.call().equals("scan") ? "--prefix" : "--" + question.call(),
                question.key()));
        Matcher heights = HEIGHTS.matcher(read.err());
        if (question.at() != null && question.at().matches("[\\d.]+")) {
            arguments.addAll(List.of("--at", question.at()));
        } else if (question.at() != null && !Files.readString(saved).contains("{\"cut\"") && heights.find()) {
            arguments.addAll(List.of("--at", heights.group(1).replace(",", "")));
        }
        Printed checked = execute(Map.of(), "", arguments);
        boolean erased = read.out().isEmpty() && !rows.isEmpty();
        return checked.exit() == ExitCode.DONE && (erased || places(checked).equals(places(read)))
                ? ""
                : "The saved proof gives another answer: " + checked;
    }

    private static Set<String> places(Printed printed) throws IOException {
        Set<String> places = new HashSet<>();
        for (String line : printed.out().lines().toList()) {
            JsonNode row = Site.JSON.readTree(line);
            places.add(row.get("key") + " " + row.get("sequence_number"));
        }
        return places;
    }

    private List<String> files(String ending) throws IOException {
        List<String> texts = new ArrayList<>();
        try (Stream<Path> files = Files.list(ledgers)) {
            for (Path file : files.filter(each -> each.getFileName().toString().matches("\\w+" + Pattern.quote(ending)))
                    .toList()) {
                texts.add(Files.readString(file));
            }
        }
        return texts;
    }
}
