package io.blockdb.locks;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Looks for the shortest circle of owners that wait for one another, beginning with one of them. An owner waits for
 * those who hold what it wants, and for those who asked for it earlier.
 */
final class DeadlockDetector {
    /**
     * What was seen from an exclusive request. Older requests for the same target see nobody else, except the start.
     */
    private record VisitedTarget(long number, List<LockRequest> ofStart) {}

    private final Function<LockTarget, List<LockRequest>> near;
    private final LockOwner start;
    /** For each owner that was found, the request that waits for it. */
    private final Map<LockOwner, LockRequest> waitsFor = new HashMap<>();

    private final ArrayDeque<LockOwner> open = new ArrayDeque<>();
    private final Map<LockTarget, VisitedTarget> seen = new HashMap<>();

    /** {@code near} returns all requests whose target overlaps. */
    DeadlockDetector(Function<LockTarget, List<LockRequest>> near, LockOwner start) {
        this.near = near;
        this.start = start;
    }

    /**
     * Returns the requests of the circle. Each waits for the owner of the next one, the last one for that of the first.
     * Empty if there is no circle.
     */
    List<LockRequest> find() {
        for (LockOwner owner = start; owner != null; owner = open.poll()) {
            int left = owner.waiting;
            for (LockRequest request = owner.newest; request != null && left > 0; request = request.older) {
                if (request.blockers > 0) {
                    left--;
                    if (reachesStart(request)) {
                        return cycle(request);
                    }
                }
            }
        }
        return List.of();
    }

    private boolean reachesStart(LockRequest waiting) {
        VisitedTarget before = seen.get(waiting.target);
        if (before != null && waiting.number < before.number && !waiting.isOvertaken) {
            return before.ofStart.stream().anyMatch(request -> request.blocks(waiting));
        }
        List<LockRequest> ofStart = new ArrayList<>();
        for (LockRequest request : near.apply(waiting.target)) {
            if (request.owner == start) {
                ofStart.add(request);
            }
            if (request.blocks(waiting)) {
                if (request.owner == start) {
                    return true;
                }
                if (waitsFor.putIfAbsent(request.owner, waiting) == null) {
                    open.add(request.owner);
                }
            }
        }
        if (waiting.exclusive && !waiting.hasOvertaken()) {
            seen.put(waiting.target, new VisitedTarget(waiting.number, ofStart));
        }
        return false;
    }

    private List<LockRequest> cycle(LockRequest last) {
        List<LockRequest> circle = new ArrayList<>();
        for (@Nullable LockRequest request = last; request != null; request = waitsFor.get(request.owner)) {
            circle.add(request);
        }
        Collections.reverse(circle);
        return circle;
    }
}
