package io.blockdb.db.rules;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.TableName;
import io.blockdb.db.format.SystemTables;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.proof.DoneRecord;
import io.blockdb.proof.EntryLeaf;
import java.nio.charset.StandardCharsets;
import java.util.Set;

/** Tells the writes of clients from the entries that servers write by themselves. */
public final class ClientWrites {
    /** Ends the id of a transaction with which the members copy a definition by themselves. */
    public static final String DEFINITION_COPY_SUFFIX = "/definition";

    private static final Set<TableName> UPKEEP = Set.of(
            SystemTables.KEYS,
            SystemTables.FORMAT,
            SystemTables.STATE,
            SystemTables.TOTALS,
            SystemTables.PARTS,
            SystemTables.BREAKS);

    private ClientWrites() {}

    /**
     * Counts each put and delete of a block, and one for each other batch of a client, such as a new table or an
     * erasure.
     */
    public static int countIn(LedgerBlock block) throws CorruptionException {
        int writes = 0;
        int records = 0;
        boolean ofClient = false;
        for (int i = 0; i < block.entryCount(); i++) {
            EntryLeaf leaf = block.leaf(i);
            // A batch of erasures by age ends with its progress.
            boolean endsUpkeep = leaf.isOf(SystemTables.SWEEPS)
                    || (leaf.isOf(SystemTables.TRANSACTIONS)
                            && (!isCommit(block.value(i).value()) || copiesDefinition(leaf)));
            ofClient = !endsUpkeep && (ofClient || !UPKEEP.contains(leaf.table()));
            records += leaf.table().isSystem() ? 0 : 1;
            if (!leaf.joined()) {
                writes += ofClient ? Math.max(1, records) : 0;
                records = 0;
                ofClient = false;
            }
        }
        return writes;
    }

    /** Only the commit of a transaction counts. The members finish or abort an open one without any client. */
    private static boolean isCommit(byte[] outcome) throws CorruptionException {
        return TransactionsTable.parse(outcome).committed() && DoneRecord.parse(outcome) == null;
    }

    private static boolean copiesDefinition(EntryLeaf outcome) {
        return new String(outcome.key(), StandardCharsets.UTF_8).endsWith(DEFINITION_COPY_SUFFIX);
    }
}
