package io.blockdb.cli.entries;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.Author;
import io.blockdb.base.TableName;
import io.blockdb.cli.backend.DatabaseProvider;
import io.blockdb.cli.backend.DatabaseStatistics;
import io.blockdb.cli.backend.OneShotDatabaseProvider;
import io.blockdb.cli.fixtures.CliHarness;
import io.blockdb.cli.options.CliSession;
import io.blockdb.cli.output.OutputFormat;
import io.blockdb.cli.output.Streams;
import io.blockdb.db.Options;
import io.blockdb.db.VerifyProgress;
import io.blockdb.db.VerifyReport;
import io.blockdb.db.VerifyScope;
import io.blockdb.db.WriteBatch;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class PrefixDeletionTest {
    private static final TableName TABLE = TableName.of("t");

    @TempDir
    private Path temp;

    private CliHarness cli;

    @BeforeEach
    void begin() {
        cli = new CliHarness(temp.resolve("data"));
        cli.run("table", "create", "t", "--policy", "versioned").done();
        cli.input(IntStream.range(0, 2500)
                        .mapToObj("{\"key\":\"k%04d\",\"value\":\"v\",\"table\":\"t\"}\n"::formatted)
                        .collect(Collectors.joining()))
                .run("batch", "-")
                .done();
        cli.run("put", "other", "v", "-t", "t").done();
    }

    @Test
    void asksForConfirmation() {
        String what = "2,500 keys of table 't' with the prefix 'k'";
        cli.run("delete", "--prefix", "k", "-t", "t")
                .failed(2, "Error: this would delete " + what + ": confirm it with --yes");
        CliHarness.Result refused =
                cli.terminals("012").set("TERM", "dumb").input("n\n").run("delete", "--prefix", "k", "-t", "t");
        assertEquals("Delete " + what + "? [y/N] Nothing was deleted\n", refused.err());
        assertEquals(1, refused.exit());
        assertEquals("2501\n", cli.run("scan", "-t", "t", "--count").done());
        CliHarness.Result done = cli.input("y\n").run("delete", "--prefix", "k", "-t", "t");
        assertEquals("Successfully deleted 2,500 keys\n", done.out());
        assertEquals("1\n", cli.run("scan", "-t", "t", "--count").done());
        assertEquals(
                "There was nothing to delete\n",
                cli.run("delete", "--prefix", "k", "-t", "t").done());
    }

    @Test
    void conflictingOptionsAreRefused() {
        cli.run("put", "k", "v").done();
        CliHarness.Result writeOnce = cli.run("delete", "--prefix", "k", "--yes");
        assertEquals(1, writeOnce.exit());
        assertTrue(writeOnce.err().contains("'default' is write-once"), writeOnce.err());
        assertEquals(2, cli.run("delete", "k", "--prefix", "k", "-t", "t").exit());
        assertEquals(2, cli.run("delete", "k", "--yes", "-t", "t").exit());
        assertEquals(2, cli.run("delete", "-t", "t").exit());
        assertEquals("2501\n", cli.run("scan", "-t", "t", "--count").done());
    }

    /** The keys are counted first and deleted later. Others may write in between. */
    @Test
    @Tag("gate")
    void concurrentWritesAreCounted() throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        Streams streams =
                new Streams(new ByteArrayInputStream(new byte[0]), out, new ByteArrayOutputStream(), "", Map.of());
        CliSession session = new CliSession(streams, InstantSource.system());
        DatabaseProvider source =
                new Meddled(new OneShotDatabaseProvider(cli.directory(), Options.defaults(), session.messages()));
        new PrefixDeletion(session, TABLE, bytes("k"), Author.NONE).run(source, true, OutputFormat.TABLE);
        session.out().flush();
        assertEquals("Successfully deleted 2,498 keys\n", out.toString(StandardCharsets.UTF_8));
        assertEquals(
                "k0000a\nother\n",
                cli.run("scan", "-t", "t", "--keys-only", "-o", "raw").done());
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    /** Lets another writer delete two keys and add one just before this program writes. */
    private record Meddled(DatabaseProvider source) implements DatabaseProvider {
        @Override
        public Path directory() {
            return Path.of("");
        }

        @Override
        public <T> T reading(Work<T> work) throws IOException {
            return source.reading(work);
        }

        @Override
        public <T> T writing(Work<T> work) throws IOException {
            return source.writing(work);
        }

        @Override
        public <T> T signing(Work<T> work) throws IOException {
            source.writing(db -> db.write(new WriteBatch()
                    .delete(TABLE, bytes("k0007"))
                    .delete(TABLE, bytes("k1999"))
                    .put(TABLE, bytes("k0000a"), bytes("new"))));
            return source.signing(work);
        }

        @Override
        public <T> T loading(Work<T> work) throws IOException {
            return source.loading(work);
        }

        @Override
        public DatabaseStatistics stats() throws IOException {
            return source.stats();
        }

        @Override
        public VerifyReport verify(VerifyScope scope, VerifyProgress progress) throws IOException {
            return source.verify(scope, progress);
        }
    }
}
