package io.blockdb.db.rules;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.TableName;
import io.blockdb.db.format.SystemTables;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.proof.DoneRecord;
import io.blockdb.proof.EntryLeaf;
import java.nio.charset.StandardCharsets;
import java.util.Set;

/**
 * Counts the writes that clients have made in a block, ignoring the entries that servers write on their own, such as
 * signing keys and table roots.
 */
public final class ClientWrites {
    /**
     * The suffix of the id of an internal transaction that copies a definition, such as a table or an index, between
     * shards.
     */
    public static final String DEFINITION_COPY_SUFFIX = "/definition";

    private static final Set<TableName> INTERNAL_TABLES = Set.of(
            SystemTables.KEYS,
            SystemTables.FORMAT,
            SystemTables.STATE,
            SystemTables.TOTALS,
            SystemTables.PARTS,
            SystemTables.BREAKS);

    private ClientWrites() {}

    /**
     * Returns the number of client writes in a block. Each put and delete counts as one. So does each client batch
     * without any, such as the creation of a table or an erasure.
     */
    public static int countIn(LedgerBlock block) throws CorruptionException {
        int writes = 0;
        int records = 0;
        boolean fromClient = false;
        for (int i = 0; i < block.entryCount(); i++) {
            EntryLeaf leaf = block.leaf(i);
            // Some internal batches are recognised by their last entry. A batch of age-based erasures ends with an
            // entry in _sweeps.
            boolean endsInternalBatch = leaf.isOf(SystemTables.SWEEPS)
                    || (leaf.isOf(SystemTables.TRANSACTIONS)
                            && (!isCommit(block.value(i).value()) || copiesDefinition(leaf)));
            fromClient = !endsInternalBatch && (fromClient || !INTERNAL_TABLES.contains(leaf.table()));
            records += leaf.table().isSystem() ? 0 : 1;
            if (!leaf.joined()) {
                writes += fromClient ? Math.max(1, records) : 0;
                records = 0;
                fromClient = false;
            }
        }
        return writes;
    }

    /**
     * Returns whether a value of {@code _tx} records a commit decision. Aborts and the resolution of prepared parts do
     * not count, because the members write those without a client.
     */
    private static boolean isCommit(byte[] outcome) throws CorruptionException {
        return TransactionsTable.parse(outcome).committed() && DoneRecord.parse(outcome) == null;
    }

    private static boolean copiesDefinition(EntryLeaf outcome) {
        return new String(outcome.key(), StandardCharsets.UTF_8).endsWith(DEFINITION_COPY_SUFFIX);
    }
}
