package io.blockdb.db;

import io.blockdb.base.EntryCursor;
import io.blockdb.base.Hash;
import io.blockdb.base.Internal;
import io.blockdb.base.LedgerId;
import io.blockdb.base.LedgerPoint;
import io.blockdb.base.TableName;
import io.blockdb.db.state.LedgerState;
import io.blockdb.db.state.ReadView;
import io.blockdb.db.state.VisibilityTracker;
import io.blockdb.ledger.LedgerBlock;
import java.io.IOException;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The published ledger as a feed. The feed needs no buffer: it reads the ledger itself, and recent blocks come from the
 * operating system's cache.
 *
 * <p>Threading: any thread. After the database is closed, reading throws an {@link IOException}.
 *
 * @hidden
 */
@Internal
public final class LedgerFeed {
    private final LedgerState state;

    /** The feed of an open database. */
    public LedgerFeed(Engine engine) {
        this.state = engine.state();
    }

    /** The ledger's id, or null if the ledger has no block yet. */
    public @Nullable LedgerId ledgerId() {
        return state.ledgerId();
    }

    /** Number of published entries, which is the sequence of the next one. */
    public long entries() {
        return state.published().entries();
    }

    /**
     * Calls {@code bell} after each publication, in the committing thread. The callback must neither block nor throw.
     */
    public void addBell(Runnable bell) {
        state.publication().addListener(bell);
    }

    /** Stops notifying this listener. A notification may still be in progress. */
    public void removeBell(Runnable bell) {
        state.publication().removeListener(bell);
    }

    /**
     * Reads published blocks in order, starting with the one that contains an entry. The caller closes the reader.
     *
     * @param sequence sequence of the entry, at most {@link #entries}
     * @throws IllegalArgumentException if the sequence is greater
     */
    public FeedReader reader(long sequence) throws IOException {
        VisibilityTracker.PublishedState seen = state.published();
        if (sequence < 0 || sequence > seen.entries()) {
            throw new IllegalArgumentException(
                    "entry " + sequence + " is not published: the ledger ends before entry " + seen.entries());
        }
        LedgerPoint start = sequence == seen.entries()
                ? state.ledger().pointAt(seen.blocks())
                : state.ledger()
                        .pointAt(
                                state.ledger().bodyOfSequence(sequence).header().height());
        return new FeedReader(state, start);
    }

    /**
     * Hash of the block that contains an entry.
     *
     * @throws IllegalArgumentException if the entry is not in the ledger
     */
    public Hash blockHash(long sequence) throws IOException {
        return state.ledger().bodyOfSequence(sequence).hash();
    }

    /**
     * Sequences of a key's entries in the index, from {@code from} inclusive to {@code end} exclusive, ascending. Null
     * if there are more than {@code max}, or if the index cannot be read.
     */
    public long @Nullable [] sequences(TableName table, byte[] key, long from, long end, int max) throws IOException {
        if (!state.index().isReadable()) {
            return null;
        }
        long[] descending = new long[16];
        int count = 0;
        try (EntryCursor cursor = state.index().cursor(table)) {
            for (boolean there = end > from && cursor.seek(key, end - 1); there; there = cursor.next()) {
                if (cursor.sequence() < from || !ReadView.isAt(cursor, key)) {
                    break;
                }
                if (count == max) {
                    return null;
                }
                descending = count < descending.length ? descending : Arrays.copyOf(descending, 2 * count);
                descending[count++] = cursor.sequence();
            }
        }
        long[] ascending = new long[count];
        for (int i = 0; i < count; i++) {
            ascending[i] = descending[count - 1 - i];
        }
        return ascending;
    }

    /** Sequence of the entry in {@code _erasures} that erased the value of an entry, or -1. */
    public long erasedBy(long sequence) throws IOException {
        return state.index().isReadable() ? state.erasedBy(sequence, Long.MAX_VALUE) : -1;
    }

    /**
     * The block that contains an entry, without erased values.
     *
     * @throws IllegalArgumentException if the entry is not published
     */
    public LedgerBlock block(long sequence) throws IOException {
        try (FeedReader reader = reader(sequence)) {
            LedgerBlock block = reader.next();
            if (block == null) {
                throw new IllegalArgumentException("entry " + sequence + " is not published");
            }
            return block;
        }
    }
}
