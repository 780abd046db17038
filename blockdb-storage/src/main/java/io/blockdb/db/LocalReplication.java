package io.blockdb.db;

import io.blockdb.base.Hash;
import io.blockdb.base.Position;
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
final class LocalReplication implements Replication {
    private final Engine engine;
    private final Clock clock;
    private final boolean syncBeforeAnswer;

    /** @param options if {@link Options#walSyncIntervalMillis} is 0, each group is synced before it is answered */
    LocalReplication(Engine engine, Options options) {
        this.engine = engine;
        this.clock = options.environment().clock();
        this.syncBeforeAnswer = options.walSyncIntervalMillis() == 0;
    }

    @Override
    public CompletableFuture<List<Outcome>> replicate(List<Batch> batches) {
        try {
            Applied applied = engine.apply(new Proposal(Position.NONE, clock.micros(), null, batches));
            if (syncBeforeAnswer && applied.head() != null) {
                engine.sync();
            }
            engine.publishAll();
            return CompletableFuture.completedFuture(applied.outcomes());
        } catch (IOException | RuntimeException | Error e) {
            return CompletableFuture.failedFuture(answerTo(e, engine));
        }
    }

    /** Returns the exception for the writer. An unexpected failure also stops the engine. */
    static IOException answerTo(Throwable failure, Engine engine) {
        if (failure instanceof IOException e) {
            // The engine has not failed if only a read that the decision needs has.
            boolean unchanged = e instanceof ReadOnlyException || e instanceof DiskFullException || !engine.hasFailed();
            return unchanged ? e : new OutcomeUnknownException(e);
        }
        engine.fail(failure);
        return new OutcomeUnknownException(failure);
    }

    /** No other member has to agree. */
    @Override
    public void awaitAgreement(long blocks, Hash root) {}

    @Override
    public Set<String> otherNodes() {
        return Set.of();
    }
}
