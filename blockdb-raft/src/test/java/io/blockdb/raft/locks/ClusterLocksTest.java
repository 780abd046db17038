package io.blockdb.raft.locks;

import static io.blockdb.raft.locks.ClusterLocks.LEASE_TICKS;
import static io.blockdb.raft.locks.ClusterLocks.REPLY_TICKS;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.locks.ActiveWrites;
import io.blockdb.locks.DeadlockException;
import io.blockdb.locks.LockInfo;
import io.blockdb.locks.LockMode;
import io.blockdb.locks.LockOwner;
import io.blockdb.locks.LockTarget;
import io.blockdb.locks.LockWait;
import io.blockdb.service.Task;
import io.blockdb.testing.Seed;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The lock protocol between members, with simulated connections and time. Member a leads at first. */
class ClusterLocksTest {
    private static final List<String> ALL = List.of("a", "b", "c");

    private SimulatedMembers cluster = new SimulatedMembers("a", "b", "c");
    private int begun;

    /** A transaction on one member. */
    private final class Tx {
        final String member;
        final ClusterLocks locks;
        final LockOwner owner;

        Tx(String member) {
            this.member = member;
            this.locks = cluster.locks(member);
            this.owner = locks.table().begin(locks.table().nextAge(), member + "~" + begun++);
        }

        CompletableFuture<Boolean> lock(String key) {
            CompletableFuture<Boolean> granted = locks.lock(owner, key(key));
            cluster.deliverAll();
            return granted;
        }

        Tx holding(String key) {
            assertTrue(isGranted(lock(key)));
            return this;
        }

        void end() {
            locks.releaseAll(owner);
            cluster.deliverAll();
        }
    }

    private static LockTarget key(String key) {
        return LockTarget.key(TableName.DEFAULT, key.getBytes(UTF_8));
    }

    private static boolean isGranted(CompletableFuture<Boolean> lock) {
        return lock.getNow(false);
    }

    private LockWait write(String member, String... keys) {
        return cluster.locks(member)
                .table()
                .awaitUnlocked(List.of(keys).stream().map(ClusterLocksTest::key).toList());
    }

    /** The members at which a write to a key would wait. */
    private List<String> lockedAt(String key) {
        return cluster.members.keySet().stream()
                .filter(member -> cluster.locks(member).table().isLocked(List.of(key(key))))
                .toList();
    }

    @Test
    void aLockOfAnyMemberHoldsAtAllUntilItsTransactionEnds() {
        for (String member : ALL) {
            Tx holder = new Tx(member).holding("k");
            cluster.tick(3 * LEASE_TICKS);
            assertEquals(ALL, lockedAt("k"));
            assertEquals(List.of(), lockedAt("other"));
            holder.end();
            assertEquals(List.of(), lockedAt("k"));
        }
    }

    @Test
    void withoutLocksNothingIsSent() {
        new Tx("b").holding("k").end();
        int sent = cluster.messages;
        cluster.tick(3 * LEASE_TICKS);
        assertEquals(sent, cluster.messages);
    }

    @Test
    void transactionsOfDifferentMembersGetALockInTheOrderOfTheirRequests() {
        Tx first = new Tx("b").holding("k");
        Tx second = new Tx("c");
        CompletableFuture<Boolean> secondLock = second.lock("k");
        CompletableFuture<Boolean> thirdLock = new Tx("a").lock("k");
        cluster.tick(LEASE_TICKS);
        assertFalse(secondLock.isDone());

        first.end();
        assertTrue(isGranted(secondLock));
        assertFalse(thirdLock.isDone());
        second.end();
        assertTrue(isGranted(thirdLock));
    }

    @Test
    void theArbiterDetectsADeadlockBetweenFollowers() {
        Tx older = new Tx("b").holding("x");
        Tx younger = new Tx("c").holding("y");
        CompletableFuture<Boolean> rejected = younger.lock("x");
        CompletableFuture<Boolean> waiting = older.lock("y");

        assertTrue(rejected.isDone());
        String message = assertThrows(DeadlockException.class, () -> Task.await(rejected))
                .getMessage();
        assertTrue(message.startsWith("deadlock: c~1 waits for b~0 to unlock key 'x'"), message);
        younger.end();
        assertTrue(isGranted(waiting));
    }

    @Test
    void aRequestThatHasTimedOutLeavesTheQueue() {
        Tx holder = new Tx("a").holding("k");
        new Tx("a").lock("k").complete(false);
        new Tx("b").lock("k").complete(false);
        cluster.deliverAll();
        holder.end();
        assertEquals(List.of(), lockedAt("k"));
    }

    @Test
    void aLockWaitsForTheWritesThatAreBeingReplicated() {
        ActiveWrites.Write write = cluster.locks("c").writes().begin(() -> List.of(key("k")), () -> null);
        new Tx("a").holding("other");
        CompletableFuture<Boolean> lock = new Tx("a").lock("k");
        assertFalse(lock.isDone());
        write.end();
        cluster.deliverAll();
        assertTrue(isGranted(lock));
    }

    @Test
    void aMemberThatIsBehindCatchesUpBeforeItsTransactionReads() {
        CompletableFuture<Void> current = new CompletableFuture<>();
        cluster.members.get("b").current = current;
        new Tx("b").holding("x");
        cluster.members.get("c").blocks = 1;
        CompletableFuture<Boolean> lock = new Tx("b").lock("y");
        assertFalse(lock.isDone());
        current.complete(null);
        assertTrue(isGranted(lock));
    }

    /**
     * In the order of arrival, the batch would wait for the first transaction, and that for the second, and that for
     * it.
     */
    @Test
    void aBatchWaitingAtAFollowerNeitherBlocksNorOvertakesLocks() {
        Tx first = new Tx("a").holding("x");
        LockWait batch = write("b", "x", "y");
        Tx second = new Tx("a").holding("y");
        first.end();
        assertFalse(batch.future().isDone());
        second.end();
        assertTrue(batch.future().isDone());
    }

    @Test
    void aDeadlockThatNoMemberSeesEndsAfterASecond() {
        Tx first = new Tx("a").holding("x");
        Tx second = new Tx("a").holding("y");
        Tx command = new Tx("b");
        command.locks.table().lock(command.owner, key("z"), LockMode.EXCLUSIVE);
        command.locks.table().lock(command.owner, key("y"), LockMode.EXCLUSIVE);
        assertFalse(second.lock("x").isDone());
        CompletableFuture<Boolean> lock = first.lock("z");

        cluster.tick(REPLY_TICKS);
        assertFalse(lock.isDone());
        cluster.tick(1);
        assertTrue(isGranted(lock));
    }

    @Test
    void aNewLeaderKeepsTheLocksAndGetsTheWaiters() {
        Tx holder = new Tx("c").holding("k");
        Tx early = new Tx("a");
        CompletableFuture<Boolean> earlyLock = early.lock("k");
        cluster.leader = "b";
        cluster.tick(1);
        CompletableFuture<Boolean> lateLock = new Tx("b").lock("k");
        assertFalse(earlyLock.isDone() || lateLock.isDone());

        holder.end();
        assertTrue(isGranted(earlyLock));
        early.end();
        assertTrue(isGranted(lateLock));
    }

    @Test
    void theLocksOfAStoppedMemberEndAndItsQueueMoves() {
        new Tx("a").holding("x");
        Tx survivor = new Tx("c").holding("y");
        LockWait write = write("b", "x");
        CompletableFuture<Boolean> lock = new Tx("b").lock("y");

        cluster.locks("a").close();
        cluster.tick(LEASE_TICKS);

        assertTrue(write.future().isDone());
        assertFalse(lock.isDone());
        survivor.end();
        assertTrue(isGranted(lock));
    }

    @Test
    void theRequestsOfAStoppedMemberLeaveTheQueue() {
        Tx holder = new Tx("a").holding("k");
        assertFalse(new Tx("b").lock("k").isDone());
        cluster.locks("b").close();
        holder.end();
        assertTrue(cluster.locks("a").table().isIdle());
    }

    @Test
    void theLocksOfAFrozenMemberExpireAndReturnWithIt() {
        new Tx("b").holding("k");
        cluster.frozen.add("b");
        cluster.tick(LEASE_TICKS);
        assertEquals(ALL, lockedAt("k"));
        cluster.tick(1);
        assertEquals(List.of("b"), lockedAt("k"));

        cluster.frozen.clear();
        cluster.tick(1);
        assertEquals(ALL, lockedAt("k"));
    }

    @Test
    void aFrozenMemberDelaysOnlyTheFirstLockAndSoonGetsNoMessages() {
        cluster.frozen.add("c");
        CompletableFuture<Boolean> first = new Tx("a").lock("kept");
        cluster.tick(REPLY_TICKS + 1);
        assertTrue(isGranted(first));
        new Tx("a").holding("k").end();

        cluster.tick(LEASE_TICKS);
        int sent = cluster.messages;
        new Tx("a").holding("k").end();
        assertEquals(3, cluster.messages - sent, "a lock, its reply and a release, all for member b");

        cluster.frozen.clear();
        cluster.tick(1);
        assertEquals(ALL, lockedAt("kept"));
        assertEquals(List.of(), lockedAt("k"));
    }

    @Test
    void aFrozenLeaderIsReplacedAsArbiter() {
        cluster.frozen.add("a");
        CompletableFuture<Boolean> lock = new Tx("c").lock("k");
        cluster.tick(REPLY_TICKS + 1);
        assertTrue(isGranted(lock));
        assertEquals(List.of("b", "c"), lockedAt("k"));
    }

    @Test
    void restartedAndNewMembersGetTheLocksAndRemovedOnesLoseThem() {
        new Tx("a").holding("k");
        cluster.start("b", Long.MAX_VALUE);
        cluster.start("d", Long.MAX_VALUE);
        ClusterLocks removed = cluster.members.remove("c").locks;
        cluster.tick(1);
        assertEquals(List.of("a", "b", "d"), lockedAt("k"));
        assertTrue(removed.table().isIdle());
    }

    @Test
    void underAnOldLeaderTheOthersAgreeOnAnArbiter() {
        cluster.old.add("a");
        Tx holder = new Tx("c").holding("k");
        assertEquals(List.of("b", "c"), lockedAt("k"));
        CompletableFuture<Boolean> lock = new Tx("b").lock("k");
        cluster.tick(LEASE_TICKS);
        assertFalse(lock.isDone());
        holder.end();
        assertTrue(isGranted(lock));
    }

    @Test
    void aMemberWithoutMemoryForALockOmitsIt() {
        cluster.start("c", LockSession.LOCK_OVERHEAD_BYTES + 1);
        Tx holder = new Tx("a").holding("x").holding("y");
        assertEquals(ALL, lockedAt("x"));
        assertEquals(List.of("a", "b"), lockedAt("y"));
        holder.end();
        new Tx("a").holding("y");
        assertEquals(ALL, lockedAt("y"));
    }

    /** Messages arrive in any order between connections. Without faults, a granted lock is held in every table. */
    @Test
    @Tag("gate")
    void randomTransactionsExcludeEachOther() {
        runHistories(false);
    }

    /**
     * Connections break, leaders change, members freeze and restart. Afterwards all requests end, and no lock is left.
     */
    @Test
    @Tag("gate")
    void randomFaultsLeaveNoLockBehind() {
        runHistories(true);
    }

    private record Request(Tx transaction, String key, CompletableFuture<Boolean> result) {}

    private void runHistories(boolean faults) {
        Random random = Seed.random();
        for (int history = 0; history < 200; history++) {
            cluster = new SimulatedMembers("a", "b", "c");
            List<Request> open = new ArrayList<>();
            for (int step = 0; step < 200; step++) {
                int what = random.nextInt(20);
                if (what < 5) {
                    advance(open, random);
                } else if (what == 5 && faults) {
                    injectFault(open, random);
                } else {
                    cluster.deliverOne(random);
                }
                if (!faults) {
                    open.stream().filter(request -> succeeded(request.result)).forEach(this::assertHeldEverywhere);
                }
            }
            finish(open);
        }
    }

    private static boolean succeeded(CompletableFuture<Boolean> lock) {
        return !lock.isCompletedExceptionally() && isGranted(lock);
    }

    /** Begins a transaction, or lets one take its next lock, time out or end. The list has each one's last request. */
    private void advance(List<Request> open, Random random) {
        String key = "k" + random.nextInt(3);
        int index = random.nextInt(6);
        if (index >= open.size()) {
            Tx begins = new Tx(ALL.get(random.nextInt(3)));
            open.add(new Request(begins, key, begins.locks.lock(begins.owner, key(key))));
            return;
        }
        Request last = open.get(index);
        Tx transaction = last.transaction;
        if (succeeded(last.result) && random.nextBoolean()) {
            open.set(index, new Request(transaction, key, transaction.locks.lock(transaction.owner, key(key))));
        } else if (last.result.isDone() || random.nextInt(10) == 0) {
            last.result.complete(false);
            transaction.locks.releaseAll(transaction.owner);
            open.remove(index);
        }
    }

    private void injectFault(List<Request> open, Random random) {
        String member = ALL.get(random.nextInt(3));
        switch (random.nextInt(6)) {
            case 0 -> cluster.breakConnection(random);
            case 1 -> cluster.leader = member;
            case 2 -> cluster.frozen.add(member);
            case 3 -> cluster.frozen.clear();
            case 4 -> cluster.tick(random.nextInt(LEASE_TICKS + 5));
            default -> {
                cluster.start(member, Long.MAX_VALUE);
                open.removeIf(request -> request.transaction.member.equals(member));
            }
        }
    }

    private void assertHeldEverywhere(Request granted) {
        for (String member : ALL) {
            List<String> holders = cluster.locks(member).table().list(100).stream()
                    .filter(lock -> !lock.waiting() && lock.target().equals(key(granted.key)))
                    .map(LockInfo::owner)
                    .distinct()
                    .toList();
            assertEquals(List.of(granted.transaction.owner.name()), holders, member);
        }
    }

    /** Ends each transaction once its request has ended. No request may need its caller's timeout for that. */
    private void finish(List<Request> open) {
        cluster.frozen.clear();
        for (int ticks = 0; !open.isEmpty(); ticks++) {
            assertTrue(ticks < 10 * LEASE_TICKS, "requests never end");
            for (Request request : List.copyOf(open)) {
                if (request.result.isDone()) {
                    request.transaction.end();
                    open.remove(request);
                }
            }
            cluster.tick(1);
        }
        cluster.deliverAll();
        ALL.forEach(
                member -> assertEquals(List.of(), cluster.locks(member).table().list(100), member));
    }
}
