package io.blockdb.system.manual;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.blockdb.cli.fixtures.CliHarness;
import io.blockdb.cli.fixtures.Example;
import io.blockdb.client.BlockDbClient;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.server.Server;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.system.fixtures.Launched;
import io.blockdb.testing.Ports;
import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Compiles and runs the Java {@linkplain Example examples} of each page, in this process. An example is a whole program,
 * or statements that use a {@code db} or a {@code client}. The examples of a page share both.
 */
@Timeout(120)
@Tag("gate")
final class JavaExamplesTest {
    private static final String EMBEDDING = "docs/develop/embedding.md";
    private static final Pattern PROGRAM = Pattern.compile("public class (\\w+)");
    private static final String STATEMENTS = """
            import io.blockdb.%s.*;
            import io.blockdb.access.*;
            import io.blockdb.base.Author;
            import io.blockdb.base.TableName;
            import io.blockdb.db.Activity;
            import io.blockdb.db.ActivityQuery;
            import io.blockdb.db.JsonObjects;
            import io.blockdb.records.*;
            import com.fasterxml.jackson.databind.ObjectMapper;
            import java.math.BigDecimal;
            import java.nio.file.*;
            import java.sql.Connection;
            import java.time.*;
            import java.util.Map;

            public class Statements {
                public static io.blockdb.db.BlockDb db;
                public static io.blockdb.client.BlockDbClient client;

                public static void main(String[] args) throws Exception {
                    %s
                    %s
                }
            }
            """;

    @TempDir
    private Path temp;

    static List<String> pages() throws IOException {
        return Example.pagesWith("java").stream()
                .filter(page -> !page.equals(EMBEDDING))
                .toList();
    }

    @ParameterizedTest
    @MethodSource("pages")
    void everyExampleRuns(String page) throws Exception {
        runPage(page, Map.of("server.port", "0"));
    }

    /** Adds the steps to the first program, as the reader does, and compares what it prints with the comments. */
    @Test
    @Tag("full")
    void theStepsOfEmbeddingMakeOneProgram() throws Exception {
        List<String> steps =
                Example.of(EMBEDDING, "java").stream().map(Example::text).toList();
        StringBuilder program = new StringBuilder(steps.get(0));
        int endOfTry = program.indexOf("        }\n");
        program.insert(endOfTry, String.join("", steps.subList(1, steps.size())));
        String classPath =
                compile("Shop", program.toString()) + File.pathSeparator + System.getProperty("java.class.path");
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();

        Launched.Outcome ran =
                Launched.run(new ProcessBuilder(java, "-cp", classPath, "Shop").directory(temp.toFile()));

        assertEquals(0, ran.exit(), ran.err());
        assertEquals(
                Pattern.compile("// prints (.*)")
                        .matcher(program)
                        .results()
                        .map(comment -> comment.group(1))
                        .toList(),
                ran.out().lines().toList());
        new CliHarness(temp.resolve("none"))
                .run(
                        "check",
                        temp.resolve("invoice.json").toString(),
                        "--key",
                        temp.resolve("shop.vkey").toString())
                .done();
    }

    @Test
    @Tag("full")
    void examplesOfTheClientRunWithShards() throws Exception {
        runPage("docs/develop/client.md", Map.of("server.port", "" + Ports.reserveForMember(), "cluster.shards", "2"));
    }

    private void runPage(String page, Map<String, String> ofServer) throws Exception {
        Map<String, String> settings = new HashMap<>(ofServer);
        settings.put("database.data_dir", temp.resolve("served").toString());
        try (BlockDb db = BlockDb.open(temp.resolve("embedded"), Options.defaults());
                Server server = Server.start(ServerConfig.of(settings));
                BlockDbClient client = BlockDbClient.builder("http://127.0.0.1:" + server.port())
                        .build()) {
            assertAll(Example.of(page, "java").stream()
                    .map(example ->
                            () -> assertDoesNotThrow(() -> run(example, db, client, server.port()), example.place())));
        }
    }

    private void run(Example example, BlockDb db, BlockDbClient client, int port) throws Exception {
        if (!example.text().contains("admin.addPrincipal")) {
            runWith(example, db, client, port);
            return;
        }
        // Only a server with authentication manages principals.
        CliHarness cli = new CliHarness(temp.resolve("guarded"));
        cli.run("auth", "add-principal", "root", "--role", "admin").done();
        String token = cli.run("auth", "token", "create", "root").done().strip();
        Map<String, String> settings =
                Map.of("database.data_dir", cli.directory().toString(), "server.port", "0", "auth.enabled", "true");
        try (Server server = Server.start(ServerConfig.of(settings));
                BlockDbClient root = BlockDbClient.builder("http://127.0.0.1:" + server.port())
                        .token(token)
                        .build()) {
            runWith(example, db, root, server.port());
        }
    }

    private void runWith(Example example, BlockDb db, BlockDbClient client, int port) throws Exception {
        Matcher program = PROGRAM.matcher(example.text());
        boolean whole = program.find();
        String name = whole ? program.group(1) : "Statements";
        String face = example.text().contains("client.") ? "client" : "db";
        String source = whole ? example.text() : STATEMENTS.formatted(face, example.given(), example.text());
        Path classes = compile(name, example.atPort(source, port).replace("Path.of(\"", "Path.of(\"" + temp + "/"));
        try (URLClassLoader loader = new URLClassLoader(
                new URL[] {classes.toUri().toURL()}, getClass().getClassLoader())) {
            Class<?> type = loader.loadClass(name);
            if (!whole) {
                type.getField("db").set(null, db);
                type.getField("client").set(null, client);
            }
            type.getMethod("main", String[].class).invoke(null, (Object) new String[0]);
        }
    }

    /** Returns the directory with the class. */
    private Path compile(String name, String source) throws IOException {
        Path directory = Files.createTempDirectory(temp, "example");
        Path file = Files.writeString(directory.resolve(name + ".java"), source);
        ByteArrayOutputStream said = new ByteArrayOutputStream();
        int exit = ToolProvider.getSystemJavaCompiler()
                .run(null, said, said, "-proc:none", "-encoding", "UTF-8", file.toString());
        assertEquals(0, exit, () -> said.toString(StandardCharsets.UTF_8));
        return directory;
    }
}
