package io.blockdb.shards;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Commit;
import io.blockdb.db.Condition;
import io.blockdb.db.ConflictException;
import io.blockdb.db.DutyStatus;
import io.blockdb.db.Footprint;
import io.blockdb.db.LockedException;
import io.blockdb.db.OpenPart;
import io.blockdb.db.Operation;
import io.blockdb.db.ShardLedger;
import io.blockdb.db.Snapshot;
import io.blockdb.db.Transactions;
import io.blockdb.db.WriteBatch;
import io.blockdb.db.duty.Duty;
import io.blockdb.db.duty.StepResult;
import io.blockdb.proof.ShardLayout;
import io.blockdb.raft.RaftMember;
import io.blockdb.raft.ShardService;
import io.blockdb.raft.ShardService.Call;
import io.blockdb.raft.ShardedMember;
import io.blockdb.raft.calls.BlockingCalls;
import io.blockdb.raft.group.MemberConfig;
import io.blockdb.service.Cut;
import io.blockdb.service.NotServedException;
import io.blockdb.service.Task;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A member's entry point to all shards of the cluster. It connects the router, the two-phase commit coordinator,
 * cross-shard reads and the check of definitions, and runs their background tasks.
 *
 * <p>Threading: thread-safe. Methods that return no future may block.
 */
public final class Shards {
    /** The timeout of a remote write call. It exceeds the time that the callee may wait for locks or for a leader. */
    private static final Duration WRITE_TIMEOUT = Duration.ofSeconds(12);

    /**
     * The timeout of a remote call that carries the steps of several transactions. It is short, because other
     * transactions queue behind the call.
     */
    private static final Duration BATCHED_CALL_TIMEOUT = Duration.ofSeconds(1);

    static final Duration READ_PATIENCE = Duration.ofSeconds(25);

    /** How long a shard must be leaderless to count as unavailable. An election takes less time. */
    private static final long UNAVAILABLE_AFTER_NANOS = TimeUnit.SECONDS.toNanos(5);

    private static final long POLL_MILLIS = 200;

    private final ShardedMember replicas;
    private final ShardRouter router = new ClusterRouter();
    private final ShardService<Participant> participants;
    private final ShardService<ShardReader> readers;
    private final TwoPhaseCoordinator coordinator;
    private final CrossShardReads reads;
    private final DefinitionAgreement agreement;
    private final Duty comparisonTask =
            new Duty("shard_definitions", "keeping the definitions of the shards equal", this::compare);

    /** The {@link System#nanoTime} at which all shards were last seen to have a quorum. */
    private volatile long allAvailableAt = System.nanoTime();

    /**
     * Registers the shard services and starts the background tasks. The services respond to other members until the
     * replicas are closed.
     */
    public Shards(ShardedMember replicas, MemberConfig config) {
        LongSupplier micros = config.options().environment().clock()::micros;
        this.replicas = replicas;
        this.participants = replicas.offer(Participant.class, WRITE_TIMEOUT, this::participant);
        this.readers = replicas.offer(
                ShardReader.class, READ_PATIENCE, (shard, member) -> new LocalShardReader(participant(shard, member)));
        this.coordinator = new TwoPhaseCoordinator(router, config.nodeId(), micros);
        this.reads = new CrossShardReads(router, coordinator);
        this.agreement = new DefinitionAgreement(
                replicas.count(),
                new SchemaChanges(router, coordinator, reads),
                () -> first().openDatabase(),
                shard -> replicas.lastTopology().leader(shard) != null);
        if (config.options().readOnly()) {
            return; // A read-only member cannot resolve parts, and a part without an outcome blocks no reader.
        }
        replicas.pauseErasureWhile(agreement::erasurePause);
        replicas.start(comparisonTask.check(DutyStatus.State.PAUSED, agreement::problem));
        InDoubtResolver resolver = new InDoubtResolver(micros);
        replicas.start(new Duty(
                "open_transactions",
                "ending abandoned transactions",
                () -> ShardedMember.result(resolver.check(led(), System.nanoTime()), resolver.problem())));
    }

    /**
     * Runs one step of the background task that compares the shards' definitions. Every member compares, because each
     * member must reject its own clients' requests while definitions differ. Only the leader of shard 0 repairs
     * differences in this task.
     */
    private StepResult compare() throws IOException {
        if (agreement.outage() == null) {
            allAvailableAt = System.nanoTime();
        }
        RaftMember first = replicas.serving(0);
        if (first != null && !agreement.isSettled()) {
            agreement.compareAvailable();
            if (first.isLeader()) {
                agreement.catchUp(difference -> true, comparisonTask::progress);
            } else {
                agreement.refreshAll(comparisonTask::progress);
            }
        }
        return StepResult.DONE;
    }

    private RaftMember first() {
        return Objects.requireNonNull(replicas.held(0));
    }

    private final class ClusterRouter implements ShardRouter {
        private final Map<Integer, AdmissionBatcher> admissions = new ConcurrentHashMap<>();

        @Override
        public ShardLayout layout() throws IOException {
            return replicas.layout();
        }

        @Override
        public <R> R step(int shard, Call<Participant, R> call) throws IOException {
            return participants.call(shard, call);
        }

        @Override
        public CompletableFuture<Void> admit(int shard, long bytes) throws IOException {
            RaftMember member = replicas.acquire(shard);
            if (member == null) {
                return admissions.computeIfAbsent(shard, this::remoteAdmissions).admit(bytes);
            }
            try {
                return member.openDatabase().shard().admit(bytes);
            } finally {
                replicas.release(shard);
            }
        }

        private AdmissionBatcher remoteAdmissions(int shard) {
            return new AdmissionBatcher(
                    workers(),
                    bytes -> participants.tryRemote(shard, remote -> {
                        remote.admit(bytes);
                        return true;
                    }));
        }

        @Override
        public List<CompletableFuture<StepReply>> proposeSteps(int shard, List<ShardReadWriteSet> steps)
                throws IOException {
            RaftMember member = replicas.acquire(shard);
            if (member == null) {
                return participants
                        .within(BATCHED_CALL_TIMEOUT)
                        .tryRemote(shard, remote -> remote.submitAll(steps))
                        .stream()
                        .map(CompletableFuture::completedFuture)
                        .toList();
            }
            List<CompletableFuture<StepReply>> replies = List.of();
            try {
                replies = participant(shard, member).proposeSteps(steps);
                return replies;
            } finally {
                CompletableFuture<?> unused = CompletableFuture.allOf(replies.toArray(CompletableFuture<?>[]::new))
                        .whenComplete((done, failure) -> replicas.release(shard));
            }
        }

        @Override
        public Commit write(int shard, ShardReadWriteSet readWriteSet) throws IOException {
            return participants.callOnce(shard, participant -> participant.write(readWriteSet));
        }

        @Override
        public <R> R read(int shard, Call<ShardReader, R> call) throws IOException {
            return readers.call(shard, call);
        }

        @Override
        public Executor workers() {
            return replicas.workers();
        }
    }

    private LocalParticipant participant(int shard, RaftMember member) {
        return new LocalParticipant(shard, member.openDatabase(), member::awaitCurrent, router);
    }

    private List<LocalParticipant> led() {
        List<LocalParticipant> led = new ArrayList<>();
        for (int shard = 0; shard < replicas.count(); shard++) {
            RaftMember member = replicas.serving(shard);
            if (member != null && member.isLeader()) {
                led.add(participant(shard, member));
            }
        }
        return led;
    }

    /** Returns a new, unique id for a transaction that this member coordinates. */
    String newId() {
        return coordinator.newId();
    }

    /** Returns the member that holds the local replicas and tracks where the other shards are. */
    public ShardedMember replicas() {
        return replicas;
    }

    /**
     * Returns the shard layout: the shards' ledger ids and the mapping of keys to shards.
     *
     * @throws NotServedException until this member has created or copied shard 0
     */
    public ShardLayout layout() throws IOException {
        return replicas.layout();
    }

    /**
     * Returns the tracker of whether all shards have the same definitions. Use it only once this member's replica of
     * shard 0 has served.
     */
    public DefinitionAgreement agreement() {
        return agreement;
    }

    /**
     * Takes a cross-shard snapshot for listing definitions. While a shard is unavailable, it returns a snapshot of
     * shard 0 alone.
     */
    Cut cutForDefinitions() throws IOException {
        CompletableFuture<Cut> whole = null;
        while (agreement.outage() == null || System.nanoTime() - allAvailableAt < UNAVAILABLE_AFTER_NANOS) {
            whole = whole == null ? start(reads::cut) : whole;
            if (Task.await(whole.thenApply(cut -> true).completeOnTimeout(false, POLL_MILLIS, TimeUnit.MILLISECONDS))) {
                return whole.join();
            }
        }
        ShardReader.Head head = router.read(0, reader -> reader.head(ShardReader.NOW, Long.MAX_VALUE));
        return Cut.ofFirstShard(head.height(), replicas.count());
    }

    /**
     * Returns the greatest height at which this member's coordinator has committed a batch in a shard, or -1 if there
     * is none. The height covers all writes that this member has sent to other members' replicas. It may omit writes to
     * a local replica, but that replica has applied them.
     */
    public long committedHeight(int shard) {
        return coordinator.committedHeight(shard);
    }

    /**
     * Returns the largest consistent cross-shard snapshot of the blocks that this member's replicas have applied. This
     * needs no quorum, so the snapshot may lack writes that other members have acknowledged.
     *
     * @param replicas this member's replica of every shard
     * @param closed an earlier consistent snapshot, which all these replicas have reached. Only later blocks are read
     */
    public Cut appliedCut(List<BlockDb> replicas, Cut closed) throws IOException {
        List<ShardReader.Head> heads = new ArrayList<>();
        for (int shard = 0; shard < replicas.size(); shard++) {
            BlockDb replica = replicas.get(shard);
            Snapshot applied = replica.snapshot();
            long from = replica.snapshotAt(closed.height(shard)).sequence();
            heads.add(new ShardReader.Head(
                    applied.height(), applied.sequence(), replica.shard().dependencies(from, applied)));
        }
        return CrossShardReads.largestClosedCut(heads, layout());
    }

    /** Returns the reader for cross-shard snapshots and queries. */
    public CrossShardReads reads() {
        return reads;
    }

    /** Runs a call for every shard in parallel, and returns the results in shard order. */
    public <R> List<R> each(Call<Integer, R> call) throws IOException {
        return router.each(router.all(), call);
    }

    /** Runs a blocking task in a worker thread. */
    public <R extends @Nullable Object> CompletableFuture<R> start(Callable<R> task) {
        return BlockingCalls.start(router.workers(), task);
    }

    /**
     * Writes a batch whose conditions are on single keys, asynchronously. It first waits for transaction locks, which
     * shard 0 manages for the keys of all shards. A small batch on local replicas blocks no thread, unless it conflicts
     * with a prepared part.
     */
    CompletableFuture<ShardCommit> write(WriteBatch batch, Executor callbackExecutor) throws IOException {
        return first().openDatabase()
                .transactions()
                .whenUnlocked(
                        batch,
                        callbackExecutor,
                        waited -> waited
                                ? Task.after(
                                        confirmPermissions(batch.conditions()),
                                        callbackExecutor,
                                        () -> route(batch, callbackExecutor))
                                : route(batch, callbackExecutor));
    }

    /**
     * Rechecks an author's permissions against the current state of shard 0, and fails with a {@link ConflictException}
     * if they have changed. Other shards cannot check permissions at commit, so a write that waited for a lock could
     * otherwise commit long after a revocation.
     *
     * @param conditions a batch's conditions, of which only those on permissions are checked
     */
    CompletableFuture<Void> confirmPermissions(List<? extends Condition> conditions) {
        if (conditions.stream().noneMatch(Condition::isOnRights)) {
            return CompletableFuture.completedFuture(null);
        }
        RaftMember first = first();
        // Continue in another thread, because the caller goes on to write, and the Raft apply thread must never write.
        return Task.after(first.awaitCurrent(), ForkJoinPool.commonPool(), () -> {
            first.openDatabase().shard().checkPermissions(conditions);
            return CompletableFuture.completedFuture(null);
        });
    }

    /** Writes a batch directly if it involves one shard, and by two-phase commit otherwise. */
    private CompletableFuture<ShardCommit> route(WriteBatch batch, Executor callbackExecutor) throws IOException {
        PartitionedBatch partitioned = PartitionedBatch.of(layout(), batch);
        if (!agreement.allows(partitioned)) {
            return start(() -> {
                agreement.requireWritable(partitioned);
                return coordinator.write(partitioned);
            });
        }
        if (!partitioned.parts().isEmpty()) {
            return coordinator.writeAsync(partitioned, callbackExecutor);
        }
        int home = partitioned.home();
        RaftMember member = replicas.acquire(home);
        if (member == null) {
            return start(() -> coordinator.write(partitioned));
        }
        // Only shard 0 stores the principals, so drop the conditions on permissions for any other shard.
        WriteBatch own = home == 0
                ? batch
                : batch.withConditions(partitioned.readWriteSet(home).conditions());
        return member.openDatabase()
                .shard()
                .writeAsync(own, callbackExecutor)
                .whenComplete((commit, failure) -> replicas.release(home))
                .thenApply(commit -> new ShardCommit(home, commit, null))
                .exceptionallyCompose(failure -> failure.getCause() instanceof LockedException
                        ? start(() -> coordinator.write(partitioned))
                        : CompletableFuture.failedFuture(failure));
    }

    /** Returns whether an author has used a request id for a batch whose home is the given shard. */
    boolean knowsRequest(int home, String author, byte[] requestId) throws IOException {
        return router.step(home, shard -> shard.knowsRequest(author, requestId));
    }

    /**
     * Resolves the local replica's prepared parts that write a key and whose transactions already have an outcome. The
     * replica must have caught up with its leader. Once the future completes, a local read of that key is linearizable.
     */
    CompletableFuture<List<Optional<OutcomeEntry>>> awaitWritten(int shard, TableName table, byte[] key)
            throws IOException {
        RaftMember member = replicas.held(shard);
        if (member == null) {
            throw new NotServedException("shard " + shard + " has just moved away from this member");
        }
        LocalParticipant replica = participant(shard, member);
        List<OpenPart> parts = replica.writing(
                new Footprint().addRead(table, key), replica.database().snapshot());
        return parts.isEmpty()
                ? CompletableFuture.completedFuture(List.of())
                : start(() -> replica.resolveIfDecided(parts));
    }

    /** Commits a schema change, such as a new table or index, in all shards. Returns the commit in shard 0. */
    Commit define(List<Operation> definitions, String author) throws IOException {
        return agreement.change(definitions, author);
    }

    /**
     * Begins a transaction. This member's replica of shard 0 must have caught up with its leader, because it supplies
     * the table policies.
     *
     * @param id the transaction id, as for {@link Transactions#begin(String)}
     */
    ShardTransaction begin(String id, String author, boolean readOnly) throws IOException {
        ShardLedger first = first().openDatabase().shard();
        return new ShardTransaction(
                router, coordinator, agreement, table -> first.table(table).policy(), id, author, readOnly);
    }

    /** Returns a transaction's commit record, or null if it has none so far. */
    public @Nullable OutcomeEntry decision(String id) throws IOException {
        return coordinator.decision(id);
    }

    /**
     * Returns an entry that shows a transaction to be committed, or null if there is none so far. Unlike
     * {@link #decision}, this also works if the commit record was lost in a cluster recovery.
     */
    @Nullable
    OutcomeEntry commitOf(String id) throws IOException {
        return coordinator.commitOf(id);
    }

    /**
     * Resolves all parts of a committed transaction, and returns once every participant has applied its writes.
     *
     * @param decision the result of {@link #decision}
     */
    public void complete(String id, OutcomeEntry decision) throws IOException {
        coordinator.complete(id, decision);
    }

    /** Aborts a transaction unless it has committed, and returns its outcome. All shards must be available. */
    OutcomeEntry settle(String id, String reason) throws IOException {
        return coordinator.settle(id, reason);
    }
}
