package io.blockdb.cli.options;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.access.Grant;
import io.blockdb.access.Role;
import io.blockdb.cli.fixtures.CliHarness;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.server.Server;
import io.blockdb.server.config.ServerConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Every command that writes can name an end user, and every one that shows an author shows that user. */
@Tag("gate")
class EndUserCommandsTest {
    private static final String ANN = " -t t --on-behalf-of ann --reference T-17";

    @TempDir
    Path temp;

    private CliHarness cli;

    private CliHarness.Result run(String line) {
        return cli.run(line.split(" ", -1));
    }

    private String done(String line) {
        CliHarness.Result result = run(line);
        assertEquals(0, result.exit(), () -> line + ": " + result.err());
        return result.out();
    }

    private void assertShows(String expected, String line) {
        String shown = done(line);
        assertTrue(shown.contains(expected), shown);
    }

    private String file(String name, String text) throws IOException {
        return Files.writeString(temp.resolve(name), text).toString();
    }

    private List<String> authors(String command) {
        return Pattern.compile("\"author\":\"([^\"]*)\"")
                .matcher(done(command + " -o jsonl"))
                .results()
                .map(found -> found.group(1))
                .toList();
    }

    @Test
    void inADirectory() throws IOException {
        cli = new CliHarness(temp.resolve("db")).set("HOME", temp.toString());
        writeAndShow("", "an unnamed program", "an unnamed program");
        done("verify");
    }

    @Test
    void throughAServer() throws IOException {
        String id;
        String token;
        try (BlockDb db = BlockDb.open(temp.resolve("db"), Options.defaults())) {
            id = db.principals().add("shop", List.of(Grant.of(Role.ADMIN)), "").id();
            token = db.principals().createToken(id, "", 0, "").text().reveal();
        }
        try (Server server = Server.start(ServerConfig.of(Map.of(
                "database.data_dir", temp.resolve("db").toString(),
                "server.port", "0",
                "server.shutdown_timeout", "0s",
                "auth.enabled", "true")))) {
            cli = new CliHarness(temp.resolve("unused"))
                    .unset("BLOCKDB_DATA_DIR")
                    .set("HOME", temp.toString())
                    .set("BLOCKDB_URL", "http://127.0.0.1:" + server.port())
                    .set("BLOCKDB_TOKEN", token);
            writeAndShow(id, id, "shop (" + id + ")");
            assertShows("ann, through " + id, "watch -t t --from 0 --count 1 -o table");
            assertShows("by ann, through shop", "diff -t t --author shop/ann");
            assertShows("by ann, through " + id, "diff -t t --verified --author " + id);
            for (String name : List.of("shop", "shop/ann")) {
                assertTrue(run("diff -t t --proved --author " + name).err().contains("has the id " + id), name);
            }
            // To the client, this looks like the name of a principal that a proxy hides.
            CliHarness.Result named = run("diff -t t --proved -o jsonl --author jonas");
            assertEquals(0, named.exit(), named.err());
            assertEquals("{\"unproved\":[\"author\"]}\n", named.out());
            assertTrue(named.err().startsWith("The list may lack changes"), named.err());
            for (String certain : List.of("/jonas", id, "ann --prefix k")) {
                assertTrue(run("diff -t t --proved --author " + certain).err().contains("✓"), certain);
            }
        }
    }

    private void writeAndShow(String id, String unnamed, String named) throws IOException {
        done("table create t --policy versioned --erasable --proved");
        String lines = file("lines.jsonl", "{\"key\":\"k\",\"value\":\"v\"}\n");
        String script = file("script", "put k v -t t\n");
        String key = " --verified --verifier-key " + done("key").strip();
        done("put k v --receipt " + temp.resolve("receipt") + ANN);
        done("delete k" + ANN);
        done("put k v" + key + ANN);
        done("delete --prefix k --yes" + ANN);
        done("batch " + lines + ANN);
        done("import " + lines + ANN);
        done("import " + lines + ANN);
        done("tx run " + script + ANN.substring(5));
        done("tx run " + script + key + ANN.substring(5));
        String ann = id + "/ann#T-17";
        assertEquals(Collections.nCopies(8, ann), authors("history k -t t"));

        String inside = file("inside", "put k v" + ANN + "\n");
        for (String refused : List.of(
                "put k v -t t --reference T-17",
                "put k v -t t --on-behalf-of a/b",
                "import " + lines + " -t t --on-behalf-of a#b",
                "tx run " + inside,
                "erase --due --on-behalf-of ann")) {
            assertNotEquals(0, run(refused).exit(), refused);
        }
        assertEquals(8, authors("history k -t t").size());

        String sequence = done("put other v -t t --on-behalf-of bob -o json")
                .replaceAll("(?s).*\"sequence_number\":(\\d+).*", "$1");
        done("erase other --reason asked --sequence " + sequence + ANN);
        assertEquals(List.of(ann), authors("erase --list"));

        done("evidence k -t t --output " + temp.resolve("evidence.html"));
        String vkey = " --key " + done("key").strip();
        for (String command : List.of(
                "history k -t t -o table",
                "diff -t t",
                "check " + temp.resolve("evidence.html") + " -o table" + vkey)) {
            String shown = done(command);
            assertTrue(shown.contains("ann, through " + named + ", reference T-17"), shown);
        }
        assertTrue(done("check " + temp.resolve("receipt") + vkey).contains("ann, through " + unnamed));
        for (String mode : List.of("", " --verified", " --proved")) {
            String bobs = done("diff -t t --author bob" + mode);
            assertTrue(bobs.contains("by bob, through"), bobs);
            assertEquals("1 erased\n", done("diff -t t --count --author bob" + mode));
        }
    }
}
