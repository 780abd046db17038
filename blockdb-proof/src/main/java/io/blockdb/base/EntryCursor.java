package io.blockdb.base;

import java.io.Closeable;
import java.io.IOException;
import java.util.Arrays;

/**
 * A bidirectional iterator over the entries of an index structure, such as a memtable or an SSTable. Entries are
 * ordered by ascending key (unsigned bytes), and then by descending sequence, so a key's newest entry comes first. Each
 * (key, sequence) pair occurs at most once.
 *
 * <p>A cursor is either positioned at an entry or invalid ({@link #valid}). A new cursor is invalid. After moving past
 * either end, it stays invalid until a seek, {@link #first} or {@link #last}. The key and value arrays belong to the
 * index structure. Callers must not modify them, or use them after the cursor has moved or been closed.
 *
 * <p>Threading: not thread-safe.
 *
 * @hidden
 */
@Internal
public interface EntryCursor extends Closeable {
    /** Returns whether the cursor is positioned at an entry. */
    boolean valid();

    /** Moves to the first entry. Returns {@link #valid}. */
    boolean first() throws IOException;

    /** Moves to the last entry. Returns {@link #valid}. */
    boolean last() throws IOException;

    /**
     * Moves to the first entry at or after (key, sequence): the first whose key is greater, or whose key is equal and
     * whose sequence is at most {@code sequence}. Pass {@code Long.MAX_VALUE} to find the key's newest entry. Returns
     * {@link #valid}.
     */
    boolean seek(byte[] key, long sequence) throws IOException;

    /**
     * Moves to the last entry that sorts strictly before (key, sequence), by ascending key and descending sequence.
     * Returns {@link #valid}.
     */
    boolean seekBefore(byte[] key, long sequence) throws IOException;

    /** Moves to the next entry; requires {@link #valid}. Returns {@link #valid}. */
    boolean next() throws IOException;

    /** Moves to the previous entry; requires {@link #valid}. Returns {@link #valid}. */
    boolean previous() throws IOException;

    /**
     * Returns the innermost wrapped cursor that is positioned at the current entry. Reading the entry from it avoids
     * the delegating calls in between. This cursor must be {@link #valid}, and callers must not move the result.
     */
    default EntryCursor source() {
        return this;
    }

    /** Returns a copy of the current key. */
    default byte[] key() {
        return Arrays.copyOfRange(keyArray(), keyOffset(), keyOffset() + keyLength());
    }

    /** Returns the array that contains the current key, as {@link #keyLength} bytes at {@link #keyOffset}. */
    byte[] keyArray();

    /** Returns the start index of the current key in {@link #keyArray}. */
    int keyOffset();

    /** Returns the length of the current key in bytes. */
    int keyLength();

    /** Returns the current entry's sequence. */
    long sequence();

    /**
     * Returns the array that contains the current entry's encoded index value, as {@link #valueLength} bytes at
     * {@link #valueOffset}.
     */
    byte[] valueArray();

    /** Returns the start index of the current index value in {@link #valueArray}. */
    int valueOffset();

    /** Returns the length of the current index value in bytes. */
    int valueLength();

    @Override
    void close();
}
