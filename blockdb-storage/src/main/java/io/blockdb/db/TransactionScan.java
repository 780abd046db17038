package io.blockdb.db;

import io.blockdb.base.TableName;
import io.blockdb.db.commit.KeyMap;
import io.blockdb.locks.LockTarget;
import java.io.Closeable;
import java.io.IOException;
import java.util.Arrays;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A forward iterator over a range of keys in a transaction, in unsigned lexicographic byte order. It merges the
 * transaction's own writes with its snapshot, and skips deleted and expired keys. {@code while (scan.next()) { … }}
 * visits all keys.
 *
 * <p>The part of the range that was visited joins the transaction's read set, so stopping early makes conflicts less
 * likely. Close every scan, because it keeps files open.
 *
 * <p>Threading: not thread-safe.
 */
public final class TransactionScan implements Closeable {
    private static final byte[] FIRST = {};

    private final KeyMap<Transaction.Written> writes;
    private final TableName table;
    private final KeyRange range;
    private final Snapshot snapshot;
    private final Cursor stored;

    /** Whether {@link #stored} has been positioned at its first key. */
    private boolean started;

    private byte @Nullable [] key;

    /** The transaction's buffered write of the current key, or null if the value comes from the snapshot. */
    private Transaction.@Nullable Written ownWrite;

    /** The greatest key visited so far, including keys that the transaction has deleted; null before the first one. */
    private byte @Nullable [] lastVisited;

    private boolean complete;

    TransactionScan(KeyMap<Transaction.Written> writes, TableName table, KeyRange range, Snapshot snapshot)
            throws IOException {
        this.writes = writes;
        this.table = table;
        this.range = range;
        this.snapshot = snapshot;
        this.stored = snapshot.cursor(table, range);
    }

    /** Moves to the next key, or to the first key if the scan is new. Returns false if there is none. */
    public boolean next() throws IOException {
        if (complete) {
            return false;
        }
        while (true) {
            skipStored();
            Map.Entry<byte[], Transaction.Written> written = nextOwnWrite();
            byte[] storedKey = stored.valid() ? stored.key() : null;
            if (written != null && (storedKey == null || Arrays.compareUnsigned(written.getKey(), storedKey) <= 0)) {
                lastVisited = written.getKey();
                if (written.getValue().isDelete()) {
                    continue;
                }
                key = written.getKey();
                ownWrite = written.getValue();
                return true;
            }
            key = storedKey;
            ownWrite = null;
            complete = storedKey == null;
            if (!complete) {
                lastVisited = storedKey;
            }
            return !complete;
        }
    }

    /** Advances the snapshot's cursor past the last visited key. */
    private void skipStored() throws IOException {
        byte[] last = lastVisited;
        if (!started) {
            started = true;
            stored.first();
        }
        while (last != null && stored.valid() && Arrays.compareUnsigned(stored.key(), last) <= 0) {
            stored.next();
        }
    }

    private Map.@Nullable Entry<byte[], Transaction.Written> nextOwnWrite() {
        byte[] last = lastVisited;
        byte[] from = range.from();
        Map.Entry<byte[], Transaction.Written> next =
                last == null ? writes.from(table, from == null ? FIRST : from) : writes.after(table, last);
        return next == null || !range.contains(next.getKey()) ? null : next;
    }

    /**
     * Returns the current key. The array is a copy, unless the transaction itself wrote the key.
     *
     * @throws IllegalStateException if the scan is not positioned at a key
     */
    public byte[] key() {
        byte[] current = key;
        if (current == null) {
            throw new IllegalStateException("the scan is at no key");
        }
        return current;
    }

    /** Returns the current key's revision. Its sequence is -1 if the transaction itself has written it. */
    public Revision revision() throws IOException {
        Transaction.Written written = ownWrite;
        return written == null
                ? stored.revision()
                : new Revision(table, key(), -1, Revision.State.PRESENT, written.value(), written.expiresAt(), -1);
    }

    /**
     * Returns the current key's value.
     *
     * @throws ErasedException if the value was erased
     */
    public byte[] value() throws IOException {
        key();
        Transaction.Written written = ownWrite;
        byte[] value = written == null ? null : written.value();
        return value == null ? stored.value() : value;
    }

    /** Returns the part of the range that has been scanned, or null if nothing has. */
    private @Nullable KeyRange scannedRange() {
        byte[] last = lastVisited;
        if (complete) {
            return range;
        }
        // Appending a zero byte gives the last key's immediate successor, which is the exclusive upper bound.
        return last == null ? null : KeyRange.between(range.from(), Arrays.copyOf(last, last.length + 1));
    }

    /** Returns the commit condition that the scanned range is unchanged, or null if nothing was scanned. */
    @Nullable
    Condition condition() {
        KeyRange scanned = scannedRange();
        return scanned == null
                ? null
                : new Condition.RangeUnchanged(table, scanned, snapshot.sequence(), snapshot.timeMicros());
    }

    /** Returns the scanned range as a lock target, or null if nothing was scanned. */
    @Nullable
    LockTarget target() {
        KeyRange scanned = scannedRange();
        return scanned == null ? null : LockTarget.range(table, scanned.from(), scanned.to());
    }

    @Override
    public void close() {
        key = null;
        stored.close();
    }
}
