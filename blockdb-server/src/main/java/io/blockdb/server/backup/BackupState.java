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
 * What a server knows about its data directory's relation to the continuous backup. It exists before the database
 * opens, so that a recorded conflict pauses the background erasure from the first moment.
 *
 * <p>Threading: any thread.
 */
public final class BackupState {
    private static final Logger LOG = LoggerFactory.getLogger(BackupState.class);

    /**
     * A server that has just opened needs this long to compare, or to hear from its leader. Only a longer pause is
     * reported.
     */
    private static final Duration USUAL_COMPARISON = Duration.ofSeconds(15);

    private final BackupEnvironment environment;
    private final Path directory;
    private final BackupAddress address;
    private final String url;
    private final BackupStatusFile statusFile;
    private final BackupLag lag;
    private volatile BackupConflict conflict;

    /** Whether the database has had all blocks of the backup since this server started. */
    private volatile boolean matched;

    /** Whether the backup may have a hold that the database lacks, as far as this server knows. */
    private volatile boolean uncompared;

    private volatile @Nullable Long openedNanos;

    /**
     * Whether the check before the start has found the present divergence. Reading a large one again would take long.
     */
    private volatile boolean divergedAtStart;

    /** Whether the file may still hold a conflict with another URL. */
    private boolean fileOutdated = true;

    /** False if the conflict could not be written, so that a missing file is not the operator's doing. */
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

    /** Takes over a refusal that release 0.5.0 has recorded in another file, but not its advice to restore. */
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

    /** The files of the data directory as objects, from which the member list and the timestamps are uploaded. */
    Bucket directoryAsBucket() {
        return Buckets.directory(environment.machine(), directory);
    }

    Path directory() {
        return directory;
    }

    /** Empty if no backup is configured. */
    String url() {
        return url;
    }

    BackupConflict conflict() {
        return conflict;
    }

    /** The standing of a directory that has a database. */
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
     * For {@code Options.withErasurePause}. An erasure cannot be undone, and the backup may have a hold that forbids
     * it.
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

    /** The background erasure need not wait for a comparison any more. */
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

    /** A full or read-only disk does not change a decision, which then holds until the server stops. */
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

    /** The database has all blocks of the backup. So has an idle clone, whose conflict therefore stays. */
    synchronized void recordMatch() {
        uncompared = false;
        matched = true;
        if (conflict.kind() != Kind.CLONED) {
            record(Kind.NONE, "");
        }
    }

    /** This server or its cluster writes the backup, which ends every conflict, and every wait for the lease. */
    synchronized void recordUpload() {
        recordMatch();
        record(Kind.NONE, "");
        statusFile.saveLeaseObservation(null);
    }

    /** Whether a clone was seen, and the operator has not deleted the record of it. */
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
