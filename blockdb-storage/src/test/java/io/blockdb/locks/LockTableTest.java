package io.blockdb.locks;

import static io.blockdb.locks.LockMode.EXCLUSIVE;
import static io.blockdb.locks.LockMode.SHARED;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Who gets a lock, in which order, and what the limits are. */
final class LockTableTest {
    private static final TableName TABLE = TableName.of("accounts");
    private static final TableName OTHER = TableName.of("titles");

    private final LockTable locks = new LockTable(100, 1000);
    private final LockOwner ann = locks.begin(1, "ann");
    private final LockOwner bob = locks.begin(2, "bob");
    private final LockOwner eve = locks.begin(3, "eve");

    private static byte[] key(String key) {
        return key.getBytes(UTF_8);
    }

    private LockWait lock(LockOwner owner, String key, LockMode mode) {
        return locks.lock(owner, LockTarget.key(TABLE, key(key)), mode);
    }

    private LockWait range(LockOwner owner, String from, String to, LockMode mode) {
        return locks.lock(
                owner, LockTarget.range(TABLE, from == null ? null : key(from), to == null ? null : key(to)), mode);
    }

    private LockWait write(String... keys) {
        return locks.awaitUnlocked(List.of(keys).stream()
                .map(key -> LockTarget.key(TABLE, key(key)))
                .toList());
    }

    private static boolean granted(LockWait wait) {
        return wait.future().isDone() && !wait.future().isCompletedExceptionally();
    }

    @Test
    void aRequestAheadOfTheQueueWaitsOnlyForTheHolder() {
        lock(ann, "a", EXCLUSIVE);
        LockWait bobs = lock(bob, "a", EXCLUSIVE);
        LockWait eves = locks.lockAhead(eve, LockTarget.key(TABLE, key("a")));
        assertFalse(granted(eves));
        locks.releaseAll(ann);
        assertTrue(granted(eves));
        assertFalse(granted(bobs));
        locks.releaseAll(eve);
        assertTrue(granted(bobs));
    }

    @Test
    void aWriteThatWaitsForAnotherKeyAlsoWaitsForTheLockThatOvertakesIt() {
        lock(ann, "a", EXCLUSIVE);
        LockWait write = write("a", "b");
        assertTrue(locks.lockAhead(bob, LockTarget.key(TABLE, key("b"))).isImmediate());
        locks.releaseAll(ann);
        assertFalse(granted(write));
        locks.releaseAll(bob);
        assertTrue(granted(write));
        assertTrue(locks.isIdle());
    }

    @Test
    void aFailedAttemptLeavesNoRequest() {
        assertTrue(locks.tryLock(ann, LockTarget.key(TABLE, key("a"))));
        assertTrue(locks.tryLock(ann, LockTarget.key(TABLE, key("a"))));
        assertFalse(locks.tryLock(bob, LockTarget.key(TABLE, key("a"))));
        locks.releaseAll(ann);
        assertTrue(locks.isIdle());
        assertEquals(0, locks.waits());
    }

    @Test
    void sharedLocksExcludeOnlyExclusiveOnes() {
        assertTrue(lock(ann, "a", SHARED).isImmediate());
        assertTrue(lock(bob, "a", SHARED).isImmediate());
        LockWait eves = lock(eve, "a", EXCLUSIVE);
        locks.releaseAll(ann);
        assertFalse(granted(eves));
        locks.releaseAll(bob);
        assertTrue(granted(eves));
        assertFalse(eves.isImmediate());
    }

    @Test
    void tablesAndKeysAreSeparate() {
        assertTrue(lock(ann, "a", EXCLUSIVE).isImmediate());
        assertTrue(lock(bob, "b", EXCLUSIVE).isImmediate());
        assertTrue(locks.lock(bob, LockTarget.key(OTHER, key("a")), EXCLUSIVE).isImmediate());
        assertTrue(
                locks.lock(bob, LockTarget.range(OTHER, null, null), EXCLUSIVE).isImmediate());
    }

    @Test
    void firstComeFirstServed() {
        lock(ann, "a", SHARED);
        LockWait bobs = lock(bob, "a", EXCLUSIVE);
        LockWait eves = lock(eve, "a", SHARED);
        assertFalse(granted(eves), "a reader overtook a writer");
        locks.releaseAll(ann);
        assertTrue(granted(bobs));
        assertFalse(granted(eves));
        locks.releaseAll(bob);
        assertTrue(granted(eves));
    }

    @Test
    void whatIsHeldIsGrantedAgain() {
        range(ann, "a", "m", EXCLUSIVE);
        LockWait bobs = lock(bob, "b", SHARED);
        assertTrue(lock(ann, "b", EXCLUSIVE).isImmediate());
        assertTrue(lock(ann, "b", SHARED).isImmediate());
        assertTrue(range(ann, "b", "c", SHARED).isImmediate());
        assertEquals(2, locks.list(10).size());
        assertFalse(granted(bobs));
    }

    @Test
    void upgradesGoAheadOfTheQueue() {
        lock(ann, "a", SHARED);
        lock(bob, "a", SHARED);
        LockWait eves = lock(eve, "a", EXCLUSIVE);
        LockWait late = lock(locks.begin(4, "late"), "a", SHARED);
        LockWait anns = lock(ann, "a", EXCLUSIVE);
        assertFalse(granted(anns));
        locks.releaseAll(bob);
        assertTrue(granted(anns));
        locks.releaseAll(ann);
        assertTrue(granted(eves));
        assertFalse(granted(late));
        locks.releaseAll(eve);
        assertTrue(granted(late));
    }

    @Test
    void rangesExcludeTheirKeysAndOtherRanges() {
        range(ann, "c", "f", SHARED);
        assertTrue(lock(bob, "b", EXCLUSIVE).isImmediate());
        assertTrue(lock(bob, "f", EXCLUSIVE).isImmediate(), "the upper bound is exclusive");
        assertTrue(range(bob, "a", "c", EXCLUSIVE).isImmediate());
        assertTrue(range(bob, "f", null, EXCLUSIVE).isImmediate());
        assertTrue(lock(bob, "d", SHARED).isImmediate());
        LockWait key = lock(eve, "c", EXCLUSIVE);
        LockWait inner = range(eve, "e", "e0", EXCLUSIVE);
        assertFalse(granted(key) || granted(inner));
        locks.releaseAll(ann);
        assertTrue(granted(key) && granted(inner));
    }

    @Test
    void aRangeWaitsForKeysThatWereLockedBefore() {
        lock(ann, "d", EXCLUSIVE);
        LockWait all = range(bob, null, null, SHARED);
        assertFalse(granted(all));
        assertTrue(lock(ann, "e", EXCLUSIVE).isImmediate(), "nobody waits for somebody who waits for him");
        locks.releaseAll(ann);
        assertTrue(granted(all));
    }

    @Test
    void anEmptyRangeLocksNothing() {
        assertTrue(range(ann, "d", "d", EXCLUSIVE).isImmediate());
        assertTrue(range(ann, "d", "a", EXCLUSIVE).isImmediate());
        assertTrue(range(ann, null, "", EXCLUSIVE).isImmediate());
        assertTrue(locks.isIdle());
    }

    @Test
    void aCancelledRequestIsOutOfTheWay() {
        lock(ann, "a", SHARED);
        LockWait bobs = lock(bob, "a", EXCLUSIVE);
        LockWait eves = lock(eve, "a", SHARED);
        assertTrue(bobs.cancel());
        assertTrue(bobs.future().isCancelled());
        assertTrue(granted(eves));
        assertFalse(bobs.cancel());
        assertFalse(eves.cancel(), "a granted lock cannot be cancelled");
        assertEquals(2, locks.list(10).size());
    }

    @Test
    void anOwnerGetsNothingAfterItsEnd() {
        lock(ann, "a", EXCLUSIVE);
        LockWait bobs = lock(bob, "a", EXCLUSIVE);
        locks.releaseAll(bob);
        assertTrue(bobs.future().isCancelled());
        locks.releaseAll(ann);
        locks.releaseAll(ann);
        assertTrue(locks.isIdle());
        assertThrows(IllegalStateException.class, () -> lock(ann, "a", SHARED));
        assertTrue(locks.isIdle());
    }

    @Test
    void aPlainWriteWaitsForLocksAndHoldsNone() {
        assertTrue(write("a").isImmediate());
        lock(ann, "a", SHARED);
        lock(bob, "b", EXCLUSIVE);
        assertTrue(write("c").isImmediate());
        LockWait both = write("a", "b", "c");
        LockWait eves = lock(eve, "c", SHARED);
        assertFalse(granted(eves), "a lock overtook a write");
        locks.releaseAll(ann);
        assertFalse(granted(both));
        locks.releaseAll(bob);
        assertTrue(granted(both));
        assertTrue(granted(eves));
        locks.releaseAll(eve);
        assertTrue(locks.isIdle());
    }

    @Test
    void aNonTransactionalWriteIsNotifiedBeforeLaterWaiters() {
        lock(ann, "a", EXCLUSIVE);
        List<String> told = new ArrayList<>();
        LockWait write = write("a", "b");
        LockWait bobs = lock(bob, "a", EXCLUSIVE);
        CompletableFuture<Void> first = write.future().thenRun(() -> told.add("write"));
        CompletableFuture<Void> second = bobs.future().thenRun(() -> told.add("bob"));
        locks.releaseAll(ann);
        assertTrue(first.isDone() && second.isDone());
        assertEquals(List.of("write", "bob"), told);
    }

    @Test
    void aCancelledPlainWriteIsOutOfTheWay() {
        lock(ann, "a", EXCLUSIVE);
        LockWait write = write("a", "b");
        LockWait bobs = lock(bob, "b", EXCLUSIVE);
        assertFalse(granted(bobs));
        assertTrue(write.cancel());
        assertTrue(granted(bobs));
        assertFalse(write.cancel());
    }

    @Test
    void aTransactionHasALimit() {
        LockTable few = new LockTable(2, 100);
        LockOwner owner = few.begin(1, "greedy");
        few.lock(owner, LockTarget.key(TABLE, key("a")), SHARED);
        few.lock(owner, LockTarget.key(TABLE, key("b")), SHARED);
        LockLimitException refused =
                assertThrows(LockLimitException.class, () -> few.lock(owner, LockTarget.key(TABLE, key("c")), SHARED));
        assertTrue(refused.getMessage().contains("has 2 locks"), refused.getMessage());
        assertTrue(refused.getMessage().contains("greedy"), refused.getMessage());
        assertTrue(few.lock(owner, LockTarget.key(TABLE, key("a")), SHARED).isImmediate(), "it has this lock already");
        assertTrue(few.lock(few.begin(2, "other"), LockTarget.key(TABLE, key("c")), EXCLUSIVE)
                .isImmediate());
    }

    @Test
    void allTransactionsTogetherHaveALimit() {
        LockTable few = new LockTable(3, 3);
        LockOwner first = few.begin(1, "first");
        few.lock(first, LockTarget.key(TABLE, key("a")), SHARED);
        few.lock(first, LockTarget.key(TABLE, key("b")), SHARED);
        LockOwner second = few.begin(2, "second");
        LockWait waiting = few.lock(second, LockTarget.key(TABLE, key("a")), EXCLUSIVE);
        LockLimitException refused =
                assertThrows(LockLimitException.class, () -> few.lock(second, LockTarget.key(TABLE, key("c")), SHARED));
        assertTrue(refused.getMessage().contains("are 3 locks"), refused.getMessage());
        assertTrue(waiting.cancel());
        assertTrue(few.lock(second, LockTarget.key(TABLE, key("c")), SHARED).isImmediate());
    }

    @Test
    void theListShowsWhoHoldsAndWhoWaits() {
        lock(ann, "a", SHARED);
        lock(bob, "a", EXCLUSIVE);
        range(eve, "x", null, EXCLUSIVE);
        assertEquals(
                List.of(
                        new LockInfo("ann", 1, LockTarget.key(TABLE, key("a")), SHARED, false),
                        new LockInfo("bob", 2, LockTarget.key(TABLE, key("a")), EXCLUSIVE, true),
                        new LockInfo("eve", 3, LockTarget.range(TABLE, key("x"), null), EXCLUSIVE, false)),
                locks.list(10));
        assertEquals(
                List.of("ann", "bob"),
                locks.list(2).stream().map(LockInfo::owner).toList());
        assertEquals(1, locks.waits());
    }

    /** Everybody wants the same key again and again, some to read and some to write, and all get equally many turns. */
    @Test
    void nobodyStarves() {
        int owners = 20;
        int rounds = 1000;
        Map<LockOwner, LockWait> waits = new LinkedHashMap<>();
        Map<String, Integer> turns = new TreeMap<>();
        for (int i = 0; i < owners; i++) {
            LockOwner owner = locks.begin(i, "owner " + i);
            waits.put(owner, lock(owner, "hot", i % 3 == 0 ? EXCLUSIVE : SHARED));
        }
        for (int round = 0; round < rounds; round++) {
            LockOwner first = waits.keySet().iterator().next();
            assertTrue(granted(waits.remove(first)), () -> first + " was overtaken");
            turns.merge(first.name(), 1, Integer::sum);
            LockOwner again = locks.begin(first.age(), first.name());
            LockWait wait = lock(again, "hot", round % 7 == 0 ? EXCLUSIVE : SHARED);
            waits.put(again, wait);
            locks.releaseAll(first);
        }
        assertEquals(owners, turns.size());
        assertEquals(Set.of(rounds / owners), Set.copyOf(turns.values()));
    }
}
