package io.blockdb.postgres.ledger;

import io.blockdb.client.wire.Write;
import io.blockdb.db.RefusedException;
import io.blockdb.postgres.records.RowKey;
import io.blockdb.postgres.records.StoredRow;
import io.blockdb.postgres.rows.RowFormat;
import io.blockdb.postgres.source.FollowException;
import java.util.List;

/** Classifies and explains the errors with which BlockDB rejects a connector's batch. */
final class Refusals {

    private Refusals() {}

    /**
     * Returns the exception if it reports a write conflict, after which a retry may succeed, and otherwise throws it.
     */
    static RefusedException requireConflict(RefusedException refusal) {
        if (refusal.reason() != RefusedException.Reason.CONDITION_FAILED
                && refusal.reason() != RefusedException.Reason.TABLE_CHANGED) {
            throw refusal;
        }
        return refusal;
    }

    /**
     * Converts the violation of a constraint or unique index into an error that tells the operator to remove that
     * constraint or index. Correcting the row in PostgreSQL would not help, because the rejected version stays in the
     * WAL. Other exceptions are returned unchanged.
     */
    static RuntimeException explained(RefusedException refusal, List<Write> writes) {
        boolean rule = refusal.reason() == RefusedException.Reason.RULE_VIOLATED;
        if (!rule && refusal.reason() != RefusedException.Reason.DUPLICATE_VALUE) {
            return refusal;
        }
        String row = refusal.operations().stream()
                .findFirst()
                .map(writes::get)
                .map(Refusals::describe)
                .orElse("a row");
        return FollowException.refusal(
                "BlockDB refuses " + row + ": " + refusal.getMessage(),
                "The history needs each committed row, so "
                        + (rule ? "remove the rule with table alter --require ''" : "delete the unique index")
                        + ", and start the connector again");
    }

    /**
     * Names a rejected write's record for an error message. It points out a placeholder value, which can violate a
     * constraint that the real row satisfies.
     */
    private static String describe(Write write) {
        byte[] value = write.value();
        boolean placeholder = value != null && (StoredRow.of(0, value).erased() || RowFormat.isIncomplete(value));
        return new RowKey(write.table(), write.key())
                + (placeholder ? ", which has a placeholder for an erased or unknown value" : "");
    }
}
