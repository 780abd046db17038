package io.blockdb.locks;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.testing.Seed;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Threads move money between accounts that only locks protect. */
@Tag("gate")
final class LocksConcurrencyTest {
    private static final TableName TABLE = TableName.of("accounts");
    private static final int ACCOUNTS = 10;
    private static final int THREADS = 8;
    private static final int TRANSFERS = 1000;

    private final LockTable locks = new LockTable(100, 10_000);
    /** Not volatile on purpose: a thread sees the changes of others because it got the lock after them. */
    private final long[] balances = new long[ACCOUNTS];

    private final AtomicLong ages = new AtomicLong();

    private static byte[] key(int account) {
        return new byte[] {(byte) account};
    }

    @Test
    void noTransferIsLostAndNobodyStarves() throws Exception {
        Random random = Seed.random();
        ExecutorService executor = Executors.newFixedThreadPool(THREADS);
        try {
            List<Future<?>> threads = new ArrayList<>();
            for (int i = 0; i < THREADS; i++) {
                Random own = new Random(random.nextLong());
                threads.add(executor.submit(() -> {
                    // One thread may be done before the next has begun.
                    for (int n = 0; n < TRANSFERS || (locks.deadlocks() == 0 && !executor.isShutdown()); n++) {
                        run(own, ages.incrementAndGet());
                    }
                }));
            }
            for (Future<?> thread : threads) {
                thread.get(60, TimeUnit.SECONDS);
            }
        } catch (TimeoutException e) {
            throw new AssertionError("stuck with " + locks.list(100), e);
        } finally {
            executor.shutdownNow();
        }
        assertEquals(0, sum());
        assertTrue(locks.isIdle());
        assertEquals(List.of(), locks.list(10));
        assertTrue(locks.waits() > 0 && locks.deadlocks() > 0, "the threads never met");
    }

    private long sum() {
        long sum = 0;
        for (long balance : balances) {
            sum += balance;
        }
        return sum;
    }

    /** Runs one transaction until it gets all its locks. */
    private void run(Random random, long age) {
        int kind = random.nextInt(20);
        int from = random.nextInt(ACCOUNTS);
        int to = (from + 1 + random.nextInt(ACCOUNTS - 1)) % ACCOUNTS;
        while (true) {
            LockOwner owner = locks.begin(age, "transaction " + age);
            try {
                if (kind == 0) {
                    await(locks.lock(owner, LockTarget.range(TABLE, null, null), LockMode.SHARED));
                    assertEquals(0, sum());
                } else if (kind == 1) {
                    await(locks.awaitUnlocked(
                            List.of(LockTarget.key(TABLE, key(from)), LockTarget.key(TABLE, key(to)))));
                } else {
                    await(locks.lock(
                            owner, LockTarget.key(TABLE, key(from)), kind < 5 ? LockMode.SHARED : LockMode.EXCLUSIVE));
                    await(locks.lock(owner, LockTarget.key(TABLE, key(to)), LockMode.EXCLUSIVE));
                    await(locks.lock(owner, LockTarget.key(TABLE, key(from)), LockMode.EXCLUSIVE));
                    balances[from]--;
                    balances[to]++;
                }
                return;
            } catch (DeadlockException e) {
                assertEquals(owner.name(), e.cycle().get(0).owner());
            } finally {
                locks.releaseAll(owner);
            }
        }
    }

    private static void await(LockWait wait) {
        try {
            wait.future().join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof DeadlockException deadlock ? deadlock : e;
        }
    }

    /** A cancellation and a grant race: whoever wins, the answer and the lock agree. */
    @Test
    void aTimeoutIsNeverTakenAsALock() throws Exception {
        ExecutorService executor = Executors.newSingleThreadExecutor();
        try {
            for (int round = 0; round < 2000; round++) {
                LockOwner holder = locks.begin(1, "holder");
                LockOwner waiter = locks.begin(2, "waiter");
                locks.lock(holder, LockTarget.key(TABLE, key(1)), LockMode.EXCLUSIVE);
                LockWait wait = locks.lock(waiter, LockTarget.key(TABLE, key(1)), LockMode.EXCLUSIVE);
                Future<?> release = executor.submit(() -> locks.releaseAll(holder));
                boolean cancelled = wait.cancel();
                release.get();
                assertEquals(cancelled, locks.isIdle());
                if (cancelled) {
                    assertTrue(wait.future().isCancelled());
                } else {
                    wait.future().join();
                }
                locks.releaseAll(waiter);
            }
        } finally {
            executor.shutdownNow();
        }
    }
}
