package io.blockdb.service;

import java.io.Closeable;
import java.io.IOException;

/**
 * Iterates over the keys of a {@link StoreScan}, in the scan's order. The cursor starts before the first key.
 *
 * <p>Threading: not thread-safe.
 */
public interface ScanCursor extends Closeable {
    /**
     * Advances to the next key, and returns false if there is none. The other accessors are valid only after this has
     * returned true.
     */
    boolean next() throws IOException;

    /** Returns the current key. */
    byte[] key() throws IOException;

    /** Returns the sequence of the current key's newest entry; -1 for a transaction's own uncommitted write. */
    long sequence() throws IOException;

    /** Returns the current key's expiry time, in microseconds since the Unix epoch; 0 if it does not expire. */
    default long expiresAt() throws IOException {
        return entry().revision().expiresAt();
    }

    /** Returns the current key's newest entry. Must not be called if the scan uses {@link EntryDetail#KEY}. */
    Entry entry() throws IOException;
}
