package io.blockdb.raft.health;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.io.Environment;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** When a disk is blamed. Two checks stand for a second. */
class DiskMonitorTest {
    @TempDir
    private Path root;

    private SyncProbe probe;
    private DiskMonitor disk;

    @BeforeEach
    void create() {
        probe = new SyncProbe(Environment.system().fileSystem(), root.resolve("raft"));
        disk = new DiskMonitor("a", probe, Duration.ofMillis(500));
    }

    private void check(int times, long appended, long synced) {
        for (int i = 0; i < times; i++) {
            disk.check(appended, synced);
        }
    }

    @Test
    void aDiskThatIsAlwaysBusyDoesNotHang() {
        for (int synced = 0; synced < 100; synced++) {
            disk.check(synced + 7, synced);
            assertTrue(disk.canLead());
        }
    }

    @Test
    void aDiskCountsAsHungAfterFourSecondsAndBarsLeadingForTenAfterRecovery() {
        check(8, 5, 4);
        assertFalse(disk.hangs());
        check(1, 6, 4);
        assertTrue(disk.hangs());

        check(19, 6, 6);
        assertFalse(disk.hangs());
        assertFalse(disk.canLead());
        check(1, 6, 6);
        assertTrue(disk.canLead());
    }

    @Test
    void entriesThatWereCutOffAreNotAwaited() {
        check(1, 9, 4);
        check(100, 5, 5);
        assertTrue(disk.canLead());
    }

    @Test
    void aFailedProbeIsAFaultUntilOneSucceeds() throws IOException {
        probe.sync();
        assertTrue(disk.fault().startsWith("its disk fails"), disk::fault);

        Files.createDirectory(root.resolve("raft"));
        probe.sync();
        assertEquals("", disk.fault());
    }
}
