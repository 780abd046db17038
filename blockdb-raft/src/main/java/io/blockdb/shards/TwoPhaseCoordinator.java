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
 * The coordinator of two-phase commit, which the package comment describes. Each member coordinates its own clients'
 * transactions. The coordinator keeps no durable state: if it stops, {@link InDoubtResolver} resolves the parts that it
 * left prepared.
 *
 * <p>Concurrent transactions share calls and Raft rounds through {@link StepBatcher}s. A batch passed to
 * {@link #writeAsync} occupies a thread only if a step is deferred or fails.
 *
 * <p>A transaction passes the write throttles of the shards in which it writes client data before it locks anything. If
 * a step were throttled instead, the other parts would stay prepared until {@link InDoubtResolver} aborted them.
 *
 * <p>Threading: thread-safe. Methods that return no future may block. The continuation of a step can run in a shard's
 * commit thread, and must not block.
 */
final class TwoPhaseCoordinator {
    private static final Logger LOG = LoggerFactory.getLogger(TwoPhaseCoordinator.class);

    /** How long a batch keeps being retried after aborts caused by wait-die or by a timeout. */
    private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(10);

    private static final long BACKOFF_NANOS = TimeUnit.MILLISECONDS.toNanos(2);
    private static final int DOUBLINGS_MAX = 6;
    private static final int ID_BYTES = 16;

    private final ShardRouter router;
    private final String nodeId;
    private final LongSupplier micros;
    private final SecureRandom random = new SecureRandom();

    /**
     * The batchers for prepare steps, by shard. Prepares have their own queue, because release 0.4.0 throttles them,
     * and a throttled prepare must not delay commits.
     */
    private final Map<Integer, StepBatcher> prepares = new ConcurrentHashMap<>();

    /** The batchers for commit and resolve steps, by shard. */
    private final Map<Integer, StepBatcher> decisions = new ConcurrentHashMap<>();

    /** The greatest height at which this coordinator has committed a batch, by shard. */
    private final Map<Integer, Long> committedHeights = new ConcurrentHashMap<>();

    /**
     * Creates the coordinator of one member.
     *
     * @param micros the clock, in microseconds since the Unix epoch. It sets wait-die priorities, and never affects
     *     atomicity
     */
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

    /**
     * Writes a batch, by two-phase commit if it involves several shards. Each retry is a new transaction that keeps the
     * first attempt's start time, so that wait-die does not starve the batch.
     */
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

    /**
     * Returns the greatest height at which this coordinator has committed a batch in a shard, or -1 if there is none.
     */
    long committedHeight(int shard) {
        return committedHeights.getOrDefault(shard, -1L);
    }

    /**
     * Writes a batch that involves several shards, without blocking. It retries as {@link #write} does, and completes
     * the future in the given executor.
     */
    CompletableFuture<ShardCommit> writeAsync(PartitionedBatch batch, Executor callbackExecutor) {
        long age = now();
        CompletableFuture<ShardCommit> written =
                Task.start(() -> admit(batch)).thenCompose(admitted -> attempts(batch, age));
        // If the executor has been shut down, still report the real outcome instead of that rejection.
        return written.whenCompleteAsync((commit, failure) -> {}, callbackExecutor)
                .exceptionallyCompose(failure -> written);
    }

    /**
     * Checks a batch's size limits, and returns a future that completes once the batch has passed the write throttle of
     * every shard that it writes to.
     */
    private CompletableFuture<Void> admit(PartitionedBatch partitioned) {
        partitioned.checkLimits();
        List<CompletableFuture<Void>> admissions = new ArrayList<>();
        for (int shard : partitioned.shards()) {
            ShardReadWriteSet readWriteSet = partitioned.readWriteSet(shard);
            if (readWriteSet.hasClientData()) {
                admissions.add(Task.start(() -> router.admit(shard, readWriteSet.estimatedBytes())));
            }
        }
        // Ignore failures. Releases up to 0.4.0 lack this call, and an unavailable shard will fail the next step
        // anyway.
        return CompletableFuture.allOf(admissions.toArray(CompletableFuture<?>[]::new))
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
     * Handles a rejected first attempt. After a lock conflict or a timeout, it retries with randomised exponential
     * backoff. Retries are not batched, because they will probably have to wait for locks.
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
                    ThreadLocalRandom.current().nextLong(BACKOFF_NANOS << Math.min(attempt, DOUBLINGS_MAX)));
            try {
                return Task.await(attempt(newId(), age, batch, false));
            } catch (RefusedException e) {
                refusal = e;
            }
        }
        return deduplicate(batch, refusal);
    }

    /**
     * Makes one attempt to commit a transaction, and returns at the commit point. The participants are resolved in the
     * background.
     *
     * @param age when the transaction began, in microseconds since the Unix epoch
     * @throws OutcomeUnknownException if the outcome cannot be obtained from the home shard. After any other failure,
     *     the transaction will never commit
     */
    ShardCommit commit(String id, long age, PartitionedBatch partitioned) throws IOException {
        Task.await(admit(partitioned));
        return Task.await(attempt(id, age, partitioned, true));
    }

    /**
     * Makes one attempt that commits only if a condition holds once all participants have prepared. The transaction has
     * start time 0, so it wins wait-die conflicts against ordinary transactions.
     *
     * @return whether it committed. If so, the parts in all reachable shards have been resolved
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

    private CompletableFuture<ShardCommit> attempt(String id, long age, PartitionedBatch partitioned, boolean batched)
            throws IOException {
        int home = partitioned.home();
        return prepare(partitioned, new Operation.Prepare(id, router.layout().ledger(home), age), batched)
                .thenCompose(parts -> decide(partitioned, new Operation.Decide(id, parts), age, batched))
                .thenApply(commit -> {
                    resolveAsync(
                            new Operation.EndPart(id, commit.sequence() + commit.entries() - 1), partitioned.parts());
                    return new ShardCommit(home, commit, id);
                });
    }

    private CompletableFuture<StepReply> submit(int shard, ShardReadWriteSet step, boolean batched) {
        if (!batched) {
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
            PartitionedBatch partitioned, Operation.Decide step, long age, boolean batched) {
        int home = partitioned.home();
        assert step.parts().size() == partitioned.parts().size() : "every participant prepares before the commit";
        ShardReadWriteSet readWriteSet = partitioned.readWriteSet(home);
        CompletableFuture<Commit> response = submit(home, readWriteSet.endingWith(step), batched)
                .thenCompose(reply -> reply instanceof StepReply.Decided decided
                        ? CompletableFuture.completedFuture(decided.commit())
                        : inWorker(() -> router.step(home, shard -> shard.decide(readWriteSet, step, age))));
        return response.exceptionallyCompose(failure -> inWorker(
                                () -> commitOrAbort(partitioned, step.transaction(), response))
                        // A stopping server has no worker with which to query the home, so the outcome is unknown.
                        .exceptionallyCompose(e -> CompletableFuture.failedFuture(
                                e instanceof NotServedException ? unknown(home, step.transaction(), e) : e)))
                .thenApply(commit -> recordCommit(home, commit));
    }

    private Commit commitOrAbort(PartitionedBatch partitioned, String id, CompletableFuture<Commit> response)
            throws IOException {
        try {
            return Task.await(response);
        } catch (IOException | RuntimeException e) {
            // Even after a rejection, an earlier copy of the commit request may be in flight. Only an outcome recorded
            // at the home shard keeps that copy from committing.
            OutcomeEntry outcomeEntry = abort(partitioned.home(), id);
            if (!outcomeEntry.outcome().committed()) {
                release(id, partitioned.parts());
                throw failure(partitioned, Map.of(partitioned.home(), e));
            }
            return outcomeEntry.batch(false);
        }
    }

    /**
     * Prepares all participants in parallel. If any fails, aborts those that have prepared. The home shard has received
     * no commit request yet, so the abort need not be recorded there.
     */
    private CompletableFuture<List<CommitRecord.Part>> prepare(
            PartitionedBatch partitioned, Operation.Prepare step, boolean batched) {
        List<CompletableFuture<CommitRecord.Part>> responses = new ArrayList<>();
        for (int shard : partitioned.parts()) {
            ShardReadWriteSet readWriteSet = partitioned.readWriteSet(shard);
            assert shard != partitioned.home() : "the home commits without preparing";
            assert readWriteSet.requestId() == null : "only the home records the request id";
            responses.add(submit(shard, readWriteSet.endingWith(step), batched)
                    .thenCompose(reply -> reply instanceof StepReply.Prepared prepared
                            ? CompletableFuture.completedFuture(prepared.part())
                            : inWorker(() -> router.step(shard, each -> each.prepare(readWriteSet, step)))));
        }
        return CompletableFuture.allOf(responses.toArray(CompletableFuture<?>[]::new))
                .thenApply(
                        all -> responses.stream().map(CompletableFuture::join).toList())
                .exceptionallyCompose(failure -> inWorker(() -> {
                    throw releaseAfterFailure(partitioned, step.transaction(), responses);
                }));
    }

    /**
     * Aborts the parts that were prepared, after other participants have failed to prepare. Throws or returns that
     * failure as {@link #failure} does.
     */
    private IOException releaseAfterFailure(
            PartitionedBatch partitioned, String id, List<CompletableFuture<CommitRecord.Part>> responses)
            throws IOException {
        List<Integer> shards = partitioned.parts();
        Map<Integer, CommitRecord.Part> parts = new LinkedHashMap<>();
        Map<Integer, Exception> failures = new LinkedHashMap<>();
        for (int i = 0; i < shards.size(); i++) {
            try {
                parts.put(shards.get(i), Task.await(responses.get(i)));
            } catch (IOException | RuntimeException e) {
                failures.put(shards.get(i), e);
            }
        }
        assert !failures.isEmpty() : "prepared parts are aborted here only because another prepare has failed";
        release(id, List.copyOf(parts.keySet()));
        return failure(partitioned, failures);
    }

    /**
     * Converts the shards' failures in an attempt that will never commit into one exception. Rejections and other
     * unchecked exceptions are thrown, and an I/O failure is returned.
     */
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
     * Aborts the prepared parts of a transaction that will never commit. It blocks, so that the next attempt does not
     * conflict with their locks.
     */
    private void release(String id, List<Integer> shards) throws IOException {
        resolveNow(new Operation.EndPart(id, Operation.EndPart.ABORTED), shards);
    }

    /**
     * Resolves a transaction's parts in the given shards, and waits for that. Failures are ignored, because
     * {@link InDoubtResolver} resolves what remains.
     */
    void resolveNow(Operation.EndPart step, List<Integer> shards) throws IOException {
        router.each(shards, shard -> tryToResolve(shard, step, true));
    }

    /** Resolves a transaction's parts in the given shards in the background, ignoring failures. */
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

    /** Resolves all parts of a committed transaction, and returns once every participant has applied its writes. */
    void complete(String id, OutcomeEntry decided) throws IOException {
        ShardLayout layout = router.layout();
        List<Integer> shards = Objects.requireNonNull(decided.decision()).parts().stream()
                .map(part -> layout.shardOf(part.ledger()))
                .toList();
        router.each(shards, shard -> resolve(shard, new Operation.EndPart(id, decided.forParts()), true));
    }

    /**
     * Deduplicates a rejected batch. If the batch is a retry of a committed transaction, this returns that
     * transaction's commit. Otherwise it throws the rejection, or a request conflict if another batch has used the
     * request id.
     */
    private ShardCommit deduplicate(PartitionedBatch batch, RefusedException refusal) throws IOException {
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

    /**
     * Returns whether a batch has only puts into write-once tables. Only such a batch is recognised as a retry without
     * a request id, because repeating a put into a versioned table is a new write.
     */
    private boolean isWriteOnce(PartitionedBatch batch) throws IOException {
        Set<TableName> versioned = router.read(0, reader -> reader.tables(false, null)).stream()
                .map(CrossShardReads.Table::info)
                .filter(table -> table.policy() == TablePolicy.VERSIONED)
                .map(TableInfo::name)
                .collect(Collectors.toSet());
        return batch.shards().stream()
                .flatMap(shard -> batch.readWriteSet(shard).operations().stream())
                .allMatch(operation -> operation instanceof Operation.Put put && !versioned.contains(put.table()));
    }

    /**
     * Returns a transaction's commit record, or null if it has none so far. The id does not identify the home, so all
     * shards are queried.
     */
    @Nullable
    OutcomeEntry decision(String id) throws IOException {
        return committed(outcomes(id));
    }

    private List<Optional<OutcomeEntry>> outcomes(String id) throws IOException {
        return router.each(router.all(), shard -> router.step(shard, each -> each.outcome(id)));
    }

    /**
     * Returns an entry that shows a transaction to be committed, or null if there is none so far. This is normally the
     * commit record. If a cluster recovery has lost the commit record, the result is the outcome entry of a participant
     * that applied its writes.
     */
    @Nullable
    OutcomeEntry commitOf(String id) throws IOException {
        return commitAmong(outcomes(id), id);
    }

    private @Nullable OutcomeEntry commitAmong(List<Optional<OutcomeEntry>> outcomeEntries, String id)
            throws IOException {
        OutcomeEntry decided = committed(outcomeEntries);
        OutcomeEntry written = outcomeEntries.stream()
                .flatMap(Optional::stream)
                .filter(outcomeEntry -> outcomeEntry.outcome().committed())
                .findFirst()
                .orElse(null);
        // A participant committed but no commit record was seen. Query again: the home may have responded just before
        // the commit.
        return decided != null || written == null ? decided : Objects.requireNonNullElse(decision(id), written);
    }

    /**
     * Aborts a transaction unless it has committed, and returns its outcome. The abort is recorded in every shard that
     * could be the transaction's home.
     */
    OutcomeEntry settle(String id, String reason) throws IOException {
        OutcomeEntry decided = commitOf(id);
        if (decided != null) {
            return decided;
        }
        List<Optional<OutcomeEntry>> outcomeEntries =
                router.each(router.all(), shard -> router.step(shard, each -> each.abort(id, reason)));
        decided = commitAmong(outcomeEntries, id);
        return decided != null
                ? decided
                : outcomeEntries.stream().flatMap(Optional::stream).findFirst().orElseThrow();
    }

    private static @Nullable OutcomeEntry committed(List<Optional<OutcomeEntry>> outcomeEntries) {
        return outcomeEntries.stream()
                .flatMap(Optional::stream)
                .filter(outcomeEntry -> outcomeEntry.decision() != null)
                .findAny()
                .orElse(null);
    }
}
