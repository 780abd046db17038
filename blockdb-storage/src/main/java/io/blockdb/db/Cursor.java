package io.blockdb.db;

import io.blockdb.db.state.KeyCursor;
import java.io.Closeable;
import java.io.IOException;

/**
 * An iterator over a range of a table's keys, in unsigned lexicographic byte order. Each key comes with its newest
 * revision. Deleted and expired keys are skipped, but keys with an erased value are not. The cursor reads a snapshot,
 * so it does not see later writes.
 *
 * <p>A new cursor is not positioned at any key. {@code while (cursor.next()) { … }} iterates forwards, and {@code for
 * (boolean valid = cursor.last(); valid; valid = cursor.previous())} backwards. After the cursor has moved past either
 * end, only {@link #first}, {@link #last} and {@link #seek} make it valid again. The methods that read the current
 * entry throw {@link IllegalStateException} unless the cursor is {@link #valid}.
 *
 * <p>Close every cursor, because it keeps files open.
 *
 * <p>Threading: not thread-safe.
 */
public final class Cursor implements Closeable {
    private final KeyCursor keys;

    Cursor(KeyCursor keys) {
        this.keys = keys;
    }

    /** Returns whether the cursor is positioned at a key. */
    public boolean valid() {
        return keys.valid();
    }

    /** Moves to the first key in the range. Returns false if there is none. */
    public boolean first() throws IOException {
        return keys.first();
    }

    /** Moves to the last key in the range. Returns false if there is none. */
    public boolean last() throws IOException {
        return keys.last();
    }

    /**
     * Moves to the first key in the range that is greater than or equal to {@code target}. Returns false if there is
     * none.
     */
    public boolean seek(byte[] target) throws IOException {
        return keys.seek(target);
    }

    /** Moves to the next key, or to the first key if the cursor is new. Returns false if there is none. */
    public boolean next() throws IOException {
        return keys.next();
    }

    /** Moves to the previous key, or to the last key if the cursor is new. Returns false if there is none. */
    public boolean previous() throws IOException {
        return keys.previous();
    }

    /** Returns a copy of the current key. The cursor must be {@link #valid}. */
    public byte[] key() {
        return keys.key();
    }

    /** Returns the sequence of the current key's newest entry. The cursor must be {@link #valid}. */
    public long sequence() {
        return keys.sequence();
    }

    /**
     * Returns the current entry's expiry time in microseconds since the Unix epoch, or 0 if it never expires. This does
     * not read the value. The cursor must be {@link #valid}.
     */
    public long expiresAt() {
        return keys.expiresAt();
    }

    /**
     * Returns the current key's value. The cursor must be {@link #valid}.
     *
     * @throws ErasedException if the value was erased
     */
    public byte[] value() throws IOException {
        return keys.value();
    }

    /**
     * Returns the current key's newest revision. Unlike {@link #value}, this does not throw for an erased value. The
     * cursor must be {@link #valid}.
     */
    public Revision revision() throws IOException {
        return keys.revision();
    }

    @Override
    public void close() {
        keys.close();
    }
}
