package io.blockdb.testing;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.opentest4j.TestAbortedException;

class ProgramTest {
    @TempDir
    private Path bin;

    private Path install(int exit) throws IOException {
        return install("promtool", "exit " + exit);
    }

    private Path install(String name, String command) throws IOException {
        Path program = Files.writeString(bin.resolve(name), "#!/bin/sh\n" + command + "\n");
        return Files.setPosixFilePermissions(program, PosixFilePermissions.fromString("rwx------"));
    }

    private String require(boolean required) throws IOException, InterruptedException {
        return Program.PROMTOOL.require(bin.toString(), required);
    }

    @Test
    void findsAProgram() throws Exception {
        assertEquals(install(0).toString(), require(true));
    }

    @Test
    void postgresqlIsMissingWithoutItsServer() throws Exception {
        Path config = install("pg_config", "echo '" + bin + "'");
        String message = assertThrows(
                        TestAbortedException.class, () -> Program.POSTGRESQL.require(bin.toString(), false))
                .getMessage();
        assertTrue(message.contains("no folder with initdb"), message);
        install("initdb", "exit 0");
        assertEquals(config.toString(), Program.POSTGRESQL.require(bin.toString(), true));
    }

    @Test
    void aMissingProgramSkipsTheTestAndSaysHowToGetIt() {
        assertEquals(
                "promtool is not on the PATH. On Debian or Ubuntu, run: apt-get install prometheus",
                assertThrows(TestAbortedException.class, () -> require(false)).getMessage());
    }

    @Test
    void aMissingOrBrokenProgramFailsTheTestWhereItIsRequired() throws IOException {
        assertThrows(AssertionError.class, () -> require(true));
        install(1);
        String message = assertThrows(AssertionError.class, () -> require(true)).getMessage();
        assertTrue(message.contains("too old or does not work"), message);
    }
}
