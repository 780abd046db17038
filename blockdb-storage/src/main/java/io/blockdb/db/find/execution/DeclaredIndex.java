package io.blockdb.db.find.execution;

import io.blockdb.base.IndexHit;
import io.blockdb.base.TableName;
import io.blockdb.db.IndexInfo;
import io.blockdb.db.Operation;
import io.blockdb.db.find.IndexKeys;
import io.blockdb.db.find.SortField;
import io.blockdb.db.find.UniqueClaims;
import io.blockdb.db.index.FieldIndex;
import io.blockdb.db.rules.IndexesTable;
import io.blockdb.db.rules.UniqueIndexes;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.Lock;
import org.jspecify.annotations.Nullable;

/**
 * An open secondary index: its storage ({@link FieldIndex}) together with its definition from {@code _indexes}.
 *
 * <p>Threading: thread-safe.
 */
final class DeclaredIndex {
    private final IndexesTable.Entry entry;
    private final long sequence;
    private final FieldIndex index;
    private final List<SortField> fields;
    private final Lock updateLock;
    private volatile boolean complete;
    private volatile boolean closed;

    /** Whether the index may need a flush or a compaction. */
    private final AtomicBoolean changed = new AtomicBoolean(true);

    /**
     * Combines an index's definition with its storage.
     *
     * @param sequence the sequence of the entry that created the index, which identifies it
     * @param updateLock the lock that is held while entries are added to the index
     */
    DeclaredIndex(IndexesTable.Entry entry, long sequence, FieldIndex index, Lock updateLock) {
        this.updateLock = updateLock;
        this.entry = entry;
        this.sequence = sequence;
        this.index = index;
        this.fields = SortField.parse(entry.fields());
    }

    TableName table() {
        return entry.table();
    }

    String name() {
        return entry.name();
    }

    List<SortField> fields() {
        return fields;
    }

    boolean isUnique() {
        return entry.unique();
    }

    /** Returns a new generator of this index's keys, for use by one thread. */
    IndexKeys keys() {
        return new IndexKeys(fields, entry.unique(), done -> {});
    }

    /**
     * Returns the lock that is held while entries are added to this index. Each unique index has a lock of its own,
     * because writes wait for that index to be updated. All other indexes share one lock.
     */
    Lock adding() {
        return updateLock;
    }

    long sequence() {
        return sequence;
    }

    FieldIndex index() {
        return index;
    }

    /** Returns whether the index has caught up with the ledger at least once since it was opened. */
    boolean isComplete() {
        return complete;
    }

    void complete() {
        complete = true;
    }

    /** Records that the index may need a flush or a compaction. */
    void markChanged() {
        changed.set(true);
    }

    /** Returns and clears the flag that {@link #markChanged} sets. */
    boolean takeChanged() {
        return changed.getAndSet(false);
    }

    /**
     * Returns how many keys (claims) the puts among some operations have in this unique index. Counting stops once
     * {@code max} is reached.
     */
    int claims(List<Operation> operations, int max) {
        UniqueClaims claims = null;
        int count = 0;
        for (int i = 0; i < operations.size() && count < max; i++) {
            if (operations.get(i) instanceof Operation.Put put && put.table().equals(table())) {
                claims = claims == null ? new UniqueClaims(fields) : claims;
                List<byte[]> found = claims.of(put.value());
                count += found == null ? 0 : found.size();
            }
        }
        return count;
    }

    /**
     * Returns the newest put with a sequence below {@code before} that has the given key (claim) in this unique index,
     * or null if there is none.
     *
     * @throws IOException if the index is closed or cannot be read
     */
    UniqueIndexes.@Nullable Claimant claimant(byte[] claim, long before) throws IOException {
        updateLock.lock();
        try {
            if (closed) {
                throw new IOException("index " + name() + " is closed");
            }
            IndexHit hit = index.get(claim, before - 1);
            return hit == null ? null : new UniqueIndexes.Claimant(index.value(claim, hit), hit.sequence());
        } finally {
            updateLock.unlock();
        }
    }

    /** Flushes the index's memtables to SSTables, unless it is closed. */
    void flush() throws IOException {
        updateLock.lock();
        try {
            if (!closed) {
                index.flushAll();
                markChanged();
            }
        } finally {
            updateLock.unlock();
        }
    }

    /** Returns whether this index is closed, because it was deleted or replaced, or the database was closed. */
    boolean isClosed() {
        return closed;
    }

    void close() {
        index.stop();
        updateLock.lock();
        try {
            closed = true;
            index.close();
        } finally {
            updateLock.unlock();
        }
    }

    IndexInfo info(long entries) {
        return new IndexInfo(
                table(),
                name(),
                entry.fields(),
                entry.unique(),
                sequence,
                Math.min(entries, index.reached().entries()),
                entries,
                index.bytes());
    }
}
