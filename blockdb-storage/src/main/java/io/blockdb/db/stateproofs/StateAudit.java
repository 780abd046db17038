package io.blockdb.db.stateproofs;

import io.blockdb.base.TableName;
import io.blockdb.db.Options;
import io.blockdb.db.VerifyReport.Failure;
import io.blockdb.db.format.DataDirectory;
import io.blockdb.db.format.RunDirectories;
import io.blockdb.db.format.SystemTables;
import io.blockdb.db.rules.StateTable;
import io.blockdb.db.state.LedgerState;
import io.blockdb.io.FileSystem;
import io.blockdb.ledger.Ledger;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.ledger.LedgerCursor;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.proof.StateRoot;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The part of verify that concerns proved tables. It builds their runs again in a temporary directory, and compares
 * every root that was ever written, and the stored runs. It names the first false root of each table.
 *
 * <p>Threading: one thread, for one run.
 */
public final class StateAudit {
    private final LedgerState state;
    private final Path index;
    private final Options options;
    private final FileSystem files;
    private final Path temporary;
    private final long blocks;
    private final Map<TableName, Table> tables = new LinkedHashMap<>();
    private final List<Failure> failures = new ArrayList<>();
    private StateTable.Place place = new StateTable.Place(0, 1);

    private StateAudit(LedgerState state, DataDirectory directory, Options options) {
        byte[] name = new byte[16];
        options.environment().randomness().fill(name);
        this.state = state;
        this.index = directory.index();
        this.options = options;
        this.files = options.environment().fileSystem();
        this.temporary = Path.of(
                System.getProperty("java.io.tmpdir"),
                "blockdb-verify-" + HexFormat.of().formatHex(name));
        this.blocks = state.published().blocks();
    }

    /** What is wrong with the proved tables of a ledger that is otherwise valid. */
    public static List<Failure> run(LedgerState state, DataDirectory directory, Options options) throws IOException {
        if (state.level() < StateTable.LEVEL || !state.index().hasEntries(SystemTables.STATE)) {
            return List.of();
        }
        StateAudit audit = new StateAudit(state, directory, options);
        try {
            audit.read();
            return audit.failures;
        } finally {
            for (Table table : audit.tables.values()) {
                table.close();
            }
            RunDirectories.delete(audit.files, audit.temporary);
        }
    }

    private void read() throws IOException {
        try (LedgerCursor cursor = state.ledger().blocksFrom(Ledger.GENESIS)) {
            while (cursor.point().blocks() < blocks) {
                LedgerBlock block = Objects.requireNonNull(cursor.next());
                for (int i = 0; i < block.entryCount(); i++) {
                    EntryLeaf leaf = block.leaf(i);
                    if (leaf.isOf(SystemTables.SHARDS)) {
                        place = StateTable.Place.of(
                                block.value(i).value(), block.header().ledgerId());
                    } else if (leaf.isOf(SystemTables.STATE)) {
                        add(block, i, leaf);
                    }
                }
            }
        }
        for (Table table : tables.values()) {
            table.checkStored(blocks);
        }
    }

    private void add(LedgerBlock block, int number, EntryLeaf leaf) throws IOException {
        TableName name = StateTable.table(leaf.key());
        Table table = tables.get(name);
        if (table == null) {
            table = new Table(name);
            tables.put(name, table);
            table.loadStored();
        }
        StateTable.Entry entry = StateTable.parse(block.value(number).value());
        StateRoot root = entry.root();
        long height = block.header().height();
        if (root != null && !table.hasFalseRoot) {
            String problem = StateTable.problem(table.last, root, height, place);
            problem = problem != null ? problem : table.compare(root);
            if (problem != null) {
                table.hasFalseRoot = true;
                failures.add(new Failure(
                        block.corrupt("the root of table '" + name + "' is false: " + problem),
                        height,
                        block.header().firstSequence() + number,
                        SystemTables.STATE,
                        leaf.key()));
            }
        }
        table.last = entry;
    }

    /** A table that is or was proved. */
    private final class Table {
        private final TableName name;
        private final RunFiles own;
        private final TableEntryReader entries;
        private RunSet runSet = RunSet.empty(Ledger.GENESIS);
        private StateTable.Entry last = new StateTable.Entry(false, null);
        private boolean hasFalseRoot;

        /** The runs in the data directory, until they are compared. */
        private @Nullable RunSet stored;

        Table(TableName name) {
            this.name = name;
            this.own = RunFiles.temporary(files, temporary, name);
            RunMerger merger = new RunMerger(
                    own, () -> TableProvers.memoryBytes(options, tables.size()), () -> files.usableSpace(temporary));
            this.entries = new TableEntryReader(state.ledger(), name, merger);
        }

        void loadStored() throws IOException {
            RunFiles kept = new RunFiles(files, index, name);
            for (int attempt = 1; ; attempt++) {
                try {
                    stored = kept.load(state.ledger(), blocks, false);
                    return;
                } catch (RunDamagedException e) {
                    // A writer may have replaced a run since its list was read.
                    if (attempt == 3) {
                        storedDamage(String.valueOf(e.getMessage()));
                        return;
                    }
                }
            }
        }

        private void storedDamage(String reason) {
            failures.add(new Failure(
                    index.getFileName() + "/" + RunDirectories.nameOf(name) + "/" + RunFiles.NAME,
                    0,
                    -1,
                    "the runs of proved table '" + name + "' must be built again: " + reason));
        }

        private void reach(long end) throws IOException {
            if (!runSet.isWithin(end)) {
                runSet.release();
                runSet = RunSet.empty(Ledger.GENESIS);
            }
            while (runSet.point().blocks() < end) {
                RunSet before = runSet;
                runSet = entries.step(before, end, List.of());
                before.release();
            }
        }

        @Nullable
        String compare(StateRoot root) throws IOException {
            checkStored(root.blocks());
            reach(root.blocks());
            if (runSet.entries() != root.entries()) {
                return "the number of entries differs: expected " + runSet.entries() + ", found " + root.entries();
            }
            return runSet.root().equals(root.hash())
                    ? null
                    : "the hash differs: expected " + runSet.root() + ", found " + root.hash();
        }

        /** Compares the stored runs if they have at most this many blocks. */
        void checkStored(long end) throws IOException {
            RunSet found = stored;
            if (found == null || found.point().blocks() > end) {
                return;
            }
            reach(found.point().blocks());
            try {
                if (!heads(found).equals(heads(runSet)) || found.changedAt() != runSet.changedAt()) {
                    storedDamage("their root differs: expected " + runSet.root() + ", found " + found.root());
                    return;
                }
                for (SortedRun run : found.runs()) {
                    RunReader.check(run, () -> {});
                }
            } catch (RunDamagedException e) {
                storedDamage(String.valueOf(e.getMessage()));
            } finally {
                stored = null;
                found.release();
            }
        }

        private static List<SortedRun.Head> heads(RunSet of) {
            return of.runs().stream().map(SortedRun::head).toList();
        }

        void close() throws IOException {
            entries.merges().stop();
            entries.merges().discardEarly();
            runSet.release();
            if (stored != null) {
                stored.release();
            }
            own.deleteAllBut(null);
        }
    }
}
