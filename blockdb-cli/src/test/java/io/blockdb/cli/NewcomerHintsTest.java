package io.blockdb.cli;

import static io.blockdb.cli.fixtures.CliHarness.assertSays;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.blockdb.cli.fixtures.CliHarness;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.LocalDate;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What users of other databases type, and what they are told before a default becomes permanent. */
@Tag("gate")
final class NewcomerHintsTest {
    private CliHarness cli;

    @BeforeEach
    void begin(@TempDir Path temp) {
        cli = new CliHarness(temp.resolve("data"));
    }

    @ParameterizedTest
    @CsvSource({"ls,table list", "member,cluster status", "snapshot,backup", "user,auth", "drop,delete --prefix"})
    void commandsOfOtherDatabasesGetAHint(String typed, String hint) {
        assertSays(2, "'" + hint + "'", cli.run(typed, "x"));
    }

    @Test
    void onlyAWordThatMayBeDataGetsTheAdviceAboutTwoDashes() {
        assertSays(2, "did you mean '--output json'?", cli.run("scan", "--json"));
        assertFalse(cli.run("scan", "--frobnicate").err().contains("put --"));
        assertSays(2, "put -- before", cli.run("put", "k", "-x"));
    }

    @Test
    void findTakesTheTableAsAnOption() {
        cli.run("put", "k", "{\"n\":1}", "-t", "numbers").done();

        assertEquals(
                cli.run("find", "numbers").out(),
                cli.run("find", "--table", "numbers").out());
        assertSays(2, "give one of them", cli.run("find", "numbers", "-t", "other"));
    }

    @Test
    void aDateInHistoryMeansTheEndOfThatDay() {
        cli.run("put", "k", "v").done();
        LocalDate written = LocalDate.parse(
                cli.run("history", "k", "-o", "table").done().replaceFirst("(?s).*(\\d{4}-\\d\\d-\\d\\d).*", "$1"));
        String day = written.toString();
        String dayBefore = written.minusDays(1).toString();

        assertEquals(
                1,
                cli.run("history", "k", "--from", dayBefore, "--to", day)
                        .out()
                        .lines()
                        .count());
        assertEquals("", cli.run("history", "k", "--to", dayBefore).out());
        assertEquals("", cli.run("history", "k", "--from", day).out());
        assertSays(0, "the period is empty", cli.run("history", "k", "--from", day, "--to", dayBefore));
        assertSays(0, "a date means the end of that day", cli.run("history", "k", "--from", day));
    }

    @Test
    void tableCreateNamesThePolicyThatItChose() {
        assertSays(0, "table 'a' is write-once, which is permanent", cli.run("table", "create", "a"));
        assertEquals("", cli.run("table", "create", "a").err());
        assertEquals(
                "", cli.run("table", "create", "b", "--policy", "write-once").err());
    }

    @Test
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "Windows has no POSIX modes")
    void doctorWarnsOfADirectoryThatAllUsersCanRead() throws IOException {
        cli.run("put", "k", "v").done();
        Files.setPosixFilePermissions(cli.directory().resolve("ledger"), PosixFilePermissions.fromString("rwxr-xr-x"));
        Files.setPosixFilePermissions(cli.directory(), PosixFilePermissions.fromString("rwx--x--x"));
        assertSays(0, "chmod o-rwx " + cli.directory(), cli.run("doctor"));

        Files.setPosixFilePermissions(cli.directory(), PosixFilePermissions.fromString("rwxr-x---"));
        assertFalse(cli.run("doctor").out().contains("chmod"));
    }
}
