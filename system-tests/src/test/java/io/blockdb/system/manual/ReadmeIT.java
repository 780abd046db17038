package io.blockdb.system.manual;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.system.fixtures.Launched;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the marked blocks of the README and of the tutorial in a shell, so that both stay correct. */
@Tag("gate")
final class ReadmeIT {
    private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();
    private static final Path DISTRIBUTION = ROOT.resolve("target/blockdb");
    private static final String TUTORIAL = "docs/tutorial.md";

    @TempDir
    private Path temp;

    private record Outcome(int exit, String out) {}

    @Test
    @Tag("smoke")
    void firstScreenShowsTheRealOutput() throws Exception {
        StringBuilder script = new StringBuilder("set -eu\ncd '" + temp + "'\nmkdir target\n");
        StringBuilder shown = new StringBuilder();
        for (String line : blocks("README.md", "<!-- first screen -->", "console")
                .get(0)
                .lines()
                .toList()) {
            if (line.startsWith("$ ")) {
                script.append(line.substring(2)).append('\n');
            } else if (!line.endsWith("…")) {
                shown.append(line).append('\n');
            }
        }

        Outcome outcome = run("sh", "-c", script.toString());

        assertEquals(0, outcome.exit, outcome.out);
        assertTrue(outcome.out.startsWith(shown.toString()), outcome.out);
    }

    @Test
    void exampleRunsUnchanged() throws Exception {
        String example =
                blocks(TUTORIAL, "<!-- example -->", "java").get(0).replace("target/example", temp + "/example");
        Path source = Files.writeString(temp.resolve("Example.java"), example);

        Outcome outcome = run("java", "-cp", DISTRIBUTION.resolve("lib") + "/*", source.toString());

        assertEquals(0, outcome.exit, outcome.out);
        assertTrue(outcome.out.contains("refused: "), outcome.out);
        assertTrue(outcome.out.contains("value: paid"), outcome.out);
        assertTrue(outcome.out.contains("valid: true"), outcome.out);
    }

    /** Returns the fenced blocks of a page that follow a mark. */
    private static List<String> blocks(String page, String mark, String language) throws IOException {
        List<String> blocks = new ArrayList<>();
        String text = Files.readString(ROOT.resolve(page));
        String fence = mark + "\n```" + language + "\n";
        for (int at = text.indexOf(fence); at >= 0; at = text.indexOf(fence, at + 1)) {
            int from = at + fence.length();
            blocks.add(text.substring(from, text.indexOf("```", from)));
        }
        return blocks;
    }

    private Outcome run(String... command) throws IOException, InterruptedException {
        Path output = temp.resolve("output");
        ProcessBuilder builder =
                new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(output.toFile());
        Map<String, String> environment = builder.environment();
        String jdk = System.getProperty("java.home");
        environment.put("JAVA_HOME", jdk);
        environment.put("PATH", DISTRIBUTION.resolve("bin") + ":" + jdk + "/bin:" + environment.get("PATH"));
        environment.put("BLOCKDB_CDS", "use");
        environment.put("XDG_STATE_HOME", temp.resolve("state").toString());
        environment.put("BLOCKDB_JAVA_OPTS", Launched.SHORT_LIFE);
        Process process = builder.start();
        if (!process.waitFor(10, TimeUnit.MINUTES)) {
            process.destroyForcibly();
        }
        return new Outcome(process.waitFor(), Files.readString(output, UTF_8));
    }
}
