package io.blockdb.system.verdict;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.blockdb.cli.fixtures.CliHarness;
import io.blockdb.evidence.EvidenceChecker;
import io.blockdb.evidence.EvidencePage;
import io.blockdb.evidence.Verdict;
import io.blockdb.testing.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Checks files with the command line, and at the end once more in JavaScript. */
final class Auditor {
    static final ObjectMapper JSON = new ObjectMapper();

    private final Owner owner;
    private final List<Case> cases = new ArrayList<>();

    /** What the auditor has beside the file and the key list. */
    enum Bringing {
        NOTHING,
        /** The proofs that lead to the ends of retired keys. */
        LINKS,
        /** Those, and the true newest checkpoints with their proofs. */
        CHECKPOINTS
    }

    /**
     * What {@code check} has said.
     *
     * @param headline empty if it has refused the file
     * @param until the time of the headline's last date
     * @param authors of the entries that it has printed
     */
    record Finding(String headline, JsonNode claims, long until, Set<String> authors, String printed) {
        boolean isValid() {
            return !headline.isEmpty();
        }

        boolean hasTick() {
            return headline.startsWith("✓");
        }

        String word(String claim) {
            return claims.path(claim).path("word").asText();
        }

        Set<String> reasons() {
            Set<String> all = new TreeSet<>();
            claims.findValues("reasons").forEach(list -> list.forEach(each -> all.add(each.asText())));
            return all;
        }
    }

    private record Case(Path file, Path keys, List<Path> checkpoints, List<Path> proofs, Finding java) {}

    Auditor(Owner owner) {
        this.owner = owner;
    }

    Finding check(Path file, Bringing bringing) throws Exception {
        Path keys = owner.saved("keys", owner.must("key list"));
        List<Path> checkpoints = bringing == Bringing.CHECKPOINTS ? owner.checkpoints() : List.of();
        List<Path> proofs = new ArrayList<>();
        for (Path end : Stream.concat(
                        checkpoints.stream(), bringing == Bringing.NOTHING ? Stream.empty() : Stream.of(keys))
                .toList()) {
            CliHarness.Result proof = owner.run("prove-consistency --from " + file + " --to " + end);
            if (proof.exit() == 0) {
                proofs.add(owner.saved("json", proof.out()));
            }
        }
        Finding finding = read(
                file,
                owner.offline("check " + file + " --output json --key " + keys + each("checkpoint", checkpoints)
                        + each("consistency", proofs)));
        cases.add(new Case(file, keys, checkpoints, proofs, finding));
        return finding;
    }

    private static String each(String option, List<Path> files) {
        return files.stream().map(file -> " --" + option + " " + file).collect(Collectors.joining());
    }

    private static Finding read(Path file, CliHarness.Result result) throws Exception {
        assertFalse(result.err().contains("internal error"), result.err());
        if (result.exit() != 0) {
            return new Finding("", JSON.missingNode(), 0, Set.of(), result.err());
        }
        JsonNode rows = JSON.readTree(result.out());
        Set<String> authors = rows.findValuesAsText("author").stream()
                .filter(author -> author.startsWith("/user"))
                .map(author -> author.replaceAll("/|#.*", ""))
                .collect(Collectors.toSet());
        String headline = result.err()
                .lines()
                .filter(line -> line.contains(Question.TABLE))
                .findFirst()
                .orElseThrow();
        // A whole run may fit into the minute that the headline prints.
        return new Finding(headline, rows.findValue("claims"), byOwnKeys(file).until(), authors, result.err());
    }

    private static Verdict byOwnKeys(Path file) throws Exception {
        return Verdict.of(
                EvidenceChecker.checkWithOwnKeys(
                        EvidencePage.open(Files.readAllBytes(file)).data()),
                Map.of());
    }

    /** Whether {@code check} takes a file for the answer to a question. */
    boolean takesFor(Path file, Question question) throws IOException {
        return owner.offline("check " + file + " --key " + owner.saved("keys", owner.must("key list"))
                                + question.options())
                        .exit()
                == 0;
    }

    void assertJavaScriptAgrees() throws Exception {
        JsonNode verdicts = node(
                "check-cases.mjs",
                cases.stream()
                        .map(each -> List.of(each.file, each.keys, each.checkpoints, each.proofs))
                        .toList());
        for (int i = 0; i < cases.size(); i++) {
            Finding java = cases.get(i).java;
            JsonNode other = verdicts.get(i);
            assertEquals(
                    List.of(java.headline, java.claims, java.until),
                    List.of(
                            other.path("headline").asText(),
                            other.path("claims"),
                            other.path("until").asLong()),
                    cases.get(i).file + "\n" + java.printed + other);
        }
    }

    /** Opens one file for each set of reasons. A file checks itself with its own keys. */
    void assertPagesAgree() throws Exception {
        Map<Set<String>, Path> files = new LinkedHashMap<>();
        cases.stream()
                .filter(each -> each.java.isValid())
                .forEach(each -> files.putIfAbsent(each.java.reasons(), each.file));
        Iterator<JsonNode> shown = node(
                        "render-verdicts.mjs", Map.of("browser", Program.CHROMIUM.require(), "files", files.values()))
                .iterator();
        for (Path file : files.values()) {
            Verdict java = byOwnKeys(file);
            assertEquals(
                    (java.headline() + String.join("", java.lines())).replaceAll("\\s+", " "),
                    shown.next().asText());
        }
    }

    /** Runs a script with JSON as its input and output. Paths become URLs. */
    private JsonNode node(String script, Object input) throws Exception {
        Path errors = owner.newPath("log");
        Process process = new ProcessBuilder(Program.NODE.require(), "src/test/js/" + script)
                .redirectInput(
                        owner.saved("json", JSON.writeValueAsString(input)).toFile())
                .redirectError(errors.toFile())
                .start();
        byte[] output = process.getInputStream().readAllBytes();
        assertEquals(0, process.waitFor(), Files.readString(errors));
        return JSON.readTree(output);
    }
}
