package io.blockdb.db;

import io.blockdb.db.state.KeyCursor;
import java.io.Closeable;
import java.io.IOException;

/**
 * Iterates over the present keys of a table, in the order of their unsigned bytes. Each key comes with its newest
 * revision. Deleted and expired keys are skipped; keys with an erased value are not. Later writes do not show.
 *
 * <p>A new cursor is before the first key. {@code while (cursor.next()) { … }} iterates forward, {@code for (boolean
 * valid = cursor.last(); valid; valid = cursor.previous())} backward.
 *
 * <p>An open cursor keeps files open. Threading: one thread at a time.
 */
public final class Cursor implements Closeable {
    private final KeyCursor keys;

    Cursor(KeyCursor keys) {
        this.keys = keys;
    }

    /** Whether the cursor is at a key. */
    public boolean valid() {
        return keys.valid();
    }

    /** Moves to the first key of the range. Returns {@link #valid}. */
    public boolean first() throws IOException {
        return keys.first();
    }

    /** Moves to the last key of the range. Returns {@link #valid}. */
    public boolean last() throws IOException {
        return keys.last();
    }

    /** Moves to the first key of the range that is not less than {@code target}. Returns {@link #valid}. */
    public boolean seek(byte[] target) throws IOException {
        return keys.seek(target);
    }

    /** Moves to the next key, or to the first key if the cursor is new. Returns {@link #valid}. */
    public boolean next() throws IOException {
        return keys.next();
    }

    /** Moves to the previous key, or to the last key if the cursor is new. Returns {@link #valid}. */
    public boolean previous() throws IOException {
        return keys.previous();
    }

    /** The key. Requires {@link #valid}. Returns a copy. */
    public byte[] key() {
        return keys.key();
    }

    /** Sequence of the key's newest entry. Requires {@link #valid}. */
    public long sequence() {
        return keys.sequence();
    }

    /** As {@link Revision#expiresAt}, without reading the value. Requires {@link #valid}. */
    public long expiresAt() {
        return keys.expiresAt();
    }

    /**
     * The value. Requires {@link #valid}.
     *
     * @throws ErasedException if the value was erased
     */
    public byte[] value() throws IOException {
        return keys.value();
    }

    /** The key's newest revision. Requires {@link #valid}. */
    public Revision revision() throws IOException {
        return keys.revision();
    }

    @Override
    public void close() {
        keys.close();
    }
}
