package io.blockdb.cli.trust;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.cli.fixtures.CliHarness;
import io.blockdb.cli.fixtures.CliHarness.Result;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.server.Server;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.testing.Ports;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code --proved} and {@code check-state}, on a directory, on a server and with shards. */
@Tag("gate")
class ProvedCommandsTest {
    @TempDir
    private Path temp;

    private CliHarness cli;
    private String keys;
    private Path proof;

    private Result run(String words) {
        List<String> all = new ArrayList<>(List.of((words + " -t pay").split(" ", -1)));
        all.replaceAll(word -> word.equals("FILE") ? proof.toString() : word.equals("VKEY") ? keys : word);
        return cli.run(all.toArray(String[]::new));
    }

    private Result says(int exit, String text, String words) {
        Result result = run(words);
        assertEquals(exit, result.exit(), result.out() + result.err());
        assertTrue((result.out() + result.err()).contains(text), result.out() + result.err());
        return result;
    }

    private void fill(CliHarness harness, int count) {
        cli = harness.set("HOME", temp.toString());
        proof = temp.resolve("proof.jsonl");
        cli.run("table", "create", "pay", "--policy", "versioned", "--erasable").done();
        String lines = IntStream.range(0, count)
                .mapToObj(i -> "{\"table\":\"pay\",\"key\":\"03/" + i + "\",\"value\":\"v\"}\n")
                .collect(Collectors.joining());
        assertEquals(
                ExitCode.DONE,
                cli.input(lines).run("import", "--format", "jsonl", "-").exit());
        run("put 04/1 old").done();
        run("put 04/1 new").done();
        run("delete 03/0").done();
        says(ExitCode.COULD_NOT, "table alter pay --proved", "get 04/1 --proved");
        cli.run("table", "alter", "pay", "--proved").done();
        keys = cli.run("key").done();
    }

    private void answers(int count) {
        assertTrue(cli.run("table", "list", "-o", "jsonl").done().contains("\"proved\":true"));
        assertEquals(
                "new\n",
                says(ExitCode.DONE, "newest entry of 04/1", "get 04/1 --proof FILE")
                        .out());
        says(ExitCode.DONE, "new", "check-state FILE --key VKEY --get 04/1");
        says(ExitCode.NO, "not valid", "check-state FILE --key VKEY --history 04/1");
        says(ExitCode.NO, "too old", "check-state FILE --key VKEY --get 04/1 --at-least 9999");
        says(ExitCode.NO, "it was deleted in block", "get 03/0 --proved");
        says(ExitCode.NO, "it was never written", "get 05/1 --proof FILE");
        says(ExitCode.DONE, "There is no key 05/1 in table pay", "check-state FILE --key VKEY --get 05/1");
        String history = says(ExitCode.DONE, "all 2 entries of 04/1", "history 04/1 --proved")
                .out();
        String height = history.lines().toList().get(1).replaceFirst(".*\"height\":(\\d+).*", "$1");
        assertEquals(
                "old\n",
                says(ExitCode.DONE, "block " + height, "get 04/1 --proof FILE --at " + height)
                        .out());
        says(ExitCode.DONE, "old", "check-state FILE --key VKEY --get 04/1 --at " + height);
        assertEquals("old\n", run("get 04/1 --verified --at " + height).proved());
        says(ExitCode.USAGE, "no block 9999", "get 04/1 --verified --at 9999");
        says(ExitCode.USAGE, "", "get 04/1 --proved --at 2999-01-01");
        says(ExitCode.DONE, "2 rows", "history 04/1 --verified");
        says(ExitCode.NO, "not valid", "check-state FILE --key VKEY --get 04/1");
        String all = String.format(Locale.ROOT, "These are all %,d keys that begin with 03/", count - 1);
        assertEquals(
                count - 1,
                says(ExitCode.DONE, all, "scan --prefix 03/ --proof FILE")
                        .out()
                        .lines()
                        .count());
        says(ExitCode.DONE, all, "check-state FILE --key VKEY --prefix 03/");

        run("put 09/1 a --verified").proved();
        cli.input("{\"key\":\"09/2\",\"value\":\"b\"}\n{\"key\":\"09/3\",\"value\":\"c\"}\n");
        run("batch - --verified").proved();
        cli.input("delete 09/1 -t pay\nput 09/4 d -t pay\ndelete 09/2 -t pay\n");
        cli.run("tx", "run", "-", "--verified").proved();
        assertEquals("2\n", run("scan --prefix 09/ --verified --count").proved());
        run("delete 09/3 --verified").proved();
        run("delete 09/4 --verified").proved();
    }

    private void refusesWithoutTheLastLine(String reason) throws IOException {
        List<String> pages = Files.readAllLines(proof);
        Files.write(proof, pages.subList(0, pages.size() - 1));
        assertEquals(
                "",
                says(ExitCode.NO, reason, "check-state FILE --key VKEY --prefix 03/")
                        .out());
    }

    @Test
    void onADirectory() throws IOException {
        fill(new CliHarness(temp.resolve("db")), 1100);
        answers(1100);
        String saved = Files.readString(proof);
        refusesWithoutTheLastLine("last pages");
        Files.writeString(proof, "\uFEFF" + saved.replaceAll("(.{72})", "$1\r\n"), StandardCharsets.UTF_16LE);
        says(ExitCode.DONE, "all 1,099 keys", "check-state FILE --key VKEY --prefix 03/");
        Files.writeString(proof, saved.substring(0, 500));
        says(ExitCode.COULD_NOT, "neither proved nor disproved", "check-state FILE --key VKEY --prefix 03/");
        says(ExitCode.USAGE, "--limit", "scan --proved --limit 1");
        says(ExitCode.USAGE, "200 bytes", "scan --proved --prefix " + "p".repeat(201));
        says(ExitCode.USAGE, "one question", "check-state FILE --key VKEY --get a --prefix b");
        String sequence = run("get 03/1 -o json").done().strip().replaceFirst(".*\"sequence_number\":(\\d+).*", "$1");
        assertEquals(
                ExitCode.DONE,
                run("erase 03/1 --reason asked --sequence " + sequence).exit());
        says(ExitCode.NO, "Its value was erased", "get 03/1 --proved");

        try (Stream<Path> files = Files.walk(cli.directory())) {
            Files.writeString(
                    files.filter(file -> file.endsWith("RUNS")).findAny().orElseThrow(), "damaged");
        }
        assertEquals(ExitCode.NO, cli.run("verify").exit());
        assertEquals(ExitCode.DONE, cli.run("verify", "--repair").exit());
        assertEquals("1100\n", run("scan --proved --count").out());
        cli.run("table", "alter", "pay", "--proved", "off").done();
        assertFalse(cli.run("table", "list", "-o", "jsonl").done().contains("proved"));
    }

    private Server serve(Map<String, String> more) throws IOException {
        Map<String, String> settings = new HashMap<>(Map.of(
                "server.port",
                "0",
                "server.shutdown_timeout",
                "0s",
                "database.data_dir",
                temp.resolve("db").toString()));
        settings.putAll(more);
        return Server.start(ServerConfig.of(settings));
    }

    private CliHarness remote(Server server) {
        return new CliHarness(temp).unset("BLOCKDB_DATA_DIR").set("BLOCKDB_URL", "http://127.0.0.1:" + server.port());
    }

    @Test
    void onAServer() throws IOException {
        try (Server server = serve(Map.of())) {
            fill(remote(server), 20);
            answers(20);
        }
    }

    @Test
    @Tag("full")
    void withShards() throws IOException {
        try (Server server = serve(Map.of(
                "cluster.shards",
                "2",
                "cluster.node_id",
                "a",
                "server.port",
                Integer.toString(Ports.reserveForMember())))) {
            fill(remote(server), 20);
            answers(20);
            refusesWithoutTheLastLine("1 of 2 shards");
            assertEquals(ExitCode.DONE, cli.run("verify").exit());
        }
    }
}
