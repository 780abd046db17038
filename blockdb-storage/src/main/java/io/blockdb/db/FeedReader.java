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
 * Reads published blocks in order and checks that each follows the previous one. Erased values are left out. After the
 * last published block the reader can be asked again, and returns blocks that were published meanwhile.
 *
 * <p>Threading: one thread at a time; others may write meanwhile.
 *
 * @hidden
 */
@Internal
public final class FeedReader implements Closeable {
    /** From this many blocks on, a large read window is worth its cost. */
    private static final int MANY_BLOCKS = 16;

    private final LedgerState state;
    private LedgerPoint point;
    private @Nullable LedgerCursor cursor;

    /** @param start a point of the ledger; everything before it is published */
    FeedReader(LedgerState state, LedgerPoint start) {
        this.state = state;
        this.point = start;
    }

    /** Sequence of the first entry of the next block. */
    public long nextSequence() {
        return point.entries();
    }

    /** Hash of the block before the next one; zeros before block 0. */
    public Hash lastHash() {
        return point.lastHash();
    }

    /**
     * Reads the next block. Returns null, and keeps no file open, if no further block is published yet.
     *
     * @throws io.blockdb.base.CorruptionException if the block is damaged, or does not follow the previous one
     */
    public @Nullable LedgerBlock next() throws IOException {
        long behind = state.published().blocks() - point.blocks();
        if (behind <= 0) {
            close();
            return null;
        }
        LedgerCursor current = cursor;
        LedgerBlock block = current == null ? null : current.next();
        if (current == null || block == null) {
            close();
            current = state.ledger().blocksFrom(point, state.erasedValues());
            cursor = behind < MANY_BLOCKS ? current.fewBlocks() : current;
            block = current.next();
        }
        point = current.point();
        return block;
    }

    /** Closes the open file. The reader can still be used. */
    @Override
    public void close() throws IOException {
        LedgerCursor current = cursor;
        cursor = null;
        if (current != null) {
            current.close();
        }
    }
}
