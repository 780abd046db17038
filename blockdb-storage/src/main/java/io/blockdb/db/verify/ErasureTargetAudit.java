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
 * Checks each erasure against the entry whose value it erases (its target): the value was erasable, the erasure names
 * its table and key, and no retention rule or legal hold protected it. Erasures are buffered up to a limit, and their
 * targets are then read in ledger order, so that each block is read once per batch.
 *
 * <p>Threading: not thread-safe.
 */
final class ErasureTargetAudit {
    /** The approximate heap limit for the buffered erasures, in bytes. The erasures of one block may exceed it. */
    private static final long BYTES_MAX = 4 << 20;

    /** The approximate heap usage of a buffered erasure without its value, in bytes. */
    private static final long OVERHEAD = 72;

    private final Ledger ledger;
    private final RetentionHistory retention;
    private final List<Erasure> collected = new ArrayList<>();
    private long bytes;

    /**
     * This class's findings. They are collected separately, because the report lists them after the corruption of
     * blocks.
     */
    private final CorruptionCollector found = new CorruptionCollector();

    /**
     * An entry of {@code _erasures}.
     *
     * @param target the sequence of the value that it erases
     * @param timestamp the timestamp of its block, in microseconds since the epoch
     * @param rulesKnown whether the retention rules and legal holds before it have been read
     * @param survived whether the value still exists, although the erasure is recorded as complete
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

    /** Checks the buffered erasures if they have reached the heap limit. */
    void checkIfFull() throws IOException {
        if (bytes >= BYTES_MAX) {
            check();
        }
    }

    /** Checks the buffered erasures, and returns all findings so far. */
    CorruptionCollector check() throws IOException {
        collected.sort(Comparator.comparingLong(Erasure::target));
        LedgerPoint head = ledger.head();
        LastBlockCache erasures = new LastBlockCache(ledger);
        LastBlockCache targets = new LastBlockCache(ledger);
        for (Erasure erasure : collected) {
            // Skip erasures beyond the readable end of the ledger. The corruption before them is reported elsewhere.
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
                CorruptionException corruption = own.corrupt("entry " + number + ": _erasures: " + problem);
                found.add(new Failure(corruption, own.header().height(), erasure.sequence(), leaf.table(), leaf.key()));
            }
        } catch (CorruptionException e) {
            // The sequential scan reports the corruption of these blocks.
            found.note(
                    "The erasure of sequence " + erasure.target() + " could not be checked: " + e.getMessage() + ".");
        }
    }

    /**
     * Returns why an erasure of the entry {@code leaf} is invalid, or null.
     *
     * @param written the timestamp of the erased entry's block, in microseconds since the epoch
     */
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
        String blockingReason = erasure.rulesKnown()
                ? retention.at(table, erasure.sequence()).blockingReason(leaf.key(), written, erasure.timestamp())
                : null;
        if (blockingReason != null) {
            return "the value of sequence " + target + " was erased although " + blockingReason;
        }
        return erasure.survived()
                ? "the value of sequence " + target + " still exists, although its erasure was recorded as carried out"
                : null;
    }
}
