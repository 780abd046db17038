package io.blockdb.server.node;

import io.blockdb.io.FileSystem;
import io.blockdb.ledger.DiskFullException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Refuses clients' writes while the free space is below a watermark. The watermark is higher than the engine's own reserve, so the
 * server still has room for what it writes itself: checkpoints and records of erasures.
 *
 * <p>Threading: any thread.
 */
final class DiskSpaceMonitor {
    /** How long a measured free space is used. Measuring takes microseconds, too much for each write. */
    private static final long SEEN_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final FileSystem fileSystem;
    private final Path directory;
    private final long watermark;

    /** When the free space was last measured. */
    private final AtomicLong looked = new AtomicLong(System.nanoTime() - SEEN_NANOS);

    private volatile long usable = Long.MAX_VALUE;

    DiskSpaceMonitor(FileSystem fileSystem, Path directory, long watermark) {
        this.fileSystem = fileSystem;
        this.directory = directory;
        this.watermark = watermark;
    }

    /** Writes are refused below this number of free bytes; 0 if they never are. */
    long watermark() {
        return watermark;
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
        if ((now - before >= SEEN_NANOS || usable < watermark) && looked.compareAndSet(before, now)) {
            usable = fileSystem.usableSpace(directory);
        }
        long seen = usable;
        if (seen < watermark) {
            throw new DiskFullException(directory.toString(), seen, watermark);
        }
    }
}
