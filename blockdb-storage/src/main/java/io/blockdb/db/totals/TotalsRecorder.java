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
 * Writes a table's totals, its cumulative entry and key counts at a block, to {@code _totals}. They are written only on
 * request, so ordinary writes do no extra work.
 *
 * <p>Threading: thread-safe. One thread records at a time.
 */
public final class TotalsRecorder {
    /**
     * The number of index entries that one call may scan. That takes a few seconds, so the caller gets a response
     * before it times out.
     */
    public static final long STEPS_PER_CALL = 8_000_000;

    /**
     * The size of the token bucket that limits how many totals non-admins can record for a table. One token is added
     * every {@link #PAUSE_NANOS}.
     */
    public static final int READER_BURST = 60;

    private static final long PAUSE_NANOS = TimeUnit.MINUTES.toNanos(1);

    /**
     * For how long a table's recorded totals are treated as current, in microseconds. They also stop being current once
     * the ledger has more than {@link #PRESENT_ENTRIES_MAX} entries after the blocks that they cover.
     */
    private static final long PRESENT_MICROS = TimeUnit.MINUTES.toMicros(1);

    private static final int PRESENT_ENTRIES_MAX = 64;
    private static final Logger LOG = LoggerFactory.getLogger(TotalsRecorder.class);

    private final LedgerState state;
    private final SystemTableWriter writes;
    private final Permission permission;
    private final Environment.Clock clock;
    private final long stepsPerCall;

    /** The suspended count of each table, which the next call resumes. */
    private final Map<TableName, TotalsCounter> unfinishedCounts = new HashMap<>();

    /** For each table, when its token bucket for non-admins will be full again, in monotonic nanoseconds. */
    private final Map<TableName, Long> refilledAt = new HashMap<>();

    /** Decides whether the database may append entries of its own that need the given feature version. */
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

    /**
     * Returns the sequence of the entry with a table's totals after this many blocks; -1 if no such entry is visible.
     */
    public long sequence(TableName table, long blocks) throws IOException {
        IndexHit hit = state.index().get(SystemTables.TOTALS, Totals.key(table, blocks), state.entries() - 1);
        return hit == null ? -1 : hit.sequence();
    }

    /**
     * Returns the block count at which a query without an end time ends. That is normally the end of the ledger. But
     * recording totals appends blocks itself, so every repetition of a query would need new totals. Therefore, if the
     * table's newest totals are followed only by a few recent entries that record totals, the query ends where those
     * totals do.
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
     * Finds or writes totals which show that a table has had no entry up to the ledger's newest block. The totals end
     * just before that block, because a proof takes its date from the block that follows them. If they included the
     * newest block, the date would come from the block that stores them, which is written now. An outdated copy of the
     * ledger could then prove idleness until today.
     *
     * @param known a block count; the table has no entry in the blocks from this height up to {@code end} (exclusive)
     * @param admin whether the caller is an administrator, and so exempt from the rate limit
     * @return the block count of the latest totals; {@code known} if there are no later ones, such as while a long
     *     count is unfinished
     */
    public long recordIdle(TableName table, long known, long end, boolean admin) throws IOException {
        long recorded = Math.max(known, newest(table, end).blocks());
        BlockHeader newest = newestWithoutProofs(end);
        if (newest.height() <= recorded) {
            return recorded;
        }
        // These totals are optional, so a non-admin may spend only half of the rate limit on them. Otherwise saving
        // evidence for many records could use up the tokens that the proof of a period needs.
        boolean recent = recorded > known && newest.timestamp() - timeOf(recorded) < PRESENT_MICROS;
        if (!admin && (recent || hasSpentHalfOfBurst(table))) {
            return recorded;
        }
        try {
            return record(table, newest.height(), newest.height(), admin) ? newest.height() : recorded;
        } catch (CheckpointPendingException e) {
            // The evidence is valid without these totals, and only ends earlier. The next call resumes the count.
            return recorded;
        }
    }

    private synchronized boolean hasSpentHalfOfBurst(TableName table) {
        return nanosUntilRefilled(table) >= READER_BURST / 2 * PAUSE_NANOS;
    }

    /**
     * Returns the header of the last block before height {@code end}, skipping a few trailing blocks that only record
     * totals or table roots.
     */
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

    /** Returns whether an entry records totals, or raises the feature version, as the first totals do. */
    private static boolean isOfTotals(EntryLeaf leaf) {
        return leaf.isOf(SystemTables.TOTALS) || leaf.isOf(SystemTables.FORMAT);
    }

    /**
     * Ensures that the ledger has a table's totals at both ends of a period, writing them if necessary.
     *
     * @param start the height of the period's first block
     * @param end the height after its last block
     * @param admin whether the caller is an administrator. Other callers cannot raise the feature version, and are
     *     rate-limited
     * @return false if totals are missing, and cannot be written now
     * @throws CheckpointPendingException if the table is too large to count in one call. The next call resumes the
     *     count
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
        // Finish a suspended count first. The end of a repeated query moves with the ledger, so the count would
        // otherwise restart each time.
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

    /**
     * Returns the table's latest recorded totals that cover at most {@code blocksMax} blocks; {@link Totals#NONE} if
     * there are none.
     */
    private Totals newest(TableName table, long blocksMax) throws IOException {
        try (EntryCursor at = state.index().cursor(SystemTables.TOTALS)) {
            return at.seekBefore(Totals.key(table, blocksMax + 1), Long.MAX_VALUE)
                            && TotalsTable.table(at.key()).equals(table)
                    ? read(state, at)
                    : Totals.NONE;
        }
    }

    /** Parses the totals at the position of a cursor over {@code _totals}. */
    static Totals read(LedgerState state, EntryCursor at) throws IOException {
        return TotalsTable.parse(IndexValue.decode(at).read(state.ledger()));
    }
}
