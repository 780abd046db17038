package io.blockdb.cli.backups;

import io.blockdb.bucket.Bucket;
import io.blockdb.bucket.Buckets;
import io.blockdb.cli.frame.Session;
import io.blockdb.cli.output.Counts;
import io.blockdb.cli.output.PathText;
import io.blockdb.cli.output.ProgressBar;
import io.blockdb.cli.output.UsageException;
import io.blockdb.db.ContinuousBackup;
import io.blockdb.db.CopyProgress;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** An argument that names a backup: a URL or a directory. */
record BackupPlace(String text) {
    Path directory() {
        return PathText.of(text);
    }

    /** Whether it is a directory that {@code backup DIR} has written. */
    boolean isCopy() {
        return !Buckets.isUrl(text) && Files.exists(directory().resolve("LOCK"));
    }

    /** Whether it is a URL, or a directory with a continuous backup. */
    boolean isContinuous(Session session) throws IOException {
        return Buckets.isUrl(text) || (!text.isBlank() && ContinuousBackup.isIn(bucket(session)));
    }

    /** Whether it is a directory that contains another one, or lies in it. */
    boolean overlaps(Path other) {
        if (Buckets.isUrl(text)) {
            return false;
        }
        Path own = directory().toAbsolutePath().normalize();
        Path that = other.toAbsolutePath().normalize();
        return own.startsWith(that) || that.startsWith(own);
    }

    Bucket bucket(Session session) {
        try {
            return Buckets.open(
                    Buckets.isUrl(text) ? text : directory().toString(),
                    session.streams().environment());
        } catch (IllegalArgumentException wrong) {
            throw new UsageException("the URL of the backup is wrong: " + wrong.getMessage());
        }
    }

    static CopyProgress progress(ProgressBar bar) {
        return (done, total) -> bar.showWithTimeLeft(done, total, Counts.format(done, "object"));
    }
}
