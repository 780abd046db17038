package io.blockdb.server.transactions;

import io.blockdb.db.Commit;
import io.blockdb.db.TransactionOutcome;
import io.blockdb.service.BlockRef;
import io.blockdb.service.HostedStore;
import io.blockdb.service.WriteResult;
import org.jspecify.annotations.Nullable;

/**
 * How a transaction has ended.
 *
 * @param committed whether it was committed
 * @param reason why it was aborted
 * @param place the block of the entry that says so; null if there is none
 * @param sequence the sequence of that entry
 * @param ledger the id of its ledger
 */
public record TransactionEnd(
        boolean committed, String reason, @Nullable BlockRef place, long sequence, String ledger) {
    /** @param reason why it was aborted, or an empty text if it was committed without a write */
    static TransactionEnd without(String reason) {
        return new TransactionEnd(reason.isEmpty(), reason, null, -1, "");
    }

    static TransactionEnd of(HostedStore.EndedTransaction ended) {
        TransactionOutcome outcome = ended.outcome();
        return new TransactionEnd(
                outcome.committed(), outcome.reason(), ended.place(), outcome.sequence(), ended.ledger());
    }

    static TransactionEnd of(WriteResult written) {
        Commit commit = written.commit();
        return new TransactionEnd(
                true, "", BlockRef.of(commit), commit.sequence() + commit.entries() - 1, written.ledger());
    }

    /** The refusal of a request that needs the transaction open. */
    public NotOpenException refusal() {
        return committed
                ? new NotOpenException("committed", "the transaction was already committed")
                : new NotOpenException("aborted", "the transaction was aborted: " + reason + "; begin a new one");
    }
}
