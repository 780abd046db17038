package io.blockdb.raft.health;

import io.blockdb.io.FileSystem;
import io.blockdb.io.WritableFile;
import java.io.IOException;
import java.nio.file.Path;

/**
 * Periodically overwrites and syncs a one-byte file, so that even an idle server detects a disk that hangs or fails.
 *
 * <p>Threading: only one thread at a time may call {@link #sync}. The other methods are thread-safe.
 */
public final class SyncProbe {
    /** The interval between two probes. */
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

    /** Writes and syncs the probe file, and records any failure. Blocks for as long as the disk takes. */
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

    /** Returns the number of probes that have started. It exceeds {@link #ended()} while a probe is in progress. */
    long begun() {
        return begun;
    }

    long ended() {
        return ended;
    }

    /** Returns why the last probe failed, or an empty string if it succeeded. */
    String failure() {
        return failure;
    }
}
