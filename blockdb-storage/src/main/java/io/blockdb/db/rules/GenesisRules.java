package io.blockdb.db.rules;

import io.blockdb.db.Batch;
import io.blockdb.db.Operation;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The rules for block 0. */
public final class GenesisRules {
    private GenesisRules() {}

    /**
     * Why a batch comes before the ledger is founded, or founds it a second time; null if neither.
     *
     * @param born whether the ledger has a block
     * @param founds whether the proposal founds the ledger
     * @param first whether the batch is the first in the block
     */
    public static @Nullable String problem(Batch batch, boolean born, boolean founds, boolean first) {
        if (born) {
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
