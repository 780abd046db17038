package io.blockdb.server.backup;

import io.blockdb.db.copies.BackupDifference;
import io.blockdb.db.copies.BackupEnd;
import io.blockdb.db.copies.BackupEnd.RecordedLoss;
import io.blockdb.db.copies.BackupWriterFile;
import io.blockdb.server.backup.BackupConflict.Kind;
import io.blockdb.server.backup.BackupFinding.Different;
import io.blockdb.server.backup.BackupFinding.Plain;
import java.nio.file.Path;
import java.util.Locale;
import java.util.stream.Collectors;

/**
 * What a server must do after comparing its database with its continuous backup. The pure function {@link #of} is the
 * only place that decides this, both before the start and while the server runs.
 *
 * @param reason the message for the operator; empty for {@link Action#PROCEED}
 */
record BackupDecision(Action action, String reason) {
    enum Action {
        /** Serve, and write the backup once the lease allows it. */
        PROCEED,
        /** Serve, write nothing to the backup, and compare again later. */
        RETRY,
        /** Serve without the backup and without background erasure. */
        SERVE_WITHOUT_BACKUP,
        /** Do not start, or stop all members. */
        REFUSE
    }

    /**
     * Whether a data directory has used the configured backup before, which determines how strictly the two are
     * compared.
     */
    enum Standing {
        /** The directory has no database. */
        EMPTY,
        /** The directory is the read-only result of a restore that omitted later blocks. */
        PAST,
        /**
         * No server on this directory has used this backup yet. That is the case after every restore, including one by
         * an older release.
         */
        NEW,
        /**
         * No server on this directory has used this backup yet, but the backup must exist: the restored database had
         * it, or another member has seen it.
         */
        EXPECTING,
        /**
         * A server on this directory has used this backup. The directory may since have been replaced by an older copy
         * of itself.
         */
        CONTINUED,
        /**
         * A server on this directory has used this backup, and the database has had all of the backup's blocks at some
         * time since this server started. Any further blocks must come from another server.
         */
        MATCHED;

        /**
         * Returns whether the backup must already exist. An empty bucket then means that it is unavailable, and no new
         * backup may be begun there.
         */
        boolean expectsBackup() {
            return this == EXPECTING || this == CONTINUED || this == MATCHED;
        }
    }

    /**
     * Decides what the server does.
     *
     * @param directory the data directory, for the messages
     * @param earlier the conflict that the directory has recorded for the backup's URL
     */
    static BackupDecision of(Path directory, Standing standing, BackupConflict earlier, BackupFinding found) {
        String url = earlier.url();
        if (found instanceof Different different) {
            return ofDifferent(standing, earlier, different);
        }
        if (standing == Standing.EMPTY && found == Plain.UNRELATED) {
            // A new database could never write to an existing backup. So the existing backup shows that this
            // directory's ledger is missing.
            return new BackupDecision(Action.REFUSE, missingDatabase(directory, url));
        }
        if (found != Plain.MATCHING && isRefusal(earlier)) {
            return repeating(directory, earlier);
        }
        if (found == Plain.UNKNOWN) {
            return new BackupDecision(Action.RETRY, url + " could not be compared with this database");
        }
        if (found == Plain.ABSENT && standing.expectsBackup()) {
            return new BackupDecision(Action.RETRY, missingBackup(directory, url));
        }
        return new BackupDecision(Action.PROCEED, "");
    }

    private static BackupDecision ofDifferent(Standing standing, BackupConflict earlier, Different found) {
        BackupDifference difference = found.difference();
        // If the backup's blocks cannot be read, rely on whether a fork was accepted earlier.
        boolean fork = difference.failure().isEmpty() ? difference.own().count() > 0 : earlier.kind() == Kind.DIVERGED;
        boolean harmless = fork && difference.protections().isEmpty();
        boolean mayStart = switch (found.loss()) {
            case RESTORED_LATER -> false;
            // An earlier rejection stays in effect unless the fork is harmless. Its cause remains even if a data loss
            // was recorded afterwards, or the backup has grown past the time of a restore.
            case RECOVERED, TAKEN_OVER -> harmless || !isRefusal(earlier);
            case NONE -> harmless;
        };
        boolean serves = switch (standing) {
            case EMPTY, NEW, EXPECTING -> false;
            case PAST -> true;
            case CONTINUED -> mayStart;
            case MATCHED -> found.loss() != RecordedLoss.RESTORED_LATER;
        };
        String consequence = "";
        if (serves && standing != Standing.PAST) {
            consequence = " This server keeps serving, without its backup and its background erasure"
                    + (mayStart
                            ? ". Each start compares again."
                            : ", but will refuse to start again with this backup.url.");
        } else if (standing != Standing.CONTINUED) {
            consequence = " If you have left blocks out on purpose, with --at or --salvage, set a new backup.url."
                    + " Otherwise decide which history to keep.";
        }
        return new BackupDecision(
                serves ? Action.SERVE_WITHOUT_BACKUP : Action.REFUSE,
                describe(earlier.url(), found) + consequence + advise(earlier.url(), difference, serves));
    }

    private static boolean isRefusal(BackupConflict conflict) {
        return conflict.kind() == Kind.REFUSED || conflict.kind() == Kind.REFUSED_AS_FOUNDER;
    }

    private static String describe(String url, Different found) {
        BackupDifference difference = found.difference();
        String text = "the continuous backup " + url
                + (difference.own().count() > 0 ? " has diverged from this database: " : " is ahead: ")
                + found.mismatch() + ". Since their last common block, this database has "
                + difference.own().text()
                + " and the backup has " + difference.backup().text() + ".";
        if (!difference.protections().isEmpty()) {
            text += difference.protections().stream()
                    .sorted()
                    .map(each -> each.name().toLowerCase(Locale.ROOT) + "s")
                    .collect(Collectors.joining(" and ", " The backup has ", " that this database lacks."));
        }
        return difference.failure().isEmpty()
                ? text
                : text + " The comparison did not finish (" + difference.failure() + ").";
    }

    private static String advise(String url, BackupDifference difference, boolean serves) {
        boolean nothingToRepeat =
                difference.protections().isEmpty() && difference.backup().exact();
        boolean nothingToLose =
                !serves && difference.own().count() == 0 && difference.own().exact();
        return " To keep this database with all its writes, set a new backup.url on each of its servers and restart"
                + (nothingToRepeat ? "" : ", then repeat the backup's intended erasures, holds and revocations")
                + ". To take the backup's history instead"
                + (nothingToLose ? "" : ", which loses " + difference.own().text())
                + (serves ? " and all made after this comparison" : "")
                + ", move the data directory away, and run 'blockdb-cli -d DIR restore " + url
                + "', with --backup-key if it is encrypted, and with --detached for a staging copy. "
                + BackupEnd.WHEN_LEFT_BEHIND;
    }

    private static BackupDecision repeating(Path directory, BackupConflict earlier) {
        String repeated = ". An earlier start found this, and the backup does not show now that it is resolved. If it"
                + " is, delete ";
        // Strip the suffix added by an earlier start, because the reason is stored again and must not grow each time.
        int end = earlier.reason().indexOf(repeated);
        return new BackupDecision(
                Action.REFUSE,
                (end < 0 ? earlier.reason() : earlier.reason().substring(0, end))
                        + repeated
                        + BackupConflict.fileIn(directory));
    }

    private static String missingDatabase(Path directory, String url) {
        return "expected a database in " + directory + ", because " + url + " has a continuous backup, but found none."
                + " Mount its volume, or correct --data-dir, --peers or --join. If the database is lost, empty the data"
                + " directory, and run 'blockdb-cli -d DIR restore " + url + "', with --backup-key if it is encrypted."
                + " To begin a new database, set a new backup.url. " + BackupEnd.WHEN_LEFT_BEHIND;
    }

    static String missingBackup(Path directory, String url) {
        return url + " had the backup of this database, and is empty now: a disk is not mounted, or its objects were"
                + " deleted. The backup resumes when they are back. To begin a new one there, delete "
                + BackupWriterFile.onDisk(directory).path() + " and the same file of any other members, and restart";
    }
}
