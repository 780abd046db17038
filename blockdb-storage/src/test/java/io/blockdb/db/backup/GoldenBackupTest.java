package io.blockdb.db.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.blockdb.bucket.Bucket;
import io.blockdb.bucket.Buckets;
import io.blockdb.db.BlockDb;
import io.blockdb.db.ContinuousBackup;
import io.blockdb.db.ErasedException;
import io.blockdb.db.Options;
import io.blockdb.db.copies.BucketPolicy;
import io.blockdb.db.fixtures.BackupScene;
import io.blockdb.db.fixtures.MemoryBucket;
import io.blockdb.io.Environment;
import io.blockdb.testing.Directories;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Continuous backups of each format restore, and a writer continues them. Version 2 has its blocks only in a pack. */
class GoldenBackupTest {
    @TempDir
    Path temp;

    @ParameterizedTest
    @ValueSource(strings = {"backup-v1", "backup-v2"})
    void restoresAndContinues(String name) throws Exception {
        Path directory = temp.resolve(name);
        Directories.copy(
                Path.of(GoldenBackupTest.class.getResource("/golden/" + name).toURI()), directory);
        Bucket bucket = Buckets.directory(Environment.system(), directory);
        ContinuousBackup.restore(
                bucket, temp.resolve("data"), Options.defaults(), List.of(), null, null, BackupScene.QUIET);
        try (BlockDb db = BlockDb.open(temp.resolve("data"), Options.defaults())) {
            assertArrayEquals("paid".getBytes(UTF_8), db.get("invoice".getBytes(UTF_8)));
            assertArrayEquals("Geneva".getBytes(UTF_8), db.get(BackupScene.PEOPLE, "bob".getBytes(UTF_8)));
            assertThrows(ErasedException.class, () -> db.get(BackupScene.PEOPLE, "ann".getBytes(UTF_8)));
            assertEquals(1, Directories.filesWith(directory, "Geneva").size());

            db.erase(BackupScene.PEOPLE, "bob".getBytes(UTF_8), 4, "asked", "");
            InstantSource later = InstantSource.fixed(Instant.parse("2200-01-01T00:00:00Z"));
            ContinuousBackup backup = new ContinuousBackup(
                    bucket,
                    new BucketPolicy(Duration.ZERO, later, 1, 1 << 20, 1),
                    () -> "test",
                    List.of(db.shardBackups()),
                    () -> List.of(db.snapshot().height()));
            for (boolean more = backup.copy(); more; ) {
                more = backup.maintenance().erase(true) || backup.maintenance().pack(new MemoryBucket(later));
            }
            assertEquals(List.of(), bucket.list("steps/", "", 1));
            assertEquals(List.of(), Directories.filesWith(directory, "Geneva"));
            assertEquals(
                    List.of(db.stats().blocks()),
                    BackupScene.blocks(ContinuousBackup.verify(bucket, List.of(), BackupScene.QUIET)));
        }
    }
}
