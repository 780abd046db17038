package io.blockdb.db.totals;

import io.blockdb.base.EntryCursor;
import io.blockdb.base.TableName;
import io.blockdb.db.CheckpointPendingException;
import io.blockdb.db.format.SystemTables;
import io.blockdb.db.rules.ShardsTable;
import io.blockdb.db.rules.StateTable.Place;
import io.blockdb.db.state.LedgerState;
import io.blockdb.db.state.ReadView;
import io.blockdb.proof.evidence.Totals;
import java.io.IOException;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Counts the totals of a table at one block, from those at an earlier one. It reads only the parts of the index that
 * have newer entries. The index keeps every entry for ever, so a count can pause while the index changes.
 *
 * <p>Threading: one thread at a time.
 */
final class TotalsCounter {
    /** Looking a key up takes about as long as passing this many entries. */
    private static final int STEPS_PER_LOOKUP = 16;

    private final LedgerState state;
    private final TableName table;
    private final long blocks;

    /** The entries from this sequence to before {@link #end} are counted. */
    private final long start;

    private final long end;
    private final boolean hasEarlierBlocks;
    private long entries;
    private long keys;
    private long entriesRead;
    private boolean done;

    private byte @Nullable [] lastCountedKey;

    /** Where the count continues. */
    private byte[] nextKey = {};

    private long nextSequence = Long.MAX_VALUE;

    TotalsCounter(LedgerState state, TableName table, Totals earlier, long blocks) throws IOException {
        this.state = state;
        this.table = table;
        this.blocks = blocks;
        this.start = state.ledger().pointAt(earlier.blocks()).entries();
        this.end = state.ledger().pointAt(blocks).entries();
        this.hasEarlierBlocks = earlier.blocks() > Totals.NONE.blocks();
        this.entries = earlier.entries();
        this.keys = earlier.keys();
        this.done = state.scanner().next(table, start) >= end;
    }

    /** The place that the totals of a ledger must name. */
    static Place place(LedgerState state) throws IOException {
        return Place.of(
                new ReadView(state, state.entries(), 0, null).get(SystemTables.SHARDS, ShardsTable.key()),
                state.ledgerId());
    }

    long blocks() {
        return blocks;
    }

    /**
     * Continues the count, also after a failed read.
     *
     * @param steps about how many entries of the index it may pass
     * @throws CheckpointPendingException if another call must read the rest
     */
    Totals count(long steps) throws IOException {
        if (!done) {
            try (EntryCursor at = state.index().cursorSince(table, start)) {
                pass(at, steps);
            }
            done = true;
        }
        Place place = place(state);
        return new Totals(blocks, entries, keys, place.shard(), place.shards());
    }

    private void pass(EntryCursor at, long steps) throws IOException {
        long left = steps;
        for (boolean there = at.seek(nextKey, nextSequence); there; there = at.next()) {
            if (left <= 0) {
                throw new CheckpointPendingException(
                        "the count of the totals of table '" + table + "' at block " + (blocks - 1) + " is pending: "
                                + entriesRead + " entries are read. Ask again, and it continues there");
            }
            byte[] key = at.key();
            left -= at.sequence() >= start && at.sequence() < end ? add(key) : 1;
            entriesRead++;
            nextKey = key;
            nextSequence = at.sequence() - 1;
        }
    }

    /** Counts an entry, and returns the steps that it took. */
    private int add(byte[] key) throws IOException {
        boolean first = !Arrays.equals(key, lastCountedKey);
        if (first && (!hasEarlierBlocks || state.index().get(table, key, start - 1) == null)) {
            keys++;
        }
        entries++;
        lastCountedKey = key;
        return first && hasEarlierBlocks ? STEPS_PER_LOOKUP : 1;
    }
}
