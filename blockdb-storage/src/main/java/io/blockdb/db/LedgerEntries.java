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
 * Iterates over the entries of the ledger in the order of their sequences, including system tables, without using the
 * index. Checks checksums and the chain, but not the hashes of the entries; verify does that.
 *
 * <p>It keeps a file open until it is closed. Threading: one thread at a time; others may write meanwhile.
 */
public final class LedgerEntries implements Closeable {
    private final LedgerCursor blocks;
    /** The first sequence that is left out. */
    private final long end;

    private final long timeMicros;
    private final @Nullable CorruptionException damage;
    private @Nullable LedgerBlock block;
    private @Nullable EntryLeaf leaf;
    private @Nullable TableName table;
    private int index;

    /** As {@link BlockDb#ledgerEntries}. */
    static LedgerEntries of(LedgerState state, long end, Environment.Clock clock) throws IOException {
        VisibilityTracker.PublishedState seen = state.published();
        return new LedgerEntries(
                state.blocksFrom(0),
                Math.min(end, seen.entries()),
                clock.micros(),
                end > seen.entries() ? state.damage() : null);
    }

    /** @param damage where the ledger is damaged, if the caller asked for entries after the damage; else null */
    LedgerEntries(LedgerCursor blocks, long end, long timeMicros, @Nullable CorruptionException damage) {
        this.blocks = blocks;
        this.end = end;
        this.timeMicros = timeMicros;
        this.damage = damage;
    }

    /** When this was opened, in microseconds since the Unix epoch. Entries that expire later count as present. */
    public long timeMicros() {
        return timeMicros;
    }

    /**
     * Moves to the next entry. Returns false at the end.
     *
     * @throws CorruptionException if a block is damaged, or does not follow the previous one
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
            if (current == null && damage != null) {
                throw damage;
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

    /** Sequence of the entry. */
    public long sequence() {
        return currentBlock().header().firstSequence() + index;
    }

    /** The table. */
    public TableName table() {
        TableName current = table;
        if (current == null) {
            throw new IllegalStateException("at no entry");
        }
        return current;
    }

    /** The key. Returns a copy. */
    public byte[] key() {
        return current().key();
    }

    /** Whether the entry is a delete. */
    public boolean isDelete() {
        return current().kind() == EntryLeaf.KIND_DELETE;
    }

    /** When the entry expires, in microseconds since the Unix epoch; 0 if never. */
    public long expiresAt() {
        return current().expiresAt();
    }

    /** The value; empty for a delete. Null if the value was erased, or if values of this table are never shown. */
    public byte @Nullable [] value() throws IOException {
        if (table().isWithheld()) {
            return null;
        }
        StoredValue value = currentBlock().value(index);
        return value.isErased() ? null : value.value();
    }

    /**
     * Parses an entry of {@code _tables}.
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
