package io.blockdb.db;

import io.blockdb.base.Hash;
import io.blockdb.base.Internal;
import io.blockdb.base.LedgerPoint;
import io.blockdb.db.state.LedgerState;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.ledger.LedgerCursor;
import java.io.Closeable;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Reads published blocks in order for a change stream, and checks that each chains to the previous one. Erased values
 * are omitted. After reaching the end, the reader can be polled again for newly published blocks.
 *
 * <p>Threading: not thread-safe. Other threads may write to the database in the meantime.
 *
 * @hidden
 */
@Internal
public final class FeedReader implements Closeable {
    /** The backlog, in blocks, from which a large read buffer is worth its cost. */
    private static final int MANY_BLOCKS = 16;

    private final LedgerState state;
    private LedgerPoint point;
    private @Nullable LedgerCursor cursor;

    /**
     * Creates a reader whose first block is the one after {@code start}. All blocks before that point must be
     * published.
     */
    FeedReader(LedgerState state, LedgerPoint start) {
        this.state = state;
        this.point = start;
    }

    /** Returns the sequence of the first entry in the next block. */
    public long nextSequence() {
        return point.entries();
    }

    /** Returns the hash of the block that precedes the next one; all zeros before block 0. */
    public Hash lastHash() {
        return point.lastHash();
    }

    /**
     * Reads the next block. If no further block is published yet, this closes the open file and returns null.
     *
     * @throws io.blockdb.base.CorruptionException if the block is corrupt, or does not chain to the previous one
     */
    public @Nullable LedgerBlock next() throws IOException {
        long backlog = state.published().blocks() - point.blocks();
        if (backlog <= 0) {
            close();
            return null;
        }
        LedgerCursor current = cursor;
        LedgerBlock block = current == null ? null : current.next();
        if (current == null || block == null) {
            close();
            current = state.ledger().blocksFrom(point, state.erasedValues());
            cursor = backlog < MANY_BLOCKS ? current.fewBlocks() : current;
            block = current.next();
        }
        point = current.point();
        return block;
    }

    /** Closes the open file. The reader stays usable, and reopens the file when necessary. */
    @Override
    public void close() throws IOException {
        LedgerCursor current = cursor;
        cursor = null;
        if (current != null) {
            current.close();
        }
    }
}
