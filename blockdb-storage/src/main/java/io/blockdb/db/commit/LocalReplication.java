package io.blockdb.db.commit;

import io.blockdb.base.Hash;
import io.blockdb.base.LedgerPoint;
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
 * The {@link Replication} of a standalone database, which has nothing to replicate. It applies each group of batches in
 * the calling thread, fsyncs the ledger unless that is left to the background, and publishes the block to readers.
 */
public final class LocalReplication implements Replication {
    private final BlockAppender appender;
    private final LedgerState state;
    private final Clock clock;
    private final boolean syncBeforeAck;

    /**
     * Creates the replication of a standalone database.
     *
     * @param options if {@link Options#walSyncIntervalMillis} is 0, each group is synced before it is acknowledged
     */
    public LocalReplication(BlockAppender appender, Options options) {
        this.appender = appender;
        this.state = appender.state();
        this.clock = options.environment().clock();
        this.syncBeforeAck = options.walSyncIntervalMillis() == 0;
    }

    @Override
    public CompletableFuture<List<Outcome>> replicate(List<Batch> batches) {
        try {
            Applied applied = appender.apply(new Proposal(Position.NONE, clock.micros(), null, batches));
            LedgerPoint head = applied.head();
            if (syncBeforeAck && head != null) {
                state.sync();
                assert state.ledger().syncedBlocks() >= head.blocks() : "an unsynced block would be acknowledged";
            }
            state.publishAll();
            return CompletableFuture.completedFuture(applied.outcomes());
        } catch (IOException | RuntimeException | Error e) {
            return CompletableFuture.failedFuture(answerTo(e, state));
        }
    }

    /**
     * Converts a failure of the write path into the exception that the writer receives: the failure itself if nothing
     * was written, and otherwise an {@link OutcomeUnknownException}. An unchecked failure also makes the database
     * read-only.
     */
    static IOException answerTo(Throwable failure, LedgerState state) {
        if (failure instanceof IOException e) {
            // If the engine has not failed, only a read for the decision went wrong, and nothing was written.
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

    /** Returns at once, because a standalone database needs no other member's agreement to sign. */
    @Override
    public void awaitAgreement(long blocks, Hash root) {}

    @Override
    public Set<String> otherNodes() {
        return Set.of();
    }
}
