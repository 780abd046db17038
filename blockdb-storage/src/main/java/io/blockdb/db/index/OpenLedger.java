package io.blockdb.db.index;

import io.blockdb.base.CorruptionException;
import io.blockdb.db.ReadOnlyException;
import io.blockdb.ledger.ErasedValues;
import io.blockdb.ledger.Ledger;
import io.blockdb.ledger.LedgerCursor;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * The ledger and index of an open database, for signing, verifying and copying: to read and to sync.
 *
 * <p>Threading: any thread, while others write.
 */
public interface OpenLedger {
    Ledger ledger();

    LsmIndex index();

    /** Number of entries that readers see. */
    long entries();

    /** As {@code BlockDb.refresh}. */
    boolean refresh() throws IOException;

    /** Whether a visible entry has erased the value of a sequence. */
    boolean isErased(long sequence) throws IOException;

    /** As {@code Engine.erasedValues}. */
    ErasedValues erasedValues();

    /** As {@code Engine.blocksFrom}. */
    LedgerCursor blocksFrom(long height) throws IOException;

    /** Damage that ends the readable part of the ledger, or null. */
    @Nullable
    CorruptionException damage();

    /** Throws if the ledger is damaged, because the answer may be in the unreadable part. */
    void requireWhole() throws CorruptionException;

    /** As {@code Engine.sync}. */
    void sync() throws IOException;

    /** Throws if the database accepts no writes. */
    void checkWritable() throws ReadOnlyException;

    /** As {@code Engine.hasFailed}. */
    boolean hasFailed();
}
