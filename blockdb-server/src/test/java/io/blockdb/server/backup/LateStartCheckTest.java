package io.blockdb.server.backup;

import static io.blockdb.server.backup.SimulatedDestination.invoke;
import static io.blockdb.server.backup.SimulatedDestination.proxy;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.bucket.Bucket;
import io.blockdb.db.BackupEncryption;
import io.blockdb.db.BackupRefusedException;
import io.blockdb.db.BackupShard;
import io.blockdb.db.BlockDb;
import io.blockdb.db.ContinuousBackup;
import io.blockdb.db.Options;
import io.blockdb.db.copies.BreakList;
import io.blockdb.io.Environment;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.node.Node;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The comparison of a running database with a backup whose differing blocks cannot be read. */
@Tag("gate")
class LateStartCheckTest {
    /** How many of the backup's blocks the database appears to lack. */
    private int lacking;

    private boolean bucketFails;

    @Test
    void onlyConsecutiveFailuresEndTheRetries(@TempDir Path temp) throws IOException {
        Path directory = temp.resolve("db");
        ServerConfig config = ServerConfig.of(Map.of(
                "database.data_dir",
                directory.toString(),
                "backup.url",
                Files.createDirectory(temp.resolve("backup")).toString()));
        try (BlockDb db = BlockDb.open(directory, Options.defaults())) {
            db.put(new byte[1], new byte[1]);
            new ContinuousBackup(
                            config.backupBucket(),
                            Duration.ZERO,
                            List.of(db.shardBackups()),
                            () -> List.of(db.snapshot().height()))
                    .copy();
            LateStartCheck check = check(config, db);

            lacking = 1;
            assertRetriedTwice(check);
            lacking = 0;
            assertTrue(compare(check));
            lacking = 1;
            assertRetriedTwice(check);
            assertThrows(BackupRefusedException.class, () -> compare(check));
        }
    }

    private void assertRetriedTwice(LateStartCheck check) {
        for (int attempt = 0; attempt < 2; attempt++) {
            IOException failure = assertThrows(IOException.class, () -> compare(check));
            assertEquals("the bucket is unreachable", failure.getMessage());
        }
    }

    private boolean compare(LateStartCheck check) throws IOException {
        bucketFails = false;
        return check.compare();
    }

    private LateStartCheck check(ServerConfig config, BlockDb db) throws IOException {
        Bucket real = config.backupBucket();
        Bucket bucket = proxy(Bucket.class, (self, method, arguments) -> {
            if (bucketFails && method.getExceptionTypes().length > 0) {
                throw new IOException("the bucket is unreachable");
            }
            return invoke(real, method, arguments);
        });
        // The principals are requested once a difference is known, just before its blocks are read.
        Node node = proxy(Node.class, (self, method, arguments) -> {
            if (!method.getName().equals("principals")) {
                return null;
            }
            bucketFails = true;
            return db.principals();
        });
        BackupShard shard = proxy(
                BackupShard.class,
                (self, method, arguments) -> db.shardBackups().frames((long) arguments[0], (long) arguments[1]));
        BackupFeed feed =
                new BackupFeed(List.of(shard), () -> List.of(db.snapshot().height() - lacking), () -> BreakList.EMPTY);
        BackupMembers members =
                new BackupMembers(node, false, Environment.system().clock(), null);
        return new LateStartCheck(node, bucket, BackupEncryption.NONE, feed, new BackupState(config), members);
    }
}
