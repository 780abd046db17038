package io.blockdb.shards;

import io.blockdb.db.BlockDb;
import io.blockdb.db.Commit;
import io.blockdb.db.Footprint;
import io.blockdb.db.LedgerFeed;
import io.blockdb.db.LockedException;
import io.blockdb.db.OpenPart;
import io.blockdb.db.Operation;
import io.blockdb.db.RefusedException;
import io.blockdb.db.RefusedException.Reason;
import io.blockdb.db.Revision;
import io.blockdb.db.ShardLedger;
import io.blockdb.db.Snapshot;
import io.blockdb.db.TablePolicy;
import io.blockdb.proof.CommitRecord;
import io.blockdb.raft.calls.BlockingCalls;
import io.blockdb.raft.calls.CallFailure;
import io.blockdb.service.Task;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A {@link Participant} that runs on this member's replica of a shard. It is stateless: prepared parts, their locks and
 * all outcomes are in the ledger.
 *
 * <p>Threading: thread-safe.
 *
 * @param current supplies a future that completes once the replica has applied everything committed before the call
 */
record LocalParticipant(int shard, BlockDb database, Supplier<CompletableFuture<Void>> current, ShardRouter router)
        implements Participant {
    /** How long a write waits for conflicting prepared parts to be resolved. */
    private static final long LOCK_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** How long a step of two-phase commit may linger, so that it shares a Raft round with the shard's next write. */
    private static final Duration LINGER = Duration.ofMillis(40);

    @Override
    public Commit write(ShardReadWriteSet readWriteSet) throws IOException {
        return write(readWriteSet, holder -> false);
    }

    @Override
    public void admit(long bytes) throws IOException {
        Task.await(database.shard().admit(bytes));
    }

    @Override
    public CommitRecord.Part prepare(ShardReadWriteSet readWriteSet, Operation.Prepare step) throws IOException {
        return partOf(
                write(readWriteSet.endingWith(step), holder -> holder.isOlderThan(step.age(), step.transaction())));
    }

    private CommitRecord.Part partOf(Commit commit) throws IOException {
        OpenPart part = database.shard().prepared(commit.sequence() + commit.entries() - 1);
        return new CommitRecord.Part(router.layout().ledger(shard), part.sequence(), part.entries(), part.digest());
    }

    @Override
    public Commit decide(ShardReadWriteSet readWriteSet, Operation.Decide step, long age) throws IOException {
        return write(
                readWriteSet.endingWith(step),
                holder -> !step.parts().isEmpty() && holder.isOlderThan(age, step.transaction()));
    }

    @Override
    public void resolve(Operation.EndPart step, boolean urgent) throws IOException {
        if (urgent) {
            write(ShardReadWriteSet.of(step));
            return;
        }
        try {
            Task.await(database.shard().endWithNext(step, LINGER));
        } catch (LockedException blockIsFull) {
            write(ShardReadWriteSet.of(step));
        }
    }

    @Override
    public List<StepReply> submitAll(List<ShardReadWriteSet> steps) {
        return proposeSteps(steps).stream()
                .map(reply -> reply.exceptionally(failure -> new StepReply.Failed(CallFailure.of(Task.cause(failure))))
                        .join())
                .toList();
    }

    /**
     * Proposes steps of several transactions together, without blocking, and returns a future reply for each. A reply
     * may complete in the shard's commit thread.
     */
    List<CompletableFuture<StepReply>> proposeSteps(List<ShardReadWriteSet> steps) {
        // The last prepare or commit starts the Raft round, and all other steps linger for it. If the first step
        // started the round, the later steps would miss that round.
        int last = steps.size() - 1;
        while (last >= 0 && steps.get(last).step() instanceof Operation.EndPart) {
            last--;
        }
        List<CompletableFuture<StepReply>> replies = new ArrayList<>(steps.size());
        for (ShardReadWriteSet each : steps) {
            Duration linger = replies.size() == last ? Duration.ZERO : LINGER;
            replies.add(Task.start(() ->
                    each.step() instanceof Operation.EndPart end ? queueResolve(end) : proposeStep(each, linger)));
        }
        return replies;
    }

    private CompletableFuture<StepReply> proposeStep(ShardReadWriteSet each, Duration linger) throws IOException {
        return database.shard()
                .propose(each.author(), each.operations(), each.conditions(), each.requestId(), linger)
                .thenCompose(commit -> Task.<StepReply>now(() -> each.step() instanceof Operation.Prepare
                        ? new StepReply.Prepared(partOf(commit))
                        : new StepReply.Decided(commit)))
                .exceptionallyCompose(failure -> Task.cause(failure) instanceof RefusedException refused
                                && (refused.reason() == Reason.LOCKED || refused.reason() == Reason.TABLE_CHANGED)
                        ? CompletableFuture.completedFuture(new StepReply.Deferred())
                        : CompletableFuture.failedFuture(failure));
    }

    /**
     * Queues the commit or abort of a prepared part for the shard's next block. If that fails, for example because the
     * block is full, it is retried once, and then left to {@link InDoubtResolver}.
     */
    private CompletableFuture<StepReply> queueResolve(Operation.EndPart step) throws IOException {
        CompletableFuture<?> unused = database.shard()
                .endWithNext(step, LINGER)
                .exceptionallyCompose(
                        failure -> BlockingCalls.start(router.workers(), () -> write(ShardReadWriteSet.of(step))));
        return CompletableFuture.completedFuture(new StepReply.Queued());
    }

    /**
     * Writes with wait-die conflict handling: an older transaction waits for a younger lock holder, and a younger one
     * aborts. Waits go in one direction only, so they cannot form a cycle. A holder whose outcome is already known is
     * resolved first, whatever its age.
     *
     * @param mustAbortFor tests whether this write must abort instead of waiting for a lock holder. A write that holds
     *     no locks in other shards can always wait
     * @throws LockedException if the write must abort, or has waited for {@link #LOCK_TIMEOUT_NANOS}
     */
    private Commit write(ShardReadWriteSet readWriteSet, Predicate<OpenPart> mustAbortFor) throws IOException {
        long deadline = System.nanoTime() + LOCK_TIMEOUT_NANOS;
        for (; ; ) {
            try {
                return propose(readWriteSet);
            } catch (LockedException e) {
                OpenPart holder = e.holder();
                boolean released = holder == null
                        || resolveIfPossible(holder)
                        || (!mustAbortFor.test(holder) && awaitResolved(holder, deadline));
                if (!released || System.nanoTime() - deadline > 0) {
                    throw e;
                }
            }
        }
    }

    /**
     * Resolves the prepared part that holds a lock, if its transaction has an outcome. Returns whether the part was
     * resolved. I/O failures are swallowed, because they would make the outcome of the waiting write look unknown.
     */
    private boolean resolveIfPossible(OpenPart holder) {
        try {
            return resolveIfDecided(holder).isPresent();
        } catch (IOException e) {
            return false;
        }
    }

    /** Proposes a batch once, and waits for its outcome but not for locks. */
    Commit propose(ShardReadWriteSet readWriteSet) throws IOException {
        return database.shard()
                .write(
                        readWriteSet.author(),
                        readWriteSet.operations(),
                        readWriteSet.conditions(),
                        readWriteSet.requestId());
    }

    private boolean awaitResolved(OpenPart part, long deadline) throws IOException {
        Thread waiter = Thread.currentThread();
        Runnable wake = () -> LockSupport.unpark(waiter);
        LedgerFeed feed = new LedgerFeed(database.engine());
        feed.addBell(wake);
        try {
            while (open(part.transaction()) != null) {
                if (System.nanoTime() - deadline > 0 || waiter.isInterrupted()) {
                    return false;
                }
                LockSupport.parkNanos(deadline - System.nanoTime());
            }
            return true;
        } finally {
            feed.removeBell(wake);
        }
    }

    private @Nullable OpenPart open(String transaction) throws IOException {
        return database.shard().open(database.snapshot()).stream()
                .filter(part -> part.transaction().equals(transaction))
                .findAny()
                .orElse(null);
    }

    /** Returns the parts that are prepared but unresolved in a snapshot, and that write any of the keys to be read. */
    List<OpenPart> writing(Footprint read, Snapshot snapshot) throws IOException {
        return database.shard().open(snapshot).stream()
                .filter(part -> read.conflictsWith(part.keys()))
                .toList();
    }

    /**
     * Looks up the outcome of a prepared part's transaction at the transaction's home shard. If there is an outcome,
     * resolves the part and returns the outcome. Otherwise returns empty.
     */
    Optional<OutcomeEntry> resolveIfDecided(OpenPart part) throws IOException {
        Optional<OutcomeEntry> decided =
                router.step(router.layout().shardOf(part.home()), home -> home.outcome(part.transaction()));
        if (decided.isPresent() && open(part.transaction()) != null) {
            resolve(new Operation.EndPart(part.transaction(), decided.get().forParts()), true);
        }
        return decided;
    }

    /**
     * Calls {@link #resolveIfDecided(OpenPart)} for several parts in parallel, and returns the outcomes in the same
     * order.
     */
    List<Optional<OutcomeEntry>> resolveIfDecided(List<OpenPart> parts) throws IOException {
        return router.each(IntStream.range(0, parts.size()).boxed().toList(), i -> resolveIfDecided(parts.get(i)));
    }

    /**
     * Resolves an in-doubt part: asks the home shard to abort the transaction unless it has an outcome, and applies
     * whichever outcome the home returns.
     */
    void recover(OpenPart part) throws IOException {
        OutcomeEntry decided = router.step(
                        router.layout().shardOf(part.home()),
                        home -> home.abort(part.transaction(), "its coordinator did not commit it in time"))
                .orElseThrow();
        resolve(new Operation.EndPart(part.transaction(), decided.forParts()), true);
    }

    void awaitCurrent() throws IOException {
        Task.await(current.get());
    }

    @Override
    public Optional<OutcomeEntry> outcome(String transaction) throws IOException {
        Optional<OutcomeEntry> known = applied(transaction);
        if (known.isPresent()) {
            return known;
        }
        awaitCurrent();
        return applied(transaction);
    }

    private Optional<OutcomeEntry> applied(String transaction) throws IOException {
        Revision entry = database.shard().outcome(transaction);
        return entry == null
                ? Optional.empty()
                : Optional.of(new OutcomeEntry(
                        shard,
                        Objects.requireNonNull(database.transactions().outcome(transaction)),
                        database.blockOf(entry.sequence()),
                        CommitRecord.parse(Objects.requireNonNull(entry.value()))));
    }

    @Override
    public Optional<OutcomeEntry> abort(String transaction, String reason) throws IOException {
        try {
            if (applied(transaction).isEmpty()) {
                propose(ShardReadWriteSet.of(new Operation.EndTransaction(transaction, false, reason)));
            }
        } catch (RefusedException e) {
            if (e.reason() != Reason.TRANSACTION_ENDED && e.reason() != Reason.LOCKED) {
                throw e;
            }
        }
        return applied(transaction);
    }

    @Override
    public boolean knowsRequest(String author, byte[] requestId) throws IOException {
        awaitCurrent();
        return database.shard().request(author, requestId) >= 0;
    }

    @Override
    public Optional<String> findRetried(ShardReadWriteSet readWriteSet) throws IOException {
        awaitCurrent();
        ShardLedger ledger = database.shard();
        long sequence =
                readWriteSet.requestId() == null ? -1 : ledger.request(readWriteSet.author(), readWriteSet.requestId());
        if (sequence < 0
                && readWriteSet.operations().get(0) instanceof Operation.Put put
                && ledger.table(put.table()).policy() == TablePolicy.WRITE_ONCE) {
            sequence = database.snapshot().newestSequence(put.table(), put.key());
        }
        return sequence < 0 ? Optional.empty() : Optional.ofNullable(ledger.transactionOf(sequence));
    }

    @Override
    public boolean hasWritten(String transaction, List<Operation> operations) throws IOException {
        OutcomeEntry outcomeEntry = outcome(transaction).orElse(null);
        return outcomeEntry != null
                && database.shard().holds(outcomeEntry.outcome().sequence() - operations.size(), operations);
    }
}
