package io.blockdb.locks;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** All requests, by target. Guarded by {@link LockTable}. */
final class LockRequestIndex {
    /** The newest request of each target; the others follow by {@link LockRequest#below}. */
    private final Map<LockTarget, LockRequest> newest = new HashMap<>();

    /** All targets, from the first request for a range until the table is empty. Until then, none of them overlap. */
    private @Nullable LockIntervalTree tree;

    /** Adds a request if there is certainly no other whose target overlaps. */
    boolean addIfAlone(LockRequest request) {
        return tree == null && !request.target.isRange() && newest.putIfAbsent(request.target, request) == null;
    }

    void add(LockRequest request) {
        orderFor(request.target);
        request.below = newest.put(request.target, request);
        if (tree != null && request.below == null) {
            tree.add(request.target);
        }
    }

    /** Orders the targets, if a range needs it. */
    private void orderFor(LockTarget target) {
        if (tree == null && target.isRange()) {
            tree = new LockIntervalTree();
            newest.keySet().forEach(tree::add);
        }
    }

    /** Removes a request, and says whether there was certainly no other whose target overlaps. */
    boolean remove(LockRequest request) {
        LockRequest top = newest.remove(request.target);
        if (top != request || request.below != null) {
            LockRequest rest = top == request ? request.below : top;
            for (LockRequest above = top; above != null && above != request; above = above.below) {
                if (above.below == request) {
                    above.below = request.below;
                }
            }
            newest.put(request.target, rest);
            return false;
        }
        if (tree == null) {
            return true;
        }
        tree.remove(request.target);
        if (newest.isEmpty()) {
            tree = null;
        }
        return false;
    }

    /** All requests whose target overlaps, for each target the newest first. */
    List<LockRequest> near(LockTarget target) {
        List<LockRequest> near = new ArrayList<>();
        if (newest.isEmpty()) {
            return near;
        }
        orderFor(target);
        for (LockTarget other : tree == null ? List.of(target) : tree.overlapping(target)) {
            for (LockRequest request = newest.get(other); request != null; request = request.below) {
                near.add(request);
            }
        }
        return near;
    }

    /** Returns up to {@code max} requests, first those for targets that several requests are for. */
    List<LockRequest> some(int max) {
        List<LockRequest> found = new ArrayList<>();
        for (boolean several : new boolean[] {true, false}) {
            for (LockRequest top : newest.values()) {
                if (several == (top.below != null)) {
                    for (LockRequest request = top; request != null; request = request.below) {
                        if (found.size() == max) {
                            return found;
                        }
                        found.add(request);
                    }
                }
            }
        }
        return found;
    }
}
