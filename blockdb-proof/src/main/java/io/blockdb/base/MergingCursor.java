package io.blockdb.base;

import java.io.IOException;
import java.util.Arrays;
import java.util.List;

/**
 * Merges several cursors into one, in the order of {@link EntryCursor}. No two of them may contain the same (key,
 * sequence). This cursor owns them and closes them.
 *
 * <p>The children that are at an entry form a heap with the current one on top. When moving forward, every other child
 * is at its first entry after the current one, or at none. When moving backward, it is at its last entry before the
 * current one. Entries that are added to a child in the meantime may be skipped. A step moves one child, and takes one
 * or two comparisons while the same child stays on top, otherwise up to twice the height of the heap. A change of
 * direction takes a seek in each child.
 *
 * <p>After an {@link IOException} the cursor is at no entry. The caller may try to seek again.
 *
 * <p>Threading: one thread at a time.
 *
 * @hidden
 */
@Internal
public final class MergingCursor implements EntryCursor {
    private final EntryCursor[] children;
    private final EntryCursor[] heap;

    /** Number of children that are at an entry. 0 means that this cursor is at none. */
    private int size;

    /** The order of the heap: true if the smallest entry is on top, false if the greatest is. */
    private boolean forward = true;

    /** Merges these cursors. The list may be empty. */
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
        return order(true);
    }

    @Override
    public boolean last() throws IOException {
        size = 0;
        for (EntryCursor child : children) {
            child.last();
        }
        return order(false);
    }

    @Override
    public boolean seek(byte[] key, long sequence) throws IOException {
        size = 0;
        for (EntryCursor child : children) {
            child.seek(key, sequence);
        }
        return order(true);
    }

    @Override
    public boolean seekBefore(byte[] key, long sequence) throws IOException {
        size = 0;
        for (EntryCursor child : children) {
            child.seekBefore(key, sequence);
        }
        return order(false);
    }

    @Override
    public boolean next() throws IOException {
        EntryCursor current = current();
        if (!forward) {
            turn(current);
        }
        // The cursor is at none while a child moves, so that it stays there if the move fails.
        int count = size;
        size = 0;
        return replaceTop(count, current.next());
    }

    @Override
    public boolean previous() throws IOException {
        EntryCursor current = current();
        if (forward) {
            turn(current);
        }
        int count = size;
        size = 0;
        return replaceTop(count, current.previous());
    }

    /** Restores the heap after the child on top has moved to another entry or off its end. */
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
     * Changes direction: moves all children except the current one to the other side of its entry. This takes a seek,
     * because entries may have been added to a child since it last moved.
     */
    private void turn(EntryCursor current) throws IOException {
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
        order(toForward);
    }

    /** Builds the heap from the children that are at an entry. */
    private boolean order(boolean toForward) {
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

    /** Whether one child comes before another in the current direction. */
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
