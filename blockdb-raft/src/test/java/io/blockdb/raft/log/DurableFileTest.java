package io.blockdb.raft.log;

import static org.junit.jupiter.api.Assertions.assertFalse;

import io.blockdb.io.MemoryFileSystem;
import io.blockdb.io.MemoryFileSystem.UnsyncedPolicy;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Random;
import org.junit.jupiter.api.Test;

final class DurableFileTest {
    @Test
    void noPowerFailureBringsADeletedFileBack() throws IOException {
        MemoryFileSystem disk = new MemoryFileSystem();
        Path marker = Path.of("/raft/ENTERING");
        disk.setContent(marker, new byte[0]);

        DurableFile.delete(disk, marker);

        assertFalse(disk.crashClone(UnsyncedPolicy.DROP_ALL, new Random(0)).exists(marker));
    }
}
