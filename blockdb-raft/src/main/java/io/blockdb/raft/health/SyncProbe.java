package io.blockdb.raft.health;

import io.blockdb.io.FileSystem;
import io.blockdb.io.WritableFile;
import java.io.IOException;
import java.nio.file.Path;

/**
 * Overwrites and syncs one byte now and then. So a server notices a disk that hangs or fails also while nobody writes.
 *
 * <p>Threading: {@link #sync} in one thread at a time; the other methods in any.
 */
public final class SyncProbe {
    /** The time between two probes. */
    public static final long INTERVAL_MILLIS = 2_000;

    private final FileSystem files;
    private final Path file;
    private volatile long begun;
    private volatile long ended;
    private volatile String failure = "";

    public SyncProbe(FileSystem files, Path directory) {
        this.files = files;
        this.file = directory.resolve("PROBE");
    }

    /** Takes as long as the disk does. */
    public void sync() {
        begun = ended + 1;
        try (WritableFile probe = files.exists(file) ? files.openForWriting(file) : files.create(file)) {
            probe.write(0, new byte[1], 0, 1);
            probe.sync();
            failure = "";
        } catch (IOException e) {
            failure = "its disk fails: " + e.getMessage() + ". Repair the disk, or replace the member";
        } finally {
            ended = begun;
        }
    }

    long begun() {
        return begun;
    }

    long ended() {
        return ended;
    }

    /** Why the last probe has failed; empty if it has not. */
    String failure() {
        return failure;
    }
}
