package io.blockdb.shards;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.TableName;
import io.blockdb.db.Commit;
import io.blockdb.db.LockedException;
import io.blockdb.db.Operation;
import io.blockdb.db.OutcomeUnknownException;
import io.blockdb.db.ReadOnlyException;
import io.blockdb.db.RefusedException;
import io.blockdb.db.RefusedException.Reason;
import io.blockdb.db.TableInfo;
import io.blockdb.db.TablePolicy;
import io.blockdb.ledger.DiskFullException;
import io.blockdb.proof.CommitRecord;
import io.blockdb.proof.ShardLayout;
import io.blockdb.raft.calls.BlockingCalls;
import io.blockdb.service.NotServedException;
import io.blockdb.service.Task;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Commits transactions over several shards in two phases. Any member coordinates the transactions of its own clients.
 * It stores nothing: if it stops, {@link InDoubtResolver} ends what it has left open.
 *
 * <p>Transactions share their calls and rounds through {@link StepBatcher}s. Only a deferred step and a failure need a
 * thread.
 *
 * <p>A transaction waits for the throttles of its shards before it locks anything. A step that waited for one would
 * keep the other parts open, and {@link InDoubtResolver} would abort them.
 *
 * <p>Threading: any thread. Methods without a future block. What follows a step runs in the committing thread of a
 * shard, and must not block.
 */
final class TwoPhaseCoordinator {
    private static final Logger LOG = LoggerFactory.getLogger(TwoPhaseCoordinator.class);

    /** How long a batch is tried again after it has given way. */
    private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(10);

    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(2);
    private static final int DOUBLINGS_MAX = 6;
    private static final int ID_BYTES = 16;

    private final ShardRouter router;
    private final String nodeId;
    private final LongSupplier micros;
    private final SecureRandom random = new SecureRandom();

    /** By shard. The throttle of release 0.4.0 delays these steps, so they have their own queue. */
    private final Map<Integer, StepBatcher> prepares = new ConcurrentHashMap<>();

    /** By shard: decisions, and the ends of parts. */
    private final Map<Integer, StepBatcher> decisions = new ConcurrentHashMap<>();

    /** By shard: the greatest height at which this coordinator has committed a batch there. */
    private final Map<Integer, Long> committedHeights = new ConcurrentHashMap<>();

    /** @param micros the time, which only decides who gives way */
    TwoPhaseCoordinator(ShardRouter router, String nodeId, LongSupplier micros) {
        this.router = router;
        this.nodeId = nodeId;
        this.micros = micros;
    }

    long now() {
        return micros.getAsLong();
    }

    String newId() {
        byte[] bytes = new byte[ID_BYTES];
        random.nextBytes(bytes);
        return nodeId + "~" + HexFormat.of().formatHex(bytes);
    }

    /** Writes a batch. Each attempt is a transaction of its own, and keeps the age of the first. */
    ShardCommit write(PartitionedBatch batch) throws IOException {
        if (batch.parts().isEmpty()) {
            Commit commit = router.write(batch.home(), batch.readWriteSet(batch.home()));
            return new ShardCommit(batch.home(), recordCommit(batch.home(), commit), null);
        }
        return Task.await(writeAsync(batch, Runnable::run));
    }

    private Commit recordCommit(int home, Commit commit) {
        committedHeights.merge(home, commit.height(), Math::max);
        return commit;
    }

    /** The greatest height at which this coordinator has committed a batch in a shard; -1 if it has not. */
    long committedHeight(int shard) {
        return committedHeights.getOrDefault(shard, -1L);
    }

    /** As {@link #write}, for a batch over several shards. The future completes in an executor. */
    CompletableFuture<ShardCommit> writeAsync(PartitionedBatch batch, Executor answers) {
        long age = now();
        CompletableFuture<ShardCommit> written =
                Task.start(() -> admit(batch)).thenCompose(admitted -> attempts(batch, age));
        // The caller also gets the true answer if it has shut down its executor.
        return written.whenCompleteAsync((commit, failure) -> {}, answers).exceptionallyCompose(failure -> written);
    }

    /**
     * Checks the limits of a batch, and completes when the throttle of each shard that it writes to has let it pass.
     */
    private CompletableFuture<Void> admit(PartitionedBatch partitioned) {
        partitioned.checkLimits();
        List<CompletableFuture<Void>> turns = new ArrayList<>();
        for (int shard : partitioned.shards()) {
            ShardReadWriteSet readWriteSet = partitioned.readWriteSet(shard);
            if (readWriteSet.hasClientData()) {
                turns.add(Task.start(() -> router.admit(shard, readWriteSet.estimatedBytes())));
            }
        }
        // Members of release 0.4.0 and older refuse this call. If a shard has failed, its step will say so.
        return CompletableFuture.allOf(turns.toArray(CompletableFuture<?>[]::new))
                .exceptionally(failure -> null);
    }

    private CompletableFuture<ShardCommit> attempts(PartitionedBatch batch, long age) {
        long begin = System.nanoTime();
        return Task.start(() -> attempt(newId(), age, batch, true))
                .exceptionallyCompose(failure -> Task.cause(failure) instanceof RefusedException refusal
                        ? inWorker(() -> retry(batch, age, begin, refusal))
                        : CompletableFuture.failedFuture(failure));
    }

    /**
     * Goes on after a refused attempt. The next ones share no calls, because they will probably have to wait for locks.
     */
    private ShardCommit retry(PartitionedBatch batch, long age, long begin, RefusedException first) throws IOException {
        RefusedException refusal = first;
        for (int attempt = 0;
                refusal.reason() == Reason.LOCKED || refusal.reason() == Reason.TRANSACTION_ENDED;
                attempt++) {
            if (System.nanoTime() - begin > RETRY_NANOS) {
                throw new LockedException(
                        null, "the batch was tried " + (attempt + 1) + " times: " + refusal.getMessage());
            }
            LockSupport.parkNanos(
                    ThreadLocalRandom.current().nextLong(PAUSE_NANOS << Math.min(attempt, DOUBLINGS_MAX)));
            try {
                return Task.await(attempt(newId(), age, batch, false));
            } catch (RefusedException e) {
                refusal = e;
            }
        }
        return repeated(batch, refusal);
    }

    /**
     * Makes one attempt, and returns as soon as the home has decided.
     *
     * @throws OutcomeUnknownException if the home does not say what it has decided. After any other failure the
     *     transaction will never be committed
     */
    ShardCommit commit(String id, long age, PartitionedBatch partitioned) throws IOException {
        Task.await(admit(partitioned));
        return Task.await(attempt(id, age, partitioned, true));
    }

    /**
     * Makes one attempt, which commits only if a condition holds while all parts are locked. Other transactions give
     * way to it.
     *
     * @return whether it has committed. The parts have then ended, as far as their shards answer
     */
    boolean commitIf(String id, PartitionedBatch partitioned, Task<Boolean> condition) throws IOException {
        Operation.Prepare step = new Operation.Prepare(id, router.layout().ledger(partitioned.home()), 0);
        List<CommitRecord.Part> parts = Task.await(prepare(partitioned, step, false));
        boolean holds = false;
        try {
            holds = condition.run();
        } finally {
            if (!holds) {
                release(id, partitioned.parts());
            }
        }
        if (holds) {
            Commit commit = Task.await(decide(partitioned, new Operation.Decide(id, parts), step.age(), false));
            resolveNow(new Operation.EndPart(id, commit.sequence() + commit.entries() - 1), partitioned.parts());
        }
        return holds;
    }

    private CompletableFuture<ShardCommit> attempt(String id, long age, PartitionedBatch partitioned, boolean shared)
            throws IOException {
        int home = partitioned.home();
        return prepare(partitioned, new Operation.Prepare(id, router.layout().ledger(home), age), shared)
                .thenCompose(parts -> decide(partitioned, new Operation.Decide(id, parts), age, shared))
                .thenApply(commit -> {
                    resolveAsync(
                            new Operation.EndPart(id, commit.sequence() + commit.entries() - 1), partitioned.parts());
                    return new ShardCommit(home, commit, id);
                });
    }

    private CompletableFuture<StepReply> submit(int shard, ShardReadWriteSet step, boolean shared) {
        if (!shared) {
            return CompletableFuture.completedFuture(new StepReply.Deferred());
        }
        return (step.step() instanceof Operation.Prepare ? prepares : decisions)
                .computeIfAbsent(shard, unused -> new StepBatcher(router, shard))
                .submit(step);
    }

    private <R> CompletableFuture<R> inWorker(Callable<R> task) {
        return BlockingCalls.start(router.workers(), task);
    }

    private CompletableFuture<Commit> decide(
            PartitionedBatch partitioned, Operation.Decide step, long age, boolean shared) {
        int home = partitioned.home();
        ShardReadWriteSet readWriteSet = partitioned.readWriteSet(home);
        CompletableFuture<Commit> answer = submit(home, readWriteSet.endingWith(step), shared)
                .thenCompose(reply -> reply instanceof StepReply.Decided decided
                        ? CompletableFuture.completedFuture(decided.commit())
                        : inWorker(() -> router.step(home, shard -> shard.decide(readWriteSet, step, age))));
        return answer.exceptionallyCompose(failure -> inWorker(
                                () -> commitOrAbort(partitioned, step.transaction(), answer))
                        // A server that is stopping has no worker to ask the home.
                        .exceptionallyCompose(e -> CompletableFuture.failedFuture(
                                e instanceof NotServedException ? unknown(home, step.transaction(), e) : e)))
                .thenApply(commit -> recordCommit(home, commit));
    }

    private Commit commitOrAbort(PartitionedBatch partitioned, String id, CompletableFuture<Commit> answer)
            throws IOException {
        try {
            return Task.await(answer);
        } catch (IOException | RuntimeException e) {
            // Even after a refusal, an earlier copy of the call may be on its way. Only an entry in the home ends that.
            OutcomeEntry outcomeEntry = abort(partitioned.home(), id);
            if (!outcomeEntry.outcome().committed()) {
                release(id, partitioned.parts());
                throw failure(partitioned, Map.of(partitioned.home(), e));
            }
            return outcomeEntry.batch(false);
        }
    }

    /** Opens all parts, or none. Nothing was sent to the home yet, so a failure needs no entry there. */
    private CompletableFuture<List<CommitRecord.Part>> prepare(
            PartitionedBatch partitioned, Operation.Prepare step, boolean shared) {
        List<CompletableFuture<CommitRecord.Part>> answers = new ArrayList<>();
        for (int shard : partitioned.parts()) {
            ShardReadWriteSet readWriteSet = partitioned.readWriteSet(shard);
            answers.add(submit(shard, readWriteSet.endingWith(step), shared)
                    .thenCompose(reply -> reply instanceof StepReply.Prepared prepared
                            ? CompletableFuture.completedFuture(prepared.part())
                            : inWorker(() -> router.step(shard, each -> each.prepare(readWriteSet, step)))));
        }
        return CompletableFuture.allOf(answers.toArray(CompletableFuture<?>[]::new))
                .thenApply(all -> answers.stream().map(CompletableFuture::join).toList())
                .exceptionallyCompose(failure -> inWorker(() -> {
                    throw releaseAfterFailure(partitioned, step.transaction(), answers);
                }));
    }

    /** Ends the parts that were opened, and reports the others as {@link #failure} does. */
    private IOException releaseAfterFailure(
            PartitionedBatch partitioned, String id, List<CompletableFuture<CommitRecord.Part>> answers)
            throws IOException {
        List<Integer> shards = partitioned.parts();
        Map<Integer, CommitRecord.Part> parts = new LinkedHashMap<>();
        Map<Integer, Exception> failures = new LinkedHashMap<>();
        for (int i = 0; i < shards.size(); i++) {
            try {
                parts.put(shards.get(i), Task.await(answers.get(i)));
            } catch (IOException | RuntimeException e) {
                failures.put(shards.get(i), e);
            }
        }
        release(id, List.copyOf(parts.keySet()));
        return failure(partitioned, failures);
    }

    /** Throws the refusal of an attempt that will never be committed, or returns its other failure. */
    private static IOException failure(PartitionedBatch partitioned, Map<Integer, Exception> failures) {
        Map<Integer, RefusedException> refusals = new LinkedHashMap<>();
        failures.forEach((shard, failure) -> {
            if (failure instanceof RefusedException refused) {
                refusals.put(shard, refused);
            } else if (failure instanceof RuntimeException unexpected) {
                throw unexpected;
            }
        });
        if (!refusals.isEmpty()) {
            throw partitioned.refusal(refusals);
        }
        Map.Entry<Integer, Exception> first = failures.entrySet().iterator().next();
        if (first.getValue() instanceof DiskFullException || first.getValue() instanceof CorruptionException) {
            return (IOException) first.getValue();
        }
        return new ReadOnlyException(
                "nothing was written, because shard " + first.getKey() + " has failed: "
                        + first.getValue().getMessage(),
                first.getValue());
    }

    private OutcomeEntry abort(int home, String id) throws OutcomeUnknownException {
        try {
            return router.step(home, shard -> shard.abort(id, "its commit failed"))
                    .orElseThrow();
        } catch (IOException | RuntimeException e) {
            throw unknown(home, id, e);
        }
    }

    private static OutcomeUnknownException unknown(int home, String id, Throwable cause) {
        return new OutcomeUnknownException(
                "shard " + home + " does not say whether it has committed transaction " + id + ": "
                        + cause.getMessage(),
                cause);
    }

    /**
     * Ends the parts of a transaction that will never be committed. Waits, so that the next attempt does not meet them.
     */
    private void release(String id, List<Integer> shards) throws IOException {
        resolveNow(new Operation.EndPart(id, Operation.EndPart.ABORTED), shards);
    }

    /** Ends parts as far as their shards answer. */
    void resolveNow(Operation.EndPart step, List<Integer> shards) throws IOException {
        router.each(shards, shard -> tryToResolve(shard, step, true));
    }

    /** As {@link #resolveNow}, but returns at once. */
    void resolveAsync(Operation.EndPart step, List<Integer> shards) {
        boolean commits = step.decision() != Operation.EndPart.ABORTED;
        for (int shard : shards) {
            CompletableFuture<?> unused = submit(shard, ShardReadWriteSet.of(step), commits)
                    .thenCompose(reply -> reply instanceof StepReply.Queued
                            ? CompletableFuture.completedFuture(true)
                            : inWorker(() -> tryToResolve(shard, step, !commits)));
        }
    }

    private boolean tryToResolve(int shard, Operation.EndPart step, boolean urgent) {
        try {
            return resolve(shard, step, urgent);
        } catch (IOException | RuntimeException e) {
            LOG.debug("shard {} will end its part of {} by itself", shard, step.transaction(), e);
            return false;
        }
    }

    private boolean resolve(int shard, Operation.EndPart step, boolean urgent) throws IOException {
        return router.step(shard, participant -> {
            participant.resolve(step, urgent);
            return true;
        });
    }

    /** Returns once all parts of a committed transaction have written their entries. */
    void complete(String id, OutcomeEntry decided) throws IOException {
        ShardLayout layout = router.layout();
        List<Integer> shards = Objects.requireNonNull(decided.decision()).parts().stream()
                .map(part -> layout.shardOf(part.ledger()))
                .toList();
        router.each(shards, shard -> resolve(shard, new Operation.EndPart(id, decided.forParts()), true));
    }

    /**
     * The answer to a refused batch: that of an earlier transaction if the batch repeats it, and otherwise the refusal.
     */
    private ShardCommit repeated(PartitionedBatch batch, RefusedException refusal) throws IOException {
        int home = batch.home();
        ShardReadWriteSet readWriteSet = batch.readWriteSet(home);
        byte[] requestId = readWriteSet.requestId();
        boolean used =
                requestId != null && router.step(home, shard -> shard.knowsRequest(readWriteSet.author(), requestId));
        String id = used || refusal.reason() == Reason.PARTLY_STORED
                ? router.step(home, shard -> shard.findRetried(readWriteSet)).orElse(null)
                : null;
        OutcomeEntry outcomeEntry = id == null
                ? null
                : router.step(home, shard -> shard.outcome(id)).orElse(null);
        if (id != null
                && outcomeEntry != null
                && hasSameSizes(batch, outcomeEntry.decision())
                && (used || isWriteOnce(batch))) {
            complete(id, outcomeEntry);
            if (!router.each(
                            batch.shards(),
                            shard -> router.step(
                                    shard,
                                    each -> each.hasWritten(
                                            id, batch.readWriteSet(shard).operations())))
                    .contains(false)) {
                return new ShardCommit(home, outcomeEntry.batch(true), id);
            }
        }
        throw used
                ? new RefusedException(
                        Reason.REQUEST_CONFLICT,
                        List.of(),
                        "this request id was used before for another batch; use another request id")
                : refusal;
    }

    private boolean hasSameSizes(PartitionedBatch batch, @Nullable CommitRecord earlier) throws IOException {
        ShardLayout layout = router.layout();
        return earlier != null
                && earlier.entries()
                        == batch.readWriteSet(batch.home()).operations().size()
                && earlier.parts().stream()
                        .map(part -> layout.shardOf(part.ledger()))
                        .toList()
                        .equals(batch.parts())
                && earlier.parts().stream()
                        .allMatch(part -> part.entries()
                                == batch.readWriteSet(layout.shardOf(part.ledger()))
                                        .operations()
                                        .size());
    }

    /** Without a request id, the same put into a versioned table is a new write. */
    private boolean isWriteOnce(PartitionedBatch batch) throws IOException {
        Set<TableName> versioned = router.read(0, source -> source.tables(false, null)).stream()
                .map(CrossShardReads.Table::info)
                .filter(table -> table.policy() == TablePolicy.VERSIONED)
                .map(TableInfo::name)
                .collect(Collectors.toSet());
        return batch.shards().stream()
                .flatMap(shard -> batch.readWriteSet(shard).operations().stream())
                .allMatch(operation -> operation instanceof Operation.Put put && !versioned.contains(put.table()));
    }

    /**
     * The decision to commit a transaction, or null if there is none so far. The id does not name the home, so all
     * shards are asked.
     */
    @Nullable
    OutcomeEntry decision(String id) throws IOException {
        return committed(outcomes(id));
    }

    private List<Optional<OutcomeEntry>> outcomes(String id) throws IOException {
        return router.each(router.all(), shard -> router.step(shard, each -> each.outcome(id)));
    }

    /**
     * The entry which shows that a transaction was committed, or null if there is none so far. That is its decision. If
     * a recovery has lost the decision, it is the end of a part that was written.
     */
    @Nullable
    OutcomeEntry commitOf(String id) throws IOException {
        return commitAmong(outcomes(id), id);
    }

    private @Nullable OutcomeEntry commitAmong(List<Optional<OutcomeEntry>> endings, String id) throws IOException {
        OutcomeEntry decided = committed(endings);
        OutcomeEntry written = endings.stream()
                .flatMap(Optional::stream)
                .filter(ending -> ending.outcome().committed())
                .findFirst()
                .orElse(null);
        // The home may have answered just before it decided.
        return decided != null || written == null ? decided : Objects.requireNonNullElse(decision(id), written);
    }

    /** Aborts a transaction in every shard that may be its home, unless it was committed. Returns how it has ended. */
    OutcomeEntry settle(String id, String reason) throws IOException {
        OutcomeEntry decided = commitOf(id);
        if (decided != null) {
            return decided;
        }
        List<Optional<OutcomeEntry>> endings =
                router.each(router.all(), shard -> router.step(shard, each -> each.abort(id, reason)));
        decided = commitAmong(endings, id);
        return decided != null
                ? decided
                : endings.stream().flatMap(Optional::stream).findFirst().orElseThrow();
    }

    private static @Nullable OutcomeEntry committed(List<Optional<OutcomeEntry>> endings) {
        return endings.stream()
                .flatMap(Optional::stream)
                .filter(outcomeEntry -> outcomeEntry.decision() != null)
                .findAny()
                .orElse(null);
    }
}
