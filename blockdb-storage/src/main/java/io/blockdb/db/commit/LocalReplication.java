package io.blockdb.db.commit;

import io.blockdb.base.Hash;
import io.blockdb.base.Position;
import io.blockdb.db.Applied;
import io.blockdb.db.Batch;
import io.blockdb.db.Options;
import io.blockdb.db.Outcome;
import io.blockdb.db.OutcomeUnknownException;
import io.blockdb.db.Proposal;
import io.blockdb.db.ReadOnlyException;
import io.blockdb.db.Replication;
import io.blockdb.db.state.LedgerState;
import io.blockdb.io.Environment.Clock;
import io.blockdb.ledger.DiskFullException;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * The replication of a database outside a cluster. Applies each group in the calling thread, syncs it if the options
 * require that, and publishes it.
 */
public final class LocalReplication implements Replication {
    private final BlockAppender appender;
    private final LedgerState state;
    private final Clock clock;
    private final boolean syncBeforeAnswer;

    /** @param options if {@link Options#walSyncIntervalMillis} is 0, each group is synced before it is answered */
    public LocalReplication(BlockAppender appender, Options options) {
        this.appender = appender;
        this.state = appender.state();
        this.clock = options.environment().clock();
        this.syncBeforeAnswer = options.walSyncIntervalMillis() == 0;
    }

    @Override
    public CompletableFuture<List<Outcome>> replicate(List<Batch> batches) {
        try {
            Applied applied = appender.apply(new Proposal(Position.NONE, clock.micros(), null, batches));
            if (syncBeforeAnswer && applied.head() != null) {
                state.sync();
            }
            state.publishAll();
            return CompletableFuture.completedFuture(applied.outcomes());
        } catch (IOException | RuntimeException | Error e) {
            return CompletableFuture.failedFuture(answerTo(e, state));
        }
    }

    /** Returns the exception for the writer. An unexpected failure also stops the engine. */
    static IOException answerTo(Throwable failure, LedgerState state) {
        if (failure instanceof IOException e) {
            // The engine has not failed if only a read that the decision needs has.
            boolean unchanged = e instanceof ReadOnlyException || e instanceof DiskFullException || !state.hasFailed();
            return unchanged ? e : outcomeUnknown(e);
        }
        state.fail(failure);
        return outcomeUnknown(failure);
    }

    static OutcomeUnknownException outcomeUnknown(Throwable cause) {
        return new OutcomeUnknownException(
                "outcome unknown: the write failed on its way to the disk, and the database accepts no more writes until it"
                        + " is opened again: " + cause.getMessage(),
                cause);
    }

    /** No other member has to agree. */
    @Override
    public void awaitAgreement(long blocks, Hash root) {}

    @Override
    public Set<String> otherNodes() {
        return Set.of();
    }
}
