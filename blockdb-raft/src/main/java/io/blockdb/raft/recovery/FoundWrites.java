package io.blockdb.raft.recovery;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.TableName;
import io.blockdb.db.format.SystemTables;
import io.blockdb.db.rules.TransactionsTable;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.proof.DoneRecord;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.service.Definition;
import java.nio.charset.StandardCharsets;
import java.util.Set;

/** Whether a part of a ledger has a write of a client. What the members write by themselves does not count. */
public enum FoundWrites {
    NONE,
    /** None was found, but a shard has no majority that could tell. */
    UNKNOWN,
    SOME;

    private static final Set<TableName> UPKEEP = Set.of(
            SystemTables.KEYS,
            SystemTables.FORMAT,
            SystemTables.STATE,
            SystemTables.TOTALS,
            SystemTables.PARTS,
            SystemTables.BREAKS);

    /** Whether a block has such a write. */
    public static boolean areIn(LedgerBlock block) throws CorruptionException {
        boolean ofClient = false;
        for (int i = 0; i < block.entryCount(); i++) {
            EntryLeaf leaf = block.leaf(i);
            // A batch of erasures by age ends with its progress.
            boolean endsUpkeep = leaf.isOf(SystemTables.SWEEPS)
                    || (leaf.isOf(SystemTables.TRANSACTIONS)
                            && (!isCommit(block.value(i).value()) || copiesDefinition(leaf)));
            ofClient = !endsUpkeep && (ofClient || !UPKEEP.contains(leaf.table()));
            if (ofClient && !leaf.joined()) {
                return true;
            }
        }
        return false;
    }

    /** Only the commit of a transaction counts. The members finish or abort an open one without any client. */
    private static boolean isCommit(byte[] outcome) throws CorruptionException {
        return TransactionsTable.parse(outcome).committed() && DoneRecord.parse(outcome) == null;
    }

    private static boolean copiesDefinition(EntryLeaf outcome) {
        return new String(outcome.key(), StandardCharsets.UTF_8).endsWith(Definition.COPY_SUFFIX);
    }

    /** What two parts have together. */
    public FoundWrites and(FoundWrites other) {
        return compareTo(other) >= 0 ? this : other;
    }
}
