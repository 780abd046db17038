package io.blockdb.system.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.cli.fixtures.CliHarness;
import io.blockdb.client.BlockDbClient;
import io.blockdb.client.Key;
import io.blockdb.client.MalformedAnswerException;
import io.blockdb.server.Server;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.testing.Nginx;
import io.blockdb.testing.Program;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The clients reach the right record behind an nginx that decodes paths, merges slashes and resolves dots. */
@Tag("gate")
class NginxClientsTest {
    private static final List<String> TEXTS = List.of("/a/b", "a//b", "c/../a/b", "a%2Fb", "..", "ab?", "ab>", "a/b");

    /** In base64 they are ////YS9i, YS9i////, /A== and ++//. Without its slashes, the first is the key a/b. */
    private static final List<String> BINARY = List.of("ffffff612f62", "612f62ffffff", "fc", "fbefff");

    /** All keys in hex. That text is also the value of each. */
    private static final List<String> KEYS = Stream.concat(
                    BINARY.stream(), TEXTS.stream().map(NginxClientsTest::hex))
            .toList();

    /** Below /db/old, the server does not see the parameter _key. So it acts as 0.3.0 does. */
    private static final String SITE = """
            upstream blockdb { server 127.0.0.1:%d; }
            server {
                listen 80;
                large_client_header_buffers 4 256k;
                if ($request_uri ~ "^/db/old/[^?]*[?](?<before>.*)_key=(?<after>.*)") { set $args "${before}_=$after"; }
                location /db/ { proxy_pass http://blockdb/; }
                location /db/old/ { proxy_pass http://blockdb/; }
            }
            """;

    private Server server;
    private Nginx nginx;
    private String url;
    private String verifierKeys;
    private CliHarness cli;

    private static String hex(String text) {
        return HexFormat.of().formatHex(text.getBytes(UTF_8));
    }

    private static Key key(String hex) {
        return new Key("t", HexFormat.of().parseHex(hex));
    }

    @BeforeEach
    void start(@TempDir Path temp) throws Exception {
        server = Server.start(ServerConfig.of(Map.of(
                "server.port", "0", "database.data_dir", temp.resolve("db").toString())));
        nginx = new Nginx(temp.resolve("nginx"), SITE.formatted(server.port()));
        url = "http://127.0.0.1:" + nginx.port() + "/db";
        cli = new CliHarness(temp.resolve("none")).unset("BLOCKDB_DATA_DIR").set("BLOCKDB_URL", url);
        cli.run("table", "create", "t", "--policy", "versioned", "--proved").done();
        try (BlockDbClient client = BlockDbClient.builder(url).build()) {
            KEYS.forEach(hex -> client.put(key(hex), hex));
            verifierKeys = String.join("\n", client.verifierKeys());
        }
        try (InputStream merged = URI.create(url + "/api/v1/get/%2Fa%2Fb?table=t&raw=true")
                .toURL()
                .openStream()) {
            assertEquals(hex("a/b"), new String(merged.readAllBytes(), UTF_8), "this proxy must change keys");
        }
    }

    @AfterEach
    void stop() throws IOException {
        if (nginx != null) {
            nginx.close();
        }
        server.close();
    }

    @Test
    void java() {
        try (BlockDbClient client =
                BlockDbClient.builder(url).verifierKeys(verifierKeys).build()) {
            for (String hex : KEYS) {
                Key key = key(hex);
                assertEquals(hex, client.get(key).orElseThrow().text());
                assertEquals(hex, client.history(key).iterator().next().text());
                assertTrue(client.receipt(key).isPresent(), hex);
                assertTrue(client.proved().get(key).isPresent(), hex);
            }
            for (String hex : KEYS) {
                assertTrue(client.get(key(hex)).isPresent(), "an earlier delete has hit " + hex);
                client.delete(key(hex));
                assertTrue(client.get(key(hex)).isEmpty(), hex);
            }
        }
    }

    @Test
    @Tag("full")
    void theLongestKeyOfOnlySlashesFits() {
        try (BlockDbClient client = BlockDbClient.builder(url).build()) {
            Key longest = key("ff".repeat(63_999));
            client.put(longest, "v");
            assertEquals("v", client.get(longest).orElseThrow().text());
        }
    }

    @Test
    void anOlderServerGivesAndDeletesNoOtherRecord() {
        try (BlockDbClient client =
                BlockDbClient.builder(url + "/old").retryFor(Duration.ZERO).build()) {
            Key key = key(BINARY.get(0));
            assertThrows(MalformedAnswerException.class, () -> client.get(key));
            assertThrows(
                    MalformedAnswerException.class,
                    () -> client.history(key).iterator().next());
            client.delete(key);
            assertTrue(client.get(Key.of("t", "a/b")).isPresent());
        }
    }

    @Test
    @Tag("full")
    void commandLine() {
        String refusal = cli.run("cluster", "remove", "../../t/key/a/b").err();
        assertTrue(refusal.contains("is a relative path"), refusal);
        for (String hex : KEYS) {
            assertEquals(
                    hex,
                    cli.run("get", hex, "--key-encoding", "hex", "--table", "t")
                            .done()
                            .strip());
            cli.run("delete", hex, "--key-encoding", "hex", "--table", "t").done();
        }
    }

    @ParameterizedTest
    @CsvSource({"____YS9i?, ffffff612f62", "--__?, fbefff", "YS9i?_key=--__&, 612f62"})
    @Tag("full")
    void aPathTakesBase64ForUrlsAndIgnoresTheCopyOfAnotherKey(String asked, String value) throws IOException {
        try (InputStream in = URI.create(url + "/api/v1/get/" + asked + "table=t&encoding=base64&raw=true")
                .toURL()
                .openStream()) {
            assertEquals(value, new String(in.readAllBytes(), UTF_8));
        }
    }

    @Test
    @Tag("full")
    void python() throws Exception {
        assertPrintsEachValue(Program.PYTHON_FOR_CLIENT.require(), "-c", """
                import sys, blockdb
                url, keys, *names = sys.argv[1:]
                for db in blockdb.Client(url), blockdb.Client(url, keys=keys), blockdb.Client(url, keys=keys, proved=True):
                    for key in map(bytes.fromhex, names):
                        print(db.get(key, table="t").text, *(entry.text for entry in db.history(key, table="t")))
                try:
                    print(list(blockdb.Client(url + "/old", retry_for=0).history(bytes.fromhex(names[0]), table="t")))
                except blockdb.Error as error:
                    assert "different key" in str(error), error
                """);
    }

    @Test
    @Tag("full")
    void javaScript() throws Exception {
        assertPrintsEachValue(Program.NODE.require(), "--input-type=module", "-e", """
                import { BlockDb } from "../clients/js/src/index.js";
                const [url, keys, ...names] = process.argv.slice(1);
                for (const db of [{}, { keys }, { keys, proved: true }].map((options) => new BlockDb(url, options))) {
                  for (const key of names.map((name) => Buffer.from(name, "hex"))) {
                    for await (const entry of db.history(key, { table: "t" })) {
                      console.log((await db.get(key, { table: "t" })).text(), entry.text());
                    }
                  }
                }
                try {
                  const old = new BlockDb(`${url}/old`, { retryFor: 0 });
                  for await (const other of old.history(Buffer.from(names[0], "hex"), { table: "t" })) console.log(other);
                } catch (error) {
                  if (!error.message.includes("another key")) throw error;
                }
                """);
    }

    /** Runs a program that prints get and history of each key: plain, verified and proved. /old must add nothing. */
    private void assertPrintsEachValue(String... command) throws Exception {
        ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
        builder.command().addAll(List.of(url, verifierKeys));
        builder.command().addAll(KEYS);
        builder.environment().putAll(Map.of("PYTHONPATH", "../clients/python/src", "PYTHONDONTWRITEBYTECODE", "1"));
        Process process = builder.start();

        assertEquals(
                Stream.of(KEYS, KEYS, KEYS)
                        .flatMap(List::stream)
                        .map(hex -> hex + " " + hex)
                        .toList(),
                process.inputReader(UTF_8).lines().toList());
        assertEquals(0, process.waitFor());
    }
}
