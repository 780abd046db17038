package io.blockdb.db;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.db.index.LsmIndex;
import java.util.concurrent.locks.LockSupport;

/** Waits until the background work of a database has finished, so that a test can check a stable state. */
record Quiet(BlockDb db) {
    private static final long PATIENCE_NANOS = 60_000_000_000L;

    /** Returns when nothing is left to flush, erase, compact or delete, or when that work keeps failing. */
    void await() {
        LsmIndex index = db.engine().state().index();
        long begin = System.nanoTime();
        while (index.failure() == null
                && !isHeldUp()
                && !(index.state().frozen().isEmpty()
                        && index.erasures().due(1).length == 0
                        && !index.sstables().hasUnused()
                        && maintenanceRests())) {
            assertTrue(System.nanoTime() - begin < PATIENCE_NANOS, "flushing and compacting takes for ever");
            LockSupport.parkNanos(50_000);
        }
    }

    /** A ledger tree that is being rebuilt is overdue, and worth waiting for. */
    private boolean isHeldUp() {
        String problem = db.engine().upkeepProblem();
        return problem != null && !problem.contains("is overdue");
    }

    /** Works only if no other database in this process is active. */
    static boolean maintenanceRests() {
        Thread[] threads = new Thread[Thread.activeCount() + 8];
        int count = Thread.enumerate(threads);
        for (int i = 0; i < count; i++) {
            if (threads[i].getName().equals("blockdb-maintenance") && threads[i].getState() != Thread.State.WAITING) {
                return false;
            }
        }
        return true;
    }
}
