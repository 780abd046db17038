package io.blockdb.locks;

import io.blockdb.base.TableName;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;

/**
 * What tests know about a lock manager: a list of requests in the order of their arrival. There are few keys, and a set
 * of keys is a number with one bit for each.
 */
final class LockModel {
    static final int KEYS = 6;
    private static final TableName TABLE = TableName.of("t");

    /** A request, with the answer of the lock manager. {@code plain} is a write outside of transactions. */
    record Asked(LockOwner owner, int keys, boolean exclusive, boolean plain, LockWait answer) {
        boolean isGranted() {
            return answer.future().isDone() && !answer.future().isCompletedExceptionally();
        }

        boolean isWaiting() {
            return !answer.future().isDone();
        }

        boolean conflictsWith(Asked other) {
            return owner != other.owner && (keys & other.keys) != 0 && (exclusive || other.exclusive);
        }

        /** Whether the lock manager sees nothing new in a request, because this one is granted. */
        boolean includes(Asked other) {
            return owner == other.owner
                    && isGranted()
                    && (keys & other.keys) == other.keys
                    && (exclusive || !other.exclusive);
        }

        @Override
        public String toString() {
            return owner
                    + (exclusive ? " writes " : " reads ")
                    + Integer.toBinaryString(keys)
                    + (isGranted() ? ", granted" : isWaiting() ? ", waiting" : ", refused");
        }
    }

    final List<Asked> asked = new ArrayList<>();

    private static byte[] key(int key) {
        return new byte[] {(byte) key};
    }

    /** A random key, or a random range that has keys. */
    static int randomKeys(Random random) {
        int from = random.nextInt(KEYS);
        int to = random.nextInt(3) > 0 ? from + 1 : from + 1 + random.nextInt(KEYS - from);
        return (1 << to) - (1 << from);
    }

    /** Asks for a lock on keys without gaps. */
    static LockWait lock(LockTable locks, LockOwner owner, int keys, boolean exclusive) {
        LockMode mode = exclusive ? LockMode.EXCLUSIVE : LockMode.SHARED;
        int from = Integer.numberOfTrailingZeros(keys);
        int to = Integer.SIZE - Integer.numberOfLeadingZeros(keys);
        return to == from + 1
                ? locks.lock(owner, LockTarget.key(TABLE, key(from)), mode)
                : locks.lock(
                        owner,
                        LockTarget.range(TABLE, from == 0 ? null : key(from), to == KEYS ? null : key(to)),
                        mode);
    }

    /** The keys one by one. */
    static List<LockTarget> targets(int keys) {
        List<LockTarget> targets = new ArrayList<>();
        for (int key = 0; key < KEYS; key++) {
            if ((keys & 1 << key) != 0) {
                targets.add(LockTarget.key(TABLE, key(key)));
            }
        }
        return targets;
    }

    /** Whether an earlier request is in the way, if there are no exceptions from the order. */
    boolean hasToWait(int index) {
        Asked request = asked.get(index);
        return asked.subList(0, index).stream().anyMatch(request::conflictsWith);
    }

    /** Whether the owner of a request would wait for himself, if the request were added now. */
    boolean closesCircle(Asked request) {
        Set<LockOwner> reached = new HashSet<>();
        List<Asked> open = new ArrayList<>(List.of(request));
        while (!open.isEmpty()) {
            Asked waiting = open.remove(open.size() - 1);
            int end = asked.contains(waiting) ? asked.indexOf(waiting) : asked.size();
            for (Asked earlier : asked.subList(0, end)) {
                if (earlier.conflictsWith(waiting) && reached.add(earlier.owner)) {
                    asked.stream()
                            .filter(other -> other.owner == earlier.owner && other.isWaiting())
                            .forEach(open::add);
                }
            }
        }
        return reached.contains(request.owner);
    }

    /**
     * Whether some owners can never finish. An owner finishes if nobody else holds what it waits for, whatever the order
     * of requests.
     */
    static boolean isStuck(List<Asked> requests) {
        List<Asked> left = new ArrayList<>(requests);
        boolean changed = true;
        while (changed) {
            Set<LockOwner> blocked = new HashSet<>();
            for (Asked request : left) {
                if (request.isWaiting()
                        && left.stream().anyMatch(other -> other.isGranted() && other.conflictsWith(request))) {
                    blocked.add(request.owner);
                }
            }
            changed = left.removeIf(request -> !blocked.contains(request.owner));
        }
        return !left.isEmpty();
    }
}
