package io.blockdb.cli.check;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.cli.fixtures.CliHarness;
import io.blockdb.client.BlockDbClient;
import io.blockdb.client.Commit;
import io.blockdb.client.FileDigest;
import io.blockdb.client.Key;
import io.blockdb.client.RefusedException;
import io.blockdb.server.Server;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.testing.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code --digest-of} and {@link FileDigest}. The files a and renamed are equal, and other has the same size. */
@Tag("gate")
class DigestTest {
    private static final String ABC = "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad";

    @TempDir
    private Path temp;

    private CliHarness cli;

    @BeforeEach
    void writeFiles() throws IOException {
        cli = new CliHarness(temp.resolve("db")).set("HOME", temp.toString());
        Files.writeString(temp.resolve("a"), "abc");
        Files.writeString(temp.resolve("renamed"), "abc");
        Files.writeString(temp.resolve("other"), "abd");
    }

    /** In the line, @ stands for the folder. */
    private String says(int exit, String part, String line) {
        CliHarness.Result result = cli.run(List.of(line.split(" ", -1)).stream()
                .map(word -> word.replace("@", temp + "/"))
                .toArray(String[]::new));
        assertEquals(exit, result.exit(), line + ": " + result.err());
        assertTrue((result.out() + result.err()).contains(part), line + ": " + result.out() + result.err());
        return result.out();
    }

    private void recordAndCompare() throws IOException {
        says(0, "", "table create t --proved");
        says(0, "Recorded the digest of a under the key " + ABC, "put -t t --digest-of @a");
        says(0, "has already recorded", "put -t t --digest-of @renamed --receipt @receipt");
        says(0, "\"existing\":true", "put -t t --digest-of @renamed --verified -o json");
        says(0, "Recorded", "put -t t k --digest-of @a");
        says(1, "already exists", "put -t t k --digest-of @other");
        says(0, "", "put -t t text abc");
        for (String mode : List.of("", " --verified", " --proved")) {
            assertEquals(
                    "{\"sha256\":\"" + ABC + "\",\"size\":3,\"name\":\"a\"}\n",
                    says(0, "the entry records renamed", "get -t t --digest-of @renamed" + mode));
            assertEquals("", says(1, "does not record other", "get -t t k -o json --digest-of @other" + mode));
            says(1, "does not record a", "get -t t text --digest-of @a" + mode);
            says(1, "", "get -t t --digest-of @other" + mode);
        }
        Files.writeString(temp.resolve("key"), says(0, "", "key -o raw"));
        says(0, "the entry records a", "check @receipt --key @key --digest-of @a");
        says(1, "\"valid\":false", "check @receipt --key @key --digest-of @other -o json");
    }

    @Test
    void inADirectory() throws IOException {
        recordAndCompare();
    }

    @Test
    void whatCannotBeComparedNeverPasses() throws IOException {
        says(0, "", "table create t --policy versioned --erasable");
        says(0, "", "put -t t k --digest-of @a --receipt @whole");
        Files.writeString(temp.resolve("key"), says(0, "", "key -o raw"));
        Files.writeString(temp.resolve("checkpoint"), says(0, "", "checkpoint"));
        says(2, "does not apply", "check @checkpoint --key @key --digest-of @a");
        says(3, "missing", "check @whole --key @key --digest-of @missing");
        String sequence = says(0, "", "get -t t k -o json").replaceAll("(?s).*\"sequence_number\":(\\d+).*", "$1");
        says(0, "", "erase -t t k --sequence " + sequence + " --reason asked");
        says(1, "erased", "get -t t k --digest-of @a");
        says(1, "erased", "get -t t k --digest-of @a --verified");
        Files.writeString(temp.resolve("erased"), says(0, "", "receipt -t t k"));
        says(3, "cannot be compared", "check @erased --key @key --digest-of @a");
        for (String wrong : List.of("k v", "k --file @a", "k --base64", "--key-encoding hex")) {
            says(2, "--digest-of", "put -t t --digest-of @a " + wrong);
        }
    }

    private void onAServer(Map<String, String> more) throws IOException {
        Map<String, String> settings = new HashMap<>(more);
        settings.putAll(
                Map.of("database.data_dir", temp.resolve("served").toString(), "server.shutdown_timeout", "0s"));
        try (Server server = Server.start(ServerConfig.of(settings));
                BlockDbClient client = BlockDbClient.builder("http://127.0.0.1:" + server.port())
                        .build()) {
            cli.unset("BLOCKDB_DATA_DIR").set("BLOCKDB_URL", "http://127.0.0.1:" + server.port());
            recordAndCompare();

            FileDigest other = FileDigest.of(temp.resolve("other"));
            assertTrue(other.check(client, "t").isEmpty());
            Commit first = other.record(client, "t");
            Commit again = new FileDigest(other.sha256(), 3, "\"é\n").record(client, "t");
            assertEquals(List.of(first.sequence(), true), List.of(again.sequence(), again.existing()));
            assertEquals(
                    first.sequence(), other.check(client, "t").orElseThrow().sequence());
            assertTrue(other.check(client, Key.of("t", "k")).isEmpty());
            assertTrue(assertThrows(RefusedException.class, () -> other.record(client, Key.of("t", "k")))
                    .isDuplicateKey());
        }
    }

    @Test
    void onAServer() throws IOException {
        onAServer(Map.of("server.port", "0"));
    }

    @Test
    @Tag("full")
    void withShards() throws IOException {
        onAServer(Map.of("server.port", Integer.toString(Ports.reserveForMember()), "cluster.shards", "3"));
    }

    @Test
    void onlyOneDigestAndOneSizeMatch() {
        FileDigest digest = new FileDigest(ABC, 3, "\"é\n");
        assertTrue(digest.matches(digest.json().getBytes(UTF_8)));
        assertTrue(digest.matches(json("{'by':{'size':4}, 'size': 3, 'sha256':'#'}")));
        for (String value : List.of(
                "{'sha256':'#'}",
                "{'size':3}",
                "{'sha256':'#','size':4}",
                "{'sha256':'#','size':'3'}",
                "{'sha256':'#','size':3.0}",
                "{'sha256':'0','sha256':'#','size':3}",
                "{'sha256':'#','size':3}{}",
                "[{'sha256':'#','size':3}]",
                "#",
                "")) {
            assertFalse(digest.matches(json(value)), value);
        }
        assertThrows(IllegalArgumentException.class, () -> digest.matches(null));
    }

    private static byte[] json(String text) {
        return text.replace('\'', '"').replace("#", ABC).getBytes(UTF_8);
    }
}
