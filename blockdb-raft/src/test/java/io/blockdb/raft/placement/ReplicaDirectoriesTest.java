package io.blockdb.raft.placement;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.io.DiskFileSystem;
import io.blockdb.io.FileSystem;
import io.blockdb.raft.log.FileTrees.LinkedFilesException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The files of a replica count as gone only if they are. */
final class ReplicaDirectoriesTest {
    private final FileSystem disk = new DiskFileSystem();

    @TempDir
    private Path temp;

    private Path shards;
    private ReplicaDirectories directories;

    @BeforeEach
    void createTwoReplicas() throws IOException {
        shards = temp.resolve("data/shards");
        directories = new ReplicaDirectories(disk, temp.resolve("data"));
        createLedger("1");
        createLedger("2");
    }

    private void createLedger(String name) throws IOException {
        Path ledger = Files.createDirectories(shards.resolve(name).resolve("ledger"));
        Files.writeString(ledger.resolve("1.seg"), "personal data");
    }

    /** A loop of links stands in for a missing search permission, which does not bind root. */
    @Test
    void aPathThatCannotBeExaminedIsNotAbsent() throws IOException {
        Files.move(shards, temp.resolve("elsewhere"));
        Files.createSymbolicLink(shards, shards);

        assertThrows(IOException.class, () -> directories.hasReplica(1));
        assertThrows(IOException.class, () -> directories.hasTrash(1));
        assertThrows(IOException.class, () -> directories.deleteTrash(1));
    }

    @Test
    void aLinkToAnUnmountedVolumeIsNotAbsent() throws IOException {
        Files.createSymbolicLink(directories.of(3), temp.resolve("not-mounted"));

        assertTrue(directories.hasReplica(3));
        assertThrows(LinkedFilesException.class, () -> directories.delete(3));
        assertTrue(directories.hasTrash(3));
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "ledger", "ledger/1.seg"})
    void aLinkStopsTheDeletionOfItsShardOnly(String linked) throws IOException {
        Path link = directories.of(1).resolve(linked);
        Path target = Files.move(link, temp.resolve("other-disk"));
        Files.createSymbolicLink(link, target);

        assertThrows(LinkedFilesException.class, () -> directories.delete(1));
        directories.delete(2);
        assertThrows(LinkedFilesException.class, () -> directories.delete(1));
        assertEquals(List.of("deleted-1"), disk.list(shards));
        assertEquals("personal data", Files.readString(shards.resolve("deleted-1/ledger/1.seg")));
        assertFalse(directories.hasReplica(1));
        assertTrue(directories.hasTrash(1));

        Files.delete(shards.resolve("deleted-1").resolve(linked));
        directories.delete(1);
        assertEquals(List.of(), disk.list(shards));
    }

    @Test
    void interruptedDeletionsOfThisAndEarlierReleasesAreFinished() throws IOException {
        createLedger("deleted");
        createLedger("deleted-1");
        createLedger("deleted-3");

        directories.deleteFormerTrash();
        directories.delete(1);
        directories.delete(3);
        assertEquals(List.of("2"), disk.list(shards));
    }
}
