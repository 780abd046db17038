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

/** An argument that names a backup: a URL or a directory. */
record BackupLocation(String text, Path directory) {
    /** The first argument of a command. It has the type of a path, so that shells complete it. */
    static BackupLocation of(CommandSpec command, Path directory) {
        return new BackupLocation(
                command.positionalParameters().get(0).originalStringValues().get(0), directory);
    }

    boolean isUrl() {
        return Buckets.isUrl(text);
    }

    /** Whether it is a directory that {@code backup DIR} has written. */
    boolean isCopy() {
        return !isUrl() && (Files.exists(directory.resolve("LOCK")) || Files.exists(directory.resolve("shard-0/LOCK")));
    }

    /** Whether it is a URL, or a directory with a continuous backup. */
    boolean isContinuous(CliSession session) throws IOException {
        return isUrl() || (!text.isBlank() && ContinuousBackup.isIn(bucket(session)));
    }

    /** Whether it is a directory that contains another one, or lies in it. */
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
