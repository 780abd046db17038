package io.blockdb.cli.check;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.blockdb.cli.fixtures.CliHarness;
import io.blockdb.cli.fixtures.MarkedValues;
import io.blockdb.evidence.EvidencePage;
import io.blockdb.testing.lies.LyingProxy;
import io.blockdb.testing.lies.RoundTrip;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Files of release 0.5.0 that have a record outside their answer. The README beside them says what they contain. */
@Tag("gate")
final class ReleasedEvidenceTest {
    private static final Path FILES =
            Path.of("src/test/resources/evidence-0.5.0").toAbsolutePath();

    @TempDir
    private Path temp;

    /** The bytes of a whole file, one in each character. */
    private static String released(String name) throws Exception {
        try (InputStream in = new GZIPInputStream(Files.newInputStream(FILES.resolve("diff.html.gz")))) {
            byte[] bytes = in.readAllBytes();
            String file = new String(bytes, ISO_8859_1);
            return name.equals("diff")
                    ? file
                    : file.replace(EvidencePage.open(bytes).data(), Files.readString(FILES.resolve(name + ".ndjson")));
        }
    }

    private Path file() {
        return temp.resolve("e.html");
    }

    private CliHarness.Result check(String format) {
        CliHarness.Result result = new CliHarness(temp)
                .run(
                        "check",
                        file().toString(),
                        "--key",
                        FILES.resolve("key.txt").toString(),
                        "-o",
                        format);
        assertEquals(0, result.exit(), result::err);
        return result;
    }

    @ParameterizedTest
    @ValueSource(strings = {"diff", "log"})
    void checkPrintsOnlyTheAnswerAndNamesWhatTheFileDiscloses(String question) throws Exception {
        Files.writeString(file(), released(question), ISO_8859_1);
        assertEquals(Set.of("gone", "raised"), MarkedValues.in(released(question)));
        for (String format : List.of("table", "json", "jsonl", "csv")) {
            CliHarness.Result checked = check(format);
            String said = (checked.out() + checked.err()).replaceAll("\\s+", " ");
            assertEquals(Set.of("gone"), MarkedValues.in(said), said);
            for (String text : List.of(
                    "✓ pay",
                    "Page: that of a release",
                    "Reveals: 1 key of other records",
                    "Reveals: 1 record outside the answer, with times, authors and 2 values in clear text: raised ")) {
                assertTrue(said.contains(text), () -> text + " is not in: " + said);
            }
        }
        assertEquals(
                List.of("put", "put", "deleted"),
                new ObjectMapper().readTree(check("json").out()).findValuesAsText("state"));
    }

    private CliHarness.Result askServerWith(String withProof, String withoutProof) throws Exception {
        try (LyingProxy server = new LyingProxy(request -> new RoundTrip.Reply(
                200,
                Map.of("content-type", "text/html"),
                request.target().contains("without_completeness=true") ? withoutProof : withProof))) {
            return new CliHarness(temp)
                    .unset("BLOCKDB_DATA_DIR")
                    .run(
                            "--url",
                            server.url(),
                            "evidence",
                            "-t",
                            "pay",
                            "--kind",
                            "deleted",
                            "--output",
                            file().toString());
        }
    }

    @Test
    void aServerOfThatReleaseIsAskedAgainWithoutTheProof() throws Exception {
        CliHarness.Result made = askServerWith(released("diff"), released("signed"));
        assertEquals(0, made.exit(), made::err);
        assertEquals(Set.of("gone"), MarkedValues.in(Files.readString(file())));
        assertTrue(made.err().contains("1 record outside the answer, so it is made again"), made::err);
        assertTrue(made.out().contains("Signed: pay"), made::out);
        assertFalse(check("table").out().contains("outside the answer"));
    }

    @Test
    void noFileIsSavedIfTheServerInsists() throws Exception {
        CliHarness.Result made = askServerWith(released("diff"), released("diff"));
        assertNotEquals(0, made.exit());
        assertTrue(made.err().contains("outside the answer, so nothing was written"), made::err);
        assertFalse(Files.exists(file()));
    }
}
