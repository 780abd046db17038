package io.blockdb.db.stateproofs;

import io.blockdb.base.EntryCursor;
import io.blockdb.base.LedgerPoint;
import io.blockdb.base.TableName;
import io.blockdb.db.VerifyReport.Failure;
import io.blockdb.db.format.SystemTables;
import io.blockdb.db.index.IndexValue;
import io.blockdb.db.rules.StateTable;
import io.blockdb.db.state.LedgerState;
import io.blockdb.io.FileSystem;
import io.blockdb.ledger.Ledger;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.proof.StateRoot;
import io.blockdb.proof.StateSearch.Leaf;
import io.blockdb.proof.StateTree;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Verifies one proved table: rebuilds its sorted runs from the entries that {@link StateAudit} passes in, and compares
 * them with the table's roots and its stored runs. Runs contain no values, so erasures do not affect the result.
 *
 * <p>Threading: not thread-safe.
 */
final class TableAudit {
    /** The result of {@link #due} when nothing is left to compare. */
    static final long NEVER = Long.MAX_VALUE;

    /** The approximate heap usage of a buffered record without its position, in bytes. */
    private static final long RECORD_OVERHEAD = 96;

    /**
     * The number of entries that may be added to the sorted runs before a merge is forced. The audit postpones merging
     * to save hashing, so runs accumulate. This limit bounds the number of run files that one merge reads.
     */
    private static final long UNMERGED_ENTRIES_MAX = 48L * RunMerger.LARGE;

    private final LedgerState state;
    private final TableName name;
    private final RunMerger merger;
    private final LedgerPoint end;

    private RunSet runSet = RunSet.empty(Ledger.GENESIS);

    /** The number of the table's entries when the runs last matched the merge schedule. */
    private long mergedEntries;

    /** The buffered records that are not in the runs yet. */
    private List<Leaf> waiting = new ArrayList<>();

    private long waitingBytes;

    /** The height of the block with the table's last entry so far, plus one; 0 before the first entry. */
    private long changedAt;

    /** The next root to compare, or null if none is left. */
    private @Nullable StateRoot root;

    /** The sequence of the {@code _state} entry that contains {@link #root}. */
    private long rootSequence;

    /** The table's most recent {@code _state} entry in the scan so far. */
    private StateTable.Entry last = new StateTable.Entry(false, null);

    /**
     * The sequence of the earliest invalid root found, or {@code Long.MAX_VALUE}. {@link #falseReason} says what is
     * wrong with it.
     */
    private long falseSequence = Long.MAX_VALUE;

    private @Nullable String falseReason;

    /** The runs stored in the data directory; null if there are none, or once they have been compared. */
    private @Nullable RunSet stored;

    private @Nullable CorruptRunException storedCorruption;

    /**
     * Creates the audit of one table.
     *
     * @param end the point in the ledger at which verification ends
     */
    TableAudit(LedgerState state, TableName name, RunMerger merger, LedgerPoint end) {
        this.state = state;
        this.name = name;
        this.merger = merger;
        this.end = end;
    }

    TableName name() {
        return name;
    }

    /** Opens the runs stored in the data directory, and looks up the table's first root. */
    void begin(FileSystem files, Path index) throws IOException {
        findNextRoot();
        RunFiles storedFiles = new RunFiles(files, index, name);
        for (int attempt = 1; ; attempt++) {
            try {
                stored = storedFiles.load(state.ledger(), end.blocks(), false);
                return;
            } catch (CorruptRunException e) {
                // Retry: the writer may have replaced a run file after RUNS was read.
                if (attempt == 3) {
                    storedCorruption = e;
                    return;
                }
            }
        }
    }

    private void findNextRoot() throws IOException {
        byte[] key = StateTable.key(name);
        root = null;
        try (EntryCursor at = state.index().cursor(SystemTables.STATE)) {
            // The index sorts a key's revisions newest first, so seeking backwards finds the next newer one.
            while (root == null
                    && at.seekBefore(key, rootSequence)
                    && Arrays.equals(key, 0, key.length, at.keyArray(), at.keyOffset(), at.keyOffset() + at.keyLength())
                    && at.sequence() < Math.min(end.entries(), falseSequence)) {
                rootSequence = at.sequence();
                IndexValue value = IndexValue.decode(at);
                StateRoot found = StateTable.parse(value.read(state.ledger())).root();
                // Skip a root that covers blocks beyond the end. checkRules reports it.
                root = found == null || found.blocks() > end.blocks() ? null : found;
            }
        }
    }

    /** Returns the block count at which the next root or the stored runs must be compared, or {@link #NEVER}. */
    long due() {
        return Math.min(
                root == null ? NEVER : root.blocks(),
                stored == null ? NEVER : stored.point().blocks());
    }

    /**
     * Checks that the table's next {@code _state} entry, at index {@code number} in the block, obeys the ledger's rules
     * for roots. A violation is recorded for {@link #report}.
     */
    void checkRules(LedgerBlock block, int number, StateTable.Place shardPosition) throws IOException {
        StateTable.Entry entry = StateTable.parse(block.value(number).value());
        StateRoot written = entry.root();
        String problem = written == null
                ? null
                : StateTable.problem(last, written, block.header().height(), shardPosition);
        long sequence = block.header().firstSequence() + number;
        if (problem != null && sequence <= falseSequence) {
            falseSequence = sequence;
            falseReason = problem;
        }
        last = entry;
    }

    /**
     * Buffers the record of the table's next entry. Returns the heap bytes that it takes until it is sorted into a run.
     */
    long add(LedgerBlock block, int number, EntryLeaf leaf, byte[] entryHash) {
        long height = block.header().height();
        byte[] position = StateTree.position(leaf.key(), height, block.header().firstSequence() + number);
        waiting.add(new Leaf(position, entryHash));
        changedAt = height + 1;
        waitingBytes += position.length + RECORD_OVERHEAD;
        return position.length + RECORD_OVERHEAD;
    }

    long waitingBytes() {
        return waitingBytes;
    }

    /**
     * Returns whether the buffered records complete a large run. Sorting them at that point leaves few small runs that
     * must be merged again.
     */
    boolean completesLargeRun() {
        return runSet.entries() % RunMerger.LARGE + waiting.size() >= RunMerger.LARGE;
    }

    /** Sorts the buffered records into runs. */
    void sortWaiting(LedgerPoint point) throws IOException {
        if (!waiting.isEmpty()) {
            extend(point, runSet.entries() - mergedEntries >= UNMERGED_ENTRIES_MAX);
        }
    }

    private void extend(LedgerPoint point, boolean merge) throws IOException {
        RunSet before = runSet;
        List<SortedRun> runs =
                merge ? merger.grow(before, waiting, List.of()) : merger.append(before, waiting, List.of());
        runSet = new RunSet(runs, point, changedAt);
        before.release();
        mergedEntries = merge ? runSet.entries() : mergedEntries;
        waiting = new ArrayList<>();
        waitingBytes = 0;
    }

    /**
     * Compares the rebuilt runs with the roots and stored runs that are due at this point of the scan.
     *
     * @return whether this pass has more to compare. If not, a root may remain that needs a {@link #rewind} and another
     *     pass
     */
    boolean compare(LedgerPoint point) throws IOException {
        if (runSet.entries() + waiting.size() > mergedEntries) {
            extend(point, true);
        }
        if (stored != null && stored.point().blocks() == point.blocks()) {
            compareStored(stored);
        }
        for (StateRoot next; (next = root) != null && next.blocks() <= point.blocks(); findNextRoot()) {
            if (next.blocks() < changedAt) {
                return false;
            }
            String problem = difference(next);
            if (problem != null && rootSequence < falseSequence) {
                falseSequence = rootSequence;
                falseReason = problem;
            }
        }
        return due() != NEVER;
    }

    private @Nullable String difference(StateRoot claimed) {
        if (runSet.entries() != claimed.entries()) {
            return "the number of entries differs: expected " + runSet.entries() + ", found " + claimed.entries();
        }
        return runSet.root().equals(claimed.hash())
                ? null
                : "the hash differs: expected " + runSet.root() + ", found " + claimed.hash();
    }

    private void compareStored(RunSet found) throws IOException {
        try {
            if (!heads(found).equals(heads(runSet)) || found.changedAt() != changedAt) {
                throw new CorruptRunException(
                        "their root differs: expected " + runSet.root() + ", found " + found.root(), null);
            }
            for (SortedRun run : found.runs()) {
                RunReader.check(run, offset -> {});
            }
        } catch (CorruptRunException e) {
            storedCorruption = e;
        } finally {
            stored = null;
            found.release();
        }
    }

    private static List<SortedRun.Head> heads(RunSet of) {
        return of.runs().stream().map(SortedRun::head).toList();
    }

    /** Discards the rebuilt runs, in preparation for another pass from block 0. */
    void rewind() {
        merger.discardEarly();
        runSet.release();
        runSet = RunSet.empty(Ledger.GENESIS);
        mergedEntries = 0;
        changedAt = 0;
    }

    /** Adds the table's first invalid root and any corruption of its stored runs to {@code failures}. */
    void report(List<Failure> failures) throws IOException {
        if (falseReason != null) {
            LedgerBlock block = state.ledger().bodyOfSequence(falseSequence);
            failures.add(new Failure(
                    block.corrupt("the root of table '" + name + "' is false: " + falseReason),
                    block.header().height(),
                    falseSequence,
                    SystemTables.STATE,
                    StateTable.key(name)));
        }
        if (storedCorruption != null) {
            failures.add(RunFiles.failure(name, storedCorruption));
        }
    }

    /** Cancels the merges, and releases all runs. */
    void close() {
        merger.stop();
        merger.discardEarly();
        runSet.release();
        if (stored != null) {
            stored.release();
        }
    }
}
