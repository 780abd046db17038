package io.blockdb.server.anchors;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.Hash;
import io.blockdb.base.LedgerId;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.Origin;
import io.blockdb.proof.SigningKey;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** When a checkpoint stops waiting for the backup. */
class HeldCheckpointsTest {
    private long backedUp;
    private boolean urged;
    private final HeldCheckpoints held = new HeldCheckpoints(0, (shard, urgent) -> {
        urged = urgent;
        return backedUp;
    });

    private void add(long blocks, int second) {
        Origin origin = new Origin("t", LedgerId.of(new byte[LedgerId.LENGTH]));
        held.add(
                Checkpoint.sign(origin, blocks, Hash.ZERO, List.of(SigningKey.of(new byte[32]))),
                TimeUnit.SECONDS.toNanos(second));
    }

    private long releasedAt(int second) {
        Checkpoint released = held.release(TimeUnit.SECONDS.toNanos(second));
        return released == null ? 0 : released.treeSize();
    }

    @Test
    void theNewestCheckpointCoveredByTheBackupIsReleased() {
        add(3, 0);
        add(5, 1);
        add(6, 2);
        assertEquals(0, releasedAt(2));
        backedUp = 5;
        assertEquals(5, releasedAt(3));
        assertEquals(0, releasedAt(4));
    }

    @Test
    void aWaitingCheckpointTriggersABackupAndIsReleasedWithinAMinute() {
        add(3, 0);
        add(5, 10);
        assertEquals(0, releasedAt(20));
        assertFalse(urged);
        assertEquals(0, releasedAt(40));
        assertTrue(urged);
        assertEquals(3, releasedAt(59));
        assertEquals(5, releasedAt(69));
    }

    @Test
    void aCallersRequestReleasesOnlyTheCheckpointThatCoversItsBlocks() {
        held.want(4);
        add(5, 0);
        add(6, 0);
        assertEquals(5, releasedAt(0));
        assertEquals(0, releasedAt(1));
    }
}
