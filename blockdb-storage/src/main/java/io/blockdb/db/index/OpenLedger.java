package io.blockdb.db.index;

import io.blockdb.base.CorruptionException;
import io.blockdb.db.ReadOnlyException;
import io.blockdb.ledger.ErasedValues;
import io.blockdb.ledger.Ledger;
import io.blockdb.ledger.LedgerCursor;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * The view of an open database that signing, verification and copying need: it can read the ledger and the index, and
 * sync the ledger.
 *
 * <p>Threading: thread-safe, also while other threads write.
 */
public interface OpenLedger {
    Ledger ledger();

    LsmIndex index();

    /** Returns the number of published entries, which is the first sequence that readers do not see. */
    long entries();

    /**
     * Returns whether an unfinished copy from another member has appended blocks that may lack values whose erasures
     * have not arrived. Such blocks are unpublished, and would look corrupt to a task that reads up to the head.
     */
    boolean isCopying();

    /**
     * Catches a read-only database up with what another process has written, and returns whether there are new entries.
     * Does nothing in a writable database.
     */
    boolean refresh() throws IOException;

    /** Returns whether a published erasure has erased the value of the entry with this sequence. */
    boolean isErased(long sequence) throws IOException;

    /** Returns a test for whether an applied erasure has erased an entry's value. */
    ErasedValues erasedValues();

    /**
     * Opens a cursor over the blocks from a height up to the current head. Erased values are left out, even if their
     * bytes are still on disk.
     */
    LedgerCursor blocksFrom(long height) throws IOException;

    /** Returns the corruption at which the readable part of the ledger ends, or null if there is none. */
    @Nullable
    CorruptionException damage();

    /**
     * Throws if the ledger is corrupt after its readable part, because a result could depend on the unreadable blocks.
     */
    void requireWhole() throws CorruptionException;

    /**
     * Makes all blocks that were applied before this call durable. If the fsync fails, the database becomes read-only.
     */
    void sync() throws IOException;

    /** Throws if the database accepts no writes. */
    void checkWritable() throws ReadOnlyException;

    /**
     * Returns whether writing or syncing the ledger has failed. The state on disk is then unknown until the database is
     * reopened.
     */
    boolean hasFailed();
}
