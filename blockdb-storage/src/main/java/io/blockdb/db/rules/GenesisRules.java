package io.blockdb.db.rules;

import io.blockdb.db.Batch;
import io.blockdb.db.Operation;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The rules for the genesis block (block 0), which creates, or "founds", a ledger. It must begin with the feature
 * version and the first signing key, and may write only system tables.
 */
public final class GenesisRules {
    private GenesisRules() {}

    /**
     * Returns why a batch must be rejected, or null if the genesis rules allow it. They reject a batch that precedes
     * the genesis block, creates the ledger a second time, or is not valid in a genesis block.
     *
     * @param hasGenesis whether the ledger already has a block
     * @param founds whether the proposal creates the ledger
     * @param first whether the batch would be the first in its block
     */
    public static @Nullable String problem(Batch batch, boolean hasGenesis, boolean founds, boolean first) {
        if (hasGenesis) {
            return founds ? "the ledger was already founded" : null;
        }
        return founds ? problem(batch, first) : "the ledger was not founded yet; it has no block 0";
    }

    private static @Nullable String problem(Batch batch, boolean first) {
        List<Operation> operations = batch.operations();
        for (Operation operation : operations) {
            if (operation instanceof Operation.Put || operation instanceof Operation.Delete) {
                return "block 0 may contain only entries of system tables";
            }
        }
        boolean founds = operations.size() >= 2
                && operations.get(0) instanceof Operation.RaiseLevel
                && operations.get(1) instanceof Operation.AddKey;
        return !first || founds ? null : "block 0 must begin with the level of the rules and the ledger's first key";
    }
}
