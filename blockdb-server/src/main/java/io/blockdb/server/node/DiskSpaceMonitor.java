package io.blockdb.server.node;

import io.blockdb.db.DiskUse;
import io.blockdb.io.FileSystem;
import io.blockdb.io.Volumes;
import io.blockdb.ledger.DiskFullException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Refuses clients' writes while the free space is below a watermark. The watermark is higher than the engine's own
 * reserve, so the server still has room for what it writes itself: checkpoints and records of erasures. If the ledger
 * has a volume of its own, the watermark holds for both.
 *
 * <p>Threading: any thread.
 */
final class DiskSpaceMonitor {
    /** How long a measured free space is used. Measuring takes microseconds, too much for each write. */
    private static final long SEEN_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final Volumes volumes;
    private final long watermark;

    /** When the free space was last measured. */
    private final AtomicLong looked = new AtomicLong(System.nanoTime() - SEEN_NANOS);

    private volatile Volumes.Space fullest;

    DiskSpaceMonitor(FileSystem fileSystem, Path directory, long watermark) {
        this.volumes = Volumes.of(fileSystem, directory);
        this.fullest = new Volumes.Space(directory, Long.MAX_VALUE);
        this.watermark = watermark;
    }

    /** Writes are refused below this number of free bytes; 0 if they never are. */
    long watermark() {
        return watermark;
    }

    /** The engine's figures, without the space that the watermark keeps free. */
    DiskUse above(DiskUse use) throws IOException {
        return use.above(
                volumes.areTwo()
                        ? use.free() - volumes.growthLeft(use.ledger(), use.index() + use.tree(), watermark)
                        : watermark);
    }

    /**
     * Checks that the free space has not fallen below the watermark.
     *
     * @throws DiskFullException if it has
     */
    void check() throws IOException {
        if (watermark == 0) {
            return;
        }
        long now = System.nanoTime();
        long before = looked.get();
        if ((now - before >= SEEN_NANOS || fullest.usable() < watermark) && looked.compareAndSet(before, now)) {
            fullest = volumes.fullest();
        }
        Volumes.Space seen = fullest;
        if (seen.usable() < watermark) {
            throw new DiskFullException(seen.directory().toString(), seen.usable(), watermark);
        }
    }
}
