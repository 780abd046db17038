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
 * The source of the change stream (feed): gives access to the published blocks, and notifies listeners of new ones. It
 * needs no buffer, because it reads the ledger itself, and recent blocks are in the operating system's page cache.
 *
 * <p>Threading: thread-safe. After the database is closed, reads throw an {@link IOException}.
 *
 * @hidden
 */
@Internal
public final class LedgerFeed {
    private final LedgerState state;

    /** Creates the change stream source for an open database. */
    public LedgerFeed(Engine engine) {
        this.state = engine.state();
    }

    /** Returns the ledger's id, or null if the ledger has no block yet. */
    public @Nullable LedgerId ledgerId() {
        return state.ledgerId();
    }

    /** Returns the number of published entries, which is also the sequence of the next one. */
    public long entries() {
        return state.published().entries();
    }

    /**
     * Registers a listener that runs in the committing thread whenever new blocks are published. The listener must
     * neither block nor throw.
     */
    public void addBell(Runnable bell) {
        state.publication().addListener(bell);
    }

    /** Unregisters a listener. A notification may still be in progress when this returns. */
    public void removeBell(Runnable bell) {
        state.publication().removeListener(bell);
    }

    /**
     * Returns a reader of the published blocks, starting with the block that contains an entry. The caller must close
     * it.
     *
     * @param sequence the entry's sequence, or {@link #entries} to start with the next block to be published
     * @throws IllegalArgumentException if the sequence is negative, or greater than {@link #entries}
     */
    public FeedReader reader(long sequence) throws IOException {
        VisibilityTracker.PublishedState published = state.published();
        if (sequence < 0 || sequence > published.entries()) {
            throw new IllegalArgumentException(
                    "entry " + sequence + " is not published: the ledger ends before entry " + published.entries());
        }
        LedgerPoint start = sequence == published.entries()
                ? state.ledger().pointAt(published.blocks())
                : state.ledger()
                        .pointAt(
                                state.ledger().bodyOfSequence(sequence).header().height());
        return new FeedReader(state, start);
    }

    /**
     * Returns the hash of the block that contains an entry.
     *
     * @throws IllegalArgumentException if the entry is not in the ledger
     */
    public Hash blockHash(long sequence) throws IOException {
        return state.ledger().bodyOfSequence(sequence).hash();
    }

    /**
     * Looks up the sequences of a key's entries in the index, from {@code from}, inclusive, to {@code end}, exclusive.
     * Returns them in ascending order, or null if there are more than {@code max} or the index is unreadable.
     */
    public long @Nullable [] sequences(TableName table, byte[] key, long from, long end, int max) throws IOException {
        if (!state.index().isReadable()) {
            return null;
        }
        long[] descending = new long[16];
        int count = 0;
        try (EntryCursor cursor = state.index().cursor(table)) {
            for (boolean valid = end > from && cursor.seek(key, end - 1); valid; valid = cursor.next()) {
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

    /**
     * Returns the sequence of the entry in {@code _erasures} that erased the given entry's value. Returns -1 if the
     * value is not erased, or the index is unreadable.
     */
    public long erasedBy(long sequence) throws IOException {
        return state.index().isReadable() ? state.erasedBy(sequence, Long.MAX_VALUE) : -1;
    }

    /**
     * Returns the block that contains an entry, without erased values.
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
