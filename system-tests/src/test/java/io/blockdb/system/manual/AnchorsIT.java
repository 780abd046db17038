package io.blockdb.system.manual;

import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertLinesMatch;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.cli.fixtures.Example;
import io.blockdb.proof.NoteSigner;
import io.blockdb.server.Server;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.system.fixtures.Launched;
import io.blockdb.system.fixtures.LaunchedServer;
import io.blockdb.testing.FakeS3;
import io.blockdb.testing.Ports;
import io.blockdb.testing.Program;
import io.blockdb.testing.S3Server;
import io.blockdb.testing.Seaweed;
import io.blockdb.testing.StampAuthority;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.URLConnection;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Iterator;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs docs/audit/anchors.md: its commands and its settings, with the servers that it takes for granted. */
final class AnchorsIT {
    private static final String PAGE = "docs/audit/anchors.md";
    private static final String SECRET = "0123456789abcdef".repeat(4);

    @TempDir
    private Path temp;

    /** The names on the page, and those of this test. */
    private final Map<String, String> names = new HashMap<>();

    private final Map<String, String> variables = new HashMap<>(S3Server.VARIABLES);

    @Test
    @Tag("full")
    void aRewrittenHistoryIsConvicted() throws Exception {
        try (FakeS3 s3 = new FakeS3()) {
            walk(s3);
        }
    }

    @Test
    @Tag("soak")
    void aRewrittenHistoryIsDetectedWithARealBucket() throws Exception {
        walk(Seaweed.shared());
    }

    private void walk(S3Server s3) throws Exception {
        Program.CURL.require();
        int port = Ports.reserve();
        Path data = temp.resolve("blockdb_data");
        variables.put("AWS_ENDPOINT_URL", "http://127.0.0.1:" + s3.port());
        names.put("s3://audit/", "s3://" + s3.newBucket(true) + "/");
        names.put("127.0.0.1:8080", "127.0.0.1:" + port);
        Iterator<Example> blocks = Example.of(PAGE, "console").iterator();

        run(blocks.next());
        String origin = Files.readString(temp.resolve("blockdb.vkey")).split("\\+", -1)[0];
        try (StampAuthority authority = new StampAuthority(temp.resolve("tsa"));
                Server witness = Server.start(ServerConfig.of(Map.of(
                        "server.port", "0",
                        "database.data_dir", temp.resolve("other").toString(),
                        "witness.name", "witness.example.com",
                        "witness.directory", temp.resolve("witness").toString(),
                        "witness.logs",
                                NoteSigner.ofSubmissions(origin, SECRET).key().toString())))) {
            String witnessUrl = "http://127.0.0.1:" + witness.port();
            String witnessKey = get(witnessUrl + "/api/v1/witness/key");
            Files.writeString(temp.resolve("witness.key"), witnessKey);
            names.put("https://witness.example.com", witnessUrl);
            names.put("WITNESS_KEY", witnessKey.strip());
            names.put("https://tsa.example.com", authority.url());
            names.put("authority.pem", authority.root().toString());
            names.put(
                    "submission.secret",
                    Files.writeString(temp.resolve("secret"), SECRET).toString());
            String settings = local(Example.of(PAGE, "toml").get(0).text());

            try (LaunchedServer server = LaunchedServer.start(data, settings, port, variables)) {
                run(blocks.next());
                awaitHealth(server, "\"state\":\"ok\",\"blocks\":3,", 3);
                run(blocks.next());
            }
            run(blocks.next());
            try (LaunchedServer server = LaunchedServer.start(temp.resolve("yesterday"), settings, port, variables)) {
                awaitHealth(server, "\"state\":\"(ok\",\"blocks\":3|inconsistent)", 3);
                String health = get(server.url() + "/health");
                assertTrue(health.contains("\"degraded\"") && health.contains("it refuses to sign"), health);
                while (blocks.hasNext()) {
                    run(blocks.next());
                }
                for (Example example : Example.of("docs/internals/anchor-rules.md", "console")) {
                    run(example);
                }
            }
        }
    }

    private String local(String text) {
        String changed = text;
        for (Map.Entry<String, String> name : names.entrySet()) {
            changed = changed.replace(name.getKey(), name.getValue());
        }
        if (Pattern.compile("https?://(?!127\\.0\\.0\\.1:)|s3://(?!bucket-)")
                .matcher(changed)
                .find()) {
            throw new AssertionError(PAGE + " names a server that this test has not started:\n" + changed);
        }
        return changed;
    }

    private void run(Example written) throws Exception {
        Example example = new Example(written.place(), written.language(), "", local(written.text()));
        String script = "set -e\nexec 2>&1\n" + ShellExamplesIT.commands(example);
        ProcessBuilder builder =
                Launched.prepare("timeout", "110", "bash", "-c", script).directory(temp.toFile());
        builder.environment().putAll(variables);
        builder.environment().put("BLOCKDB_COLOR", "never");
        // Each audit is the first of its auditor, so its findings come from the anchors and not from its memory.
        builder.environment()
                .put("HOME", Files.createTempDirectory(temp, "home").toString());
        builder.environment()
                .merge("PATH", Path.of(Launched.CLI).getParent().toString(), (old, bin) -> bin + ":" + old);
        Launched.Outcome outcome = Launched.run(builder);
        String printed = ShellExamplesIT.ERASED.matcher(outcome.out()).replaceAll("");
        assertEquals(0, outcome.exit(), example.place() + "\n" + printed);
        assertLinesMatch(ShellExamplesIT.shown(example), printed.lines().toList(), example.place());
    }

    private static void awaitHealth(LaunchedServer server, String pattern, int times) {
        await(
                pattern,
                Duration.ofMinutes(2),
                () -> get(server.url() + "/health"),
                health -> Pattern.compile(pattern).matcher(health).results().count() == times);
    }

    private static String get(String url) throws IOException {
        URLConnection connection = URI.create(url).toURL().openConnection();
        connection.setRequestProperty("Accept", "*/*");
        try (InputStream in = connection.getInputStream()) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        }
    }
}
