package io.blockdb.cli;

import static io.blockdb.cli.fixtures.CliHarness.assertSays;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.cli.fixtures.CliHarness;
import io.blockdb.cli.fixtures.Site;
import io.blockdb.cli.options.CliSession;
import io.blockdb.cli.output.Streams;
import io.blockdb.db.Options;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** In interactive mode, a command asks where it can, and otherwise says why it cannot run. */
@Tag("gate")
final class SessionRefusalsTest {
    @TempDir
    Path temp;

    @Test
    void aSessionAtATerminalAsksBeforeErasing() throws IOException {
        new CliHarness(temp).run("table", "create", "people", "--erasable").done();
        ByteArrayOutputStream shown = new ByteArrayOutputStream();
        CliSession session = new CliSession(
                new Streams(InputStream.nullInputStream(), shown, shown, "012", Map.of()), InstantSource.system());
        String[] alter = {"table", "alter", "people", "--erase-after", "90d"};
        try (var database = SharedDatabaseProvider.open(temp, Options.defaults(), session.messages(), false)) {
            session.share(database);

            session.prompter((prompt, deadline) -> "n");
            assertEquals(1, new Cli(session).run(alter));
            session.prompter((prompt, deadline) -> null);
            assertEquals(2, new Cli(session).run(alter));
            assertTrue(shown.toString(UTF_8).endsWith("confirm it with --yes\n"), shown::toString);
            session.prompter((prompt, deadline) -> "y");
            assertEquals(0, new Cli(session).run(alter));
            assertTrue(shown.toString(UTF_8).endsWith("Successfully altered table people\n"), shown::toString);
        }
    }

    @Test
    void aCommandForServersNamesTheOpenTransaction() throws Exception {
        try (Site site = new Site(temp, 1)) {
            site.start(List.of("a"), Map.of());
            assertSays(
                    2,
                    "cluster status does not work while a transaction is open: commit or rollback first",
                    new CliHarness(temp)
                            .input("begin\ncluster status\n")
                            .run("--url", site.url("a"), "interactive", "--bail"));
        }
    }
}
