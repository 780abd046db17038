package io.blockdb.db;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.TableName;
import io.blockdb.db.format.SystemTables;
import io.blockdb.db.rules.TablesTable;
import io.blockdb.db.state.LedgerState;
import io.blockdb.db.state.VisibilityTracker;
import io.blockdb.io.Environment;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.ledger.LedgerCursor;
import io.blockdb.ledger.StoredValue;
import io.blockdb.proof.EntryLeaf;
import java.io.Closeable;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * An iterator over the ledger's entries in sequence order, including those of system tables. It reads the ledger
 * directly, without the index. It validates checksums and the hash chain, but unlike
 * {@link BlockDb#verify(VerifyProgress)} not the hashes of the entries.
 *
 * <p>Call {@link #next} before reading the first entry. Close the iterator, because it keeps a file open.
 *
 * <p>Threading: not thread-safe. Other threads may write to the database in the meantime.
 */
public final class LedgerEntries implements Closeable {
    private final LedgerCursor blocks;
    /** The sequence at which the iteration stops, exclusive. */
    private final long end;

    private final long timeMicros;
    private final @Nullable CorruptionException corruption;
    private @Nullable LedgerBlock block;
    private @Nullable EntryLeaf leaf;
    private @Nullable TableName table;
    private int index;

    /** Opens an iterator over the published entries with a sequence below {@code end}. */
    static LedgerEntries of(LedgerState state, long end, Environment.Clock clock) throws IOException {
        VisibilityTracker.PublishedState published = state.published();
        return new LedgerEntries(
                state.blocksFrom(0),
                Math.min(end, published.entries()),
                clock.micros(),
                end > published.entries() ? state.damage() : null);
    }

    /**
     * Creates an iterator over the entries of the given blocks.
     *
     * @param corruption the corruption to throw after the last readable block, if the caller requested entries beyond
     *     it; otherwise null
     */
    LedgerEntries(LedgerCursor blocks, long end, long timeMicros, @Nullable CorruptionException corruption) {
        this.blocks = blocks;
        this.end = end;
        this.timeMicros = timeMicros;
        this.corruption = corruption;
    }

    /**
     * Returns the time at which this iterator was opened, in microseconds since the Unix epoch. The iterator also
     * returns expired entries; compare {@link #expiresAt} with this time to recognise them.
     */
    public long timeMicros() {
        return timeMicros;
    }

    /**
     * Moves to the next entry, or to the first one if the iterator is new. Returns false at the end.
     *
     * @throws CorruptionException if a block is corrupt, or does not chain to the previous one
     */
    public boolean next() throws IOException {
        LedgerBlock current = block;
        index++;
        if (current == null || index == current.header().entryCount()) {
            current = blocks.point().entries() < end ? blocks.next() : null;
            block = current;
            index = 0;
        }
        if (current == null || current.header().firstSequence() + index >= end) {
            if (current == null && corruption != null) {
                throw corruption;
            }
            block = null;
            leaf = null;
            return false;
        }
        EntryLeaf next = current.leaf(index);
        leaf = next;
        table = next.table();
        return true;
    }

    private EntryLeaf current() {
        EntryLeaf current = leaf;
        if (current == null) {
            throw new IllegalStateException("at no entry");
        }
        return current;
    }

    private LedgerBlock currentBlock() {
        LedgerBlock current = block;
        if (current == null) {
            throw new IllegalStateException("at no entry");
        }
        return current;
    }

    /** Returns the current entry's sequence. */
    public long sequence() {
        return currentBlock().header().firstSequence() + index;
    }

    /** Returns the current entry's table. */
    public TableName table() {
        TableName current = table;
        if (current == null) {
            throw new IllegalStateException("at no entry");
        }
        return current;
    }

    /** Returns a copy of the current entry's key. */
    public byte[] key() {
        return current().key();
    }

    /** Returns whether the current entry is a delete. */
    public boolean isDelete() {
        return current().kind() == EntryLeaf.KIND_DELETE;
    }

    /** Returns the current entry's expiry time in microseconds since the Unix epoch, or 0 if it never expires. */
    public long expiresAt() {
        return current().expiresAt();
    }

    /**
     * Returns the current entry's value, which is empty for a delete. Returns null if the value was erased, or if the
     * table's values are {@linkplain TableName#isWithheld withheld}.
     */
    public byte @Nullable [] value() throws IOException {
        if (table().isWithheld()) {
            return null;
        }
        StoredValue value = currentBlock().value(index);
        return value.isErased() ? null : value.value();
    }

    /**
     * Parses the current entry, which must belong to the system table {@code _tables}, as a table definition.
     *
     * @throws IllegalStateException if the entry belongs to another table
     */
    public TableInfo tableInfo() throws IOException {
        byte[] value = value();
        if (!table().equals(SystemTables.TABLES) || value == null) {
            throw new IllegalStateException("the entry belongs to table " + table);
        }
        return TablesTable.parse(key(), value);
    }

    @Override
    public void close() throws IOException {
        block = null;
        leaf = null;
        blocks.close();
    }
}
