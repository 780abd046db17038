package io.blockdb.db.commit;

import io.blockdb.db.Batch;
import io.blockdb.db.Commit;
import io.blockdb.db.Operation;
import io.blockdb.db.Options;
import io.blockdb.db.Outcome;
import io.blockdb.db.OutcomeUnknownException;
import io.blockdb.db.ReadOnlyException;
import io.blockdb.db.RefusedException;
import io.blockdb.db.Replication;
import io.blockdb.db.Timings;
import io.blockdb.db.duty.FollowUpExecutor;
import io.blockdb.db.find.UniqueClaims;
import io.blockdb.db.find.execution.FieldIndexes;
import io.blockdb.db.state.LedgerState;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Group commit: collects the batches of concurrent writers, and submits them to the {@link Replication} as one group.
 * The thread that does so is the <i>group leader</i>, as in LevelDB's writer queue. It is unrelated to the Raft leader.
 *
 * <ol>
 *   <li>A writer encodes and hashes its entries in its own thread, and joins the queue. Under backpressure, a client's
 *       batch first waits in {@link DelayedWrites}. The database's own batches are never delayed.
 *   <li>If there is no group leader, the writer becomes the leader. It takes as many queued batches as fit into one
 *       block, and submits them. An uncontended writer skips the queue, and commits in its own thread.
 *   <li>If there is a leader, the writer parks. A leader submits groups until one of them has included its own batch.
 *       It then wakes the first writer in the queue, which leads next.
 *   <li>If the first queued batch is asynchronous, an executor's thread leads. Callbacks run in the caller's executor,
 *       because a callback may be slow or write again, and must not delay other writers.
 * </ol>
 *
 * <p>Invariants: each batch completes exactly once. A group never exceeds the limits of a block, unless a single batch
 * does. No wake-up is lost: a thread checks the queue after it has stopped leading, and a thread that failed to become
 * leader had joined the queue before that.
 *
 * <p>Threading: thread-safe. An interrupted writer still waits for its result, and keeps its interrupt flag.
 */
final class CommitPipeline {
    /** The maximum size of a group, and so of a block, unless a single batch is larger (LEDGER.md, section Block). */
    private static final long GROUP_BYTES_MAX = 16 << 20;

    /**
     * The maximum number of queued batches, however small they are. Throttled and unthrottled batches are counted
     * separately. Further writers block.
     */
    private static final int QUEUE_MAX = 4096;

    /** The capacity of the queue in permits, each of which stands for {@link #BYTES_PER_PERMIT} bytes: 64 MiB. */
    private static final int QUEUE_PERMITS = 64 << 10;

    /** The number of batch bytes that one queue permit stands for. */
    private static final int BYTES_PER_PERMIT = 1 << 10;

    /** The interval at which {@link #close} polls while it waits for pending writes. */
    private static final long CLOSING_WAIT_NANOS = 100_000;

    private final LedgerState state;
    private final FieldIndexes indexes;
    private final Timings timings;
    private final Replication replication;
    private final BreakWriter breaks;
    private final int groupEntriesMax;
    private final int inlineValueLimit;
    private final Executor leaderExecutor;
    private final DelayedWrites delayed;

    private final ConcurrentLinkedQueue<PendingBatch> queue = new ConcurrentLinkedQueue<>();
    private final Semaphore queuePermits = new Semaphore(QUEUE_PERMITS, true);
    /**
     * The queue capacity for batches that are exempt from backpressure. They have their own, because delayed batches
     * may hold all of {@link #queuePermits}.
     */
    private final Semaphore unthrottledPermits = new Semaphore(QUEUE_PERMITS, true);

    /** Whether a thread is the group leader. Setting this flag acts as the lock that orders the groups. */
    private final AtomicBoolean hasLeader = new AtomicBoolean();
    /** Whether a task that leads was submitted to {@link #leaderExecutor} and has not started yet. */
    private final AtomicBoolean leaderRequested = new AtomicBoolean();
    /** The number of groups that were submitted to the replication and have not completed yet. */
    private final AtomicInteger groupsInFlight = new AtomicInteger();

    /** Receives the result of an asynchronous batch: either its commit or its failure. The other argument is null. */
    @FunctionalInterface
    interface CommitCallback {
        void onComplete(@Nullable Commit commit, @Nullable Throwable failure);
    }

    /**
     * Creates the pipeline of one database.
     *
     * @param replication orders and commits the groups
     * @param leaderExecutor supplies the group leader for asynchronous batches. If it cannot accept a task, it runs the
     *     task in the caller's thread
     */
    CommitPipeline(
            LedgerState state,
            FieldIndexes indexes,
            Replication replication,
            BreakWriter breaks,
            Options options,
            Executor leaderExecutor) {
        this.state = state;
        this.indexes = indexes;
        this.timings = state.timings();
        this.replication = replication;
        this.breaks = breaks;
        this.groupEntriesMax = options.blockchainBatchSize();
        this.inlineValueLimit = options.inlineValueLimit();
        this.leaderExecutor = leaderExecutor;
        this.delayed = new DelayedWrites(state.throttle());
    }

    /**
     * A batch on its way through the pipeline, with its eventual result. The constructor hashes the batch, in the
     * writer's thread.
     */
    private static final class PendingBatch {
        final Batch batch;
        /** The writer's thread, which waits for the result; null if the batch is asynchronous. */
        final @Nullable Thread thread;

        /** The callback that receives the result of an asynchronous batch; null for a synchronous one. */
        final @Nullable CommitCallback callback;
        /** The {@link Timings#now} at which hashing of the batch began. */
        final long startedAt;

        /** The {@link Timings#now} at which hashing of the batch ended, and its time in the queue began. */
        final long hashedAt;

        /** The executor that runs the callback of an asynchronous batch; null for a synchronous one. */
        final @Nullable Executor callbackExecutor;

        /** The number of keys that the batch claims in unique indexes. Set before the batch joins the queue. */
        int claims;

        /**
         * Whether the author will verify the commit, so that the batch must follow no other author's batch in its block
         * (see {@link #commitAsync}). Set before the batch joins the queue.
         */
        boolean verified;

        /**
         * Whether backpressure still keeps the batch out of the queue. Its writer must not become group leader until
         * then.
         */
        private volatile boolean throttled;

        /** Whether a group leader has taken the batch into a group. */
        private volatile boolean taken;

        private volatile @Nullable Commit commit;
        private volatile @Nullable Throwable failure;

        PendingBatch(
                Batch batch,
                @Nullable Thread thread,
                @Nullable CommitCallback callback,
                @Nullable Executor callbackExecutor,
                Timings timings) {
            this.startedAt = timings.now();
            this.batch = batch.prepare();
            this.hashedAt = timings.record(Timings.Stage.HASH, startedAt);
            this.thread = thread;
            this.callback = callback;
            this.callbackExecutor = callbackExecutor;
        }

        boolean isDone() {
            return commit != null || failure != null;
        }

        /**
         * Returns whether the batch begins with a put or delete. Only such batches are charged to the write throttle.
         */
        boolean hasClientData() {
            Operation first = batch.operations().get(0);
            return first instanceof Operation.Put || first instanceof Operation.Delete;
        }

        /**
         * Returns whether backpressure may delay the batch. A step of two-phase commit is exempt, because other shards
         * hold locks until it is done. Its transaction has already waited in {@link #admit}.
         */
        boolean isThrottled() {
            List<Operation> operations = batch.operations();
            return hasClientData() && !(operations.get(operations.size() - 1) instanceof Operation.Step);
        }

        int entries() {
            return batch.operations().size() + (batch.requestId() == null ? 0 : 1);
        }

        /** Returns the number of queue permits that the batch takes. */
        int queueBytes() {
            return (int)
                    Math.max(QUEUE_PERMITS / QUEUE_MAX, Math.min(QUEUE_PERMITS, batch.blockBytes() / BYTES_PER_PERMIT));
        }
    }

    /**
     * Commits a batch and waits for the result.
     *
     * @throws RefusedException if the batch was rejected; nothing was written
     * @throws OutcomeUnknownException if writing failed and the batch may or may not be in the ledger
     * @throws IOException if the batch could not be written; nothing was written
     */
    Commit commit(Batch batch) throws IOException {
        PendingBatch pending = new PendingBatch(batch, Thread.currentThread(), null, null, timings);
        if (!mustWait(pending) && leadAlone()) {
            charge(pending);
            commitAlone(pending);
        } else {
            submit(pending);
        }
        boolean interrupted = false;
        while (!pending.isDone()) {
            if (!pending.throttled && !pending.taken && hasLeader.compareAndSet(false, true)) {
                lead(pending);
                wakeNext();
            } else {
                LockSupport.park(this);
                interrupted |= Thread.interrupted();
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
        return answer(pending);
    }

    /**
     * Commits one batch as its own group, bypassing the empty queue. The caller must be the group leader, and gives up
     * that role here.
     */
    private void commitAlone(PendingBatch pending) {
        pending.taken = true;
        try {
            replication.batchArrived();
            commitGroup(List.of(pending));
        } finally {
            stopLeading();
        }
    }

    /**
     * Returns whether a write may take the fast path: there is no group leader, no backpressure, and no recording gap
     * to write first.
     */
    boolean isIdle() {
        return !hasLeader.get() && !delayed.mustWait() && breaks.isIdle();
    }

    /**
     * Tries to make the caller the group leader, which fails if there is a leader or a queued batch. After a success
     * the caller must call {@link #stopLeading}.
     */
    boolean leadAlone() {
        return queue.isEmpty() && hasLeader.compareAndSet(false, true);
    }

    void stopLeading() {
        assert hasLeader.get() : "there is no group leader to stop";
        hasLeader.set(false);
        wakeNext();
    }

    private static Commit answer(PendingBatch pending) throws IOException {
        Throwable failure = pending.failure;
        if (failure instanceof IOException e) {
            throw e;
        }
        if (failure instanceof RefusedException e) {
            e.fillInStackTrace();
            throw e;
        }
        Commit commit = pending.commit;
        if (commit == null) {
            throw new IllegalStateException("a batch without an answer", failure);
        }
        return commit;
    }

    /**
     * Commits a batch asynchronously. Blocks only while the queue is full.
     *
     * @param verified whether the author will verify the commit. The proof includes the preceding entry, which shows
     *     where the batch begins, and the author must be allowed to see that entry. So the batch then follows no batch
     *     of another author in its block
     * @param callbackExecutor runs the callback. A {@link FollowUpExecutor} may also lend the calling thread as group
     *     leader
     */
    void commitAsync(Batch batch, boolean verified, Executor callbackExecutor, CommitCallback callback) {
        PendingBatch pending = new PendingBatch(batch, null, callback, callbackExecutor, timings);
        pending.verified = verified;
        submit(pending);
        if (pending.throttled || hasLeader.get()) {
            return;
        }
        if (callbackExecutor instanceof FollowUpExecutor caller && !leaderRequested.get()) {
            caller.followUp(this::leadOnce, this::requestLeader);
        } else {
            requestLeader();
        }
    }

    /**
     * Commits one group in a thread that a {@link FollowUpExecutor} has lent, unless there is a group leader already.
     */
    private void leadOnce() {
        if (!queue.isEmpty() && hasLeader.compareAndSet(false, true)) {
            lead(null);
            wakeNext();
        }
    }

    /**
     * Commits a batch asynchronously, but leaves it in the queue for up to {@code linger}, so that it can share the
     * block and the fsync of the next write. The callback runs in the committing thread.
     */
    void commitWithNext(Batch batch, Duration linger, CommitCallback callback) {
        PendingBatch pending = new PendingBatch(batch, null, callback, Runnable::run, timings);
        submit(pending);
        CompletableFuture.delayedExecutor(linger.toNanos(), TimeUnit.NANOSECONDS, Runnable::run)
                .execute(() -> {
                    if (!pending.taken) {
                        requestLeader();
                    }
                });
    }

    /**
     * Applies backpressure to a transaction before its first step of two-phase commit. The future completes when the
     * throttle admits this many bytes. Its dependent actions must not block.
     */
    CompletableFuture<Void> admit(long bytes) {
        return delayed.admit(bytes);
    }

    private void submit(PendingBatch pending) {
        // A batch this large seldom shares its block, so prepare the block here while another group commits. In a
        // cluster that would be wasted, because members decode their batches from the Raft log.
        if (2 * pending.entries() > groupEntriesMax && replication instanceof LocalReplication && hasLeader.get()) {
            pending.batch.prepareBlock(inlineValueLimit);
        }
        pending.claims = indexes.claims(pending.batch.operations());
        permitsFor(pending).acquireUninterruptibly(pending.queueBytes());
        if (mustWait(pending)) {
            pending.throttled = true;
            delayed.add(pending.batch.blockBytes(), () -> release(pending));
        } else {
            charge(pending);
            enqueue(pending);
        }
    }

    private Semaphore permitsFor(PendingBatch pending) {
        return pending.isThrottled() ? queuePermits : unthrottledPermits;
    }

    private boolean mustWait(PendingBatch pending) {
        return pending.isThrottled() && delayed.mustWait();
    }

    private void charge(PendingBatch pending) {
        if (pending.hasClientData()) {
            state.throttle().charge(pending.batch.blockBytes());
        }
    }

    private void release(PendingBatch pending) {
        enqueue(pending);
        pending.throttled = false;
        wakeNext();
    }

    private void enqueue(PendingBatch pending) {
        queue.add(pending);
        replication.batchArrived();
    }

    private void requestLeader() {
        if (leaderRequested.compareAndSet(false, true)) {
            try {
                leaderExecutor.execute(this::leadAsyncBatches);
            } catch (RejectedExecutionException closed) {
                leadAsyncBatches(); // The database is closing, so this thread completes the late batches.
            }
        }
    }

    /** Commits groups for as long as the first queued batch is asynchronous and no other thread is group leader. */
    private void leadAsyncBatches() {
        leaderRequested.set(false);
        for (PendingBatch next; (next = queue.peek()) != null; ) {
            if (next.thread != null) {
                LockSupport.unpark(next.thread);
                return;
            }
            if (!hasLeader.compareAndSet(false, true)) {
                return;
            }
            lead(null);
        }
    }

    /**
     * Commits groups until one has included {@code own}, or a single group if {@code own} is null. The caller must be
     * the group leader, and gives up that role here.
     */
    private void lead(@Nullable PendingBatch own) {
        try {
            do {
                replication.awaitRoom();
                commitGroup(takeGroup());
            } while (own != null && !own.taken);
        } finally {
            hasLeader.set(false);
        }
    }

    private void wakeNext() {
        PendingBatch next = queue.peek();
        if (next == null) {
            return;
        }
        if (next.thread != null) {
            LockSupport.unpark(next.thread);
        } else {
            requestLeader();
        }
    }

    private void commitGroup(List<PendingBatch> group) {
        assert hasLeader.get() : "a group is committed without a group leader";
        if (group.isEmpty()) {
            return;
        }
        List<Batch> batches = new ArrayList<>(group.size());
        for (PendingBatch pending : group) {
            timings.record(Timings.Stage.QUEUE, pending.hashedAt);
            batches.add(pending.batch);
        }
        groupsInFlight.incrementAndGet();
        CompletableFuture<?> unused = replicate(batches, shareOfBlock(group)).whenComplete((outcomes, failure) -> {
            try {
                if (failure == null) {
                    answer(group, outcomes);
                } else {
                    fail(group, failure);
                }
            } catch (RuntimeException | Error e) {
                fail(group, e);
            } finally {
                groupsInFlight.decrementAndGet();
            }
        });
    }

    /**
     * Returns how much of a block a group fills, in percent and rounded up. A block has limits on entries, bytes and
     * unique keys claimed, and the fullest of the three counts. A group needs a whole block if an author will verify
     * one of its commits.
     */
    private int shareOfBlock(List<PendingBatch> group) {
        double entries = 0;
        double bytes = 0;
        double claims = 0;
        for (PendingBatch each : group) {
            if (each.verified) {
                return Replication.WHOLE_BLOCK;
            }
            entries += each.entries();
            bytes += (double) each.batch.blockBytes();
            claims += each.claims;
        }
        double used =
                Math.max(entries / groupEntriesMax, Math.max(bytes / GROUP_BYTES_MAX, claims / UniqueClaims.BATCH_MAX));
        return (int) Math.ceil(Math.min(1, used) * Replication.WHOLE_BLOCK);
    }

    private CompletableFuture<List<Outcome>> replicate(List<Batch> batches, int share) {
        try {
            state.checkWritable();
            breaks.writeBefore(batches);
            return replication.replicate(batches, share);
        } catch (ReadOnlyException | RuntimeException | Error e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    private List<PendingBatch> takeGroup() {
        List<PendingBatch> group = new ArrayList<>();
        long entries = 0;
        long bytes = 0;
        long claims = 0;
        for (PendingBatch next; (next = queue.peek()) != null; ) {
            entries += next.entries();
            bytes += next.batch.blockBytes();
            claims += next.claims;
            if (!group.isEmpty()
                    && (entries > groupEntriesMax || bytes > GROUP_BYTES_MAX || claims > UniqueClaims.BATCH_MAX)) {
                break;
            }
            String author = next.batch.author();
            if (next.verified
                    && group.stream().anyMatch(each -> !each.batch.author().equals(author))) {
                break;
            }
            assert !next.taken : "a batch joins a second group";
            next.taken = true;
            group.add(next);
            queue.remove();
            permitsFor(next).release(next.queueBytes());
        }
        return group;
    }

    private void answer(List<PendingBatch> group, List<Outcome> outcomes) {
        for (int i = 0; i < group.size(); i++) {
            Outcome outcome = outcomes.get(i);
            PendingBatch pending = group.get(i);
            timings.record(Timings.Stage.TOTAL, pending.startedAt);
            if (outcome instanceof Outcome.Committed committed) {
                answer(pending, committed.commit(), null);
            } else if (outcome instanceof Outcome.Refused refused) {
                answer(pending, null, refused.reason());
            }
        }
    }

    private void fail(List<PendingBatch> group, Throwable failure) {
        Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
        IOException exception = cause instanceof IOException e ? e : LocalReplication.outcomeUnknown(failure);
        for (PendingBatch pending : group) {
            if (!pending.isDone()) {
                answer(pending, null, exception);
            }
        }
    }

    private void answer(PendingBatch pending, @Nullable Commit commit, @Nullable Throwable failure) {
        assert !pending.isDone() : "a batch completes twice";
        pending.commit = commit;
        pending.failure = failure;
        Thread thread = pending.thread;
        CommitCallback callback = pending.callback;
        Executor callbackExecutor = pending.callbackExecutor;
        if (callback != null && callbackExecutor != null) {
            runCallback(callback, commit, failure, callbackExecutor);
        } else if (thread != Thread.currentThread()) {
            LockSupport.unpark(thread);
        }
    }

    private static void runCallback(
            CommitCallback callback, @Nullable Commit commit, @Nullable Throwable failure, Executor callbackExecutor) {
        try {
            callbackExecutor.execute(() -> callback.onComplete(commit, failure));
        } catch (RejectedExecutionException closed) {
            // The caller has shut down its executor, so run the callback in this thread.
            callback.onComplete(commit, failure);
        }
    }

    /** Waits until all submitted batches have completed, and then stops the engine, which rejects later batches. */
    void close() {
        delayed.stop();
        boolean interrupted = awaitUntil(() -> delayed.hasStopped() && hasLeader.compareAndSet(false, true));
        try {
            while (!queue.isEmpty()) {
                commitGroup(takeGroup());
            }
            interrupted |= awaitUntil(() -> groupsInFlight.get() == 0);
            state.stop();
        } finally {
            hasLeader.set(false);
        }
        wakeNext();
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    /** Polls until a condition holds, ignoring interrupts. Returns whether the thread was interrupted meanwhile. */
    private boolean awaitUntil(BooleanSupplier condition) {
        boolean interrupted = false;
        while (!condition.getAsBoolean()) {
            LockSupport.parkNanos(this, CLOSING_WAIT_NANOS);
            interrupted |= Thread.interrupted();
        }
        return interrupted;
    }
}
