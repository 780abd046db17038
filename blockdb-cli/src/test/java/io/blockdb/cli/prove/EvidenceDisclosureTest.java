package io.blockdb.cli.prove;

import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.cli.fixtures.CliHarness;
import io.blockdb.cli.fixtures.MarkedValues;
import io.blockdb.cli.fixtures.Site;
import io.blockdb.evidence.EvidenceQuestion;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** For each question and filter, an evidence file has the values of exactly the records in its answer. */
@Tag("gate")
final class EvidenceDisclosureTest {
    /** A question, its parameters, and the records of its answer. {@link #writeTheBooks} has their stories. */
    private static final List<Case> CASES = """
            diff,log            | sum=total                          | again back fresh gone raised wiped
            diff,log            | kind=added                         | again back fresh
            diff,log            | kind=changed                       | raised
            diff,log            | kind=deleted                       | again gone
            diff,log            | kind=erased                        | wiped
            diff,log            | kind=changed,deleted               | again gone raised
            diff,log            | kind=deleted,erased                | again gone wiped
            diff,log            | kind=added,changed                 | again back fresh raised
            diff                | kind=expired                       | fresh
            diff                | kind=changed,expired               | fresh raised
            diff,log            | author=/ann                        | raised
            diff,log            | author=/bob&kind=deleted           | gone
            diff                | changed_field=total                | again fresh gone raised
            log                 | changed_field=total                | again gone raised
            diff,log,find       | where=total=9                      | raised
            diff,find,histories | key=raised                         | raised
            diff,find,histories | prefix=a                           | again
            diff                | from_key=g&to_key=h                | gone
            log                 | reference=T-1                      | raised
            log                 | key_contains=ack                   | back
            find                | where=total=9&order=total          | raised
            find                | prefix=q&since_expired=true        | quiet
            find                | key=quiet&sum=total&group_by=total | quiet
            """.lines().map(line -> line.split(" *\\| *", -1)).flatMap(
            cells -> Stream.of(cells[0].split(",", -1)).map(question -> new Case(question, cells[1], cells[2]))).toList();

    @TempDir
    private Path temp;

    private Site site;
    private List<String> where;
    private String closing;

    private record Case(String question, String parameters, String records) {}

    @AfterEach
    void stop() throws IOException {
        if (site != null) {
            site.close();
        }
    }

    @Test
    void everyParameterOfEveryQuestionHasACase() {
        EvidenceQuestion.PARAMETERS.forEach((name, kinds) -> kinds.forEach(kind -> assertTrue(
                CASES.stream()
                        .anyMatch(each -> each.question.equals(kind.toString())
                                && ("&" + each.parameters).contains("&" + name + "=")),
                kind + " with " + name)));
    }

    @Test
    void inADirectory() throws IOException {
        site = new Site(temp, 1);
        where = List.of("-d", site.path("a"));
        writeTheBooks();
        askWithTheCommandLine();
    }

    @Test
    void onAServerForEachRole() throws Exception {
        site = new Site(temp, 1);
        where = List.of("-d", site.path("a"));
        writeTheBooks();
        CliHarness.Result reader = tokenOf("reader");
        CliHarness.Result auditor = tokenOf("auditor");
        site.logIn(tokenOf("admin"));
        site.start(List.of("a"), Map.of("auth.enabled", "true"));
        where = List.of("--url", site.url("a"));
        askWithTheCommandLine();
        askOverHttp("");
        site.logIn(reader);
        askOverHttp("&version=4");
        site.logIn(auditor);
        String withoutValues = fetch(new Case("diff", "kind=deleted", ""), "&version=4");
        assertEquals(Set.of(), MarkedValues.in(withoutValues));
        assertTrue(withoutValues.contains("{\"record\":\"gone\""));
        assertFalse(withoutValues.contains("{\"record\":\"raised\""));
    }

    @ParameterizedTest(name = "shards: {0}")
    @ValueSource(ints = {1, 3})
    @Tag("full")
    void inACluster(int shards) throws Exception {
        site = new Site(temp, shards);
        site.start(List.of("a", "b", "c"), Map.of("cluster.election_timeout", "3000"));
        where = List.of("--url", site.url("a"));
        site.eventually(words("put first write"));
        await(() -> site.attempt(words("key")).out().split("\\s+").length, keys -> keys == 3 * shards);
        writeTheBooks();
        askWithTheCommandLine();
        askOverHttp("&version=4");
    }

    private String[] words(String command) {
        return Stream.concat(where.stream(), Stream.of(command.split(" +"))).toArray(String[]::new);
    }

    private CliHarness.Result run(String command) {
        return site.run(words(command));
    }

    private CliHarness.Result tokenOf(String role) {
        run("auth add-principal " + role + " --role " + role);
        return run("auth token create " + role);
    }

    private void put(String key, int total, String options) {
        run("put -t pay " + key + " " + MarkedValues.of(key, total) + options);
    }

    private void writeTheBooks() {
        run("table create pay --policy versioned --erasable --proved");
        Stream.of("again", "back", "gone", "quiet", "raised", "wiped").forEach(key -> put(key, 1, ""));
        put("wiped", 2, "");
        run("delete -t pay back");
        String ledger = run("key").out().replaceFirst("(?s).*?/([0-9a-f]{32}).*", "$1");
        closing = run("checkpoint --roots --ledger " + ledger)
                .err()
                .replaceFirst("(?s).*ends with block ([0-9.]+).*", "$1");

        put("fresh", 2, " --ttl 1s");
        put("raised", 9, " --on-behalf-of ann --reference T-1");
        run("delete -t pay gone --on-behalf-of bob");
        run("delete -t pay again");
        put("again", 2, "");
        put("back", 2, "");
        run("erase -t pay wiped --revisions older --reason asked");
        await("the expiry", () -> site.attempt(words("get -t pay fresh")).exit() == 1);
    }

    private String query(Case asked) {
        return asked.parameters
                + switch (asked.question) {
                    case "histories" -> "";
                    case "find" -> "&question=find";
                    default -> "&question=" + asked.question + "&from=" + closing;
                };
    }

    private static void assertHasOnlyTheAnswer(Case asked, String text) {
        assertEquals(asked.records, String.join(" ", MarkedValues.in(text)), asked::toString);
    }

    private void askWithTheCommandLine() throws IOException {
        String file = site.path("e.html");
        String keys = site.save("keys", run("key"));
        // Only HTTP takes a range of keys.
        for (Case each : CASES.stream()
                .filter(one -> !one.parameters.contains("from_key"))
                .toList()) {
            String options = ("&" + query(each))
                    .replace("&key=", " ")
                    .replace("=true", "")
                    .replace("&", " --")
                    .replace('_', '-');
            CliHarness.Result made =
                    site.run(Stream.concat(Stream.of(words("evidence -t pay" + options)), Stream.of("--output", file))
                            .toArray(String[]::new));
            assertFalse(made.err().contains("outside the answer"), () -> each + ": " + made.err());
            assertHasOnlyTheAnswer(each, Files.readString(Path.of(file)));
            assertHasOnlyTheAnswer(
                    each, site.run("check", file, "--key", keys, "-o", "jsonl").out());
        }
    }

    private String fetch(Case asked, String version) throws IOException {
        String path = "/api/v1/evidence?table=pay&" + query(asked).replace("total=", "total%3D") + version;
        String file = asked.question.equals("histories") ? site.get("a", path) : site.post("a", path, "");
        assertTrue(file.contains("{\"seal\":"), () -> asked + ": " + file);
        return file;
    }

    private void askOverHttp(String version) throws IOException {
        for (Case each : CASES) {
            assertHasOnlyTheAnswer(each, fetch(each, version));
        }
    }
}
