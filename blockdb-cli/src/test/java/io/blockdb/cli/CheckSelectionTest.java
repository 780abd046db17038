package io.blockdb.cli;

import static io.blockdb.cli.fixtures.CliHarness.assertSays;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.blockdb.cli.fixtures.CliHarness;
import io.blockdb.cli.fixtures.CliHarness.Result;
import io.blockdb.cli.fixtures.Site;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A check whose selection does not exist gets no check mark, but a proof of absence does. */
@Tag("gate")
final class CheckSelectionTest {
    @TempDir
    Path temp;

    private CliHarness cli;

    @BeforeEach
    void useATemporaryHome() {
        cli = new CliHarness(temp.resolve("data")).set("HOME", temp.toString());
    }

    private Result run(String line) {
        return cli.run(line.split(" ", -1));
    }

    private void fill() {
        run("table create payments --proved").done();
        run("table create empty").done();
        run("put p1 100 -t payments").done();
    }

    private static void assertNoCheckMark(int exit, String text, Result result) {
        assertSays(exit, text, result);
        assertFalse((result.out() + result.err()).contains("✓"), result::err);
    }

    /** Zero shards stands for a data directory. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void readsOfAMisspeltTableOrAnInvertedRange(int shards) throws Exception {
        try (Site site = new Site(temp.resolve("site"), shards)) {
            if (shards > 0) {
                site.start(List.of("a"), Map.of());
                cli.unset("BLOCKDB_DATA_DIR").set("BLOCKDB_URL", site.url("a"));
            }
            fill();
            String missing = "there is no table 'payment' (did you mean 'payments'?)";
            for (String read : List.of("get p1", "history p1", "scan", "scan --count")) {
                assertNoCheckMark(2, "nothing was verified: " + missing, run(read + " -t payment --verified"));
                assertNoCheckMark(3, missing, run(read + " -t payment --proved"));
            }
            assertNoCheckMark(3, missing, run("diff -t payment --proved"));
            assertNoCheckMark(3, "table 'empty' is not proved", run("scan -t empty --proved"));
            assertNoCheckMark(2, "there is no table '_hold'", run("verify -t _hold"));
            assertNoCheckMark(2, "--from is after --to", run("scan -t payments --from q --to a --proved"));

            assertSays(0, "✓", run("verify -t _holds"));
            assertSays(0, "✓", run("scan -t empty --verified"));
            assertSays(0, "✓", run("scan --verified"));
            assertSays(0, "✓", run("scan -t payments --from q --to r --proved"));
            assertSays(1, "✓", run("get p2 -t payments --verified"));
        }
    }

    @Test
    void anEmptyListOfKeysOrClaims() throws IOException {
        fill();
        String note = Files.writeString(temp.resolve("note"), run("checkpoint").done())
                .toString();
        String key = Files.writeString(temp.resolve("key"), run("key").done()).toString();

        String empty = " is an empty list, so nothing was checked";
        assertNoCheckMark(2, empty, cli.run("verify", "--checkpoint", note, "--verifier-key", " "));
        assertNoCheckMark(2, empty, run("get p1 -t payments --verified --verifier-key ,"));
        assertNoCheckMark(2, empty, cli.run("check", note, "--key", key, "--require", ","));
        assertNoCheckMark(2, "Pass a public key with --verifier-key", cli.run("verify", "--checkpoint", key));
        assertSays(0, "✓", cli.run("verify", "--checkpoint", note, "--verifier-key", key + ","));
    }

    @Test
    void aDirectoryIsNotComparedWithItself() {
        fill();
        assertSays(
                2,
                "nothing was compared",
                cli.run("cluster", "compare", cli.directory().resolve(".").toString()));
    }
}
