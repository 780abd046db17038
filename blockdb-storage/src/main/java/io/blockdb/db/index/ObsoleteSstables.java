package io.blockdb.db.index;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.manifest.IndexVersion;
import io.blockdb.manifest.SstableInfo;
import io.blockdb.sstable.SstableFormat;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes the SSTables that a secondary index ({@link FieldIndex}) no longer uses, and lets an erasure wait until they
 * are gone.
 *
 * <p>Threading: thread-safe.
 */
final class ObsoleteSstables {
    private static final Logger LOG = LoggerFactory.getLogger(ObsoleteSstables.class);

    /**
     * The maximum number of waits, each of up to {@link #READERS_WAIT_MILLIS}, that an erasure spends on searches that
     * still read an obsolete file.
     */
    private static final int READERS_WAITS = 100;

    private static final long READERS_WAIT_MILLIS = 100;

    private final Path root;
    private final FieldIndexFiles disk;
    private final boolean readOnly;

    /** The obsolete SSTables that wait for their last reader, by file number. */
    @GuardedBy("this")
    private final Map<Long, SstableInfo> retired = new HashMap<>();

    /** Whether the directory may contain an orphaned file, left by a failed deletion or a failed write. */
    @GuardedBy("this")
    private boolean mayHaveOrphans;

    ObsoleteSstables(Path root, FieldIndexFiles disk, boolean readOnly) {
        this.disk = disk;
        this.root = root;
        this.readOnly = readOnly;
    }

    /**
     * Records as obsolete the SSTables that {@code old} has and {@code next} lacks. Each is deleted after its last
     * reader.
     */
    synchronized void retire(IndexVersion old, IndexVersion next) {
        old.files().forEach(file -> retired.put(file.fileNumber(), file));
        next.files().forEach(file -> retired.remove(file.fileNumber()));
    }

    /** Makes the next erasure scan the directory for orphaned files. */
    synchronized void expectOrphans() {
        mayHaveOrphans = true;
    }

    /** Deletes an SSTable, unless the index is read-only. If that fails, the next erasure or open deletes it. */
    void delete(long number) {
        if (!readOnly) {
            try {
                disk.delete(SstableFormat.path(root, number));
            } catch (IOException e) {
                expectOrphans();
                LOG.warn("a file of an index could not be deleted; the next open tries again: {}", e.toString());
            }
            synchronized (this) {
                retired.remove(number);
                notifyAll();
            }
        }
    }

    /**
     * Waits until the obsolete SSTables that may contain erased data are deleted, and deletes any orphaned files.
     * Throws if that takes too long. No file of the index may be written meanwhile.
     *
     * @param used the SSTables that the index still needs
     */
    synchronized void awaitDeleted(Predicate<SstableInfo> mayHaveValue, Stream<SstableInfo> used) throws IOException {
        boolean interrupted = false;
        for (int i = 0; i < READERS_WAITS && retired.values().stream().anyMatch(mayHaveValue); i++) {
            try {
                wait(READERS_WAIT_MILLIS);
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
        for (SstableInfo file : retired.values()) {
            if (mayHaveValue.test(file)) {
                throw new IOException(SstableFormat.path(root, file.fileNumber())
                        + " may have parts of an erased value and is not deleted yet");
            }
        }
        if (mayHaveOrphans) {
            disk.deleteAllBut(Stream.concat(used, retired.values().stream()).toList());
            mayHaveOrphans = false;
        }
    }
}
