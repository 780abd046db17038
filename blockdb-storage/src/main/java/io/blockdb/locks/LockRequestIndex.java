package io.blockdb.locks;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Indexes the granted and waiting lock requests by target. Guarded by the monitor of its {@link LockTable}. */
final class LockRequestIndex {
    /** The newest request for each target. The earlier ones are linked by {@link LockRequest#below}. */
    private final Map<LockTarget, LockRequest> newest = new HashMap<>();

    /**
     * An interval tree of all targets, or null while there are only single keys, which cannot overlap. It is built when
     * a range is first used, and dropped when the index becomes empty.
     */
    private @Nullable LockIntervalTree tree;

    /**
     * Adds a request on the fast path, where a hash lookup shows that no other request overlaps it. Otherwise returns
     * false and adds nothing.
     */
    boolean addIfAlone(LockRequest request) {
        return tree == null && !request.target.isRange() && newest.putIfAbsent(request.target, request) == null;
    }

    void add(LockRequest request) {
        buildTreeIfNeeded(request.target);
        request.below = newest.put(request.target, request);
        if (tree != null && request.below == null) {
            tree.add(request.target);
        }
    }

    /** Builds the interval tree if the target is a range and the tree does not exist yet. */
    private void buildTreeIfNeeded(LockTarget target) {
        if (tree == null && target.isRange()) {
            tree = new LockIntervalTree();
            newest.keySet().forEach(tree::add);
        }
    }

    /**
     * Removes a request. Returns true if certainly no other request overlapped it, so that no waiter can be affected.
     */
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

    /** Returns all requests whose targets overlap the given one. For each target, the newest request comes first. */
    List<LockRequest> near(LockTarget target) {
        List<LockRequest> overlapping = new ArrayList<>();
        if (newest.isEmpty()) {
            return overlapping;
        }
        buildTreeIfNeeded(target);
        for (LockTarget other : tree == null ? List.of(target) : tree.overlapping(target)) {
            for (LockRequest request = newest.get(other); request != null; request = request.below) {
                overlapping.add(request);
            }
        }
        return overlapping;
    }

    /** Returns up to {@code max} requests, beginning with those for targets that have several requests. */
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
