package io.blockdb.db.copies;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.CorruptionException;
import io.blockdb.db.copies.CopyList.Copy;
import io.blockdb.db.format.KnownBackups;
import io.blockdb.db.format.KnownBackups.KnownBackup;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A copy leaves the list of all members only if an operator deletes its line. */
class CopyListFileTest {
    private static final Path ROOT = Path.of("/data");
    private static final Path OWN = ROOT.resolve(KnownBackups.FILE_NAME);
    private static final KnownBackup NIGHTLY = new KnownBackup(Path.of("/copies/last night"), 17, 4);
    private static final CopyList OF_BOTH = new CopyList(
            List.of(new Copy("a", NIGHTLY.directory().toString(), 17, 4, 0), new Copy("b c", "/100%\n", 18, 5, 0)));

    private final MemoryFileSystem disk = new MemoryFileSystem();
    private final CopyListFile file = new CopyListFile(disk, ROOT);

    @BeforeEach
    void create() throws IOException {
        disk.createDirectories(ROOT);
        disk.syncDirectory(Path.of("/"));
    }

    private static List<String> holders(CopyList list) {
        return list.copies().stream().filter(Copy::exists).map(Copy::member).toList();
    }

    @Test
    void aDeletedLineStaysDeletedUntilTheCopyIsWrittenAgain() throws IOException {
        KnownBackups.record(disk, ROOT, NIGHTLY);
        assertEquals(OF_BOTH, file.update("a", OF_BOTH));
        disk.setContent(OWN, new byte[0]);
        CopyList deleted = file.update("a", OF_BOTH);
        assertEquals(List.of("b c"), holders(OF_BOTH.merge(CopyList.parse("a", deleted.text()))));
        assertEquals(deleted, file.update("a", OF_BOTH));

        KnownBackups.record(disk, ROOT, NIGHTLY);
        assertEquals(List.of("a", "b c"), holders(deleted.merge(file.update("a", deleted))));
    }

    @Test
    void aRenamedServerCanStillDeleteItsLine() throws IOException {
        file.update("a", OF_BOTH);
        file.update("renamed", OF_BOTH);
        disk.setContent(OWN, new byte[0]);
        assertEquals(List.of("b c"), holders(file.update("renamed", OF_BOTH)));
    }

    @Test
    void aLostFileComesBack() throws IOException {
        file.update("a", OF_BOTH);
        disk.delete(OWN);
        assertEquals(OF_BOTH, file.update("a", CopyList.EMPTY));
        assertEquals(List.of(NIGHTLY), KnownBackups.read(disk, ROOT));
    }

    @Test
    void aDamagedLineIsReported() throws IOException {
        file.update("a", OF_BOTH);
        disk.corrupt(ROOT.resolve(KnownBackups.ALL_NAME), 14, 1);
        assertTrue(assertThrows(CorruptionException.class, file::check)
                .getMessage()
                .contains("Delete that line"));
    }

    @Test
    void noCrashMakesAnInheritedCopyLookDeleted() throws IOException {
        KnownBackups.record(disk, ROOT, new KnownBackup(Path.of("/other"), 1, 1));
        Random random = Seed.random();
        boolean crashed = true;
        for (int operation = 1; crashed; operation++) {
            MemoryFileSystem crashing = disk.processCrashClone();
            crashing.crashAt(operation, random);
            try {
                new CopyListFile(crashing, ROOT).update("a", OF_BOTH);
            } catch (IOException e) {
                assertTrue(crashing.crashed(), e::toString);
            }
            crashed = crashing.crashed();
            for (MemoryFileSystem.UnsyncedPolicy unsynced : MemoryFileSystem.UnsyncedPolicy.values()) {
                CopyListFile after = new CopyListFile(crashing.crashClone(unsynced, random), ROOT);
                assertEquals(List.of("a", "a", "b c"), holders(after.update("a", crashed ? OF_BOTH : CopyList.EMPTY)));
            }
        }
    }
}
