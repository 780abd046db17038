package io.blockdb.server.backup;

import io.blockdb.db.copies.LeaseObservation;
import io.blockdb.db.format.DataDirectory;
import io.blockdb.io.AtomicFileWriter;
import io.blockdb.io.Environment;
import io.blockdb.io.FileSystem;
import io.blockdb.io.ReadableFile;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.util.Properties;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file {@code BACKUP_STATUS}, in which a server process records three facts about the continuous backup for the
 * next process: up to when the backup was complete, whether the final upload at shutdown is still outstanding, and how
 * long another process's lease has been observed.
 *
 * <p>The server accepts writes only once the file shows an outstanding upload ({@link #requireUploadOwed}). Any other
 * failure to write the file is only logged, because an outdated file then errs on the safe side. A corrupt file is
 * treated as left by a crash, with an unknown lag.
 *
 * <p>Thread-safe.
 */
final class BackupStatusFile {
    private static final Logger LOG = LoggerFactory.getLogger(BackupStatusFile.class);
    private static final int LENGTH_MAX = 64 << 10;
    private static final Duration CLOCK_TOLERANCE = Duration.ofMillis(200);

    private final FileSystem files;
    private final Environment.Clock clock;
    private final Path directory;
    private final long startedNanos;

    /** The wall-clock time before which the backup has all writes, or null if that is not known. */
    private @Nullable Instant completeAt;

    /** Whether the previous process has left an upload owed. */
    private final boolean uploadWasOwed;

    private boolean uploadOwed;

    /** Whether the file on disk is known to show an owed upload. */
    private boolean owedOnDisk;

    private @Nullable SavedObservation lease;
    private boolean savedByThisProcess;
    private boolean failureLogged;

    /** A lease observation, with the readings of the wall clock and the monotonic clock at which it was accurate. */
    private record SavedObservation(LeaseObservation observation, Instant time, long nanos) {}

    BackupStatusFile(BackupEnvironment environment, Path directory) {
        this.files = environment.files();
        this.clock = environment.clock();
        this.directory = directory;
        this.startedNanos = clock.nanos();
        try {
            load();
        } catch (IOException | IllegalArgumentException | DateTimeException e) {
            LOG.warn("{} cannot be read, and will be replaced: {}", path(), e.toString());
            completeAt = null;
            uploadOwed = true;
            lease = null;
        }
        this.uploadWasOwed = uploadOwed;
        this.owedOnDisk = uploadOwed;
    }

    private Path path() {
        return directory.resolve(DataDirectory.BACKUP_STATUS);
    }

    private void load() throws IOException {
        if (!files.exists(path())) {
            return;
        }
        Properties stored = new Properties();
        try (ReadableFile file = files.openForReading(path())) {
            byte[] bytes = new byte[(int) Math.min(LENGTH_MAX, file.size())];
            stored.load(new ByteArrayInputStream(bytes, 0, Math.max(0, file.read(0, bytes, 0, bytes.length))));
        }
        uploadOwed = !"false".equals(stored.getProperty("upload_owed"));
        completeAt = stored.containsKey("complete_at") ? Instant.parse(stored.getProperty("complete_at")) : null;
        if (stored.containsKey("lease.number")) {
            lease = new SavedObservation(
                    new LeaseObservation(
                            Long.parseLong(stored.getProperty("lease.number")),
                            stored.getProperty("lease.holder", ""),
                            Integer.parseInt(stored.getProperty("lease.renewals", "")),
                            Duration.parse(stored.getProperty("lease.expiry", "")),
                            Duration.parse(stored.getProperty("lease.unchanged_for", ""))),
                    Instant.parse(stored.getProperty("lease.saved_at", "")),
                    Long.parseLong(stored.getProperty("lease.saved_at_nanos", "")));
        }
    }

    private void save() {
        try {
            write();
            failureLogged = false;
        } catch (IOException e) {
            if (!failureLogged) {
                LOG.warn("{} was not updated for the next start: {}", path(), e.toString());
            }
            failureLogged = true;
        }
    }

    private void write() throws IOException {
        Properties stored = new Properties();
        stored.setProperty("upload_owed", Boolean.toString(uploadOwed));
        if (completeAt != null) {
            stored.setProperty("complete_at", completeAt.toString());
        }
        if (lease != null) {
            LeaseObservation observation = lease.observation();
            stored.setProperty("lease.number", Long.toString(observation.number()));
            stored.setProperty("lease.holder", observation.holder());
            stored.setProperty("lease.renewals", Integer.toString(observation.renewals()));
            stored.setProperty("lease.expiry", observation.expiry().toString());
            stored.setProperty("lease.unchanged_for", observation.unchangedFor().toString());
            stored.setProperty("lease.saved_at", lease.time().toString());
            stored.setProperty("lease.saved_at_nanos", Long.toString(lease.nanos()));
        }
        // Write nothing into a directory without a database, because it may belong to something else.
        if (files.exists(directory.resolve("ledger"))) {
            ByteArrayOutputStream bytes = new ByteArrayOutputStream();
            stored.store(bytes, null);
            owedOnDisk &= uploadOwed; // A write that fails may still have replaced the file.
            AtomicFileWriter.write(
                    files,
                    directory,
                    DataDirectory.BACKUP_STATUS,
                    DataDirectory.BACKUP_STATUS_TEMPORARY,
                    bytes.toByteArray(),
                    bytes.size());
            owedOnDisk = uploadOwed;
        }
    }

    /** Returns the wall-clock time before which the backup has all writes, or null if that is not known. */
    synchronized @Nullable Instant completeAt() {
        return completeAt;
    }

    synchronized void saveCompleteAt(Instant time) {
        completeAt = time;
        save();
    }

    /**
     * Returns whether an earlier process on this directory may have acknowledged writes since the last successful final
     * upload.
     */
    boolean wasUploadOwed() {
        return uploadWasOwed;
    }

    /** Records that a final upload is owed, and throws if the file cannot be written. */
    synchronized void requireUploadOwed() throws IOException {
        uploadOwed = true;
        if (!owedOnDisk) {
            write();
        }
    }

    synchronized void saveUploadOwed(boolean owed) {
        if (owed != uploadOwed) {
            uploadOwed = owed;
            save();
        }
    }

    /**
     * Returns the saved lease observation, aged by a lower bound of the time since it was saved, or null if there is
     * none. Neither clock alone gives such a bound: the wall clock may have been stepped, and a reboot resets the
     * monotonic clock. If both clocks show the same elapsed time, neither has happened. Otherwise only this process's
     * uptime counts.
     */
    synchronized @Nullable LeaseObservation leaseObservation() {
        if (lease == null) {
            return null;
        }
        Duration elapsed = Duration.ofNanos(clock.nanos() - lease.nanos());
        Duration disagreement = elapsed.minus(Duration.between(lease.time(), clock.instant()));
        boolean trusted = savedByThisProcess || disagreement.abs().compareTo(CLOCK_TOLERANCE) <= 0;
        return lease.observation().after(trusted ? elapsed : Duration.ofNanos(clock.nanos() - startedNanos));
    }

    synchronized void saveLeaseObservation(@Nullable LeaseObservation observation) {
        if (observation != null || lease != null) {
            lease = observation == null ? null : new SavedObservation(observation, clock.instant(), clock.nanos());
            savedByThisProcess = true;
            save();
        }
    }
}
