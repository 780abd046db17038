package io.blockdb.db.faults;

import static io.blockdb.db.EngineAccess.stateOf;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.db.Engine;
import io.blockdb.db.OutcomeUnknownException;
import io.blockdb.db.ReadOnlyException;
import io.blockdb.db.fixtures.Quiet;
import io.blockdb.db.fixtures.Workload;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.testing.Sample;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Fails every file operation of a workload in turn, alone or with all later ones. The database must never claim that
 * something was written that was not, or the reverse. After a failed write or sync of the ledger it must accept no more
 * writes and give the reason. After any other failure, writes must continue and the failed work must be repeated. Reads
 * must be correct, and all files must be closed. When the disk works again, the database must open and continue.
 *
 * <p>The default build tries {@code blockdb.failure.rounds} operations (150), chosen with the seed. The test tagged
 * {@code soak} tries every one.
 */
@Timeout(900)
@Tag("gate")
class FailingIoTest {
    private static final int ROUNDS = Sample.size("blockdb.failure.rounds", 20, 60);

    @Test
    void neverAnswersWrongly() throws IOException {
        fail(ROUNDS);
    }

    @Test
    @Tag("soak")
    void neverAnswersWronglyWhicheverOperationFails() throws IOException {
        fail(Integer.MAX_VALUE);
    }

    private static void fail(int rounds) throws IOException {
        Random random = Seed.random();
        long seed = random.nextLong();
        MemoryFileSystem files = new MemoryFileSystem();
        new Workload(files, seed, 0).run();
        List<Long> places = new ArrayList<>();
        for (long n = 1; n <= files.operations(); n++) {
            places.add(n);
        }
        Collections.shuffle(places, random);
        for (long n : places.subList(0, Math.min(rounds, places.size()))) {
            for (boolean sticky : new boolean[] {false, true}) {
                try {
                    new Round(seed, n, sticky).run();
                } catch (IOException | RuntimeException | AssertionError e) {
                    throw new AssertionError(
                            "file operation " + n + " of " + places.size() + (sticky ? " and all later ones" : "")
                                    + " failed: " + e.getMessage(),
                            e);
                }
            }
        }
    }

    /** One run with failures, and the checks after they have ended. */
    private static final class Round {
        private final MemoryFileSystem files = new MemoryFileSystem();
        private final Workload workload;
        private final boolean sticky;

        Round(long seed, long n, boolean sticky) {
            this.workload = new Workload(files, seed, 0);
            this.sticky = sticky;
            if (sticky) {
                files.failOperationsFrom(n);
            } else {
                files.failOperation(n);
            }
        }

        void run() throws IOException {
            for (int session = 0; session < 3; session++) {
                if (open()) {
                    session();
                    workload.closeAfterFailure();
                }
                files.assertNoOpenFiles();
            }
            files.clearFaults();
            workload.open();
            workload.settle();
            workload.check(workload.db(), false);
            workload.createTables();
            workload.write(6);
            workload.check(workload.db(), false);
            workload.close();
            files.assertNoOpenFiles();
            workload.open();
            workload.check(workload.db(), false);
            workload.close();
        }

        private boolean open() {
            try {
                workload.open();
                return true;
            } catch (IOException failed) {
                return false;
            }
        }

        private void session() throws IOException {
            try {
                workload.settle();
                workload.createTables();
            } catch (IOException failed) {
                lookAt(failed);
                return;
            }
            for (int i = 0; i < 12; i++) {
                try {
                    workload.write(1);
                } catch (IOException failed) {
                    lookAt(failed);
                }
            }
            if (!sticky && workload.db().engine().writeFailure() == null) {
                new Quiet(workload.db()).await();
                assertNull(workload.db().engine().upkeepProblem(), "what failed once was not done again");
            }
        }

        /** After a failure, reads continue. Writes continue unless a write of the ledger has failed. */
        private void lookAt(IOException failure) throws IOException {
            if (!sticky) {
                workload.checkReads(workload.db(), false);
            }
            Engine engine = workload.db().engine();
            assertTrue(
                    engine.writeFailure() == null
                            || stateOf(engine).ledger().failure() != null
                            || stateOf(engine).index().damage() != null,
                    () -> "a failure outside the ledger has ended writing: " + engine.writeFailure());
            if (failure instanceof ReadOnlyException) {
                assertNotNull(failure.getCause(), "the failure that made it read-only");
            } else if (failure instanceof OutcomeUnknownException) {
                assertNotNull(failure.getCause(), "the failure underway");
                try {
                    workload.write(1);
                    throw new AssertionError("a write was taken after one had failed");
                } catch (ReadOnlyException refused) {
                    assertNotNull(refused.getCause(), "the failure that made it read-only");
                }
            } else {
                assertTrue(failure.getMessage().contains("injected"), failure::toString);
            }
        }
    }
}
