package io.blockdb.cli.options;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TimeText;
import io.blockdb.cli.fixtures.CliHarness;
import java.nio.file.Path;
import java.time.LocalDate;
import java.time.ZoneOffset;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code --at TIME}, and {@code history --from … --to …}. */
final class AtTimeTest {
    @TempDir
    private Path temp;

    private CliHarness cli;
    private long first;
    private long second;

    @BeforeEach
    void writeTwice() {
        cli = new CliHarness(temp.resolve("data"));
        cli.run("table", "create", "t", "--policy", "versioned").done();
        first = written("v1");
        second = written("v2");
    }

    /** Writes a value. Returns the time of its block. */
    private long written(String value) {
        cli.run("put", "k", value, "-t", "t").done();
        String json = cli.run("get", "k", "-t", "t", "-o", "json").done();
        return Long.parseLong(json.replaceAll("(?s).*\"timestamp\":([0-9]+).*", "$1"));
    }

    @Test
    void readsAnEarlierState() {
        String then = TimeText.of(second - 1);
        assertEquals("v1\n", cli.run("get", "k", "-t", "t", "--at", then).done());
        assertEquals(
                "v2\n",
                cli.run("get", "k", "-t", "t", "--at", TimeText.of(second)).done());
        assertEquals(
                "k\tv1\n", cli.run("scan", "-t", "t", "--at", then, "-o", "raw").done());
        assertEquals("1\n", cli.run("scan", "-t", "t", "--at", then, "--count").done());
        assertTrue(cli.run("export", "-t", "t", "--at", then).done().contains("\"v1\""));
        assertTrue(cli.run("receipt", "k", "-t", "t", "--at", then).done().contains("\"value\":\"djE=\""));
    }

    @Test
    void aDateIsItsEndAndTodayIsThePresent() {
        assertTrue(
                cli.run("get", "k", "--at", "1999-12-31").err().contains("no database at 1999-12-31T23:59:59.999999Z"));
        // If midnight passes meanwhile, the end of that day has the same state.
        String today = LocalDate.now(ZoneOffset.UTC).toString();
        assertEquals(
                cli.run("scan", "-t", "t").done(),
                cli.run("scan", "-t", "t", "--at", today).done());
    }

    @Test
    void refusesTimesWithoutAState() {
        cli.run("get", "k", "--at", "2026-02-30")
                .failed(
                        2,
                        "Error: invalid value for option '--at': '2026-02-30' is not a time: write it like"
                                + " 2026-06-30 or 2026-06-30T23:59:59Z; see 'blockdb-cli get --help'");
        cli.run("get", "k", "--at", "noon")
                .failed(
                        2,
                        "Error: invalid value for option '--at': 'noon' is neither the height of a block nor a time"
                                + " such as 2026-06-30T23:59:59Z; see 'blockdb-cli get --help'");
        String early = cli.run("get", "k", "--at", "1999-12-31T23:59:59Z").err();
        assertTrue(
                early.startsWith(
                        "Error: --at: there was no database at 1999-12-31T23:59:59Z: its first block was written at 20"),
                early);
        String late = cli.run("get", "k", "--at", "2999-12-31T23:59:59Z").err();
        assertTrue(late.startsWith("Error: --at: 2999-12-31T23:59:59Z has not come yet: it is 20"), late);
    }

    private String values(String... range) {
        String[] command = {"history", "k", "-t", "t", "-o", "raw", range[0], range[1], range[2], range[3]};
        return cli.run(command).done().replaceAll(".*\t", "").replace('\n', ' ').strip();
    }

    @Test
    @Tag("gate")
    void historyOfATime() {
        String begin = TimeText.of(first);
        String end = TimeText.of(second);
        assertEquals("v1", values("--from", begin, "--to", end));
        assertEquals("v2 v1", values("--from", begin, "--to", TimeText.of(second + 1)));
        assertEquals("v2", values("--from", end, "--to", "2999-01-01T00:00:00Z"));
        assertEquals("", values("--from", "1999-01-01T00:00:00Z", "--to", begin));
    }
}
