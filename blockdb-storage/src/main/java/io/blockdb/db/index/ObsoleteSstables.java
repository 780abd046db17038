package io.blockdb.db.index;

import io.blockdb.io.FileSystem;
import io.blockdb.sstable.SstableFormat;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes the files that a {@link FieldIndex} does not use any more, and lets an erasure wait for that.
 *
 * <p>Threading: any thread.
 */
final class ObsoleteSstables {
    private static final Logger LOG = LoggerFactory.getLogger(ObsoleteSstables.class);

    /** How often, and how long each time, an erasure waits for searches that still read a file. */
    private static final int READERS_WAITS = 100;

    private static final long READERS_WAIT_MILLIS = 100;

    private final FileSystem fileSystem;
    private final Path root;
    private final FieldIndexFiles disk;
    private final boolean readOnly;

    /** Files that are not used any more and could not be deleted. */
    private final Set<Long> undeleted = ConcurrentHashMap.newKeySet();

    ObsoleteSstables(FileSystem fileSystem, Path root, FieldIndexFiles disk, boolean readOnly) {
        this.disk = disk;
        this.fileSystem = fileSystem;
        this.root = root;
        this.readOnly = readOnly;
    }

    /** Notes a file that is deleted after its last reader. */
    void expect(long number) {
        undeleted.add(number);
    }

    /** Deletes a file. If that fails, the next open does it. */
    void delete(long number) {
        if (!readOnly) {
            undeleted.add(number);
            try {
                disk.delete(SstableFormat.path(root, number));
                synchronized (undeleted) {
                    undeleted.remove(number);
                    undeleted.notifyAll();
                }
            } catch (IOException e) {
                LOG.warn("a file of an index could not be deleted; the next open tries again: {}", e.toString());
            }
        }
    }

    /** Waits until the files that are not used any more are overwritten and deleted, after their last reader. */
    void awaitDeleted() throws IOException {
        boolean interrupted = false;
        synchronized (undeleted) {
            for (int i = 0; i < READERS_WAITS && !undeleted.isEmpty(); i++) {
                try {
                    undeleted.wait(READERS_WAIT_MILLIS);
                } catch (InterruptedException e) {
                    interrupted = true;
                }
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
        for (long number : List.copyOf(undeleted)) {
            Path path = SstableFormat.path(root, number);
            if (fileSystem.exists(path)) {
                throw new IOException(path + " may have parts of an erased value and is not deleted yet");
            }
            undeleted.remove(number);
        }
    }
}
