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
 * An index with its declaration.
 *
 * <p>Threading: any thread.
 */
final class DeclaredIndex {
    private final IndexesTable.Entry entry;
    private final long sequence;
    private final FieldIndex index;
    private final List<SortField> fields;
    private final Lock adding;
    private volatile boolean complete;
    private volatile boolean closed;

    /** Whether the index may have something to flush or compact. */
    private final AtomicBoolean changed = new AtomicBoolean(true);

    /**
     * @param sequence of the entry that declares it
     * @param adding see {@link #adding()}
     */
    DeclaredIndex(IndexesTable.Entry entry, long sequence, FieldIndex index, Lock adding) {
        this.adding = adding;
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

    /** Makes the keys of this index, for one thread. */
    IndexKeys keys() {
        return new IndexKeys(fields, entry.unique(), done -> {});
    }

    /**
     * Held while entries are added. A unique index has its own lock, because writes wait for it. The others share one.
     */
    Lock adding() {
        return adding;
    }

    long sequence() {
        return sequence;
    }

    FieldIndex index() {
        return index;
    }

    /** Whether the index has had all entries at some time since the database was opened. */
    boolean isComplete() {
        return complete;
    }

    void complete() {
        complete = true;
    }

    /** Records that the index may have something to flush or compact. */
    void markChanged() {
        changed.set(true);
    }

    /** Whether {@link #markChanged} was called since the last call of this method. */
    boolean takeChanged() {
        return changed.getAndSet(false);
    }

    /** How many claims some writes have in this index. Stops counting at {@code most}. */
    int claims(List<Operation> operations, int most) {
        UniqueClaims claims = null;
        int count = 0;
        for (int i = 0; i < operations.size() && count < most; i++) {
            if (operations.get(i) instanceof Operation.Put put && put.table().equals(table())) {
                claims = claims == null ? new UniqueClaims(fields) : claims;
                List<byte[]> found = claims.of(put.value());
                count += found == null ? 0 : found.size();
            }
        }
        return count;
    }

    /** As {@link UniqueIndexes#newest}. Throws if the index is closed. */
    UniqueIndexes.@Nullable Claimant claimant(byte[] claim, long before) throws IOException {
        adding.lock();
        try {
            if (closed) {
                throw new IOException("index " + name() + " is closed");
            }
            IndexHit hit = index.get(claim, before - 1);
            return hit == null ? null : new UniqueIndexes.Claimant(index.value(claim, hit), hit.sequence());
        } finally {
            adding.unlock();
        }
    }

    /** Writes what is in memory to files. */
    void flush() throws IOException {
        adding.lock();
        try {
            if (!closed) {
                index.flushAll();
                markChanged();
            }
        } finally {
            adding.unlock();
        }
    }

    /** Whether the index was deleted or replaced, or the database closed. */
    boolean isClosed() {
        return closed;
    }

    void close() {
        index.stop();
        adding.lock();
        try {
            closed = true;
            index.close();
        } finally {
            adding.unlock();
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
