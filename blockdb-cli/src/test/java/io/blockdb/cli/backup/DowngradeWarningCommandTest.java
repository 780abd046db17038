package io.blockdb.cli.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.cli.fixtures.CliHarness;
import io.blockdb.testing.Directories;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A command says when it ends the way back to an earlier release. */
@Tag("gate")
class DowngradeWarningCommandTest {
    private static final Path OF_0_1 = Path.of("../blockdb-storage/src/test/resources/golden/database-v1/data");

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void onlyAnOlderDatabaseWarnsAndOnlyOnce(boolean older, @TempDir Path temp) throws IOException {
        Path data = temp.resolve("data");
        if (older) {
            Directories.copy(OF_0_1, data);
        }
        CliHarness cli = new CliHarness(data);
        assertFalse(warns(cli.run("table", "create", "bills", "--proved")));
        assertEquals(older, warns(cli.run("table", "alter", "bills", "--require", "total > 0")));
        assertFalse(warns(cli.run("put", "a", "{\"total\":1}", "--table", "bills")));
    }

    @Test
    void packingAnOlderDatabaseWarnsOnce(@TempDir Path temp) throws IOException {
        Path data = temp.resolve("data");
        Directories.copy(OF_0_1, data);
        CliHarness cli = new CliHarness(data);
        assertTrue(warns(cli.run("pack")));
        assertFalse(warns(cli.run("pack")));
    }

    private static boolean warns(CliHarness.Result result) {
        assertEquals(0, result.exit(), result.err());
        return result.err().contains("and older releases can no longer open it");
    }
}
