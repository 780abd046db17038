package io.blockdb.system.upgrade;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.cli.fixtures.CliHarness;
import io.blockdb.client.wire.JsonTree;
import io.blockdb.system.fixtures.Launched;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.TempDir;

/** What the upgrade tests share: the command lines of this build and of the previous release, and sample data. */
abstract class TwoReleases {
    static final Path CURRENT = Path.of(Launched.CLI).getParent().getParent();
    static final String ERASED = "the-erased-address";

    /** Enough small values for the index to train a dictionary. */
    static final int EVENTS = 10_000;

    static final String PAST = """
            table create people --policy versioned --erasable --erase-after 90d
            table alter people --erase-after 10y --proved
            table create invoices --require "total > 0"
            index create people by_city --field city
            index create invoices by_number --field number --unique
            put ada '{"city":"Basel"}' --table people --on-behalf-of ann
            put ada '{"city":"Bern"}' --table people
            put bob '{"city":"%s"}' --table people
            put eve '{"city":"Chur"}' --table people
            delete eve --table people
            put i1 '{"number":1,"total":120}' --table invoices
            hold place case-17 --table people --prefix ada --reason "court order"
            """.formatted(ERASED);

    static Path previous;

    @TempDir
    Path temp;

    @BeforeAll
    static void findThePreviousRelease() throws IOException {
        previous = Path.of(System.getProperty("blockdb.previous", ""));
        assertTrue(
                previous.isAbsolute()
                        && Files.isExecutable(previous.resolve("bin/blockdb-server"))
                        && !Files.isSameFile(previous, CURRENT),
                "Unpack or build the previous release, and give the absolute path of the folder with its bin/ as"
                        + " -Dblockdb.previous=DISTRIBUTION. .ci/release does both. The property is now '" + previous
                        + "'");
    }

    /** Runs a script in the test's folder, with the command line of a release as {@code cli}. Each command must succeed. */
    String run(Path release, String script) throws Exception {
        ProcessBuilder builder = Launched.prepare("/bin/sh", "-exc", "cli() { \"$CLI\" \"$@\"; }\n" + script)
                .directory(temp.toFile());
        builder.environment().put("CLI", release.resolve("bin/blockdb-cli").toString());
        builder.environment().put("HOME", temp.toString());
        Launched.Outcome outcome = Launched.run(builder);
        assertEquals(0, outcome.exit(), outcome::toString);
        return outcome.out();
    }

    /** Runs commands in one process. */
    String session(Path release, String where, String commands) throws Exception {
        return run(release, "cli " + where + " interactive --bail <<'END'\n" + commands + "\nEND");
    }

    /** Runs a command of this build in this process. A word that begins with {@code ./} is in the test's folder. */
    CliHarness.Result here(int exit, String command) {
        CliHarness.Result result = new CliHarness(temp.resolve("data"))
                .set("HOME", temp.toString())
                .run(Stream.of(command.split(" "))
                        .map(word -> word.startsWith("./") ? temp.resolve(word).toString() : word)
                        .toArray(String[]::new));
        assertEquals(exit, result.exit(), () -> command + ": " + result.out() + result.err());
        return result;
    }

    static String eventKey(int number) {
        return UUID.nameUUIDFromBytes(Integer.toString(number).getBytes(UTF_8)).toString();
    }

    static String event(int number) {
        return "{\"action\":\"invoice.updated\",\"invoice\":" + number * 7919 + ",\"status\":\"approved\",\"amount\":"
                + number + "}";
    }

    static int manifestVersion(Path directory) throws IOException {
        return ByteBuffer.wrap(Files.readAllBytes(directory.resolve("index/MANIFEST")))
                .getInt(8);
    }

    /** The command that erases the newest value of a person. */
    String erasure(String where, String key) throws IOException {
        Object sequence = JsonTree.parse(here(0, where + " get " + key + " --table people --output json")
                        .outBytes())
                .get("sequence_number");
        return where + " erase " + key + " --table people --reason request-17 --sequence " + sequence;
    }
}
