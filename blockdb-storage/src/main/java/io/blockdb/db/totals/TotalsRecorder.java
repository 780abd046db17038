package io.blockdb.db.totals;

import io.blockdb.base.EntryCursor;
import io.blockdb.base.IndexHit;
import io.blockdb.base.TableName;
import io.blockdb.db.CheckpointPendingException;
import io.blockdb.db.Operation;
import io.blockdb.db.ReadOnlyException;
import io.blockdb.db.RefusedException;
import io.blockdb.db.format.SystemTables;
import io.blockdb.db.index.IndexValue;
import io.blockdb.db.rules.FeatureVersionTable;
import io.blockdb.db.rules.TotalsTable;
import io.blockdb.db.signing.SystemTableWriter;
import io.blockdb.db.state.LedgerState;
import io.blockdb.io.Environment;
import io.blockdb.ledger.DiskFullException;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.proof.BlockHeader;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.proof.evidence.Totals;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the totals of tables into the ledger. Only a request causes them, so ordinary writes pay nothing.
 *
 * <p>Threading: any thread. One records at a time.
 */
public final class TotalsRecorder {
    /** Passing this many entries of the index takes a few seconds, so a caller gets an answer before it gives up. */
    public static final long STEPS_PER_CALL = 8_000_000;

    /** The readers of a table can cause this many entries at once, and then one for each {@link #PAUSE_NANOS}. */
    public static final int READER_BURST = 60;

    private static final long PAUSE_NANOS = TimeUnit.MINUTES.toNanos(1);

    /** Totals stand for the present at most this long, and while at most so many entries follow their blocks. */
    private static final long PRESENT_MICROS = TimeUnit.MINUTES.toMicros(1);

    private static final int PRESENT_ENTRIES_MAX = 64;
    private static final Logger LOG = LoggerFactory.getLogger(TotalsRecorder.class);

    private final LedgerState state;
    private final SystemTableWriter writes;
    private final Permission permission;
    private final Environment.Clock clock;
    private final long stepsPerCall;

    /** The unfinished count of each table. */
    private final Map<TableName, TotalsCounter> unfinishedCounts = new HashMap<>();

    /** For each table, when its readers will have their whole burst again, by the clock's nanoseconds. */
    private final Map<TableName, Long> refilledAt = new HashMap<>();

    /** Tells whether this ledger may get entries that no client has written. */
    @FunctionalInterface
    public interface Permission {
        boolean mayWrite(int level) throws IOException;
    }

    public TotalsRecorder(
            LedgerState state,
            SystemTableWriter writes,
            Permission permission,
            Environment.Clock clock,
            long stepsPerCall) {
        this.state = state;
        this.writes = writes;
        this.permission = permission;
        this.clock = clock;
        this.stepsPerCall = stepsPerCall;
    }

    /** The sequence of the entry with a table's totals after this many blocks; -1 if readers see none. */
    public long sequence(TableName table, long blocks) throws IOException {
        IndexHit hit = state.index().get(SystemTables.TOTALS, Totals.key(table, blocks), state.entries() - 1);
        return hit == null ? -1 : hit.sequence();
    }

    /**
     * The number of blocks that a question without an end covers. Totals add blocks themselves. Recent ones are left
     * out, or each repetition of a question would need new totals.
     */
    public long present(TableName table) throws IOException {
        var head = state.published();
        Totals newest = newest(table, head.blocks());
        long first = state.ledger().pointAt(newest.blocks()).entries();
        if (newest.equals(Totals.NONE) || head.entries() - first > PRESENT_ENTRIES_MAX) {
            return head.blocks();
        }
        for (long sequence = first; sequence < head.entries(); sequence++) {
            LedgerBlock block = state.ledger().bodyOfSequence(sequence);
            EntryLeaf leaf = block.leaf((int) (sequence - block.header().firstSequence()));
            if (!isOfTotals(leaf) || clock.micros() - block.header().timestamp() >= PRESENT_MICROS) {
                return head.blocks();
            }
        }
        return newest.blocks();
    }

    /**
     * Finds or writes totals which show that a table has been idle until the ledger's newest block. They end just
     * before that block, so that its time dates the proof. If they included it, their own block would, and an old copy
     * would show today's date.
     *
     * @param known the table has no entry from this block to before {@code end}
     * @param admin as for {@link #record}
     * @return the number of blocks of the latest totals; {@code known} if there are no later ones, as while a long
     *     count is unfinished
     */
    public long recordIdle(TableName table, long known, long end, boolean admin) throws IOException {
        long recorded = Math.max(known, newest(table, end).blocks());
        BlockHeader newest = newestWithoutProofs(end);
        if (newest.height() <= recorded) {
            return recorded;
        }
        // Readers who save one record after another must not use up the totals that the proof of a period needs.
        boolean recent = recorded > known && newest.timestamp() - timeOf(recorded) < PRESENT_MICROS;
        if (!admin && (recent || hasSpentHalfOfBurst(table))) {
            return recorded;
        }
        try {
            return record(table, newest.height(), newest.height(), admin) ? newest.height() : recorded;
        } catch (CheckpointPendingException e) {
            // The evidence is valid without them, and only ends earlier. The next call continues the count.
            return recorded;
        }
    }

    private synchronized boolean hasSpentHalfOfBurst(TableName table) {
        return nanosUntilRefilled(table) >= READER_BURST / 2 * PAUSE_NANOS;
    }

    /** The last block before {@code end}, not counting the few that requests for proofs have added after it. */
    private BlockHeader newestWithoutProofs(long end) throws IOException {
        long last = state.ledger().pointAt(end).entries() - 1;
        long first = Math.max(0, last - PRESENT_ENTRIES_MAX);
        for (long sequence = last; ; sequence--) {
            LedgerBlock block = state.ledger().bodyOfSequence(sequence);
            EntryLeaf leaf = block.leaf((int) (sequence - block.header().firstSequence()));
            if (sequence == first || !(isOfTotals(leaf) || leaf.isOf(SystemTables.STATE))) {
                return block.header();
            }
        }
    }

    private long timeOf(long height) throws IOException {
        return state.ledger()
                .bodyOfSequence(state.ledger().pointAt(height).entries())
                .header()
                .timestamp();
    }

    /** Whether an entry has totals, or raises the level as the first totals do. */
    private static boolean isOfTotals(EntryLeaf leaf) {
        return leaf.isOf(SystemTables.TOTALS) || leaf.isOf(SystemTables.FORMAT);
    }

    /**
     * Makes sure that the ledger has a table's totals at both bounds of a period.
     *
     * @param start the first block of the period
     * @param end the block after its last one
     * @param admin whether the caller administers the database. Others cannot raise the level of the rules, and have a
     *     limit
     * @return false if totals are missing, and cannot be written now
     * @throws CheckpointPendingException if the table is large. The next call continues the count
     */
    public synchronized boolean record(TableName table, long start, long end, boolean admin) throws IOException {
        long blocks = state.published().blocks();
        if (start < 1 || start > end || end > blocks) {
            throw new IllegalArgumentException(
                    "a ledger of " + blocks + " blocks has no period from block " + start + " to before " + end);
        }
        List<Long> missing = new ArrayList<>();
        for (long bound : start == end ? List.of(end) : List.of(start, end)) {
            if (bound > Totals.NONE.blocks() && sequence(table, bound) < 0) {
                missing.add(bound);
            }
        }
        if (missing.isEmpty()) {
            return true;
        }
        try {
            if (!mayWrite(table, missing.size(), admin)) {
                return false;
            }
            writeAll(table, missing, admin);
            return true;
        } catch (RefusedException | ReadOnlyException | DiskFullException e) {
            LOG.debug("table '{}' gets no totals: {}", table, e.getMessage());
            return false;
        }
    }

    private boolean mayWrite(TableName table, int entries, boolean admin) throws IOException {
        return (admin
                        || (state.level() >= TotalsTable.LEVEL
                                && nanosUntilRefilled(table) <= (READER_BURST - entries) * PAUSE_NANOS))
                && permission.mayWrite(TotalsTable.LEVEL);
    }

    private long nanosUntilRefilled(TableName table) {
        long now = clock.nanos();
        return Math.max(0, refilledAt.getOrDefault(table, now) - now);
    }

    private void writeAll(TableName table, List<Long> bounds, boolean admin) throws IOException {
        // The end of a repeated question moves with the ledger. Its count must not restart each time.
        TotalsCounter begun = unfinishedCounts.remove(table);
        if (begun != null) {
            write(table, begun, admin);
        }
        for (long bound : bounds) {
            if (sequence(table, bound) < 0) {
                write(table, new TotalsCounter(state, table, newest(table, bound), bound), admin);
            }
        }
    }

    private void write(TableName table, TotalsCounter counter, boolean admin) throws IOException {
        Totals totals;
        try {
            totals = counter.count(stepsPerCall);
        } catch (CheckpointPendingException e) {
            unfinishedCounts.put(table, counter);
            throw e;
        }
        if (state.level() < TotalsTable.LEVEL) {
            writes.commit(List.of(new Operation.RaiseLevel(TotalsTable.LEVEL, FeatureVersionTable.WRITER)));
        }
        if (!admin) {
            refilledAt.put(table, clock.nanos() + nanosUntilRefilled(table) + PAUSE_NANOS);
        }
        writes.commit(List.of(new Operation.AddTotals(table, totals)));
    }

    /** The recorded totals with the most blocks, up to a limit. */
    private Totals newest(TableName table, long blocksMax) throws IOException {
        try (EntryCursor at = state.index().cursor(SystemTables.TOTALS)) {
            return at.seekBefore(Totals.key(table, blocksMax + 1), Long.MAX_VALUE)
                            && TotalsTable.table(at.key()).equals(table)
                    ? read(state, at)
                    : Totals.NONE;
        }
    }

    /** The totals at which a cursor of the index stands. */
    static Totals read(LedgerState state, EntryCursor at) throws IOException {
        return TotalsTable.parse(IndexValue.decode(at).read(state.ledger()));
    }
}
