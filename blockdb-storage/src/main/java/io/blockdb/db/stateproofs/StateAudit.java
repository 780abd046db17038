package io.blockdb.db.stateproofs;

import io.blockdb.base.EntryCursor;
import io.blockdb.base.Hash;
import io.blockdb.base.LedgerPoint;
import io.blockdb.base.TableName;
import io.blockdb.db.Options;
import io.blockdb.db.VerifyReport.Failure;
import io.blockdb.db.VerifyScope;
import io.blockdb.db.format.DataDirectory;
import io.blockdb.db.format.SystemTables;
import io.blockdb.db.rules.StateTable;
import io.blockdb.db.state.LedgerState;
import io.blockdb.ledger.DiskFullException;
import io.blockdb.ledger.Ledger;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.ledger.LedgerCursor;
import io.blockdb.proof.EntryLeaf;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.Queue;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The part of {@code verify} that checks proved tables. It rebuilds their sorted runs in a temporary directory, and
 * compares them with every root that was ever written, and with the stored runs. It reports the first wrong root of
 * each table.
 *
 * <p>One pass over the ledger serves all tables. A root is written after the blocks that it covers, so the pass looks
 * up each table's next root in the index. The index must therefore have been verified against the ledger first.
 *
 * <p>The first attempt is tentative: it does not read its temporary runs back, because a corrupt run cannot match a
 * root. Such a run could however make a correct root look wrong, so failures are reported only by a second attempt with
 * all checks.
 *
 * <p>Threading: not thread-safe. Each instance makes one attempt.
 */
public final class StateAudit {
    private static final Logger LOG = LoggerFactory.getLogger(StateAudit.class);

    /**
     * The approximate heap limit, in bytes, for the buffered records of all tables that are not yet sorted into runs.
     */
    private static final long WAITING_BYTES_MAX =
            Math.max(8 << 20, Math.min(16 << 20, Runtime.getRuntime().maxMemory() / 16));

    /** The free disk space is rechecked each time this many bytes of the ledger have been read. */
    private static final long SPACE_CHECK_BYTES = 4 << 20;

    private final LedgerState state;
    private final AuditDirectory temporary;
    private final LedgerPoint end;
    private final boolean tentative;
    private final Map<TableName, TableAudit> tables = new LinkedHashMap<>();
    private StateTable.Place shardPosition = new StateTable.Place(0, 1);

    /**
     * A table whose buffered records are sorted into runs before the next block is read, because they
     * {@linkplain TableAudit#completesLargeRun complete a large run}; null if there is none.
     */
    private @Nullable TableAudit sortable;

    private StateAudit(LedgerState state, AuditDirectory temporary, boolean tentative) throws IOException {
        this.tentative = tentative;
        this.state = state;
        this.temporary = temporary;
        this.end = state.ledger().pointAt(state.published().blocks());
    }

    /**
     * Verifies the proved tables of a ledger that has passed the other checks, and returns the failures.
     *
     * @throws DiskFullException if the temporary directory has too little free space
     */
    public static List<Failure> run(LedgerState state, DataDirectory directory, Options options, VerifyScope scope)
            throws IOException {
        if (state.level() < StateTable.LEVEL || !state.index().hasEntries(SystemTables.STATE)) {
            return List.of();
        }
        try {
            if (attempt(state, directory, options, scope, true).isEmpty()) {
                return List.of();
            }
        } catch (CorruptRunException e) {
            LOG.warn(
                    "a temporary file of verify is corrupt, so the proved tables are checked again: {}",
                    e.getMessage());
        }
        return attempt(state, directory, options, scope, false);
    }

    private static List<Failure> attempt(
            LedgerState state, DataDirectory directory, Options options, VerifyScope scope, boolean tentative)
            throws IOException {
        AuditDirectory temporary = new AuditDirectory(state, directory, options, scope);
        StateAudit audit = new StateAudit(state, temporary, tentative);
        try (temporary) {
            try {
                return audit.run(directory, options);
            } finally {
                audit.tables.values().forEach(TableAudit::close);
            }
        } catch (DiskFullException e) {
            throw temporary.stopped(e);
        }
    }

    private List<Failure> run(DataDirectory directory, Options options) throws IOException {
        List<TableName> names = names();
        long memoryBytes = TableProvers.memoryBytes(options, names.size());
        for (TableName name : names) {
            RunMerger merger = new RunMerger(temporary.filesOf(name), () -> memoryBytes, temporary::room, tentative);
            TableAudit table = new TableAudit(state, name, merger, end);
            tables.put(name, table);
            table.begin(options.environment().fileSystem(), directory.index());
        }
        pass(unfinished(), true);
        // After proofs were switched off and on again, a root may cover fewer blocks than its predecessor. Runs cannot
        // shrink, so it needs another pass.
        for (List<TableAudit> left = unfinished(); !left.isEmpty(); left = unfinished()) {
            left.forEach(TableAudit::rewind);
            pass(left, false);
        }
        List<Failure> failures = new ArrayList<>();
        for (TableAudit table : tables.values()) {
            table.report(failures);
        }
        failures.sort(Comparator.comparingLong(failure -> failure.height() < 0 ? Long.MAX_VALUE : failure.sequence()));
        return failures;
    }

    /** Returns the names of all tables that are or once were proved. */
    private List<TableName> names() throws IOException {
        List<TableName> names = new ArrayList<>();
        try (EntryCursor at = state.index().cursor(SystemTables.STATE)) {
            for (boolean valid = at.first(); valid; ) {
                byte[] key = Arrays.copyOfRange(at.keyArray(), at.keyOffset(), at.keyOffset() + at.keyLength());
                names.add(StateTable.table(key));
                // Revisions are sorted newest first, and none has sequence 0, so this seeks to the next key.
                valid = at.seek(key, 0);
            }
        }
        return names;
    }

    private List<TableAudit> unfinished() {
        return tables.values().stream()
                .filter(table -> table.due() != TableAudit.NEVER)
                .toList();
    }

    /**
     * Scans the ledger from block 0, and rebuilds the runs of the given tables. Each table root is compared with the
     * rebuilt runs once the scan has read all blocks that the root covers.
     *
     * @param first whether this is the first pass, which reads to the end and also checks that each root obeys the
     *     ledger's rules
     */
    private void pass(List<TableAudit> all, boolean first) throws IOException {
        Map<TableName, TableAudit> fed = new HashMap<>();
        Queue<TableAudit> byDue = new PriorityQueue<>(Comparator.comparingLong(TableAudit::due));
        for (TableAudit table : all) {
            fed.put(table.name(), table);
            byDue.add(table);
        }
        long waiting = 0;
        long unchecked = 0;
        try (LedgerCursor cursor = state.ledger().blocksFrom(Ledger.GENESIS)) {
            for (LedgerPoint point = cursor.point(); ; point = cursor.point()) {
                while (!byDue.isEmpty() && byDue.element().due() <= point.blocks()) {
                    TableAudit table = byDue.remove();
                    waiting -= table.waitingBytes();
                    if (table.compare(point)) {
                        byDue.add(table);
                    } else {
                        fed.remove(table.name());
                    }
                }
                if (point.blocks() == end.blocks() || (byDue.isEmpty() && !first)) {
                    return;
                }
                if (waiting >= WAITING_BYTES_MAX) {
                    for (TableAudit table : fed.values()) {
                        table.sortWaiting(point);
                    }
                    waiting = 0;
                }
                if (sortable != null) {
                    waiting -= sortable.waitingBytes();
                    sortable.sortWaiting(point);
                    sortable = null;
                }
                LedgerBlock block = Objects.requireNonNull(cursor.next());
                waiting += add(block, fed, first);
                unchecked += block.frameLength();
                if (unchecked >= SPACE_CHECK_BYTES) {
                    temporary.checkRoom();
                    unchecked = 0;
                }
            }
        }
    }

    /**
     * Passes each entry of a block to the audit of its table. Returns the heap bytes that the buffered records take.
     */
    private long add(LedgerBlock block, Map<TableName, TableAudit> fed, boolean checkRules) throws IOException {
        long bytes = 0;
        byte[] hashes = null;
        TableName name = TableName.DEFAULT;
        for (int i = 0; i < block.entryCount(); i++) {
            EntryLeaf leaf = block.leaf(i);
            name = leaf.isOf(name) ? name : leaf.table();
            TableAudit table = fed.get(name);
            if (table != null) {
                hashes = hashes != null ? hashes : block.checkedLeafHashes(tentative);
                bytes += table.add(block, i, leaf, Arrays.copyOfRange(hashes, i * Hash.LENGTH, (i + 1) * Hash.LENGTH));
                sortable = table.completesLargeRun() ? table : sortable;
            } else if (checkRules && name.equals(SystemTables.SHARDS)) {
                shardPosition = StateTable.Place.of(
                        block.value(i).value(), block.header().ledgerId());
            } else if (checkRules && name.equals(SystemTables.STATE)) {
                Objects.requireNonNull(tables.get(StateTable.table(leaf.key())), "the index lacks an entry of _state")
                        .checkRules(block, i, shardPosition);
            }
        }
        return bytes;
    }
}
