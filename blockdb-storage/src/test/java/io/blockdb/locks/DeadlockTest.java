package io.blockdb.locks;

import static io.blockdb.locks.LockMode.EXCLUSIVE;
import static io.blockdb.locks.LockMode.SHARED;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import java.util.List;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;

/** Circles of transactions that wait for one another are ended, and only those. */
final class DeadlockTest {
    private static final TableName TABLE = TableName.of("accounts");

    private final LockTable locks = new LockTable(100, 1000);
    private final LockOwner old = locks.begin(1, "old");
    private final LockOwner middle = locks.begin(2, "middle");
    private final LockOwner young = locks.begin(3, "young");

    private static byte[] key(String key) {
        return key.getBytes(UTF_8);
    }

    private LockWait lock(LockOwner owner, String key, LockMode mode) {
        return locks.lock(owner, LockTarget.key(TABLE, key(key)), mode);
    }

    private LockWait range(LockOwner owner, String from, String to, LockMode mode) {
        return locks.lock(owner, LockTarget.range(TABLE, key(from), key(to)), mode);
    }

    private static boolean granted(LockWait wait) {
        return wait.future().isDone() && !wait.future().isCompletedExceptionally();
    }

    private static DeadlockException refusal(LockWait wait) {
        assertTrue(wait.future().isDone(), "still waiting");
        return assertInstanceOf(
                DeadlockException.class,
                assertThrows(CompletionException.class, () -> wait.future().join())
                        .getCause());
    }

    @Test
    void twoTransactions() {
        lock(old, "a", EXCLUSIVE);
        lock(young, "b", EXCLUSIVE);
        LockWait youngs = lock(young, "a", EXCLUSIVE);
        LockWait olds = lock(old, "b", EXCLUSIVE);
        DeadlockException refused = refusal(youngs);
        assertEquals(
                "deadlock: young waits for old to unlock key 'a' of table 'accounts'; "
                        + "old waits for young to unlock key 'b' of table 'accounts'",
                refused.getMessage());
        assertEquals(
                List.of(
                        new DeadlockException.Member("young", LockTarget.key(TABLE, key("a"))),
                        new DeadlockException.Member("old", LockTarget.key(TABLE, key("b")))),
                refused.cycle());
        assertFalse(granted(olds), "the other one has not rolled back yet");
        locks.releaseAll(young);
        assertTrue(granted(olds));
        assertEquals(1, locks.deadlocks());
    }

    @Test
    void theOneWhoClosesTheCircleMayBeTheYoungest() {
        lock(old, "a", SHARED);
        lock(young, "b", EXCLUSIVE);
        LockWait olds = lock(old, "b", SHARED);
        refusal(lock(young, "a", EXCLUSIVE));
        assertFalse(olds.future().isDone());
    }

    @Test
    void threeTransactions() {
        lock(old, "a", EXCLUSIVE);
        lock(middle, "b", EXCLUSIVE);
        lock(young, "c", EXCLUSIVE);
        LockWait middles = lock(middle, "c", SHARED);
        LockWait youngs = lock(young, "a", SHARED);
        assertFalse(middles.future().isDone() || youngs.future().isDone());
        LockWait olds = lock(old, "b", SHARED);
        assertEquals(
                List.of("young", "old", "middle"),
                refusal(youngs).cycle().stream()
                        .map(DeadlockException.Member::owner)
                        .toList());
        locks.releaseAll(young);
        assertTrue(granted(middles));
        locks.releaseAll(middle);
        assertTrue(granted(olds));
    }

    @Test
    void withRanges() {
        range(old, "a", "f", SHARED);
        range(young, "m", "z", SHARED);
        LockWait olds = range(old, "g", "n", EXCLUSIVE);
        DeadlockException refused = refusal(lock(young, "b", EXCLUSIVE));
        assertTrue(
                refused.getMessage().contains("keys from 'g' to before 'n' of table 'accounts'"), refused.getMessage());
        locks.releaseAll(young);
        assertTrue(granted(olds));
    }

    @Test
    void twoUpgrades() {
        lock(old, "a", SHARED);
        lock(young, "a", SHARED);
        LockWait olds = lock(old, "a", EXCLUSIVE);
        refusal(lock(young, "a", EXCLUSIVE));
        assertFalse(granted(olds));
        locks.releaseAll(young);
        assertTrue(granted(olds));
    }

    /** One request can close several circles. */
    @Test
    void severalCirclesAtOnce() {
        lock(middle, "a", SHARED);
        lock(young, "a", SHARED);
        lock(old, "b", EXCLUSIVE);
        LockWait middles = lock(middle, "b", SHARED);
        LockWait youngs = lock(young, "b", SHARED);
        LockWait olds = lock(old, "a", EXCLUSIVE);
        refusal(middles);
        refusal(youngs);
        assertFalse(olds.future().isDone());
        assertEquals(2, locks.deadlocks());
    }

    /** The range waits for the lock that its owner's rival holds, so that rival need not wait for the range. */
    @Test
    void aRequestOvertakesAWaiterThatIsBlockedByTheSameTransaction() {
        lock(old, "b", EXCLUSIVE);
        LockWait all = range(young, "a", "z", EXCLUSIVE);
        assertTrue(granted(lock(old, "c", EXCLUSIVE)));
        assertTrue(granted(range(old, "a", "d", SHARED)));
        assertFalse(all.future().isDone());
        locks.releaseAll(old);
        assertTrue(granted(all));
        assertEquals(0, locks.deadlocks());
    }

    /** The circle old, young, middle contains no lock that young holds and old needs: young only came later. */
    @Test
    void aWaitCycleIsResolvedByReorderingTheQueueWithoutAnAbort() {
        lock(old, "a", SHARED);
        lock(young, "b", EXCLUSIVE);
        LockWait middles = lock(middle, "a", EXCLUSIVE);
        LockWait youngs = lock(young, "a", SHARED);
        assertFalse(granted(youngs));
        LockWait olds = lock(old, "b", SHARED);
        assertTrue(granted(youngs));
        assertFalse(olds.future().isDone() || middles.future().isDone());
        locks.releaseAll(young);
        assertTrue(granted(olds));
        locks.releaseAll(old);
        assertTrue(granted(middles));
        assertEquals(0, locks.deadlocks());
    }

    @Test
    void plainWritesAreNeverPartOfADeadlock() {
        lock(old, "b", EXCLUSIVE);
        LockWait write = locks.awaitUnlocked(List.of(LockTarget.key(TABLE, key("a")), LockTarget.key(TABLE, key("b"))));
        assertTrue(granted(lock(old, "a", EXCLUSIVE)));
        assertFalse(write.future().isDone());
        locks.releaseAll(old);
        assertTrue(granted(write));
        assertTrue(locks.isIdle());
        assertEquals(0, locks.deadlocks());
    }

    /** A transaction that loses and runs again with its age becomes the oldest one, so it wins in the end. */
    @Test
    void aRetryWithTheSameAgeWins() {
        int losses = 0;
        for (int age = 10; age < 20; age++) {
            LockOwner retried = locks.begin(12, "retried");
            LockOwner rival = locks.begin(age, "rival");
            lock(retried, "a", EXCLUSIVE);
            lock(rival, "b", EXCLUSIVE);
            LockWait waiting = lock(retried, "b", EXCLUSIVE);
            lock(rival, "a", EXCLUSIVE);
            losses += waiting.future().isDone() ? 1 : 0;
            locks.releaseAll(rival);
            locks.releaseAll(retried);
        }
        assertEquals(2, losses, "it loses only to the older ones");
    }
}
