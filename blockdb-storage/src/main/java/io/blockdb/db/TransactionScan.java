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
 * Reads the present keys of a range in a transaction, in the order of their unsigned bytes, with the writes of the
 * transaction itself. {@code while (scan.next()) { … }} visits all of them. The transaction depends on the part of the
 * range that was read, so stop as soon as you have what you need.
 *
 * <p>An open scan keeps files open; close it. Threading: one thread at a time.
 */
public final class TransactionScan implements Closeable {
    private static final byte[] FIRST = {};

    private final KeyMap<Transaction.Written> writes;
    private final TableName table;
    private final KeyRange range;
    private final Snapshot snapshot;
    private final Cursor stored;

    /** Whether {@link #stored} was moved to its first key. */
    private boolean started;

    private byte @Nullable [] key;

    /** The transaction's own write of the current key, or null if the value is the stored one. */
    private Transaction.@Nullable Written own;

    /** The last key that was visited, or null if there was none yet. */
    private byte @Nullable [] reached;

    private boolean complete;

    TransactionScan(KeyMap<Transaction.Written> writes, TableName table, KeyRange range, Snapshot snapshot)
            throws IOException {
        this.writes = writes;
        this.table = table;
        this.range = range;
        this.snapshot = snapshot;
        this.stored = snapshot.cursor(table, range);
    }

    /** Moves to the next key, or to the first one if the scan is new. Returns false if there is none. */
    public boolean next() throws IOException {
        if (complete) {
            return false;
        }
        while (true) {
            skipStored();
            Map.Entry<byte[], Transaction.Written> written = nextOwn();
            byte[] storedKey = stored.valid() ? stored.key() : null;
            if (written != null && (storedKey == null || Arrays.compareUnsigned(written.getKey(), storedKey) <= 0)) {
                reached = written.getKey();
                if (written.getValue().isDelete()) {
                    continue;
                }
                key = written.getKey();
                own = written.getValue();
                return true;
            }
            key = storedKey;
            own = null;
            complete = storedKey == null;
            if (!complete) {
                reached = storedKey;
            }
            return !complete;
        }
    }

    /** Moves the stored keys past the last key that was visited. */
    private void skipStored() throws IOException {
        byte[] last = reached;
        if (!started) {
            started = true;
            stored.first();
        }
        while (last != null && stored.valid() && Arrays.compareUnsigned(stored.key(), last) <= 0) {
            stored.next();
        }
    }

    private Map.@Nullable Entry<byte[], Transaction.Written> nextOwn() {
        byte[] last = reached;
        byte[] from = range.from();
        Map.Entry<byte[], Transaction.Written> next =
                last == null ? writes.from(table, from == null ? FIRST : from) : writes.after(table, last);
        return next == null || !range.contains(next.getKey()) ? null : next;
    }

    /** The current key. A copy, unless the transaction wrote it. */
    public byte[] key() {
        byte[] current = key;
        if (current == null) {
            throw new IllegalStateException("the scan is at no key");
        }
        return current;
    }

    /** The current entry. Its sequence is -1 if the transaction itself has written it. */
    public Revision revision() throws IOException {
        Transaction.Written written = own;
        return written == null
                ? stored.revision()
                : new Revision(table, key(), -1, Revision.State.PRESENT, written.value(), written.expiresAt(), -1);
    }

    /**
     * The value of the current key.
     *
     * @throws ErasedException if the value was erased
     */
    public byte[] value() throws IOException {
        key();
        Transaction.Written written = own;
        byte[] value = written == null ? null : written.value();
        return value == null ? stored.value() : value;
    }

    /** The part of the range that was read, or null if nothing was. */
    private @Nullable KeyRange read() {
        byte[] last = reached;
        if (complete) {
            return range;
        }
        // The least key that is greater than the last one has one more byte.
        return last == null ? null : KeyRange.between(range.from(), Arrays.copyOf(last, last.length + 1));
    }

    /** The condition that nobody changes what was read, or null if nothing was read. */
    @Nullable
    Condition condition() {
        KeyRange read = read();
        return read == null
                ? null
                : new Condition.RangeUnchanged(table, read, snapshot.sequence(), snapshot.timeMicros());
    }

    /** What to lock so that nobody changes what was read, or null if nothing was read. */
    @Nullable
    LockTarget target() {
        KeyRange read = read();
        return read == null ? null : LockTarget.range(table, read.from(), read.to());
    }

    @Override
    public void close() {
        key = null;
        stored.close();
    }
}
