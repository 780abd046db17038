package io.blockdb.db.signing;

import io.blockdb.db.BlockInfo;
import io.blockdb.ledger.LedgerBlock;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Supplies the two facts about an entry that a proof needs and the index lacks: its block and its author.
 *
 * <p>Threading: implementations are thread-safe.
 */
public interface BlockSummaries {
    /** The block and the author of one entry. */
    record Summary(BlockInfo block, String author) {}

    /**
     * Returns the block and author of an entry. Returns null if there is no such entry, or if the lookup would have to
     * read the entries of its block.
     */
    @Nullable
    Summary summaryOf(long sequence) throws IOException;

    /** Caches the summary of an entry whose block the caller had to read. */
    void remember(LedgerBlock block, long sequence) throws IOException;
}
