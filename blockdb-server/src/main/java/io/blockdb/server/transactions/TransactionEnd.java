package io.blockdb.server.transactions;

import io.blockdb.db.Commit;
import io.blockdb.db.TransactionOutcome;
import io.blockdb.service.BlockRef;
import io.blockdb.service.HostedStore;
import io.blockdb.service.WriteResult;
import org.jspecify.annotations.Nullable;

/**
 * The outcome of a transaction, with the ledger entry that records it, if there is one.
 *
 * @param committed whether the transaction committed
 * @param reason why the transaction was aborted; empty if it committed
 * @param place the block of the outcome entry; null if there is no such entry
 * @param sequence the sequence of the outcome entry; -1 if there is none
 * @param ledger the id of that entry's ledger, in hex; empty if there is none
 */
public record TransactionEnd(
        boolean committed, String reason, @Nullable BlockRef place, long sequence, String ledger) {
    /**
     * Returns an outcome that has no ledger entry.
     *
     * @param reason why the transaction was aborted; empty if it committed without writing
     */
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

    /** Returns the exception for a request that needs this transaction to be still open. */
    public NotOpenException refusal() {
        return committed
                ? new NotOpenException("committed", "the transaction was already committed")
                : new NotOpenException("aborted", "the transaction was aborted: " + reason + "; begin a new one");
    }
}
