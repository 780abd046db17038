package io.blockdb.memory;

import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Chooses entries for eviction with the CLOCK (second chance) algorithm. The oldest entry is evicted, unless it was
 * read since it was queued, in which case it is queued again. Unlike with LRU, a read only sets a flag, and so needs no
 * lock.
 *
 * <p>Threading: callers must hold the monitor of the {@link CachePool}.
 */
final class ClockQueue {
    /** The sentinel of a circular list. The oldest entry follows it. */
    private final Node head = new Node(null);

    private int size;
    private long bytes;

    /** An entry of a cache. It is in two queues: that of its cache and that of the pool. */
    abstract static class Entry {
        final long bytes;

        /**
         * The reference bit: whether the entry was read since it was queued. It is set without a lock, because a lost
         * update only evicts the entry earlier.
         */
        boolean referenced;

        Entry(long bytes) {
            this.bytes = bytes;
        }

        /** Removes the entry from its cache and from both queues. */
        abstract void evict();
    }

    /** The position of an entry in one queue. */
    static final class Node {
        private final @Nullable Entry entry;
        private Node previous = this;
        private Node next = this;

        /**
         * Creates an unlinked node.
         *
         * @param entry the entry that the node stands for; null for the sentinel
         */
        Node(@Nullable Entry entry) {
            this.entry = entry;
        }

        private Entry entry() {
            return Objects.requireNonNull(entry, "the queue is empty");
        }
    }

    int size() {
        return size;
    }

    long bytes() {
        return bytes;
    }

    void add(Node node) {
        node.previous = head.previous;
        node.next = head;
        head.previous.next = node;
        head.previous = node;
        size++;
        bytes += node.entry().bytes;
    }

    void remove(Node node) {
        node.previous.next = node.next;
        node.next.previous = node.previous;
        size--;
        bytes -= node.entry().bytes;
    }

    /** Evicts one entry. The queue must not be empty. */
    void evictOne() {
        // Give second chances for at most one round, because readers may keep setting the flags.
        for (int left = size; left > 0 && head.next.entry().referenced; left--) {
            Node spared = head.next;
            spared.entry().referenced = false;
            remove(spared);
            add(spared);
        }
        head.next.entry().evict();
    }
}
