package io.blockdb.io;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@DisabledOnOs(OS.WINDOWS)
final class FileOwnerTest {
    @Test
    void namesTheOwnerIfItIsAnotherUser(@TempDir Path directory) throws IOException {
        String owner = Files.getOwner(directory).getName();
        String missing = directory.resolve("ledger/HEAD").toString();

        assertEquals(
                " (it belongs to user " + owner + ", but this process runs as someone)",
                FileOwner.note(directory.toString(), "someone"));
        assertEquals(" (" + directory + " belongs to user " + owner + ")", FileOwner.note(missing, "?"));
        assertEquals("", FileOwner.note(missing, owner));
    }
}
