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
 * Commits batches in groups: collects the waiting batches and hands them to the {@link Replication} together.
 *
 * <ol>
 * <li>A writer encodes and hashes its entries in its own thread and joins the queue. While background work is behind,
 *   a batch of a client first waits in {@link DelayedWrites}. The database's own batches pass it there.
 * <li>If no other thread leads, the writer becomes the leader. It takes as many waiting batches as fit into one block
 *   and replicates them. A single writer does not queue and never waits for another thread.
 * <li>If another thread leads, the writer waits. A leader continues until its own batch was handed over. Then it wakes
 *   the first writer in the queue, which leads next.
 * <li>If no writer leads, a thread of an executor leads for asynchronous batches. Their answers run in the caller's
 *   executor, because a callback may take long or write again, and must not delay other writers.
 * </ol>
 *
 * <p>Invariants: each batch is answered exactly once. A group never exceeds the size of a block, unless a single batch
 * does. No batch is forgotten: a thread checks the queue after it stops leading, and a thread that could not lead
 * joined the queue before that.
 *
 * <p>Threading: any thread. An interrupted writer still gets its answer and keeps its interrupt flag.
 */
final class CommitPipeline {
    /** The most bytes of one block, unless a single batch is larger (LEDGER.md, section Block). */
    private static final long GROUP_BYTES_MAX = 16 << 20;

    /** The most small batches in the queue. A writer that adds another one waits for space. */
    private static final int QUEUE_MAX = 4096;

    /** The most bytes of all batches in the queue, in units of {@link #ROOM_UNIT}. */
    private static final int QUEUE_ROOM = 64 << 10;

    /** Space in the queue is counted in units of this many bytes. */
    private static final int ROOM_UNIT = 1 << 10;

    /** How often {@link #close} checks its condition. */
    private static final long CLOSING_WAIT_NANOS = 100_000;

    private final LedgerState state;
    private final FieldIndexes indexes;
    private final Timings timings;
    private final Replication replication;
    private final BreakWriter breaks;
    private final int groupEntriesMax;
    private final int inlineValueLimit;
    private final Executor leaders;
    private final DelayedWrites delayed;

    private final ConcurrentLinkedQueue<PendingBatch> queue = new ConcurrentLinkedQueue<>();
    private final Semaphore room = new Semaphore(QUEUE_ROOM, true);
    /** Delayed batches may fill {@link #room}, so the batches that must pass them have their own. */
    private final Semaphore unthrottledRoom = new Semaphore(QUEUE_ROOM, true);

    private final AtomicBoolean led = new AtomicBoolean();
    /** Whether {@link #leaders} was asked to lead and has not started yet. */
    private final AtomicBoolean leaderAsked = new AtomicBoolean();
    /** Number of groups that were handed over and are not answered yet. */
    private final AtomicInteger underWay = new AtomicInteger();

    /** Receives the answer to an asynchronous batch. Exactly one of the arguments is null. */
    @FunctionalInterface
    interface CommitCallback {
        void onComplete(@Nullable Commit commit, @Nullable Throwable failure);
    }

    /**
     * @param replication commits the groups
     * @param leaders runs the commits of asynchronous batches; runs a task in the caller's thread if it cannot accept
     *     it
     */
    CommitPipeline(
            LedgerState state,
            FieldIndexes indexes,
            Replication replication,
            BreakWriter breaks,
            Options options,
            Executor leaders) {
        this.state = state;
        this.indexes = indexes;
        this.timings = state.timings();
        this.replication = replication;
        this.breaks = breaks;
        this.groupEntriesMax = options.blockchainBatchSize();
        this.inlineValueLimit = options.inlineValueLimit();
        this.leaders = leaders;
        this.delayed = new DelayedWrites(state.throttle());
    }

    /** A batch in the queue. The thread that creates this hashes the batch. */
    private static final class PendingBatch {
        final Batch batch;
        /** The thread that waits for the answer, or null if {@link #taker} gets it. */
        final @Nullable Thread thread;

        final @Nullable CommitCallback taker;
        /** When the hashing began, and when it ended, as {@link Timings#now} returned it. */
        final long begun;

        final long handedIn;

        /** Runs the taker. */
        final @Nullable Executor answers;

        /** Its claims in unique indexes. Set before it joins the queue. */
        int claims;

        /** As in {@link #commitAsync}. Set before it joins the queue. */
        boolean verified;

        /** Whether it still waits for the throttle. Its thread must not lead then. */
        private volatile boolean held;

        /** Whether a leader has taken the batch from the queue to replicate it. */
        private volatile boolean taken;

        private volatile @Nullable Commit commit;
        private volatile @Nullable Throwable failure;

        PendingBatch(
                Batch batch,
                @Nullable Thread thread,
                @Nullable CommitCallback taker,
                @Nullable Executor answers,
                Timings timings) {
            this.begun = timings.now();
            this.batch = batch.prepare();
            this.handedIn = timings.record(Timings.Stage.HASH, begun);
            this.thread = thread;
            this.taker = taker;
            this.answers = answers;
        }

        boolean isDone() {
            return commit != null || failure != null;
        }

        /** Whether it adds to the background work, as puts and deletes do. */
        boolean hasClientData() {
            Operation first = batch.operations().get(0);
            return first instanceof Operation.Put || first instanceof Operation.Delete;
        }

        /**
         * Whether the throttle may delay it. Locks in other shards wait for a step, so its transaction has waited in
         * {@link #admit}.
         */
        boolean isThrottled() {
            List<Operation> operations = batch.operations();
            return hasClientData() && !(operations.get(operations.size() - 1) instanceof Operation.Step);
        }

        int entries() {
            return batch.operations().size() + (batch.requestId() == null ? 0 : 1);
        }

        /** Space that the batch takes in the queue. */
        int queueBytes() {
            return (int) Math.max(QUEUE_ROOM / QUEUE_MAX, Math.min(QUEUE_ROOM, batch.blockBytes() / ROOM_UNIT));
        }
    }

    /**
     * Commits a batch and waits for the answer.
     *
     * @throws RefusedException if the rules refuse the batch; nothing was written
     * @throws OutcomeUnknownException if writing failed and the batch may or may not be in the ledger
     * @throws IOException if the batch could not be written; nothing was written
     */
    Commit commit(Batch batch) throws IOException {
        PendingBatch waiting = new PendingBatch(batch, Thread.currentThread(), null, null, timings);
        if (!mustWait(waiting) && leadAlone()) {
            charge(waiting);
            commitAlone(waiting);
        } else {
            join(waiting);
        }
        boolean interrupted = false;
        while (!waiting.isDone()) {
            if (!waiting.held && !waiting.taken && led.compareAndSet(false, true)) {
                lead(waiting);
                wakeNext();
            } else {
                LockSupport.park(this);
                interrupted |= Thread.interrupted();
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
        return answer(waiting);
    }

    /** Commits a single batch without queueing, because nobody else is waiting. */
    private void commitAlone(PendingBatch waiting) {
        waiting.taken = true;
        try {
            replication.batchArrived();
            commitGroup(List.of(waiting));
        } finally {
            stopLeading();
        }
    }

    /** Whether nobody leads at the moment, the throttle lets a write pass, and no break must precede it. */
    boolean isIdle() {
        return !led.get() && !delayed.mustWait() && breaks.isIdle();
    }

    /** Makes the caller the leader, unless another thread leads or waits. It must then call {@link #stopLeading}. */
    boolean leadAlone() {
        return queue.isEmpty() && led.compareAndSet(false, true);
    }

    void stopLeading() {
        led.set(false);
        wakeNext();
    }

    private static Commit answer(PendingBatch waiting) throws IOException {
        Throwable failure = waiting.failure;
        if (failure instanceof IOException e) {
            throw e;
        }
        if (failure instanceof RefusedException e) {
            e.fillInStackTrace();
            throw e;
        }
        Commit commit = waiting.commit;
        if (commit == null) {
            throw new IllegalStateException("a batch without an answer", failure);
        }
        return commit;
    }

    /**
     * Commits a batch without waiting for the answer. Blocks only while the queue is full.
     *
     * @param verified whether its author must be allowed to see the entry before it, which shows where it begins. Then
     *     it follows no batch of another author in its block
     * @param answers runs the taker. A {@link FollowUpExecutor} may also lend the calling thread for the commit
     */
    void commitAsync(Batch batch, boolean verified, Executor answers, CommitCallback taker) {
        PendingBatch waiting = new PendingBatch(batch, null, taker, answers, timings);
        waiting.verified = verified;
        join(waiting);
        if (waiting.held || led.get()) {
            return;
        }
        if (answers instanceof FollowUpExecutor caller && !leaderAsked.get()) {
            caller.followUp(this::leadOnce, this::askForLeader);
        } else {
            askForLeader();
        }
    }

    /** Commits one group in a borrowed thread, unless another thread leads. */
    private void leadOnce() {
        if (!queue.isEmpty() && led.compareAndSet(false, true)) {
            lead(null);
            wakeNext();
        }
    }

    /**
     * As {@link #commitAsync}, but the batch waits a while for another one, with which it shares its block and its
     * sync.
     */
    void commitWithNext(Batch batch, Duration patience, CommitCallback taker) {
        PendingBatch waiting = new PendingBatch(batch, null, taker, Runnable::run, timings);
        join(waiting);
        CompletableFuture.delayedExecutor(patience.toNanos(), TimeUnit.NANOSECONDS, Runnable::run)
                .execute(() -> {
                    if (!waiting.taken) {
                        askForLeader();
                    }
                });
    }

    /** As {@code ShardLedger.admit}. */
    CompletableFuture<Void> admit(long bytes) {
        return delayed.admit(bytes);
    }

    private void join(PendingBatch waiting) {
        // A batch of this size seldom shares its block. The members of a cluster decode their batches from the Raft
        // log.
        if (2 * waiting.entries() > groupEntriesMax && replication instanceof LocalReplication && led.get()) {
            waiting.batch.prepareBlock(inlineValueLimit);
        }
        waiting.claims = indexes.claims(waiting.batch.operations());
        roomOf(waiting).acquireUninterruptibly(waiting.queueBytes());
        if (mustWait(waiting)) {
            waiting.held = true;
            delayed.add(waiting.batch.blockBytes(), () -> release(waiting));
        } else {
            charge(waiting);
            enqueue(waiting);
        }
    }

    private Semaphore roomOf(PendingBatch waiting) {
        return waiting.isThrottled() ? room : unthrottledRoom;
    }

    private boolean mustWait(PendingBatch waiting) {
        return waiting.isThrottled() && delayed.mustWait();
    }

    private void charge(PendingBatch waiting) {
        if (waiting.hasClientData()) {
            state.throttle().charge(waiting.batch.blockBytes());
        }
    }

    private void release(PendingBatch waiting) {
        enqueue(waiting);
        waiting.held = false;
        wakeNext();
    }

    private void enqueue(PendingBatch waiting) {
        queue.add(waiting);
        replication.batchArrived();
    }

    private void askForLeader() {
        if (leaderAsked.compareAndSet(false, true)) {
            try {
                leaders.execute(this::leadAsyncBatches);
            } catch (RejectedExecutionException closed) {
                leadAsyncBatches(); // The database is being closed. This thread answers the late batches.
            }
        }
    }

    /** Leads while no other thread does and the first batch in the queue is asynchronous. */
    private void leadAsyncBatches() {
        leaderAsked.set(false);
        for (PendingBatch next; (next = queue.peek()) != null; ) {
            if (next.thread != null) {
                LockSupport.unpark(next.thread);
                return;
            }
            if (!led.compareAndSet(false, true)) {
                return;
            }
            lead(null);
        }
    }

    /** Commits one group, or groups until the leader's own batch was handed over. */
    private void lead(@Nullable PendingBatch own) {
        try {
            do {
                replication.awaitRoom();
                commitGroup(takeGroup());
            } while (own != null && !own.taken);
        } finally {
            led.set(false);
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
            askForLeader();
        }
    }

    private void commitGroup(List<PendingBatch> group) {
        if (group.isEmpty()) {
            return;
        }
        List<Batch> batches = new ArrayList<>(group.size());
        for (PendingBatch waiting : group) {
            timings.record(Timings.Stage.QUEUE, waiting.handedIn);
            batches.add(waiting.batch);
        }
        underWay.incrementAndGet();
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
                underWay.decrementAndGet();
            }
        });
    }

    /** How much a group uses of the tightest limit of {@link #takeGroup}, in percent and rounded up. */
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
            next.taken = true;
            group.add(next);
            queue.remove();
            roomOf(next).release(next.queueBytes());
        }
        return group;
    }

    private void answer(List<PendingBatch> group, List<Outcome> outcomes) {
        for (int i = 0; i < group.size(); i++) {
            Outcome outcome = outcomes.get(i);
            PendingBatch waiting = group.get(i);
            timings.record(Timings.Stage.TOTAL, waiting.begun);
            if (outcome instanceof Outcome.Committed committed) {
                answer(waiting, committed.commit(), null);
            } else if (outcome instanceof Outcome.Refused refused) {
                answer(waiting, null, refused.reason());
            }
        }
    }

    private void fail(List<PendingBatch> group, Throwable failure) {
        Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
        IOException answer = cause instanceof IOException e ? e : LocalReplication.outcomeUnknown(failure);
        for (PendingBatch waiting : group) {
            if (!waiting.isDone()) {
                answer(waiting, null, answer);
            }
        }
    }

    private void answer(PendingBatch waiting, @Nullable Commit commit, @Nullable Throwable failure) {
        waiting.commit = commit;
        waiting.failure = failure;
        Thread thread = waiting.thread;
        CommitCallback taker = waiting.taker;
        Executor answers = waiting.answers;
        if (taker != null && answers != null) {
            give(taker, commit, failure, answers);
        } else if (thread != Thread.currentThread()) {
            LockSupport.unpark(thread);
        }
    }

    private static void give(
            CommitCallback taker, @Nullable Commit commit, @Nullable Throwable failure, Executor answers) {
        try {
            answers.execute(() -> taker.onComplete(commit, failure));
        } catch (RejectedExecutionException closed) {
            // The caller has shut down its executor. It still gets the answer.
            taker.onComplete(commit, failure);
        }
    }

    /** Waits until all batches are answered, then stops the engine, which refuses later ones. */
    void close() {
        delayed.stop();
        boolean interrupted = awaitUntil(() -> delayed.hasStopped() && led.compareAndSet(false, true));
        try {
            while (!queue.isEmpty()) {
                commitGroup(takeGroup());
            }
            interrupted |= awaitUntil(() -> underWay.get() == 0);
            state.stop();
        } finally {
            led.set(false);
        }
        wakeNext();
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    /** Waits for a condition. Returns whether the thread was interrupted meanwhile. */
    private boolean awaitUntil(BooleanSupplier condition) {
        boolean interrupted = false;
        while (!condition.getAsBoolean()) {
            LockSupport.parkNanos(this, CLOSING_WAIT_NANOS);
            interrupted |= Thread.interrupted();
        }
        return interrupted;
    }
}
