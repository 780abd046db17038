package io.blockdb.service;

import java.io.Closeable;
import java.io.IOException;

/**
 * The keys of a {@link StoreScan}, in its order. Begins before the first key.
 *
 * <p>Threading: one thread at a time.
 */
public interface ScanCursor extends Closeable {
    /** Moves to the next key; false at the end. The other methods need a true result. */
    boolean next() throws IOException;

    /** The key. */
    byte[] key() throws IOException;

    /** Sequence of the key's newest entry; -1 if a transaction has yet to commit it. */
    long sequence() throws IOException;

    /** When the key expires, as {@link io.blockdb.db.Revision#expiresAt}. */
    default long expiresAt() throws IOException {
        return entry().revision().expiresAt();
    }

    /** The key's newest entry. Not for {@link EntryDetail#KEY}. */
    Entry entry() throws IOException;
}
