package io.blockdb.db.verify;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.LedgerPoint;
import io.blockdb.base.TableName;
import io.blockdb.db.VerifyReport.Failure;
import io.blockdb.db.format.SystemTables;
import io.blockdb.db.index.LastBlockCache;
import io.blockdb.db.rules.RetentionHistory;
import io.blockdb.ledger.Ledger;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.proof.EntryLeaf;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Compares each erasure with the entry whose value it erases: the value was erasable, the erasure names its table and
 * key, and no retention rule or hold protected it. It collects erasures up to a limit, and then reads their targets in
 * the order of the ledger. So a block is read once for all erasures that were collected together.
 *
 * <p>Threading: one thread at a time.
 */
final class ErasureTargetAudit {
    /** The collected erasures take about this many bytes, and those of one block more. */
    private static final long BYTES_MAX = 4 << 20;

    /** About the heap that an erasure takes besides its value. */
    private static final long OVERHEAD = 72;

    private final Ledger ledger;
    private final RetentionHistory retention;
    private final List<Erasure> collected = new ArrayList<>();
    private long bytes;

    /** Kept apart, because they follow the damage of blocks in the report. */
    private final CorruptionCollector found = new CorruptionCollector();

    /**
     * An entry of {@code _erasures}.
     *
     * @param target the sequence of the value that it erases
     * @param timestamp of its block
     * @param rulesKnown whether the retention rules and holds before it were read
     * @param survived whether the value still exists, although the erasure was recorded as carried out
     */
    record Erasure(long target, long sequence, long timestamp, byte[] value, boolean rulesKnown, boolean survived) {}

    ErasureTargetAudit(Ledger ledger, RetentionHistory retention) {
        this.ledger = ledger;
        this.retention = retention;
    }

    void add(Erasure erasure) {
        collected.add(erasure);
        bytes += OVERHEAD + erasure.value().length;
    }

    /** Checks the collected erasures if they have reached the limit. */
    void checkIfFull() throws IOException {
        if (bytes >= BYTES_MAX) {
            check();
        }
    }

    /** Checks the collected erasures, and returns all findings so far. */
    CorruptionCollector check() throws IOException {
        collected.sort(Comparator.comparingLong(Erasure::target));
        LedgerPoint head = ledger.head();
        LastBlockCache erasures = new LastBlockCache(ledger);
        LastBlockCache targets = new LastBlockCache(ledger);
        for (Erasure erasure : collected) {
            // The others come after damage that is reported.
            if (head != null && erasure.sequence() < head.entries()) {
                check(erasure, erasures, targets);
            }
        }
        collected.clear();
        bytes = 0;
        return found;
    }

    private void check(Erasure erasure, LastBlockCache erasures, LastBlockCache targets) throws IOException {
        try {
            LedgerBlock block = targets.of(erasure.target());
            EntryLeaf leaf = block.leaf((int) (erasure.target() - block.header().firstSequence()));
            String problem = problem(erasure, leaf, block.header().timestamp());
            if (problem != null) {
                LedgerBlock own = erasures.of(erasure.sequence());
                long number = erasure.sequence() - own.header().firstSequence();
                CorruptionException damage = own.corrupt("entry " + number + ": _erasures: " + problem);
                found.add(new Failure(damage, own.header().height(), erasure.sequence(), leaf.table(), leaf.key()));
            }
        } catch (CorruptionException e) {
            // The damage of these blocks is reported where they are read in order.
            found.note(
                    "The erasure of sequence " + erasure.target() + " could not be checked: " + e.getMessage() + ".");
        }
    }

    /** @param written the time of the target's block */
    private @Nullable String problem(Erasure erasure, EntryLeaf leaf, long written) throws IOException {
        long target = erasure.target();
        if (leaf.kind() != EntryLeaf.KIND_PUT || leaf.saltLength() == 0) {
            return "sequence " + target + " has no value that can be erased";
        }
        Map<String, String> fields = SystemTables.parse(erasure.value());
        TableName table = leaf.table();
        String key = Base64.getEncoder().encodeToString(leaf.key());
        if (!table.toString().equals(fields.get("table")) || !key.equals(fields.get("key"))) {
            return "the entry names another table or key than that of sequence " + target;
        }
        String obstacle = erasure.rulesKnown()
                ? retention.at(table, erasure.sequence()).blockingReason(leaf.key(), written, erasure.timestamp())
                : null;
        if (obstacle != null) {
            return "the value of sequence " + target + " was erased although " + obstacle;
        }
        return erasure.survived()
                ? "the value of sequence " + target + " still exists, although its erasure was recorded as carried out"
                : null;
    }
}
