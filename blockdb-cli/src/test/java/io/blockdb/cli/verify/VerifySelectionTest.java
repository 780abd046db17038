package io.blockdb.cli.verify;

import static io.blockdb.cli.fixtures.CliHarness.assertSays;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.blockdb.cli.fixtures.CliHarness;
import io.blockdb.cli.fixtures.CliHarness.Result;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code verify} gives no check mark to a table or key that does not exist. */
@Tag("gate")
final class VerifySelectionTest {
    private CliHarness cli;

    @BeforeEach
    void createTables(@TempDir Path temp) {
        cli = new CliHarness(temp.resolve("data"));
        cli.run("table", "create", "payments", "--policy", "versioned").done();
        cli.run("put", "p1", "100", "-t", "payments").done();
        cli.run("delete", "p1", "-t", "payments").done();
        cli.run("table", "create", "empty").done();
    }

    @Test
    void aPublicKeyIsNoRecord() {
        Result result = cli.run("verify", "--key", "public.vkey");

        assertSays(
                2,
                "has no record with the key 'public.vkey'. In 'verify', --key selects a record; pass a public key with --verifier-key",
                result);
        assertFalse(result.out().contains("✓"));
        assertSays(2, "nothing was verified", cli.run("verify", "--key", "public.vkey", "--from", "1"));
    }

    @Test
    void aMisspeltTableGetsASuggestion() {
        assertSays(2, "there is no table 'payment' (did you mean 'payments'?)", cli.run("verify", "-t", "payment"));
    }

    @Test
    void whatExistsPassesEvenWithoutEntriesInTheVerifiedBlocks() {
        assertSays(0, "✓", cli.run("verify", "-t", "empty"));
        assertSays(0, "✓", cli.run("verify", "-t", "default"));
        assertSays(0, "2 entries", cli.run("verify", "-t", "payments", "--key", "p1"));
        String newest = cli.run("history", "empty", "-t", "_tables", "-o", "jsonl")
                .done()
                .replaceFirst("(?s).*\"height\":(\\d+).*", "$1");
        assertSays(0, "0 entries", cli.run("verify", "-t", "payments", "--key", "p1", "--from", newest));
    }
}
