package io.blockdb.cli.definitions;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.cli.fixtures.CliHarness;
import io.blockdb.cli.fixtures.CliHarness.Result;
import io.blockdb.server.Server;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.testing.Ports;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/** A database with a past, and what the tests of its continuation share. */
final class OldDatabase {
    static final String PASSWORD = "correct horse battery";

    /** The principals of the old database that still exist. The new one needs them before the import. */
    static final List<String> PRINCIPALS = List.of(
            "billing",
            "audit",
            "Ada --subject 2482 --issuer https://login.example.org",
            "Finance --group finance --issuer https://login.example.org");

    private static final Pattern WORD = Pattern.compile("'[^']*'|\\S+");

    private OldDatabase() {}

    /** Runs a command line. Single quotes keep words together. */
    static Result run(CliHarness cli, String line) {
        return cli.run(WORD.matcher(line)
                .results()
                .map(MatchResult::group)
                .map(word -> word.replace("'", ""))
                .toArray(String[]::new));
    }

    /** Runs each line, which must succeed, and returns the output of the last. */
    static String ok(CliHarness cli, String lines) {
        String out = "";
        for (String line : lines.lines().toList()) {
            Result result = run(cli, line);
            assertEquals(0, result.exit(), line + ": " + result.err());
            out = result.out();
        }
        return out;
    }

    /** Adds the admin {@code root} to a directory, and returns its token. */
    static String admin(CliHarness directory) {
        return ok(directory, "auth add-principal root --role admin\nauth token create root")
                .strip();
    }

    static Server serve(CliHarness directory, int shards) throws IOException {
        return Server.start(ServerConfig.of(Map.of(
                "database.data_dir", directory.directory().toString(),
                "server.port", Integer.toString(Ports.reserveForMember()),
                "server.shutdown_timeout", "0s",
                "auth.enabled", "true",
                "cluster.shards", Integer.toString(shards))));
    }

    static CliHarness client(String url, String token) {
        return new CliHarness(Path.of("unused"))
                .unset("BLOCKDB_DATA_DIR")
                .set("BLOCKDB_URL", url)
                .set("BLOCKDB_TOKEN", token);
    }

    static CliHarness client(Server server, String token) {
        return client("http://127.0.0.1:" + server.port(), token);
    }

    static void addPrincipals(CliHarness cli) {
        PRINCIPALS.forEach(principal -> ok(cli, "auth add-principal " + principal));
    }

    /** Gives a database altered tables, released and standing holds, erased values, and principals that came and went. */
    static void live(CliHarness cli) {
        addPrincipals(cli);
        ok(cli, """
                table create invoices --erasable --keep 5y --proved
                table alter invoices --keep 10y --erase-after 11y --require 'amount >= 0'
                put i1 {"amount":1} -t invoices
                index create invoices by_amount --field amount:number
                index create invoices gone --field x
                index delete invoices gone
                table create people --policy versioned --erasable
                put ada/1 old -t people
                put ada/1 new -t people
                put bob/1 b -t people
                put eve/1 forgotten -t people
                put max/1 m -t people
                delete max/1 -t people
                put session s -t people --ttl 1d
                hold place closed --table people --prefix bob/ --reason first
                hold release closed
                hold place case-17 --table people --prefix 6164612f --key-encoding hex --reason 'court order'
                hold place binary --table people --prefix ff00 --key-encoding hex --reason bytes
                table create payments
                put p1 {"amount":-5} -t payments
                table alter payments --require 'amount >= 0'
                put p2 {"amount":5} -t payments
                table create visits --policy versioned
                put v1 permanent -t visits
                put v2 permanent -t visits
                table alter visits --erasable on --erase-after 90d
                put v3 erasable -t visits
                table create frozen --erasable
                put f1 erasable -t frozen
                table alter frozen --erasable off
                put f2 permanent -t frozen
                put l1 permanent -t late
                table create late --erasable
                put l2 erasable -t late
                put n1 plain -t notes
                put d1 plain
                table implicit off
                auth grant billing --role writer --table invoices
                auth grant billing --role reader --table invoices
                auth grant billing --role reader --table people
                auth revoke billing --role reader --table people
                auth grant audit --role auditor
                auth grant Ada --role reader --table people
                auth grant Finance --role reader --table payments
                auth add-principal former --role writer
                auth remove former
                """);
        assertEquals(0, erase(cli, "people", "eve/1").exit());
    }

    /** Tries to erase the newest value of a key. */
    static Result erase(CliHarness cli, String table, String key) {
        String sequence = field(ok(cli, "get " + key + " -t " + table + " -o json"), "sequence_number");
        return run(cli, "erase " + key + " -t " + table + " --reason asked --sequence " + sequence);
    }

    /** The first field with a name in a JSON text, without quotes. */
    static String field(String json, String name) {
        return Pattern.compile("\"" + name + "\":\"?([^\",}]*)")
                .matcher(json)
                .results()
                .findFirst()
                .orElseThrow(() -> new AssertionError("no " + name + " in " + json))
                .group(1);
    }

    /** The definitions and records of a database as the commands list them, without what differs between ledgers. */
    static List<String> state(CliHarness cli) {
        List<String> lines = new ArrayList<>();
        for (String list : List.of("table list", "hold list", "index list", "auth list")) {
            ok(cli, list + " -o jsonl")
                    .replaceAll(
                            "\"(id|sequence_number|timestamp|author|indexed|entries|keys|\\w*bytes|state|tokens)\":[^,}]*",
                            "")
                    .lines()
                    .sorted()
                    .forEach(lines::add);
        }
        lines.addAll(ok(cli, "export").lines().toList());
        return lines;
    }

    static void assertContains(String text, String part) {
        assertTrue(text.contains(part), text);
    }

    static void assertRefused(Result result, int exit, String why) {
        assertContains(result.err(), why);
        assertEquals(exit, result.exit(), result.err());
    }

    /** Erases what the old database lets an admin erase, and fails to erase all else. */
    static void assertProtectsAsTheOldOne(CliHarness cli) {
        assertRefused(erase(cli, "invoices", "i1"), 1, "10y");
        assertRefused(erase(cli, "people", "ada/1"), 1, "case-17");
        for (String permanent : List.of("visits v1", "visits v2", "frozen f2", "late l1", "notes n1")) {
            String[] record = permanent.split(" ", -1);
            assertRefused(erase(cli, record[0], record[1]), 1, "erasable");
        }
        for (String erasable : List.of("people bob/1", "visits v3", "frozen f1", "late l2")) {
            String[] record = erasable.split(" ", -1);
            Result erased = erase(cli, record[0], record[1]);
            assertEquals(0, erased.exit(), erasable + erased.err());
        }
        assertRefused(run(cli, "put p3 {\"amount\":-1} -t payments"), 1, "requires amount >= 0");
        assertRefused(run(cli, "put n2 plain -t notes"), 1, "implicit tables are off");
    }
}
