package io.blockdb.locks;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An interval tree of lock targets: an AVL tree in which each node also stores the greatest end in its subtree. It
 * finds the targets that overlap a given one without visiting all others.
 */
final class LockIntervalTree {
    private static final class Node {
        LockTarget target;

        @Nullable
        Node left;

        @Nullable
        Node right;

        int height = 1;
        /** The target with the greatest end in this node's subtree. */
        LockTarget last;

        Node(LockTarget target) {
            this.target = target;
            this.last = target;
        }
    }

    private @Nullable Node root;

    /** Adds a target, which must not be in the tree yet. */
    void add(LockTarget target) {
        root = add(root, target);
    }

    private static Node add(@Nullable Node node, LockTarget target) {
        if (node == null) {
            return new Node(target);
        }
        if (target.compareTo(node.target) < 0) {
            node.left = add(node.left, target);
        } else {
            node.right = add(node.right, target);
        }
        return balanced(node);
    }

    /** Removes a target if it is in the tree. */
    void remove(LockTarget target) {
        root = remove(root, target);
    }

    private static @Nullable Node remove(@Nullable Node node, LockTarget target) {
        if (node == null) {
            return null;
        }
        int order = target.compareTo(node.target);
        if (order < 0) {
            node.left = remove(node.left, target);
        } else if (order > 0) {
            node.right = remove(node.right, target);
        } else if (node.left == null || node.right == null) {
            return node.left == null ? node.right : node.left;
        } else {
            Node next = node.right;
            while (next.left != null) {
                next = next.left;
            }
            node.target = next.target;
            node.right = remove(node.right, next.target);
        }
        return balanced(node);
    }

    /** Returns all targets that overlap the given one, in ascending order. */
    List<LockTarget> overlapping(LockTarget target) {
        List<LockTarget> found = new ArrayList<>();
        collect(root, target, found);
        return found;
    }

    private static void collect(@Nullable Node node, LockTarget target, List<LockTarget> found) {
        if (node == null || node.last.endsBefore(target)) {
            return;
        }
        collect(node.left, target, found);
        if (!target.endsBefore(node.target)) {
            if (!node.target.endsBefore(target)) {
                found.add(node.target);
            }
            collect(node.right, target, found);
        }
    }

    private static int height(@Nullable Node node) {
        return node == null ? 0 : node.height;
    }

    private static Node balanced(Node node) {
        int balance = height(node.left) - height(node.right);
        if (balance > 1 && node.left != null) {
            if (height(node.left.left) < height(node.left.right)) {
                node.left = rotatedLeft(node.left);
            }
            return rotatedRight(node);
        }
        if (balance < -1 && node.right != null) {
            if (height(node.right.right) < height(node.right.left)) {
                node.right = rotatedRight(node.right);
            }
            return rotatedLeft(node);
        }
        update(node);
        return node;
    }

    private static Node rotatedLeft(Node node) {
        Node top = node.right;
        if (top == null) {
            return node;
        }
        node.right = top.left;
        top.left = node;
        update(node);
        update(top);
        return top;
    }

    private static Node rotatedRight(Node node) {
        Node top = node.left;
        if (top == null) {
            return node;
        }
        node.left = top.right;
        top.right = node;
        update(node);
        update(top);
        return top;
    }

    private static void update(Node node) {
        node.height = 1 + Math.max(height(node.left), height(node.right));
        node.last = node.target;
        if (node.left != null && node.left.last.compareEnd(node.last) > 0) {
            node.last = node.left.last;
        }
        if (node.right != null && node.right.last.compareEnd(node.last) > 0) {
            node.last = node.right.last;
        }
    }
}
