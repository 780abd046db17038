package io.blockdb.locks;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The lock manager: shared and exclusive locks on keys and ranges of keys.
 *
 * <p>Who comes first is served first. A request waits for conflicting locks that others hold, and for conflicting
 * requests that were made earlier. There is one exception: nobody waits for a request that itself waits for him. So an
 * upgrade from shared to exclusive goes ahead of the queue. If transactions hold what the others wait for in a circle,
 * the youngest of them gets a {@link DeadlockException}.
 *
 * <p>Thread-safe. There are no threads and no timeouts here: a caller that has waited long enough calls
 * {@link LockWait#cancel}. Futures are completed by the thread that made the last change, after it has left the
 * monitor, in the order in which the requests were granted.
 */
public final class LockTable {
    private final int limitOfOwner;
    private final int limitOfAll;

    private final LockRequestIndex table = new LockRequestIndex();
    /** Writes without a transaction for which nobody is in the way any more. They leave before the monitor is left. */
    private final ArrayDeque<LockOwner> passing = new ArrayDeque<>();

    private final AtomicLong ages = new AtomicLong();

    private int count;
    private long numbers;
    private long waits;
    private long deadlocks;
    private volatile boolean idle = true;

    /**
     * Creates a lock manager without locks.
     *
     * @param limitOfOwner how many locks a transaction may have
     * @param limitOfAll how many locks all transactions may have together
     */
    public LockTable(int limitOfOwner, int limitOfAll) {
        this.limitOfOwner = limitOfOwner;
        this.limitOfAll = limitOfAll;
    }

    /** Returns the age for a transaction that begins now. It is higher than all earlier results. */
    public long nextAge() {
        return ages.incrementAndGet();
    }

    /**
     * Creates an owner of locks. It needs no end if it never locks anything.
     *
     * @param age decides who gives way in a deadlock: the owner with the highest age. A transaction that runs again
     *     keeps its first age, otherwise it could lose forever
     * @param name names the transaction in messages and lists
     */
    public LockOwner begin(long age, String name) {
        return new LockOwner(name, age, false);
    }

    /**
     * Requests a lock on a key or on a range, whether the keys exist or not. A request for what the owner has already
     * is granted at once. An owner may have several requests that wait.
     *
     * @throws LockLimitException if there are too many locks
     * @throws IllegalStateException if the owner has released its locks
     */
    public LockWait lock(LockOwner owner, LockTarget target, LockMode mode) {
        if (target.isEmpty()) {
            return LockWait.GRANTED;
        }
        List<LockWait> decided = new ArrayList<>(0);
        LockWait wait = request(owner, target, mode == LockMode.EXCLUSIVE, false, decided);
        decided.forEach(LockWait::complete);
        return wait;
    }

    /**
     * Requests an exclusive lock on a key at the head of its queue, so that only the current holders delay it. This is
     * for a request that has already waited its turn in another lock table. Throws as {@link #lock} does.
     */
    public LockWait lockAhead(LockOwner owner, LockTarget key) {
        List<LockWait> decided = new ArrayList<>(0);
        LockWait wait = request(owner, key, true, true, decided);
        decided.forEach(LockWait::complete);
        return wait;
    }

    /**
     * Takes an exclusive lock on a key if no other owner holds or awaits one. Otherwise returns false and changes
     * nothing. Throws as {@link #lock} does.
     */
    public synchronized boolean tryLock(LockOwner owner, LockTarget key) {
        return table.near(key).stream().allMatch(other -> other.owner == owner)
                && lock(owner, key, LockMode.EXCLUSIVE).isImmediate();
    }

    private synchronized LockWait request(
            LockOwner owner, LockTarget target, boolean exclusive, boolean ahead, List<LockWait> decided) {
        if (owner.released) {
            throw new IllegalStateException(owner + " has released its locks, so it gets no more");
        }
        LockRequest request = new LockRequest(owner, target, exclusive, numbers++);
        if (owner.requests < limitOfOwner && count < limitOfAll && table.addIfAlone(request)) {
            counted(request);
            return LockWait.GRANTED;
        }
        List<LockRequest> near = table.near(target);
        if (near.stream().anyMatch(other -> other.includes(request))) {
            return LockWait.GRANTED;
        }
        checkLimits(owner);
        LockWait wait = new LockWait(withdrawn -> cancel(withdrawn, owner));
        request.wait = wait;
        if (ahead) {
            overtakeWaiters(request, near);
        }
        enter(request, near);
        if (request.blockers == 0) {
            request.grant();
        }
        // Even a granted request can close a cycle, because the waiters that it has overtaken now wait for its owner.
        resolveDeadlocks(owner, decided);
        if (request.isHeld()) {
            return LockWait.GRANTED;
        }
        waits++;
        return wait;
    }

    private static void overtakeWaiters(LockRequest request, List<LockRequest> near) {
        for (LockRequest other : near) {
            if (!other.isHeld() && other.conflictsWith(request)) {
                request.overtake(other);
                block(request, other);
            }
        }
    }

    private void checkLimits(LockOwner owner) {
        if (owner.requests >= limitOfOwner) {
            throw new LockLimitException(
                    owner + " has " + owner.requests + " locks, and a transaction may have no more");
        }
        if (count >= limitOfAll) {
            throw new LockLimitException(
                    "there are " + count + " locks, and all transactions together may have no more");
        }
    }

    /**
     * Waits until nobody holds a lock on any of the targets, and nobody waits for one who asked earlier. No lock is
     * held afterwards. This is for writes outside of transactions. They never fail because of a deadlock.
     *
     * <p>Ask {@link #isIdle} first, which is cheaper.
     */
    public synchronized LockWait awaitUnlocked(List<LockTarget> targets) {
        if (!isLocked(targets)) {
            return LockWait.GRANTED;
        }
        LockOwner owner = new LockOwner("a write", Long.MAX_VALUE, true);
        LockWait wait = new LockWait(withdrawn -> cancel(withdrawn, owner));
        for (LockTarget target : targets) {
            LockRequest request = new LockRequest(owner, target, true, numbers++);
            request.wait = wait;
            enter(request, table.near(target));
        }
        waits++;
        return wait;
    }

    /** Whether anybody holds or awaits a lock on one of the targets, so that {@link #awaitUnlocked} would wait. */
    public synchronized boolean isLocked(List<LockTarget> targets) {
        for (LockTarget target : targets) {
            if (!table.near(target).isEmpty()) {
                return true;
            }
        }
        return false;
    }

    /**
     * Releases all locks of an owner and withdraws its requests. It gets no more locks afterwards. Calling this again
     * does nothing.
     */
    public void releaseAll(LockOwner owner) {
        List<LockWait> decided = new ArrayList<>(0);
        release(owner, decided);
        decided.forEach(LockWait::complete);
    }

    private synchronized void release(LockOwner owner, List<LockWait> decided) {
        owner.released = true;
        for (LockRequest request = owner.newest; request != null; request = request.older) {
            if (request.wait != null) {
                request.wait.withdraw();
                decided.add(request.wait);
            }
        }
        leaveAll(owner, decided);
        releaseUnblockedWrites(decided);
    }

    private boolean cancel(LockWait wait, LockOwner owner) {
        List<LockWait> decided = new ArrayList<>();
        withdraw(wait, owner, decided);
        decided.forEach(LockWait::complete);
        return !decided.isEmpty();
    }

    private synchronized void withdraw(LockWait wait, LockOwner owner, List<LockWait> decided) {
        List<LockRequest> withdrawn = new ArrayList<>();
        for (LockRequest request = owner.newest; request != null; request = request.older) {
            if (request.wait == wait) {
                withdrawn.add(request);
            }
        }
        if (!withdrawn.isEmpty()) {
            wait.withdraw();
            decided.add(wait);
            for (LockRequest request : withdrawn) {
                forget(request);
                leave(request, decided);
            }
            releaseUnblockedWrites(decided);
        }
    }

    /**
     * Whether there are no locks at all. This costs one volatile read. A transaction may get a lock right after the
     * answer.
     */
    public boolean isIdle() {
        return idle;
    }

    /** How many requests had to wait until now. */
    public synchronized long waits() {
        return waits;
    }

    /** How many deadlocks were ended until now. */
    public synchronized long deadlocks() {
        return deadlocks;
    }

    /** Everything that is locked or waited for. If there is more than {@code max}, what others wait for comes first. */
    public List<LockInfo> list(int max) {
        List<LockInfo> found = new ArrayList<>();
        synchronized (this) {
            table.some(max).forEach(request -> found.add(info(request)));
        }
        // Those who wait for the same target, in the order of their arrival.
        Collections.reverse(found);
        found.sort(Comparator.comparing(LockInfo::target).thenComparing(LockInfo::waiting));
        return found;
    }

    private static LockInfo info(LockRequest request) {
        return new LockInfo(
                request.owner.name(),
                request.owner.age(),
                request.target,
                request.exclusive ? LockMode.EXCLUSIVE : LockMode.SHARED,
                !request.isHeld());
    }

    private void counted(LockRequest request) {
        LockOwner owner = request.owner;
        request.older = owner.newest;
        owner.newest = request;
        owner.requests++;
        if (count++ == 0) {
            idle = false;
        }
    }

    /** Adds a request to the end of the queue. */
    private void enter(LockRequest request, List<LockRequest> near) {
        for (LockRequest other : near) {
            if (other.blocks(request)) {
                block(other, request);
            }
        }
        table.add(request);
        counted(request);
    }

    private static void block(LockRequest first, LockRequest second) {
        first.owner.blocking++;
        if (second.blockers++ == 0) {
            second.owner.waiting++;
        }
    }

    private void unblock(LockRequest first, LockRequest second, List<LockWait> decided) {
        first.owner.blocking--;
        if (--second.blockers > 0) {
            return;
        }
        LockOwner owner = second.owner;
        owner.waiting--;
        if (owner.passing) {
            if (owner.waiting == 0) {
                Objects.requireNonNull(second.wait).pass();
                decided.add(second.wait);
                passing.add(owner);
            }
            return;
        }
        decided.add(Objects.requireNonNull(second.wait));
        second.grant();
    }

    /** Removes a request, and grants those that waited only for this one. */
    private void leave(LockRequest request, List<LockWait> decided) {
        if (--count == 0) {
            idle = true;
        }
        request.owner.requests--;
        if (table.remove(request)) {
            return;
        }
        for (LockRequest other : table.near(request.target)) {
            if (request.blocks(other)) {
                unblock(request, other, decided);
            } else if (other.blocks(request)) {
                other.owner.blocking--;
            }
        }
        if (request.blockers > 0) {
            request.owner.waiting--;
        }
    }

    private void leaveAll(LockOwner owner, List<LockWait> decided) {
        LockRequest request = owner.newest;
        owner.newest = null;
        for (; request != null; request = request.older) {
            leave(request, decided);
        }
    }

    /** Writes without a transaction leave as soon as nobody is before them. */
    private void releaseUnblockedWrites(List<LockWait> decided) {
        for (LockOwner owner = passing.poll(); owner != null; owner = passing.poll()) {
            leaveAll(owner, decided);
        }
    }

    /** Ends all circles of owners that wait for one another. Each of them contains {@code changed}. */
    private void resolveDeadlocks(LockOwner changed, List<LockWait> decided) {
        ArrayDeque<LockOwner> suspects = new ArrayDeque<>(List.of(changed));
        while (!suspects.isEmpty()) {
            LockOwner suspect = suspects.peek();
            List<LockRequest> circle = suspect.waiting == 0 || suspect.blocking == 0
                    ? List.of()
                    : new DeadlockDetector(table::near, suspect).find();
            if (circle.isEmpty()) {
                suspects.poll();
                continue;
            }
            if (!reorderWaiters(circle, suspects, decided)) {
                abortYoungest(circle, decided);
            }
            releaseUnblockedWrites(decided);
        }
    }

    /**
     * Looks for a request in the circle that waits for the next one only because that one is older, and changes their
     * order. That takes nothing from the older one, because it waits for the owner of the younger one anyway.
     */
    private boolean reorderWaiters(List<LockRequest> circle, ArrayDeque<LockOwner> suspects, List<LockWait> decided) {
        for (int i = 0; i < circle.size(); i++) {
            LockRequest request = circle.get(i);
            LockOwner next = circle.get((i + 1) % circle.size()).owner;
            List<LockRequest> near = table.near(request.target);
            if (!request.owner.passing
                    && near.stream()
                            .filter(other -> other.owner == next && other.blocks(request))
                            .allMatch(other -> !other.isHeld() && other.number < request.number)) {
                List<LockRequest> own = near.stream()
                        .filter(other -> other.owner == request.owner && other.isHeld())
                        .toList();
                near.removeIf(other -> !other.blocks(request)
                        || other.isHeld()
                        || other.number > request.number
                        || (other.owner != next && own.stream().noneMatch(held -> held.blocks(other))));
                for (LockRequest other : near) {
                    request.overtake(other);
                    block(request, other);
                    unblock(other, request, decided);
                }
                suspects.push(request.owner);
                return true;
            }
        }
        return false;
    }

    /** Refuses the request of the youngest owner in a circle. */
    private void abortYoungest(List<LockRequest> circle, List<LockWait> decided) {
        int youngest = 0;
        for (int i = 1; i < circle.size(); i++) {
            if (circle.get(i).owner.age() > circle.get(youngest).owner.age()) {
                youngest = i;
            }
        }
        Collections.rotate(circle, -youngest);
        LockRequest refused = circle.get(0);
        LockWait wait = Objects.requireNonNull(refused.wait);
        wait.fail(circle.stream()
                .map(request -> new DeadlockException.Member(request.owner.name(), request.target))
                .toList());
        decided.add(wait);
        forget(refused);
        leave(refused, decided);
        deadlocks++;
    }

    /** Takes a single request from its owner's list. */
    private static void forget(LockRequest request) {
        LockOwner owner = request.owner;
        if (owner.newest == request) {
            owner.newest = request.older;
            return;
        }
        for (LockRequest other = owner.newest; other != null; other = other.older) {
            if (other.older == request) {
                other.older = request.older;
                return;
            }
        }
    }
}
