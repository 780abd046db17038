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
 * Computes a table's totals (its cumulative entry and key counts) at one block, starting from its totals at an earlier
 * one. It reads only the parts of the index that contain newer entries. The index never drops an entry, so a count can
 * be suspended and resumed while the index changes.
 *
 * <p>Threading: not thread-safe.
 */
final class TotalsCounter {
    /** The cost of one key lookup, in steps. One step is the cost of scanning one index entry. */
    private static final int STEPS_PER_LOOKUP = 16;

    private final LedgerState state;
    private final TableName table;
    private final long blocks;

    /** The first sequence that is counted. {@link #end} is the exclusive upper bound. */
    private final long start;

    private final long end;
    private final boolean hasEarlierBlocks;
    private long entries;
    private long keys;
    private long entriesRead;
    private boolean done;

    private byte @Nullable [] lastCountedKey;

    /** The key at which the scan resumes, together with {@link #nextSequence}. */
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

    /** Returns this ledger's shard number and the number of shards, which its totals must state. */
    static Place place(LedgerState state) throws IOException {
        return Place.of(
                new ReadView(state, state.entries(), 0, null).get(SystemTables.SHARDS, ShardsTable.key()),
                state.ledgerId());
    }

    long blocks() {
        return blocks;
    }

    /**
     * Continues the count, and returns the totals once it is complete. It can be called again after an I/O error.
     *
     * @param steps the work limit for this call, roughly in index entries scanned
     * @throws CheckpointPendingException if the limit is reached first. Another call resumes the count
     */
    Totals count(long steps) throws IOException {
        if (!done) {
            try (EntryCursor at = state.index().cursorSince(table, start)) {
                scan(at, steps);
            }
            done = true;
        }
        Place place = place(state);
        return new Totals(blocks, entries, keys, place.shard(), place.shards());
    }

    private void scan(EntryCursor at, long steps) throws IOException {
        long left = steps;
        for (boolean valid = at.seek(nextKey, nextSequence); valid; valid = at.next()) {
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

    /** Counts an entry, and its key if that is new. Returns the cost in steps. */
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
