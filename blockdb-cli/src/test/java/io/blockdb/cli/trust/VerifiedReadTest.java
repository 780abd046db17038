package io.blockdb.cli.trust;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.cli.fixtures.CliHarness;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code get --verified}: what it remembers, and which changes it detects. */
@Tag("gate")
final class VerifiedReadTest {
    @TempDir
    private Path temp;

    private CliHarness cli;

    @BeforeEach
    void begin() {
        cli = new CliHarness(temp.resolve("data")).set("XDG_STATE_HOME", temp.toString());
        cli.run("put", "a", "1").done();
        cli.run("checkpoint").done();
    }

    private void copy(Path from, Path to) throws IOException {
        try (Stream<Path> files = Files.walk(from)) {
            for (Path file : files.toList()) {
                Files.copy(file, to.resolve(from.relativize(file)));
            }
        }
    }

    private void replaceBy(Path other) throws IOException {
        try (Stream<Path> files = Files.walk(cli.directory())) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        }
        copy(other, cli.directory());
    }

    @Test
    void firstVerifiedReadIsReported() throws IOException {
        CliHarness.Result first = cli.run("get", "a", "--verified");
        assertEquals("1\n", first.out());
        String vkey = cli.run("key").done().strip();
        assertTrue(first.err().startsWith("Note: ledger "), first.err());
        assertTrue(first.err().lines().findFirst().orElseThrow().endsWith(vkey), first.err());
        assertEquals("1\n", cli.run("get", "a", "--verified").proved());
        cli.run("put", "b", "2").done();
        assertEquals("2\n", cli.run("get", "b", "--verified").proved());
        assertTrue(cli.run("get", "b", "--verified", "-o", "json").proved().contains("\"height\":2,"));
        assertEquals(
                cli.run("get", "b", "-o", "json").done(),
                cli.run("get", "b", "--verified", "-o", "json").proved());
        CliHarness.Result absent = cli.run("get", "nope", "--verified");
        assertEquals(1, absent.exit());
        assertTrue(absent.err().matches("(?s)Key not found\n.*the server's word.\n"), absent.err());
        try (Stream<Path> files = Files.list(temp.resolve("blockdb").resolve("ledgers"))) {
            List<String> names = files.map(file -> file.getFileName().toString().replaceAll("^[0-9a-f]{32}", "ID"))
                    .sorted()
                    .toList();
            assertEquals(List.of("ID.checkpoint", "ID.checkpoint.lock", "ID.keys", "ID.shown"), names);
        }
    }

    @Test
    void aTransactionThatIsProvedInPartSaysSoInItsJson() {
        cli.run("table", "create", "t", "--policy", "versioned").done();
        String writes = "put b 1 -t t\nput c 1 -t t\ndelete c -t t\n";
        CliHarness.Result script = cli.input(writes).run("tx", "run", "-", "--verified", "-o", "json");
        assertEquals(0, script.exit(), script.err());
        assertTrue(
                script.out().matches("(\\{.*}\n){3}\\{\"height\":\\d+,\"unproved\":\\[\"deletes\"]}\n"), script.out());

        // Only the commit says it, and no later command of the session.
        CliHarness.Result session = cli.input("\\output json\nbegin --verified\n" + writes + "commit\nget a\n")
                .run("interactive", "--bail");
        List<String> marked =
                session.out().lines().filter(line -> line.contains("unproved")).toList();
        assertEquals(0, session.exit(), session.err());
        assertTrue(marked.size() == 1 && marked.get(0).startsWith("{\"height\":"), session.out());
        assertFalse(script.err().contains("✓") || session.err().contains("✓"));
    }

    @Test
    void givenKeyIsNotTrustedOnFirstUse() {
        String vkey = cli.run("key").done().strip();
        assertEquals(
                "1\n", cli.run("get", "a", "--verified", "--verifier-key", vkey).proved());
        CliHarness other = new CliHarness(temp.resolve("other")).set("XDG_STATE_HOME", temp.toString());
        other.run("put", "a", "1").done();
        assertEquals(
                2,
                other.run("get", "a", "--verified", "--verifier-key", "no key").exit());
        assertEquals(2, other.run("get", "a", "--verifier-key", vkey).exit());
        CliHarness.Result foreign = other.run("get", "a", "--verified", "--verifier-key", vkey);
        assertEquals(3, foreign.exit());
        assertEquals("", foreign.out());
    }

    private Path keyFile(String vkey) {
        return temp.resolve("blockdb/ledgers/" + vkey.replaceFirst(".*?/([0-9a-f]{32})\\+.*", "$1") + ".keys");
    }

    @Test
    void onlySignersAreTrustedAtFirstAndNamedKeysReplaceThem() throws IOException {
        String old = cli.run("key").done().strip();
        String rotated = cli.run("key", "rotate").out().strip();
        cli.run("put", "b", "2").done();
        assertFalse(cli.run("get", "b", "--verified").err().contains(old));
        assertEquals(List.of(rotated), Files.readAllLines(keyFile(old)));
        assertEquals(3, cli.run("get", "b", "--verified", "--verifier-key", old).exit());
        assertEquals(List.of(rotated), Files.readAllLines(keyFile(old)));
        cli.run("get", "b", "--verified", "--verifier-key", old + "," + rotated).proved();
        cli.run("get", "b", "--verified", "--verifier-key", rotated).proved();
        assertEquals(List.of(rotated), Files.readAllLines(keyFile(old)));
    }

    @Test
    void theKeysOfAnEarlierReleaseAreShownOnce() throws IOException {
        String old = cli.run("key").done().strip();
        String rotated = cli.run("key", "rotate").out().strip();
        Files.createDirectories(keyFile(old).getParent());
        Files.write(keyFile(old), List.of(old, rotated));
        String shown = cli.run("get", "a", "--verified").err();
        assertTrue(shown.contains("gives you: " + old) && shown.contains("gives you: " + rotated), shown);
        cli.run("get", "a", "--verified").proved();
    }

    @Test
    void rewrittenHistoryIsDetected() throws IOException {
        Path before = temp.resolve("before");
        copy(cli.directory(), before);
        cli.run("put", "b", "true").done();
        cli.run("get", "b", "--verified");

        replaceBy(before);
        cli.run("put", "b", "forged").done();
        for (String key : List.of("b", "nope")) {
            CliHarness.Result forged = cli.run("get", key, "--verified");
            assertEquals(3, forged.exit(), forged.err());
            assertEquals("", forged.out());
            assertTrue(forged.err().startsWith("Error: the history of this ledger was changed: "), forged.err());
            assertTrue(forged.err().contains("signed both"), forged.err());
        }
        cli.run("put", "c", "more").done();
        CliHarness.Result longer = cli.run("get", "b", "--verified");
        assertEquals(3, longer.exit(), longer.err());
        assertTrue(longer.err().contains("do not continue them"), longer.err());
        assertTrue(longer.err().contains(".latest.conflict (now)"), longer.err());
        assertEquals("forged\n", cli.run("get", "b").done());
    }

    @Test
    void aWriteKeepsTheEvidenceOfAnotherHistory() throws IOException {
        Path before = temp.resolve("before");
        copy(cli.directory(), before);
        cli.run("put", "b", "true", "--verified");
        replaceBy(before);
        Path script = Files.writeString(temp.resolve("script"), "put c 3\n");
        for (CliHarness.Result write : List.of(
                cli.run("put", "b", "other", "--verified"), cli.run("tx", "run", script.toString(), "--verified"))) {
            assertEquals(3, write.exit(), write.err());
            assertTrue(write.err().contains("acknowledged, not verified"), write.err());
            assertTrue(write.err().contains(".conflict (now)"), write.err());
        }
    }

    @Test
    void olderStateIsDetected() throws IOException {
        Path before = temp.resolve("before");
        copy(cli.directory(), before);
        cli.run("put", "b", "2").done();
        cli.run("put", "c", "3").done();
        cli.run("get", "c", "--verified");
        replaceBy(before);
        CliHarness.Result older = cli.run("get", "a", "--verified");
        assertEquals(3, older.exit(), older.err());
        assertTrue(older.err().contains("an older backup was restored"), older.err());
    }
}
