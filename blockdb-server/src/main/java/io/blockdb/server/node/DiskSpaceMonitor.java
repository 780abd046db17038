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
 * Rejects client writes while the free disk space is below a watermark. The watermark is above the engine's own
 * reserve, so the server still has space for its own writes: checkpoints and erasure records. If the ledger is on a
 * separate volume, the watermark applies to both volumes.
 *
 * <p>Threading: thread-safe.
 */
final class DiskSpaceMonitor {
    /**
     * How long a measurement of the free space is cached. Measuring takes microseconds, which is too slow for every
     * write.
     */
    private static final long CACHE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final Volumes volumes;
    private final long watermark;

    /** The {@code System.nanoTime()} of the last measurement of the free space. */
    private final AtomicLong measuredAtNanos = new AtomicLong(System.nanoTime() - CACHE_NANOS);

    private volatile Volumes.Space fullest;

    DiskSpaceMonitor(FileSystem fileSystem, Path directory, long watermark) {
        this.volumes = Volumes.of(fileSystem, directory);
        this.fullest = new Volumes.Space(directory, Long.MAX_VALUE);
        this.watermark = watermark;
    }

    /** Returns the number of free bytes below which writes are rejected; 0 disables the check. */
    long watermark() {
        return watermark;
    }

    /** Returns the engine's disk usage figures, with the free space reduced by what the watermark reserves. */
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
        long before = measuredAtNanos.get();
        if ((now - before >= CACHE_NANOS || fullest.usable() < watermark)
                && measuredAtNanos.compareAndSet(before, now)) {
            fullest = volumes.fullest();
        }
        Volumes.Space seen = fullest;
        if (seen.usable() < watermark) {
            throw new DiskFullException(seen.directory().toString(), seen.usable(), watermark);
        }
    }
}
