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
 * Builds the runs of one table again from the entries that {@link StateAudit} hands it, and compares them with the
 * table's roots and with its stored runs. It needs no value, so erasures do not concern it.
 *
 * <p>Threading: one thread.
 */
final class TableAudit {
    /** What {@link #due} returns if nothing is left to compare. */
    static final long NEVER = Long.MAX_VALUE;

    /** About the heap that a record takes besides its position. */
    private static final long RECORD_OVERHEAD = 96;

    /** Runs are merged as the schedule asks after this many entries. That limits the files that one merge reads. */
    private static final long UNMERGED_ENTRIES_MAX = 48L * RunMerger.LARGE;

    private final LedgerState state;
    private final TableName name;
    private final RunMerger merger;
    private final LedgerPoint end;

    private RunSet runSet = RunSet.empty(Ledger.GENESIS);

    /** The number of entries when the runs last followed the schedule. */
    private long mergedEntries;

    /** The records that are not in the runs yet. */
    private List<Leaf> waiting = new ArrayList<>();

    private long waitingBytes;

    /** The height of the table's last entry so far, plus one. */
    private long changedAt;

    /** The next root to compare, or null. */
    private @Nullable StateRoot root;

    /** The sequence of that root's entry. */
    private long rootSequence;

    /** The table's last entry of {@code _state} that the pass has met. */
    private StateTable.Entry last = new StateTable.Entry(false, null);

    /** The sequence of the first false root, and what is wrong with it. */
    private long falseSequence = Long.MAX_VALUE;

    private @Nullable String falseReason;

    /** The runs in the data directory, until they are compared. */
    private @Nullable RunSet stored;

    private @Nullable CorruptRunException storedDamage;

    /** @param end where the audit ends */
    TableAudit(LedgerState state, TableName name, RunMerger merger, LedgerPoint end) {
        this.state = state;
        this.name = name;
        this.merger = merger;
        this.end = end;
    }

    TableName name() {
        return name;
    }

    /** Opens the stored runs, and finds the first root. */
    void begin(FileSystem files, Path index) throws IOException {
        findNextRoot();
        RunFiles kept = new RunFiles(files, index, name);
        for (int attempt = 1; ; attempt++) {
            try {
                stored = kept.load(state.ledger(), end.blocks(), false);
                return;
            } catch (CorruptRunException e) {
                // A writer may have replaced a run since its list was read.
                if (attempt == 3) {
                    storedDamage = e;
                    return;
                }
            }
        }
    }

    private void findNextRoot() throws IOException {
        byte[] key = StateTable.key(name);
        root = null;
        try (EntryCursor at = state.index().cursor(SystemTables.STATE)) {
            // Newer revisions come first in the index.
            while (root == null
                    && at.seekBefore(key, rootSequence)
                    && Arrays.equals(key, 0, key.length, at.keyArray(), at.keyOffset(), at.keyOffset() + at.keyLength())
                    && at.sequence() < Math.min(end.entries(), falseSequence)) {
                rootSequence = at.sequence();
                IndexValue value = IndexValue.decode(at);
                StateRoot found = StateTable.parse(value.read(state.ledger())).root();
                // A root that covers blocks after the end breaks the rules.
                root = found == null || found.blocks() > end.blocks() ? null : found;
            }
        }
    }

    /** After how many blocks there is something to compare, or {@link #NEVER}. */
    long due() {
        return Math.min(
                root == null ? NEVER : root.blocks(),
                stored == null ? NEVER : stored.point().blocks());
    }

    /** Checks whether the table's next entry of {@code _state} was allowed. */
    void checkRules(LedgerBlock block, int number, StateTable.Place place) throws IOException {
        StateTable.Entry entry = StateTable.parse(block.value(number).value());
        StateRoot written = entry.root();
        String problem = written == null
                ? null
                : StateTable.problem(last, written, block.header().height(), place);
        long sequence = block.header().firstSequence() + number;
        if (problem != null && sequence <= falseSequence) {
            falseSequence = sequence;
            falseReason = problem;
        }
        last = entry;
    }

    /** Takes the table's next entry. Returns the heap that it takes until it is sorted. */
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
     * Whether the waiting records complete a large run. Sorting them now leaves few small runs, which would be merged
     * again.
     */
    boolean completesLargeRun() {
        return runSet.entries() % RunMerger.LARGE + waiting.size() >= RunMerger.LARGE;
    }

    /** Moves the waiting records into runs. */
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
     * Compares all that is due at a point.
     *
     * @return whether this pass has more to compare. If not, a root may be left that needs {@link #rewind}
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
            storedDamage = e;
        } finally {
            stored = null;
            found.release();
        }
    }

    private static List<SortedRun.Head> heads(RunSet of) {
        return of.runs().stream().map(SortedRun::head).toList();
    }

    /** Forgets all entries, for another pass from the first block. */
    void rewind() {
        merger.discardEarly();
        runSet.release();
        runSet = RunSet.empty(Ledger.GENESIS);
        mergedEntries = 0;
        changedAt = 0;
    }

    /** Adds what is wrong. */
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
        if (storedDamage != null) {
            failures.add(RunFiles.failure(name, storedDamage));
        }
    }

    /** Ends the merges, and closes the files. */
    void close() {
        merger.stop();
        merger.discardEarly();
        runSet.release();
        if (stored != null) {
            stored.release();
        }
    }
}
