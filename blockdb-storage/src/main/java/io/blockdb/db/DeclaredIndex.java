package io.blockdb.db;

import io.blockdb.base.EntryCursor;
import io.blockdb.base.IndexHit;
import io.blockdb.base.TableName;
import io.blockdb.db.find.IndexKeys;
import io.blockdb.db.find.SortField;
import io.blockdb.db.index.FieldIndex;
import io.blockdb.db.index.IndexValue;
import io.blockdb.db.rules.IndexesTable;
import io.blockdb.db.rules.UniqueIndexes;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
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

    /** Whether the index has entries that every search must read; null if nobody has looked yet. */
    private final AtomicReference<@Nullable Boolean> odd = new AtomicReference<>();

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
        return new IndexKeys(fields, entry.unique());
    }

    /** Held while entries are added. A unique index has its own lock, because writes wait for it. The others share one. */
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

    /** Called before the index gets an entry that every search must read. */
    void addsOdd() {
        odd.set(true);
    }

    /** Whether the index may have entries that every search must read. */
    boolean mayHaveOdd() throws IOException {
        Boolean known = odd.get();
        if (known == null) {
            try (EntryCursor cursor = index.cursor()) {
                boolean there = cursor.first() && IndexKeys.isOdd(cursor.keyArray()[cursor.keyOffset()]);
                // Somebody else may have added one meanwhile.
                known = there || !odd.compareAndSet(null, false);
            }
        }
        return known;
    }

    /** Removes what the index has of a value that is being erased. */
    void erase(byte[] key, long erased, byte[] value) throws IOException {
        List<byte[]> keys =
                keys().of(key, erased, value).stream().map(IndexKeys.Pair::key).toList();
        if (!keys.isEmpty()) {
            index.erase(erased, keys);
        }
    }

    /** As {@link UniqueIndexes#newest}. Throws if the index is closed. */
    UniqueIndexes.@Nullable Claimant claimant(byte[] claim, long before) throws IOException {
        adding.lock();
        try {
            if (closed) {
                throw new IOException("index " + name() + " is closed");
            }
            IndexHit hit = index.get(claim, before - 1);
            return hit == null
                    ? null
                    : new UniqueIndexes.Claimant(IndexValue.decode(hit).inlineValue(), hit.sequence());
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
