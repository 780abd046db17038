package io.blockdb.locks;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The lock manager: shared and exclusive locks on keys and key ranges.
 *
 * <p>Locks are granted in FIFO order: a request waits for conflicting locks of other owners, and for conflicting
 * earlier requests. The exception is that a request overtakes a waiter that its own transaction already blocks,
 * directly or indirectly. This allows upgrades from shared to exclusive. {@link #lockAhead} overtakes all waiters.
 *
 * <p>A blocked request triggers a search for a cycle in the wait-for graph. If reordering the queue cannot break the
 * cycle, its youngest transaction gets a {@link DeadlockException}.
 *
 * <p>Thread-safe. The table has no threads or timeouts: a caller that has waited long enough calls
 * {@link LockWait#cancel}. Futures are completed in grant order by the thread that caused the grant, after it has left
 * the monitor.
 */
public final class LockTable {
    private final int limitOfOwner;
    private final int limitOfAll;

    private final LockRequestIndex table = new LockRequestIndex();
    /**
     * The non-transactional writes that have just become unblocked. They are removed from the table before the monitor
     * is released.
     */
    private final ArrayDeque<LockOwner> unblockedWrites = new ArrayDeque<>();

    private final AtomicLong ages = new AtomicLong();

    private int count;
    private long numbers;
    private long waits;
    private long deadlocks;
    private volatile boolean idle = true;

    /**
     * Creates an empty lock table.
     *
     * @param limitOfOwner the most locks that one transaction may hold or wait for
     * @param limitOfAll the most locks that all transactions together may hold or wait for
     */
    public LockTable(int limitOfOwner, int limitOfAll) {
        this.limitOfOwner = limitOfOwner;
        this.limitOfAll = limitOfAll;
    }

    /** Returns the age for a transaction that begins now: a counter value higher than all earlier results. */
    public long nextAge() {
        return ages.incrementAndGet();
    }

    /**
     * Creates the lock owner for a transaction. It need not be released if it never requests a lock.
     *
     * @param age selects the deadlock victim, which is the owner with the highest value. A retried transaction keeps
     *     its first value, so that it does not starve
     * @param name the transaction's name in messages and lock listings
     */
    public LockOwner begin(long age, String name) {
        return new LockOwner(name, age, false);
    }

    /**
     * Requests a lock on a key or range, whether or not the keys exist. A request that one of the owner's locks already
     * covers is granted at once. An owner may have several waiting requests.
     *
     * @throws LockLimitException if the owner or the table has reached its limit of locks
     * @throws IllegalStateException if the owner has already released its locks
     */
    public LockWait lock(LockOwner owner, LockTarget target, LockMode mode) {
        if (target.isEmpty()) {
            return LockWait.GRANTED;
        }
        List<LockWait> toComplete = new ArrayList<>(0);
        LockWait wait = request(owner, target, mode == LockMode.EXCLUSIVE, false, toComplete);
        toComplete.forEach(LockWait::complete);
        return wait;
    }

    /**
     * Requests an exclusive lock on a key at the head of its queue, so that only the current holders delay it. This is
     * for a request that has already waited its turn in another lock table. Throws as {@link #lock} does.
     */
    public LockWait lockAhead(LockOwner owner, LockTarget key) {
        List<LockWait> toComplete = new ArrayList<>(0);
        LockWait wait = request(owner, key, true, true, toComplete);
        toComplete.forEach(LockWait::complete);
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
            LockOwner owner, LockTarget target, boolean exclusive, boolean ahead, List<LockWait> toComplete) {
        if (owner.released) {
            throw new IllegalStateException(owner + " has released its locks, so it gets no more");
        }
        LockRequest request = new LockRequest(owner, target, exclusive, numbers++);
        if (owner.requests < limitOfOwner && count < limitOfAll && table.addIfAlone(request)) {
            linkToOwner(request);
            return LockWait.GRANTED;
        }
        List<LockRequest> overlapping = table.near(target);
        if (overlapping.stream().anyMatch(other -> other.includes(request))) {
            return LockWait.GRANTED;
        }
        checkLimits(owner);
        LockWait wait = new LockWait(withdrawn -> cancel(withdrawn, owner));
        request.wait = wait;
        if (ahead) {
            overtakeWaiters(request, overlapping);
        }
        enqueue(request, overlapping);
        if (request.blockers == 0) {
            request.grant();
        }
        // Even a granted request can close a cycle, because the waiters that it has overtaken now wait for its owner.
        resolveDeadlocks(owner, toComplete);
        if (request.isHeld()) {
            return LockWait.GRANTED;
        }
        waits++;
        return wait;
    }

    private static void overtakeWaiters(LockRequest request, List<LockRequest> overlapping) {
        for (LockRequest other : overlapping) {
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
     * Queues a non-transactional write behind all current locks and requests on the targets. The wait completes when
     * they are gone, and leaves no lock held. Such a write is never a deadlock victim.
     *
     * <p>Call {@link #isIdle} first, which is cheaper.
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
            enqueue(request, table.near(target));
        }
        waits++;
        return wait;
    }

    /**
     * Returns whether any owner holds or awaits a lock on one of the targets, so that {@link #awaitUnlocked} would
     * wait.
     */
    public synchronized boolean isLocked(List<LockTarget> targets) {
        for (LockTarget target : targets) {
            if (!table.near(target).isEmpty()) {
                return true;
            }
        }
        return false;
    }

    /**
     * Releases all locks of an owner, and withdraws its waiting requests. The owner cannot request locks afterwards.
     * Idempotent.
     */
    public void releaseAll(LockOwner owner) {
        List<LockWait> toComplete = new ArrayList<>(0);
        release(owner, toComplete);
        toComplete.forEach(LockWait::complete);
    }

    private synchronized void release(LockOwner owner, List<LockWait> toComplete) {
        owner.released = true;
        for (LockRequest request = owner.newest; request != null; request = request.older) {
            if (request.wait != null) {
                request.wait.withdraw();
                toComplete.add(request.wait);
            }
        }
        removeAll(owner, toComplete);
        releaseUnblockedWrites(toComplete);
    }

    private boolean cancel(LockWait wait, LockOwner owner) {
        List<LockWait> toComplete = new ArrayList<>();
        withdraw(wait, owner, toComplete);
        toComplete.forEach(LockWait::complete);
        return !toComplete.isEmpty();
    }

    private synchronized void withdraw(LockWait wait, LockOwner owner, List<LockWait> toComplete) {
        List<LockRequest> withdrawn = new ArrayList<>();
        for (LockRequest request = owner.newest; request != null; request = request.older) {
            if (request.wait == wait) {
                withdrawn.add(request);
            }
        }
        if (!withdrawn.isEmpty()) {
            wait.withdraw();
            toComplete.add(wait);
            for (LockRequest request : withdrawn) {
                unlinkFromOwner(request);
                remove(request, toComplete);
            }
            releaseUnblockedWrites(toComplete);
        }
    }

    /**
     * Returns whether the table is empty, at the cost of one volatile read. A transaction may take a lock immediately
     * afterwards.
     */
    public boolean isIdle() {
        return idle;
    }

    /** Returns the total number of requests that have had to wait. */
    public synchronized long waits() {
        return waits;
    }

    /** Returns the total number of deadlocks that were broken by rejecting a request. */
    public synchronized long deadlocks() {
        return deadlocks;
    }

    /**
     * Lists up to {@code max} granted and waiting locks, sorted by target. If there are more, targets with several
     * requests are preferred.
     */
    public List<LockInfo> list(int max) {
        List<LockInfo> found = new ArrayList<>();
        synchronized (this) {
            table.some(max).forEach(request -> found.add(info(request)));
        }
        // Reverse to arrival order, which the stable sort preserves among the waiters for each target.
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

    private void linkToOwner(LockRequest request) {
        LockOwner owner = request.owner;
        request.older = owner.newest;
        owner.newest = request;
        owner.requests++;
        if (count++ == 0) {
            idle = false;
        }
    }

    /** Adds a request to the table, and records the wait-for edges to the requests that block it. */
    private void enqueue(LockRequest request, List<LockRequest> overlapping) {
        for (LockRequest other : overlapping) {
            if (other.blocks(request)) {
                block(other, request);
            }
        }
        table.add(request);
        linkToOwner(request);
    }

    private static void block(LockRequest first, LockRequest second) {
        first.owner.blocking++;
        if (second.blockers++ == 0) {
            second.owner.waiting++;
        }
    }

    private void unblock(LockRequest first, LockRequest second, List<LockWait> toComplete) {
        first.owner.blocking--;
        if (--second.blockers > 0) {
            return;
        }
        LockOwner owner = second.owner;
        owner.waiting--;
        if (owner.passing) {
            if (owner.waiting == 0) {
                Objects.requireNonNull(second.wait).pass();
                toComplete.add(second.wait);
                unblockedWrites.add(owner);
            }
            return;
        }
        toComplete.add(Objects.requireNonNull(second.wait));
        second.grant();
    }

    /** Removes a request, and grants the requests that were blocked only by it. */
    private void remove(LockRequest request, List<LockWait> toComplete) {
        if (--count == 0) {
            idle = true;
        }
        request.owner.requests--;
        if (table.remove(request)) {
            return;
        }
        for (LockRequest other : table.near(request.target)) {
            if (request.blocks(other)) {
                unblock(request, other, toComplete);
            } else if (other.blocks(request)) {
                other.owner.blocking--;
            }
        }
        if (request.blockers > 0) {
            request.owner.waiting--;
        }
    }

    private void removeAll(LockOwner owner, List<LockWait> toComplete) {
        LockRequest request = owner.newest;
        owner.newest = null;
        for (; request != null; request = request.older) {
            remove(request, toComplete);
        }
    }

    /** Removes the non-transactional writes that are no longer blocked, which may unblock further requests. */
    private void releaseUnblockedWrites(List<LockWait> toComplete) {
        for (LockOwner owner = unblockedWrites.poll(); owner != null; owner = unblockedWrites.poll()) {
            removeAll(owner, toComplete);
        }
    }

    /**
     * Breaks all cycles in the wait-for graph after a request by {@code changed}. Every new cycle passes through that
     * owner.
     */
    private void resolveDeadlocks(LockOwner changed, List<LockWait> toComplete) {
        ArrayDeque<LockOwner> suspects = new ArrayDeque<>(List.of(changed));
        while (!suspects.isEmpty()) {
            LockOwner suspect = suspects.peek();
            List<LockRequest> cycle = suspect.waiting == 0 || suspect.blocking == 0
                    ? List.of()
                    : new DeadlockDetector(table::near, suspect).find();
            if (cycle.isEmpty()) {
                suspects.poll();
                continue;
            }
            if (!reorderWaiters(cycle, suspects, toComplete)) {
                abortYoungest(cycle, toComplete);
            }
            releaseUnblockedWrites(toComplete);
        }
    }

    /**
     * Tries to break a cycle without a victim, and returns whether it did. Looks for a request that waits for the next
     * owner in the cycle only because of queue order, and moves that request ahead. The overtaken requests lose
     * nothing, because their owner waits for the overtaking request's owner anyway.
     */
    private boolean reorderWaiters(List<LockRequest> cycle, ArrayDeque<LockOwner> suspects, List<LockWait> toComplete) {
        for (int i = 0; i < cycle.size(); i++) {
            LockRequest request = cycle.get(i);
            LockOwner next = cycle.get((i + 1) % cycle.size()).owner;
            List<LockRequest> overlapping = table.near(request.target);
            if (!request.owner.passing
                    && overlapping.stream()
                            .filter(other -> other.owner == next && other.blocks(request))
                            .allMatch(other -> !other.isHeld() && other.number < request.number)) {
                List<LockRequest> own = overlapping.stream()
                        .filter(other -> other.owner == request.owner && other.isHeld())
                        .toList();
                overlapping.removeIf(other -> !other.blocks(request)
                        || other.isHeld()
                        || other.number > request.number
                        || (other.owner != next && own.stream().noneMatch(held -> held.blocks(other))));
                for (LockRequest other : overlapping) {
                    request.overtake(other);
                    block(request, other);
                    unblock(other, request, toComplete);
                }
                suspects.push(request.owner);
                return true;
            }
        }
        return false;
    }

    /** Breaks a cycle by failing its youngest owner's request with a {@link DeadlockException}. */
    private void abortYoungest(List<LockRequest> cycle, List<LockWait> toComplete) {
        int youngest = 0;
        for (int i = 1; i < cycle.size(); i++) {
            if (cycle.get(i).owner.age() > cycle.get(youngest).owner.age()) {
                youngest = i;
            }
        }
        Collections.rotate(cycle, -youngest);
        LockRequest victim = cycle.get(0);
        LockWait wait = Objects.requireNonNull(victim.wait);
        wait.fail(cycle.stream()
                .map(request -> new DeadlockException.Member(request.owner.name(), request.target))
                .toList());
        toComplete.add(wait);
        unlinkFromOwner(victim);
        remove(victim, toComplete);
        deadlocks++;
    }

    /** Unlinks one request from its owner's list of requests. */
    private static void unlinkFromOwner(LockRequest request) {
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
