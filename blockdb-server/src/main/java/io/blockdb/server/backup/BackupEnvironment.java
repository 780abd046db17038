package io.blockdb.server.backup;

import io.blockdb.bucket.Bucket;
import io.blockdb.db.duty.Duty;
import io.blockdb.io.Environment;
import io.blockdb.io.FileSystem;
import io.blockdb.server.config.ServerConfig;
import java.util.List;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The bucket, disk, clock and threads that a server's continuous backup uses. {@code BackupSimulationTest} replaces all
 * of them, so the code that it runs must not obtain them in any other way.
 *
 * @param bucket the backup's bucket, or null if no backup is configured
 * @param machine provides the data directory's file system, and the clock
 * @param threads maps the name of a group of background tasks to its executor, or to null to give the group its own
 *     thread
 */
record BackupEnvironment(
        @Nullable Bucket bucket, Environment machine, Function<String, @Nullable ScheduledExecutorService> threads) {
    static BackupEnvironment of(ServerConfig config) {
        return new BackupEnvironment(config.backupBucket(), Environment.system(), name -> null);
    }

    FileSystem files() {
        return machine.fileSystem();
    }

    Environment.Clock clock() {
        return machine.clock();
    }

    /** Starts background tasks that share one thread. */
    void start(String threadName, Duty... duties) {
        Duty.start(threadName, threads.apply(threadName), List.of(duties));
    }
}
