package io.blockdb.server.transactions;

import io.blockdb.db.Commit;
import io.blockdb.db.TransactionOutcome;
import io.blockdb.service.HostedStore;
import io.blockdb.service.Place;
import io.blockdb.service.Written;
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
public record End(
        boolean committed, String reason, @Nullable Place place, long sequence, String ledger) {
    /** @param reason why it was aborted, or an empty text if it was committed without a write */
    static End without(String reason) {
        return new End(reason.isEmpty(), reason, null, -1, "");
    }

    static End of(HostedStore.Ended ended) {
        TransactionOutcome outcome = ended.outcome();
        return new End(outcome.committed(), outcome.reason(), ended.place(), outcome.sequence(), ended.ledger());
    }

    static End of(Written written) {
        Commit commit = written.commit();
        return new End(true, "", Place.of(commit), commit.sequence() + commit.entries() - 1, written.ledger());
    }

    /** The refusal of a request that needs the transaction open. */
    public NotOpenException refusal() {
        return committed
                ? new NotOpenException("committed", "the transaction was already committed")
                : new NotOpenException("aborted", "the transaction was aborted: " + reason + "; begin a new one");
    }
}
