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
 * Searches the wait-for graph, breadth first, for the shortest cycle through one lock owner. An owner waits for the
 * holders of conflicting locks, and for conflicting requests that are ahead of it in the queue.
 */
final class DeadlockDetector {
    /**
     * Records that a target's queue was scanned for the exclusive request with this number. A scan for an earlier
     * request could find no new owner. Such a request is therefore checked only against {@code ofStart}, the requests
     * in that queue of the owner at which the search began.
     */
    private record VisitedTarget(long number, List<LockRequest> ofStart) {}

    private final Function<LockTarget, List<LockRequest>> overlapping;
    private final LockOwner start;
    /** For each owner reached so far, the waiting request through which the search reached it. */
    private final Map<LockOwner, LockRequest> waitsFor = new HashMap<>();

    private final ArrayDeque<LockOwner> frontier = new ArrayDeque<>();
    private final Map<LockTarget, VisitedTarget> seen = new HashMap<>();

    /**
     * Prepares a search for a cycle through {@code start}.
     *
     * @param overlapping returns all requests whose targets overlap a given target
     */
    DeadlockDetector(Function<LockTarget, List<LockRequest>> overlapping, LockOwner start) {
        this.overlapping = overlapping;
        this.start = start;
    }

    /**
     * Returns the waiting requests that form a cycle, or an empty list if there is none. Each waits for the owner of
     * the next, and the last for the owner of the first.
     */
    List<LockRequest> find() {
        for (LockOwner owner = start; owner != null; owner = frontier.poll()) {
            int remaining = owner.waiting;
            for (LockRequest request = owner.newest; request != null && remaining > 0; request = request.older) {
                if (request.blockers > 0) {
                    remaining--;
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
        for (LockRequest request : overlapping.apply(waiting.target)) {
            if (request.owner == start) {
                ofStart.add(request);
            }
            if (request.blocks(waiting)) {
                if (request.owner == start) {
                    return true;
                }
                if (waitsFor.putIfAbsent(request.owner, waiting) == null) {
                    frontier.add(request.owner);
                }
            }
        }
        if (waiting.exclusive && !waiting.hasOvertaken()) {
            seen.put(waiting.target, new VisitedTarget(waiting.number, ofStart));
        }
        return false;
    }

    private List<LockRequest> cycle(LockRequest last) {
        List<LockRequest> cycle = new ArrayList<>();
        for (@Nullable LockRequest request = last; request != null; request = waitsFor.get(request.owner)) {
            cycle.add(request);
        }
        Collections.reverse(cycle);
        return cycle;
    }
}
