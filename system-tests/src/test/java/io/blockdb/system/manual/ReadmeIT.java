package io.blockdb.system.manual;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertLinesMatch;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.system.fixtures.Launched;
import io.blockdb.testing.Ports;
import io.blockdb.testing.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the blocks of the README in one shell, as a reader pastes them. Only the ports differ, and Maven does nothing. */
@Tag("gate")
final class ReadmeIT {
    private static final Path DISTRIBUTION = Path.of(Launched.CLI).getParent().getParent();
    private static final Path JDK = Path.of(System.getProperty("java.home"), "bin");
    private static final String NEXT = "=== next block\n";
    private static final int SERVERS = 4;

    /** A block of commands, and the output that the README shows after it, if any. */
    private static final Pattern COMMANDS = Pattern.compile("```sh\n([^`]*)```(?:\n\n```text\n([^`]*)```)?");

    private static final String PRELUDE = "set -eu\nmvn() { :; }\n";

    @TempDir
    private Path temp;

    private String readme;
    private List<MatchResult> blocks;

    @BeforeEach
    void prepareACheckout() throws IOException {
        readme = Files.readString(Path.of("../README.md"));
        blocks = COMMANDS.matcher(readme).results().toList();
        Files.createDirectories(temp.resolve("target/quickstart"));
        Files.createSymbolicLink(temp.resolve("target/blockdb"), DISTRIBUTION);
    }

    @Test
    @Tag("smoke")
    void firstScreenShowsTheRealOutput() throws Exception {
        String printed = run("sh", "-c", PRELUDE + blocks.get(0).group(1));

        assertTrue(printed.contains("\nhello, ledger\n"), printed);
        assertTrue(printed.contains("integrity verified successfully"), printed);
    }

    @Test
    void allStepsWorkAsWritten() throws Exception {
        Program.CURL.require();
        Files.writeString(temp.resolve("target/quickstart/Invoices.java"), block(readme, "```java\n"));
        StringBuilder script = new StringBuilder(PRELUDE + "trap 'kill $(jobs -p) || true; wait' EXIT\n");
        blocks.forEach(block -> script.append(block.group(1)).append("printf '" + NEXT + "'\n"));
        String ownPorts = Integer.toString(Ports.reserveRow(SERVERS) / 10);

        // If the script hangs, timeout also ends the servers that it has started.
        String[] printed = run("timeout", "540", "bash", "-c", script.toString().replaceAll("\\b808", ownPorts))
                .split(NEXT, -1);

        assertEquals(readme.split("```sh").length - 1, blocks.size(), "every block has run");
        for (int i = 0; i < blocks.size(); i++) {
            String shown = blocks.get(i).group(2);
            assertFalse(printed[i].contains("server.log <=="), printed[i]);
            if (shown != null) {
                assertLinesMatch(
                        ShellExamplesIT.shown(shown), printed[i].lines().toList(), printed[i]);
            }
        }
    }

    @Test
    void theDependenciesAreLibrariesOfThisBuild() {
        for (String dependency : block(readme, "```xml\n").split("</dependency>\n")) {
            String jar = dependency.replaceFirst("(?s).*<artifactId>(.*?)<.*<version>(.*?)<.*", "$1-$2.jar");
            assertTrue(Files.exists(DISTRIBUTION.resolve("lib").resolve(jar)), jar);
        }
    }

    /** The program of the tutorial, which continues the README. */
    @Test
    void exampleRunsUnchanged() throws Exception {
        String tutorial = Files.readString(Path.of("../docs/tutorial.md"));
        Files.writeString(temp.resolve("Example.java"), block(tutorial, "<!-- example -->\n```java\n"));

        String printed = run(JDK.resolve("java").toString(), "-cp", "target/blockdb/lib/*", "Example.java");

        assertTrue(printed.contains("refused: "), printed);
        assertTrue(printed.contains("value: paid"), printed);
        assertTrue(printed.contains("valid: true"), printed);
    }

    private static String block(String page, String opening) {
        assertTrue(page.contains(opening), opening);
        int from = page.indexOf(opening) + opening.length();
        return page.substring(from, page.indexOf("```", from));
    }

    /** Returns the standard output of a command that must succeed. */
    private String run(String... command) throws Exception {
        ProcessBuilder builder = Launched.prepare(command).directory(temp.toFile());
        builder.environment().put("PATH", JDK + ":" + System.getenv("PATH"));
        builder.environment().put("LANG", "C.UTF-8");
        builder.environment().put("XDG_STATE_HOME", temp.resolve("state").toString());
        Launched.Outcome outcome = Launched.run(builder);
        assertEquals(0, outcome.exit(), outcome.out() + outcome.err());
        return outcome.out();
    }
}
