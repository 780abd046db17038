package io.blockdb.db.backup;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.blockdb.bucket.Bucket;
import io.blockdb.bucket.Buckets;
import io.blockdb.db.BackupOptions;
import io.blockdb.db.BlockDb;
import io.blockdb.db.ContinuousBackup;
import io.blockdb.db.CopyProgress;
import io.blockdb.db.Options;
import io.blockdb.db.Restore;
import io.blockdb.db.fixtures.Workload;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.proof.ShardLayout;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Each kind of backup brings back the time stamps of the blocks that it restores. */
class StampsInBackupsTest {
    private static final Path BACKUP = Path.of("/backup");
    private static final Path RESTORED = Path.of("/restored");
    private static final byte[] STAMP = {1, 2, 3};
    private static final CopyProgress QUIET = (done, total) -> {};

    private final MemoryFileSystem disk = new MemoryFileSystem();
    private final Options options = Workload.options(disk, Seed.value());

    private Bucket at(Path directory) {
        return Buckets.directory(options.environment(), directory);
    }

    private String stamp(BlockDb db, long blocks) throws IOException {
        String name = "anchors/%s/stamps/%016d".formatted(db.engine().ledgerId(), blocks);
        at(Workload.ROOT).put(name, STAMP);
        return name;
    }

    private void assertRestored(String name) throws IOException {
        assertEquals(List.of(name), at(RESTORED).list("anchors/", "", 10));
        assertArrayEquals(STAMP, at(RESTORED).get(name, 10));
    }

    @Test
    void aCopy() throws IOException {
        try (BlockDb db = BlockDb.open(Workload.ROOT, options)) {
            db.backup(BACKUP, BackupOptions.DEFAULT, QUIET);
            String name = stamp(db, 1);
            db.backup(BACKUP, BackupOptions.DEFAULT, QUIET);
            Restore.restore(BACKUP, RESTORED, options, null, QUIET);
            assertRestored(name);
        }
    }

    @Test
    void aCopyOfShards() throws IOException {
        try (BlockDb first = BlockDb.open(Workload.ROOT, options);
                BlockDb second = BlockDb.open(Path.of("/second"), options)) {
            ShardLayout layout = new ShardLayout(
                    1, List.of(first.keys().get(0).key(), second.keys().get(0).key()));
            first.shard().declare(layout);
            second.shard().declare(layout);
            String name = stamp(second, 2);
            first.shardBackups()
                    .write(BACKUP, List.of(first.shardBackups(), second.shardBackups()), () -> List.of(1L, 1L));
            Restore.restoreShards(BACKUP, RESTORED, options, List.of(), QUIET);
            assertRestored(name);
        }
    }

    @Test
    void aContinuousBackup() throws IOException {
        try (BlockDb db = BlockDb.open(Workload.ROOT, options)) {
            db.put(STAMP, STAMP);
            String name = stamp(db, 1);
            stamp(db, 2);
            ContinuousBackup backup =
                    new ContinuousBackup(at(BACKUP), Duration.ZERO, List.of(db.shardBackups()), () -> List.of(1L));
            backup.copy();
            backup.copyStamps(at(Workload.ROOT));
            ContinuousBackup.restore(at(BACKUP), RESTORED, options, List.of(), 0L, null, QUIET);
            assertRestored(name);
        }
    }
}
