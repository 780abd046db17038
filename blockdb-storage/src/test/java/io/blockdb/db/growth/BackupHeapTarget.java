package io.blockdb.db.growth;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.TableName;
import io.blockdb.bucket.Bucket;
import io.blockdb.bucket.Buckets;
import io.blockdb.db.BlockDb;
import io.blockdb.db.BucketReport;
import io.blockdb.db.ContinuousBackup;
import io.blockdb.db.Options;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.WriteBatch;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * Verifies the continuous backup of a busy server. Its steps are just small enough to be read ahead, and their tiny
 * records take several times their size in the heap. {@link SmallHeapTest} fills it, and runs this.
 */
final class BackupHeapTarget {
    static final int STEPS = 18;
    static final int RECORDS_IN_STEP = 8_000;

    private static final TableName VISITS = TableName.of("visits");

    private BackupHeapTarget() {}

    static void fill(Path directory) throws IOException {
        try (BlockDb db = BlockDb.open(directory, Options.defaults())) {
            db.createTable(VISITS, TablePolicy.VERSIONED, true);
            ContinuousBackup backup = new ContinuousBackup(
                    bucketBeside(directory),
                    Duration.ZERO,
                    List.of(db.shardBackups()),
                    () -> List.of(db.snapshot().height()));
            for (int step = 0; step < STEPS; step++) {
                WriteBatch batch = new WriteBatch();
                for (int i = 0; i < RECORDS_IN_STEP; i++) {
                    batch.put(VISITS, (step + "-" + i).getBytes(UTF_8), new byte[1]);
                }
                db.write(batch);
                backup.copy();
            }
        }
    }

    private static Bucket bucketBeside(Path directory) {
        return Buckets.directory(Options.defaults().environment(), directory.resolveSibling("backup"));
    }

    /** Argument: the directory of the database. */
    public static void main(String[] arguments) throws IOException {
        BucketReport report =
                ContinuousBackup.verify(bucketBeside(Path.of(arguments[0])), List.of(), (done, total) -> {});
        System.out.println("found " + report.ledgers().get(0).entries() / RECORDS_IN_STEP + " steps");
    }
}
