package io.blockdb.base;

import java.io.Closeable;
import java.io.IOException;
import java.util.Arrays;

/**
 * Iterates over the entries of an index structure in order: by ascending key (unsigned bytes), and for equal keys by
 * descending sequence, so the newest comes first. Every pair (key, sequence) occurs at most once.
 *
 * <p>A cursor is at an entry, or at none ({@link #valid}). A new cursor is at none. After moving off either end, a
 * cursor is at none until a seek, {@link #first} or {@link #last}. The arrays of key and value belong to the structure.
 * Callers must not modify them, and must not use them after the cursor moves or is closed.
 *
 * <p>Threading: one thread at a time.
 *
 * @hidden
 */
@Internal
public interface EntryCursor extends Closeable {
    /** Whether the cursor is at an entry. */
    boolean valid();

    /** Moves to the first entry. Returns {@link #valid}. */
    boolean first() throws IOException;

    /** Moves to the last entry. Returns {@link #valid}. */
    boolean last() throws IOException;

    /**
     * Moves to the first entry at or after (key, sequence): the first whose key is greater, or equal with a sequence of
     * at most {@code sequence}. {@code Long.MAX_VALUE} finds the newest entry of the key. Returns {@link #valid}.
     */
    boolean seek(byte[] key, long sequence) throws IOException;

    /** Moves to the last entry before (key, sequence) in the order above. Returns {@link #valid}. */
    boolean seekBefore(byte[] key, long sequence) throws IOException;

    /** Moves to the next entry; requires {@link #valid}. Returns {@link #valid}. */
    boolean next() throws IOException;

    /** Moves to the previous entry; requires {@link #valid}. Returns {@link #valid}. */
    boolean previous() throws IOException;

    /**
     * The innermost cursor that is at this entry; requires {@link #valid}. Reading the entry from it saves the calls
     * through the cursors in between. Callers must not move it.
     */
    default EntryCursor source() {
        return this;
    }

    /** A copy of the key. */
    default byte[] key() {
        return Arrays.copyOfRange(keyArray(), keyOffset(), keyOffset() + keyLength());
    }

    /** The array that holds the key, at {@link #keyOffset} for {@link #keyLength} bytes. */
    byte[] keyArray();

    /** Where the key begins in {@link #keyArray}. */
    int keyOffset();

    /** Length of the key in bytes. */
    int keyLength();

    /** Sequence number of the entry. */
    long sequence();

    /** The array that holds the index value, at {@link #valueOffset} for {@link #valueLength} bytes. */
    byte[] valueArray();

    /** Where the index value begins in {@link #valueArray}. */
    int valueOffset();

    /** Length of the index value in bytes. */
    int valueLength();

    @Override
    void close();
}
