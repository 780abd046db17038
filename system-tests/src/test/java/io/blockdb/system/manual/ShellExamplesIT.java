package io.blockdb.system.manual;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertLinesMatch;

import io.blockdb.cli.fixtures.Example;
import io.blockdb.system.fixtures.Launched;
import io.blockdb.system.fixtures.PostgresProcess;
import io.blockdb.testing.Ports;
import io.blockdb.testing.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs the shell {@linkplain Example examples} of each page in one bash, in an empty directory, with the packaged
 * programs. Every command must succeed, and a {@code console} block must show the real output.
 */
final class ShellExamplesIT {
    private static final String NEXT = "=== next example\n";

    /** A page may use this many ports, from 8080 on. */
    private static final int SERVERS_MAX = 5;

    /** A line after the prompt, with its here-document. */
    private static final Pattern COMMAND = Pattern.compile("(?m)^\\$ (.*<< 'END'\n(?s:.*?)^END\n|.*\n)");

    /** How a page names its program in Python, which a later command runs. */
    private static final Pattern SAVED_AS = Pattern.compile("Save this as `(\\w+\\.py)`");

    /** What a terminal no longer shows: the progress bar of a command that was slow. */
    static final Pattern ERASED = Pattern.compile("[^\n]*\r\\e\\[K");

    /** A server runs in the background until the page ends. Redis clients find its port, and HTTP errors count. */
    private static final String PRELUDE = """
            set -eEo pipefail
            exec 2>&1
            trap 'echo "failed: $BASH_COMMAND"' ERR
            mkdir target
            blockdb-server() {
                mkfifo .started
                "$(type -P blockdb-server)" "$@" > .started 2> .errors &
                trap "kill $! && wait" EXIT
                grep -q 'BlockDB server listening' .started || { cat .errors; false; }
            }
            curl() { command curl --fail-with-body "$@"; }
            redis-cli() { command redis-cli --no-raw -p 6379 "$@"; }
            redis-benchmark() { command redis-benchmark -n 200 -p 6379 "$@"; }
            export BLOCKDB_SERVER_PORT=8080 BLOCKDB_COLOR=never COLUMNS=200
            """;

    @TempDir
    private Path temp;

    private @Nullable PostgresProcess postgres;

    @AfterEach
    void stopPostgres() throws IOException {
        if (postgres != null) {
            postgres.close();
        }
    }

    /** {@link ReadmeIT} runs the README. */
    static List<String> pages() throws IOException {
        return Example.pagesWith("sh", "console").stream()
                .filter(page -> !page.equals("README.md"))
                .toList();
    }

    @ParameterizedTest
    @MethodSource("pages")
    @Tag("full")
    void everyExampleRuns(String page) throws Exception {
        runPage(page);
    }

    @Test
    @Tag("gate")
    void theRecipesOfDataModellingRun() throws Exception {
        runPage("docs/develop/modelling.md");
    }

    private void runPage(String page) throws Exception {
        List<Example> examples = Example.of(page, "sh", "console");
        int[] ports = new int[SERVERS_MAX];
        for (int i = 0; i < ports.length; i++) {
            ports[i] = Ports.reserveForMember();
        }
        StringBuilder script = new StringBuilder(examples.get(0).atPort(PRELUDE, ports));
        for (Example program : Example.of(page, "python")) {
            Matcher name = SAVED_AS.matcher(Files.readString(Path.of("..", page)));
            if (name.find()) {
                Program.PYTHON_FOR_CLIENT.require();
                Files.writeString(temp.resolve(name.group(1)), program.atPort(program.text(), ports));
                script.append("export PYTHONDONTWRITEBYTECODE=1 PYTHONPATH="
                        + Path.of("../clients/python/src").toAbsolutePath() + "\n");
            }
        }
        for (Example example : examples) {
            requirePrograms(example.text());
            String code = "{ :\n" + example.given() + "\n} > /dev/null\nprintf '" + NEXT + "'\n" + commands(example);
            if (PostgresProcess.URL_IN_MANUAL.matcher(code).find()) {
                postgres = new PostgresProcess();
                script.append("POSTGRES=" + postgres.url() + "\n");
            }
            script.append(
                    example.atPort(PostgresProcess.URL_IN_MANUAL.matcher(code).replaceAll("\\$POSTGRES"), ports));
        }

        Launched.Outcome outcome = run(script.toString().replaceAll("\\b6379\\b", Integer.toString(Ports.reserve())));

        String[] printed = ERASED.matcher(outcome.out()).replaceAll("").split(NEXT, -1);
        assertEquals(
                0, outcome.exit(), examples.get(Math.max(0, printed.length - 2)).place() + "\n" + outcome.out());
        for (int i = 0; i < examples.size(); i++) {
            Example example = examples.get(i);
            if (example.language().equals("console")) {
                assertLinesMatch(shown(example), printed[i + 1].lines().toList(), example.place());
            }
        }
    }

    private static void requirePrograms(String text) throws Exception {
        if (text.contains("curl ")) {
            Program.CURL.require();
        }
        if (text.contains("redis-cli ")) {
            Program.REDIS_SERVER.require(); // its package brings the clients
        }
        if (text.contains("sqlite3 ")) {
            Program.SQLITE3.require();
        }
        if (text.contains("openssl ")) {
            Program.OPENSSL.require();
        }
        if (text.contains("python3 ")) {
            Program.PYTHON.require();
        }
    }

    /** A {@code console} block shows the output on a terminal. */
    static String commands(Example example) {
        if (example.language().equals("sh")) {
            // A cluster is not healthy during an election, or while a member needs more than a second to answer.
            return example.text().replaceAll("(?m)^blockdb-cli cluster health", "until $0; do sleep 0.2; done");
        }
        StringBuilder commands = new StringBuilder("export BLOCKDB_JAVA_OPTS=-Dblockdb.terminals=12\n");
        for (Matcher command = COMMAND.matcher(example.text()); command.find(); ) {
            commands.append(command.group(1));
        }
        return commands + "unset BLOCKDB_JAVA_OPTS\n";
    }

    /** The output that a block shows, as patterns. An ellipsis stands for any text, and alone for any lines. */
    static List<String> shown(Example example) {
        return shown(COMMAND.matcher(example.text()).replaceAll(""));
    }

    static List<String> shown(String output) {
        List<String> patterns = new ArrayList<>();
        for (String line : output.lines().toList()) {
            patterns.add(line.strip().equals("…") ? ">> any lines >>" : "\\Q" + line.replace("…", "\\E.*\\Q") + "\\E");
        }
        return patterns;
    }

    private Launched.Outcome run(String script) throws Exception {
        Path file = Files.writeString(temp.resolve("examples.sh"), script);
        // If the script hangs, timeout also ends the server that it has started.
        ProcessBuilder builder =
                Launched.prepare("timeout", "300", "bash", file.toString()).directory(temp.toFile());
        builder.environment()
                .merge("PATH", Path.of(Launched.CLI).getParent().toString(), (old, bin) -> bin + ":" + old);
        return Launched.run(builder);
    }
}
