package io.blockdb.raft.rules;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The record of the disk keeps exactly what was synced. */
final class DiskTest {
    @TempDir
    Path directory;

    private Disk disk;
    private int crashes;

    @BeforeEach
    void createDurableFile() throws IOException {
        disk = new Disk(directory.resolve("0"));
        Files.writeString(file("a"), "old");
        sync("a");
        sync("");
    }

    private Path file(String name) {
        return disk.root.resolve(name);
    }

    private void sync(String name) throws IOException {
        disk.sync(disk.inode(file(name)));
    }

    private void crash(boolean powerFails) {
        disk = disk.crash(directory.resolve(Integer.toString(++crashes)), powerFails);
    }

    @Test
    void aKillKeepsWhatWasNotSyncedUntilThePowerFails() throws IOException {
        Files.writeString(file("a"), "new");
        crash(false);
        assertEquals("new", Files.readString(file("a")));
        crash(true);
        assertEquals("old", Files.readString(file("a")));
    }

    @Test
    void aSyncedFileNeedsASyncedName() throws IOException {
        Files.writeString(file("b"), "new");
        sync("b");
        crash(true);
        assertFalse(Files.exists(file("b")));
    }

    @Test
    void aRenameNeedsASyncOfTheDirectory() throws IOException {
        replace();
        crash(true);
        assertEquals("old", Files.readString(file("a")));
        replace();
        sync("");
        crash(true);
        assertEquals("new", Files.readString(file("a")));
    }

    private void replace() throws IOException {
        Files.writeString(file("b"), "new");
        sync("b");
        disk.move(file("b"), file("a"), StandardCopyOption.REPLACE_EXISTING);
    }

    @Test
    void aNewFileDoesNotInheritTheDurableNameOfADeletedOne() throws IOException {
        disk.delete(file("a"));
        Files.writeString(file("a"), "new");
        sync("a");
        crash(true);
        assertEquals("old", Files.readString(file("a")));
    }

    @Test
    void aCrashedMemberSyncsNothing() throws IOException {
        Disk former = disk;
        Disk.Inode open = disk.inode(file("a"));
        Files.writeString(file("a"), "new");
        crash(false);
        former.sync(open);
        crash(true);
        assertEquals("old", Files.readString(file("a")));
    }
}
