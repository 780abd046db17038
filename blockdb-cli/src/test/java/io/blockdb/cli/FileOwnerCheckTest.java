package io.blockdb.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.blockdb.cli.fixtures.CliHarness;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class FileOwnerCheckTest {
    private static final int SERVER_USER = 4711;

    @Test
    void rootIsWarnedOfItsFilesInTheDatabaseOfAnotherUser(@TempDir Path temp) throws IOException {
        assumeTrue(System.getProperty("user.name").equals("root"), "only root may change an owner");
        Path data = temp.toRealPath().resolve("data");
        CliHarness cli = new CliHarness(data);
        assertEquals("", cli.run("put", "k", "v").err());
        chown(data);
        Files.createDirectory(data.resolve("lost+found"));
        assertEquals("", cli.run("get", "k").err());

        CliHarness.Result rotation = cli.run("key", "rotate");

        assertEquals(0, rotation.exit(), rotation.err());
        assertTrue(rotation.err().contains("Run: chown -R " + SERVER_USER + " " + data), rotation.err());
        chown(data);
        assertEquals("", cli.run("get", "k").err());
    }

    private static void chown(Path directory) throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.toList()) {
                Files.setAttribute(file, "unix:uid", SERVER_USER);
            }
        }
    }
}
