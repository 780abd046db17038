package io.blockdb.base;

import java.io.IOException;
import java.util.Arrays;
import java.util.List;

/**
 * A k-way merge of several cursors, in the order that {@link EntryCursor} defines. No two children may contain the same
 * (key, sequence) pair. This cursor owns its children, and closes them.
 *
 * <p>The valid children form a binary heap, with the current one on top. When moving forwards, every other child is at
 * its first entry after the current one, or invalid. When moving backwards, it is at its last entry before the current
 * one. Entries that are added to a child in the meantime may be skipped. A step moves one child. It costs one or two
 * comparisons while that child stays on top, and otherwise up to twice the height of the heap. A change of direction
 * costs a seek in each other child.
 *
 * <p>After an {@link IOException}, the cursor is invalid, and the caller may seek again.
 *
 * <p>Threading: not thread-safe.
 *
 * @hidden
 */
@Internal
public final class MergingCursor implements EntryCursor {
    private final EntryCursor[] children;
    private final EntryCursor[] heap;

    /** The number of valid children, which are those in the heap. 0 means that this cursor is invalid. */
    private int size;

    /** The current direction: true for a min-heap (forwards), false for a max-heap (backwards). */
    private boolean forward = true;

    /** Creates a merge of the given cursors. The list may be empty. */
    public MergingCursor(List<? extends EntryCursor> children) {
        this.children = children.toArray(new EntryCursor[0]);
        this.heap = new EntryCursor[this.children.length];
    }

    @Override
    public boolean valid() {
        return size > 0;
    }

    @Override
    public boolean first() throws IOException {
        size = 0;
        for (EntryCursor child : children) {
            child.first();
        }
        return buildHeap(true);
    }

    @Override
    public boolean last() throws IOException {
        size = 0;
        for (EntryCursor child : children) {
            child.last();
        }
        return buildHeap(false);
    }

    @Override
    public boolean seek(byte[] key, long sequence) throws IOException {
        size = 0;
        for (EntryCursor child : children) {
            child.seek(key, sequence);
        }
        return buildHeap(true);
    }

    @Override
    public boolean seekBefore(byte[] key, long sequence) throws IOException {
        size = 0;
        for (EntryCursor child : children) {
            child.seekBefore(key, sequence);
        }
        return buildHeap(false);
    }

    @Override
    public boolean next() throws IOException {
        EntryCursor current = current();
        if (!forward) {
            reverseDirection(current);
        }
        // Mark this cursor invalid while the child moves, so that it stays invalid if the move throws.
        int count = size;
        size = 0;
        return replaceTop(count, current.next());
    }

    @Override
    public boolean previous() throws IOException {
        EntryCursor current = current();
        if (forward) {
            reverseDirection(current);
        }
        int count = size;
        size = 0;
        return replaceTop(count, current.previous());
    }

    /**
     * Restores the heap after the top child has moved, and removes that child if it is exhausted. Returns whether this
     * cursor is still valid.
     */
    private boolean replaceTop(int count, boolean atEntry) {
        size = atEntry ? count : count - 1;
        if (!atEntry) {
            heap[0] = heap[size];
        }
        if (size > 1) {
            siftDown(0);
        }
        return size > 0;
    }

    /**
     * Reverses the direction, by moving every child except the current one to the other side of the current entry. This
     * seeks instead of stepping, because entries may have been added to a child since it last moved.
     */
    @SuppressWarnings("ReferenceEquality") // Cursors have no equality but their identity.
    private void reverseDirection(EntryCursor current) throws IOException {
        boolean toForward = !forward;
        byte[] key =
                Arrays.copyOfRange(current.keyArray(), current.keyOffset(), current.keyOffset() + current.keyLength());
        size = 0;
        for (EntryCursor child : children) {
            if (child == current) {
                continue;
            }
            if (toForward) {
                child.seek(key, current.sequence());
            } else {
                child.seekBefore(key, current.sequence());
            }
        }
        buildHeap(toForward);
    }

    /** Builds the heap of valid children for the given direction, and returns whether there are any. */
    private boolean buildHeap(boolean toForward) {
        forward = toForward;
        int count = 0;
        for (EntryCursor child : children) {
            if (child.valid()) {
                heap[count++] = child;
            }
        }
        size = count;
        for (int i = (count >>> 1) - 1; i >= 0; i--) {
            siftDown(i);
        }
        return count > 0;
    }

    private void siftDown(int from) {
        EntryCursor moved = heap[from];
        int at = from;
        while (true) {
            int child = 2 * at + 1;
            if (child >= size) {
                break;
            }
            if (child + 1 < size && isBefore(heap[child + 1], heap[child])) {
                child++;
            }
            if (!isBefore(heap[child], moved)) {
                break;
            }
            heap[at] = heap[child];
            at = child;
        }
        heap[at] = moved;
    }

    /** Returns whether one child's entry comes before another's in the current direction. */
    private boolean isBefore(EntryCursor one, EntryCursor other) {
        EntryCursor a = one.source();
        EntryCursor b = other.source();
        int order = KeyBytes.compare(
                a.keyArray(), a.keyOffset(), a.keyLength(), b.keyArray(), b.keyOffset(), b.keyLength());
        if (order == 0) {
            order = Long.compare(b.sequence(), a.sequence());
        }
        return forward ? order < 0 : order > 0;
    }

    private EntryCursor current() {
        if (size == 0) {
            throw new IllegalStateException("the cursor is at no entry");
        }
        return heap[0];
    }

    @Override
    public EntryCursor source() {
        return current().source();
    }

    @Override
    public byte[] keyArray() {
        return current().keyArray();
    }

    @Override
    public int keyOffset() {
        return current().keyOffset();
    }

    @Override
    public int keyLength() {
        return current().keyLength();
    }

    @Override
    public long sequence() {
        return current().sequence();
    }

    @Override
    public byte[] valueArray() {
        return current().valueArray();
    }

    @Override
    public int valueOffset() {
        return current().valueOffset();
    }

    @Override
    public int valueLength() {
        return current().valueLength();
    }

    @Override
    public void close() {
        size = 0;
        for (EntryCursor child : children) {
            child.close();
        }
    }
}
