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
 * of them, so this package must not reach them in any other way.
 *
 * @param bucket null if no backup is configured
 * @param machine the disk of the data directory, and the clock
 * @param threads supplies the thread for the name of a group of background tasks, or null to give the group its own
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
