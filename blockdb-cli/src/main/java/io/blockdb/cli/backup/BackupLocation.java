package io.blockdb.cli.backup;

import io.blockdb.bucket.Bucket;
import io.blockdb.bucket.Buckets;
import io.blockdb.cli.options.CliSession;
import io.blockdb.cli.output.ProgressBar;
import io.blockdb.db.ContinuousBackup;
import io.blockdb.db.CopyProgress;
import io.blockdb.text.CountFormat;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import picocli.CommandLine.Model.CommandSpec;

/**
 * A command-line argument that names a backup, by URL or by directory.
 *
 * @param text the argument as typed
 * @param directory the same argument as a path, which is meaningless for a URL
 */
record BackupLocation(String text, Path directory) {
    /**
     * Returns the location in a command's first positional argument. That argument is declared as a path, so that
     * shells complete it. Converting a URL to a path would alter it, so a URL is taken from the argument's original
     * text.
     */
    static BackupLocation of(CommandSpec command, Path directory) {
        return new BackupLocation(
                command.positionalParameters().get(0).originalStringValues().get(0), directory);
    }

    boolean isUrl() {
        return Buckets.isUrl(text);
    }

    /** Returns whether the location is a snapshot backup, as written by {@code backup DIR}. */
    boolean isCopy() {
        return !isUrl() && (Files.exists(directory.resolve("LOCK")) || Files.exists(directory.resolve("shard-0/LOCK")));
    }

    /** Returns whether the location is a URL, or a directory that holds a continuous backup. */
    boolean isContinuous(CliSession session) throws IOException {
        return isUrl() || (!text.isBlank() && ContinuousBackup.isIn(bucket(session)));
    }

    /** Returns whether the location is a directory that contains {@code other}, or lies inside it. */
    boolean overlaps(Path other) {
        if (isUrl()) {
            return false;
        }
        Path own = directory.toAbsolutePath().normalize();
        Path that = other.toAbsolutePath().normalize();
        return own.startsWith(that) || that.startsWith(own);
    }

    Bucket bucket(CliSession session) {
        try {
            return Buckets.open(
                    isUrl() ? text : directory.toString(), session.streams().environment());
        } catch (IllegalArgumentException wrong) {
            throw new UsageException("the URL of the backup is wrong: " + wrong.getMessage());
        }
    }

    static CopyProgress progress(ProgressBar bar) {
        return (done, total) -> bar.showWithTimeLeft(done, total, CountFormat.format(done, "upload"));
    }
}
