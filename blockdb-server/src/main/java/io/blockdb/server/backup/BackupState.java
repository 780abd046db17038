package io.blockdb.server.backup;

import io.blockdb.bucket.Bucket;
import io.blockdb.bucket.Buckets;
import io.blockdb.db.copies.BackupWriterFile;
import io.blockdb.db.format.DataDirectory;
import io.blockdb.server.backup.BackupConflict.Kind;
import io.blockdb.server.backup.BackupDecision.Standing;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.settings.DatabaseSettings;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The state of a data directory with respect to its continuous backup: the recorded conflict, the lag, and whether the
 * two have been compared. It is created before the database opens, so that a recorded conflict pauses background
 * erasure from the start.
 *
 * <p>Thread-safe.
 */
public final class BackupState {
    private static final Logger LOG = LoggerFactory.getLogger(BackupState.class);

    /**
     * The time that a server normally needs after opening to compare with the backup, or to hear the result from its
     * leader. Health checks report a pause of background erasure only if it lasts longer.
     */
    private static final Duration USUAL_COMPARISON = Duration.ofSeconds(15);

    private final BackupEnvironment environment;
    private final Path directory;
    private final BackupAddress address;
    private final String url;
    private final BackupStatusFile statusFile;
    private final BackupLag lag;
    private volatile BackupConflict conflict;

    /** Whether the database has had all of the backup's blocks at some time since this server started. */
    private volatile boolean matched;

    /**
     * Whether a backup is expected, but has not been compared with the database yet. Until then, the backup may contain
     * a legal hold that the database lacks.
     */
    private volatile boolean uncompared;

    private volatile @Nullable Long openedNanos;

    /**
     * Whether the check before the start has found the current divergence. The comparison is then not repeated, because
     * that can take long.
     */
    private volatile boolean divergedAtStart;

    /**
     * Whether this process has not written the conflict file yet. Until then, the file may still describe a conflict
     * with another URL.
     */
    private boolean fileOutdated = true;

    /**
     * Whether the conflict was written to its file. If not, a missing file does not mean that the operator has deleted
     * it.
     */
    private boolean stored = true;

    public BackupState(ServerConfig config) throws IOException {
        this(config, BackupEnvironment.of(config));
    }

    BackupState(ServerConfig config, BackupEnvironment environment) throws IOException {
        Bucket bucket = environment.bucket();
        this.environment = environment;
        this.directory = config.get(DatabaseSettings.DATA_DIR).toAbsolutePath().normalize();
        this.address = new BackupAddress(bucket);
        this.url = address.url();
        this.conflict = bucket == null ? BackupConflict.none(url) : readConflict();
        this.uncompared = bucket != null && standing().expectsBackup();
        this.statusFile = new BackupStatusFile(environment, directory);
        this.lag = new BackupLag(environment.clock(), statusFile, bucket != null && standing() == Standing.CONTINUED);
    }

    /**
     * Reads the recorded conflict. Release 0.5.0 records a rejected start in the file {@code BACKUP_WRITER} instead.
     * Such a record is first moved to the conflict file, without that release's advice to restore.
     */
    private BackupConflict readConflict() throws IOException {
        BackupWriterFile file = writerFile();
        BackupWriterFile.Content old = file.read();
        if (!old.refusal().isEmpty() && address.matches(old.url())) {
            String reason = "the continuous backup " + url + " has blocks that this database lacks. To keep this"
                    + " database with all its writes, set a new backup.url";
            new BackupConflict(Kind.REFUSED, url, reason).writeTo(environment.files(), directory, address);
            file.write(old.withoutRefusal());
        }
        return BackupConflict.read(environment.files(), directory, address);
    }

    BackupEnvironment environment() {
        return environment;
    }

    BackupAddress address() {
        return address;
    }

    BackupStatusFile statusFile() {
        return statusFile;
    }

    BackupLag lag() {
        return lag;
    }

    BackupWriterFile writerFile() {
        return new BackupWriterFile(environment.files(), directory);
    }

    /** Returns the data directory as a {@link Bucket}, from which the member list and the timestamps are uploaded. */
    Bucket directoryAsBucket() {
        return Buckets.directory(environment.machine(), directory);
    }

    Path directory() {
        return directory;
    }

    /** Returns the backup's URL, or an empty string if no backup is configured. */
    String url() {
        return url;
    }

    BackupConflict conflict() {
        return conflict;
    }

    /** Returns the data directory's history with the configured backup. Assumes that the directory has a database. */
    Standing standing() throws IOException {
        if (environment.files().exists(DataDirectory.pastMarkIn(directory))) {
            return Standing.PAST;
        }
        BackupWriterFile.Content seen = writerFile().read();
        if (!address.matches(seen.url(), seen.location())) {
            return address.matches(seen.origin()) ? Standing.EXPECTING : Standing.NEW;
        }
        return matched ? Standing.MATCHED : Standing.CONTINUED;
    }

    /**
     * Records durably that the backup may lack this server's writes, if a backup is configured. The server must accept
     * no write before this has succeeded. Otherwise, after a crash, the next process could exit with 0 although the
     * backup is incomplete.
     */
    public void recordUploadOwed() throws IOException {
        if (environment.bucket() != null) {
            statusFile.requireUploadOwed();
        }
    }

    /**
     * Returns why background erasure must pause, or null if it may run. An empty string means a short, normal pause
     * that health checks do not report. The pause exists because erasure is irreversible, and the backup may contain a
     * legal hold that the database lacks.
     */
    public @Nullable String whyErasurePauses() {
        if (conflict.kind() == Kind.DIVERGED || conflict.kind() == Kind.REFUSED) {
            return "the continuous backup " + url + " has blocks that this database lacks. Set a new backup.url, or"
                    + " restore that backup";
        }
        if (!uncompared) {
            return null;
        }
        Long opened = openedNanos;
        return opened == null || environment.clock().nanos() - opened < USUAL_COMPARISON.toNanos()
                ? ""
                : "the continuous backup " + url + " may have a hold that this database lacks. Erasing resumes when"
                        + " the backup works again";
    }

    void recordOpened() {
        openedNanos = environment.clock().nanos();
    }

    /** Lets background erasure proceed without waiting for a comparison with the backup. */
    void endUncompared() {
        uncompared = false;
    }

    void recordDivergenceAtStart(String reason) {
        record(Kind.DIVERGED, reason);
        divergedAtStart = true;
    }

    boolean hasDivergedAtStart() {
        return divergedAtStart;
    }

    /**
     * Sets the conflict, and stores it for the next start. If the disk is full or read-only, the conflict still applies
     * until the server stops.
     */
    synchronized void record(Kind kind, String reason) {
        BackupConflict next = new BackupConflict(kind, url, reason);
        if (!next.equals(conflict) || fileOutdated) {
            fileOutdated = false;
            try {
                next.writeTo(environment.files(), directory, address);
                stored = true;
            } catch (IOException e) {
                stored = false;
                LOG.warn("{} was not updated for the next start: {}", BackupConflict.fileIn(directory), e.toString());
            }
            conflict = next;
        }
    }

    /**
     * Records that the database has all of the backup's blocks, and clears the conflict. A detected clone is not
     * cleared, because an idle clone has all blocks too.
     */
    synchronized void recordMatch() {
        uncompared = false;
        matched = true;
        if (conflict.kind() != Kind.CLONED) {
            record(Kind.NONE, "");
        }
    }

    /**
     * Records that this server or its cluster writes the backup. Clears any conflict, and the saved observation of
     * another writer's lease.
     */
    synchronized void recordUpload() {
        recordMatch();
        record(Kind.NONE, "");
        statusFile.saveLeaseObservation(null);
    }

    /** Returns whether a clone has been detected, and the operator has not deleted the conflict file since. */
    synchronized boolean isCloned() {
        if (conflict.kind() == Kind.CLONED && stored && isConflictFileDeleted()) {
            conflict = BackupConflict.none(url);
        }
        return conflict.kind() == Kind.CLONED;
    }

    private boolean isConflictFileDeleted() {
        try {
            return !environment.files().exists(BackupConflict.fileIn(directory));
        } catch (IOException unknown) {
            return false;
        }
    }
}
