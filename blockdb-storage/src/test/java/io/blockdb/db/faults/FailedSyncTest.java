package io.blockdb.db.faults;

import io.blockdb.db.BlockDb;
import io.blockdb.db.fixtures.Workload;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.io.MemoryFileSystem.Operation;
import io.blockdb.io.MemoryFileSystem.UnsyncedPolicy;
import io.blockdb.testing.Sample;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * A failed sync marks the data as clean, as Linux does. The data can still be read, but no later sync writes it, and
 * the next power failure destroys it. So anything that the database serves after it is opened again must have been
 * written again. Here the syncs of a workload fail in turn, and the power fails after the next open.
 */
@Timeout(600)
@Tag("gate")
class FailedSyncTest {
    private final Random random = Seed.random();
    private final long seed = random.nextLong();

    @Test
    void entriesServedAfterAFailedSyncSurviveAPowerFailure() throws IOException {
        long syncs = run(Long.MAX_VALUE, 0);
        for (long n : Sample.places(1, syncs, 12)) {
            for (int alsoInRecovery = 0; alsoInRecovery < 3; alsoInRecovery++) {
                try {
                    run(n, alsoInRecovery);
                } catch (IOException | RuntimeException | AssertionError e) {
                    throw new AssertionError(
                            "sync " + n + " of " + syncs + " failed, and " + alsoInRecovery + " after it: "
                                    + e.getMessage(),
                            e);
                }
            }
        }
    }

    /**
     * Makes the n-th sync fail, and another early sync when the database is opened again.
     *
     * @return the number of syncs
     */
    private long run(long n, int alsoInRecovery) throws IOException {
        MemoryFileSystem files = new MemoryFileSystem();
        files.setFailedSyncMarksClean(true);
        long[] syncs = new long[1];
        files.failWhen((operation, path, number) -> operation == Operation.SYNC && ++syncs[0] == n);
        Workload workload = new Workload(files, seed, 0);
        go(workload);
        check(workload, files);

        long[] again = new long[1];
        files.failWhen((operation, path, number) -> operation == Operation.SYNC && ++again[0] == alsoInRecovery);
        try {
            workload.open();
        } catch (IOException failed) {
            files.assertNoOpenFiles();
            workload.open();
        }
        workload.settle();
        check(workload, files);
        go(workload);
        check(workload, files);
        return syncs[0];
    }

    /** Works until something fails. The failure is intended, and its result is checked later. */
    private static void go(Workload workload) {
        try {
            if (!workload.isOpen()) {
                workload.open();
            }
            workload.createTables();
            workload.write(22);
            workload.close();
            workload.open();
            workload.write(6);
            workload.close();
        } catch (IOException failed) {
            workload.closeAfterFailure();
        }
    }

    private void check(Workload workload, MemoryFileSystem files) throws IOException {
        for (UnsyncedPolicy policy : UnsyncedPolicy.values()) {
            MemoryFileSystem disk = files.crashClone(policy, random);
            try (BlockDb db =
                    BlockDb.open(Workload.ROOT, Workload.options(disk, ~seed).withMemtableSizeLimit(8 << 10))) {
                workload.check(db, false);
            }
        }
    }
}
