package io.blockdb.raft.log;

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

/** A Raft log behind a symbolic link counts as a copy until its files are gone. */
final class LogCopiesTest {
    private final FileSystem disk = new DiskFileSystem();

    @TempDir
    private Path temp;

    private Path raft;
    private Path groups;
    private Path log;

    @BeforeEach
    void createLogsOfTwoShards() throws IOException {
        raft = temp.resolve("raft");
        groups = raft.resolve("groups");
        log = createLog(1);
        createLog(2);
    }

    private Path createLog(int shard) throws IOException {
        Path created = groups.resolve(GroupIds.generate(shard, 0).getUuid().toString());
        Files.createDirectories(created.resolve("current"));
        Files.writeString(created.resolve("current/log_1-9"), "personal data");
        return created;
    }

    private LogCopies copiesOf(int shard) {
        return new LogCopies(disk, raft, raft.resolve("shard-" + shard), shard);
    }

    private Path replaceWithLink(Path path) throws IOException {
        Path target = Files.move(path, temp.resolve("other-disk"));
        Files.createSymbolicLink(path, target);
        return target;
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "current", "current/log_1-9"})
    void aLinkedLogFailsOnlyTheErasuresOfItsShard(String linked) throws IOException {
        Path target = replaceWithLink(log.resolve(linked));

        copiesOf(1).delete(log);
        copiesOf(1).deleteLogs();
        copiesOf(2).deleteAll();
        assertThrows(LinkedFilesException.class, copiesOf(1)::deleteAll);
        assertTrue(copiesOf(1).exist());
        assertFalse(copiesOf(2).exist());
        assertTrue(Files.exists(target));

        Files.delete(raft.resolve("moved-1/groups").resolve(log.getFileName()).resolve(linked));
        copiesOf(1).deleteAll();
        assertEquals(List.of("groups"), disk.list(raft));
    }

    @Test
    void aLinkToAllLogsIsDeletedWithTheLastOfThem() throws IOException {
        Path target = replaceWithLink(groups);
        copiesOf(0).setAsideAsFormer(groups);

        copiesOf(1).deleteAll();
        assertTrue(copiesOf(2).exist());
        copiesOf(2).deleteAll();
        assertEquals(List.of(), disk.list(target));
        assertEquals(List.of(), disk.list(raft));
    }

    @Test
    void logsOnAnUnmountedVolumeAreCopiesUntilItReturns() throws IOException {
        Path target = replaceWithLink(groups);
        copiesOf(0).setAside(groups);
        Path unmounted = Files.move(target, temp.resolve("unmounted"));

        copiesOf(1).deleteLogs();
        assertThrows(LinkedFilesException.class, copiesOf(1)::deleteAll);
        assertTrue(copiesOf(1).exist());

        Files.move(unmounted, target);
        copiesOf(1).deleteAll();
        assertFalse(copiesOf(1).exist());
    }
}
