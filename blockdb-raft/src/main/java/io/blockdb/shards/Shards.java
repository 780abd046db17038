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
 * All shards of a cluster as one database, seen from one member.
 *
 * <p>Threading: any thread. Methods without a future block.
 */
public final class Shards {
    /** Longer than a call may wait for locks or for a leader. */
    private static final Duration WRITE_PATIENCE = Duration.ofSeconds(12);

    /** Other transactions queue behind a shared call, so it gives up early. */
    private static final Duration SHARED_PATIENCE = Duration.ofSeconds(1);

    static final Duration READ_PATIENCE = Duration.ofSeconds(25);

    /** A shard that has had no leader for this long is not just holding an election. */
    private static final long AWAY_NANOS = TimeUnit.SECONDS.toNanos(5);

    private static final long LOOK_MILLIS = 200;

    private final ShardedMember replicas;
    private final ShardRouter router = new ClusterRouter();
    private final ShardService<Participant> participants;
    private final ShardService<ShardReader> sources;
    private final TwoPhaseCoordinator coordinator;
    private final CrossShardReads reads;
    private final DefinitionAgreement agreement;
    private final Duty comparing =
            new Duty("shard_definitions", "keeping the definitions of the shards equal", this::compare);

    /** When all shards were last seen with a majority. */
    private volatile long completeAt = System.nanoTime();

    /** Answers the other members until the replicas are closed. */
    public Shards(ShardedMember replicas, MemberConfig config) {
        LongSupplier micros = config.options().environment().clock()::micros;
        this.replicas = replicas;
        this.participants = replicas.offer(Participant.class, WRITE_PATIENCE, this::participant);
        this.sources = replicas.offer(
                ShardReader.class, READ_PATIENCE, (shard, member) -> new LocalShardReader(participant(shard, member)));
        this.coordinator = new TwoPhaseCoordinator(router, config.nodeId(), micros);
        this.reads = new CrossShardReads(router, coordinator);
        this.agreement = new DefinitionAgreement(
                replicas.count(),
                new SchemaChanges(router, coordinator, reads),
                () -> first().openDatabase(),
                shard -> replicas.lastTopology().leader(shard) != null);
        if (config.options().readOnly()) {
            return; // No part can end. One that its home has not decided is in no reader's way.
        }
        replicas.pauseErasureWhile(agreement::erasurePause);
        replicas.start(comparing.check(DutyStatus.State.PAUSED, agreement::problem));
        InDoubtResolver resolver = new InDoubtResolver(micros);
        replicas.start(new Duty(
                "open_transactions",
                "ending abandoned transactions",
                () -> ShardedMember.result(resolver.check(led(), System.nanoTime()), resolver.problem())));
    }

    /** Every member compares, because each refuses the requests of its own clients. The leader of shard 0 copies. */
    private StepResult compare() throws IOException {
        if (agreement.outage() == null) {
            completeAt = System.nanoTime();
        }
        RaftMember first = replicas.serving(0);
        if (first != null && !agreement.isSettled()) {
            agreement.compareAvailable();
            if (first.isLeader()) {
                agreement.catchUp(difference -> true, comparing::progress);
            } else {
                agreement.refreshAll(comparing::progress);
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
                return participants.within(SHARED_PATIENCE).tryRemote(shard, remote -> remote.submitAll(steps)).stream()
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
            return sources.call(shard, call);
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

    /** An id for a transaction of this member. */
    String newId() {
        return coordinator.newId();
    }

    /** Where the shards are. */
    public ShardedMember replicas() {
        return replicas;
    }

    /** As {@link ShardedMember#layout}. */
    public ShardLayout layout() throws IOException {
        return replicas.layout();
    }

    /** Whether the shards have the same definitions. Use it only once this member's replica of shard 0 has served. */
    public DefinitionAgreement agreement() {
        return agreement;
    }

    /** As {@link CrossShardReads#cut}. While a shard is away, it is a cut of shard 0 alone. */
    Cut cutForDefinitions() throws IOException {
        CompletableFuture<Cut> whole = null;
        while (agreement.outage() == null || System.nanoTime() - completeAt < AWAY_NANOS) {
            whole = whole == null ? start(reads::cut) : whole;
            if (Task.await(whole.thenApply(cut -> true).completeOnTimeout(false, LOOK_MILLIS, TimeUnit.MILLISECONDS))) {
                return whole.join();
            }
        }
        ShardReader.Head head = router.read(0, source -> source.head(ShardReader.NOW, Long.MAX_VALUE));
        return Cut.ofFirstShard(head.height(), replicas.count());
    }

    /**
     * The greatest height of a shard at which this member has committed a batch through another member's replica; -1 if
     * it has not. Its own replicas have applied all that it commits through them.
     */
    public long committedHeight(int shard) {
        return coordinator.committedHeight(shard);
    }

    /**
     * The largest closed cut of the blocks that this member's replicas have applied. It needs no quorum, so it may lack
     * writes that other members have acknowledged.
     *
     * @param replicas this member's replica of every shard
     * @param closed an earlier closed cut, which all these replicas have reached. Only later blocks are read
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

    /** Reads over several shards. */
    public CrossShardReads reads() {
        return reads;
    }

    /** Does something for all shards at once, and returns the results in their order. */
    public <R> List<R> each(Call<Integer, R> call) throws IOException {
        return router.each(router.all(), call);
    }

    /** Runs something that blocks in a thread of its own. */
    public <R extends @Nullable Object> CompletableFuture<R> start(Callable<R> task) {
        return BlockingCalls.start(router.workers(), task);
    }

    /**
     * As {@link BlockDb#writeAsync}, for a batch whose conditions are about keys. No thread waits for a small batch
     * whose shards this member holds, unless a prepared part is in its way. Shard 0 has the transaction locks for all
     * keys.
     */
    CompletableFuture<ShardCommit> write(WriteBatch batch, Executor answers) throws IOException {
        return first().openDatabase()
                .transactions()
                .whenUnlocked(
                        batch,
                        answers,
                        waited -> waited
                                ? Task.after(
                                        confirmPermissions(batch.conditions()), answers, () -> route(batch, answers))
                                : route(batch, answers));
    }

    /**
     * Fails with a {@link ConflictException} if an author's permissions have changed. Only shard 0 could check that at
     * the commit, so without this call a write that has waited for a lock would outlive a revocation by that long.
     *
     * @param conditions those on permissions are checked, all others ignored
     */
    CompletableFuture<Void> confirmPermissions(List<? extends Condition> conditions) {
        if (conditions.stream().noneMatch(Condition::isOnRights)) {
            return CompletableFuture.completedFuture(null);
        }
        RaftMember first = first();
        // The thread that applies the Raft log must not go on to write.
        return Task.after(first.awaitCurrent(), ForkJoinPool.commonPool(), () -> {
            first.openDatabase().shard().checkPermissions(conditions);
            return CompletableFuture.completedFuture(null);
        });
    }

    /** Writes a batch to its shard, or to several with two-phase commit. */
    private CompletableFuture<ShardCommit> route(WriteBatch batch, Executor answers) throws IOException {
        PartitionedBatch partitioned = PartitionedBatch.of(layout(), batch);
        if (!agreement.allows(partitioned)) {
            return start(() -> {
                agreement.requireWritable(partitioned);
                return coordinator.write(partitioned);
            });
        }
        if (!partitioned.parts().isEmpty()) {
            return coordinator.writeAsync(partitioned, answers);
        }
        int home = partitioned.home();
        RaftMember member = replicas.acquire(home);
        if (member == null) {
            return start(() -> coordinator.write(partitioned));
        }
        // Only shard 0 has the principals.
        WriteBatch own = home == 0
                ? batch
                : batch.withConditions(partitioned.readWriteSet(home).conditions());
        return member.openDatabase()
                .shard()
                .writeAsync(own, answers)
                .whenComplete((commit, failure) -> replicas.release(home))
                .thenApply(commit -> new ShardCommit(home, commit, null))
                .exceptionallyCompose(failure -> failure.getCause() instanceof LockedException
                        ? start(() -> coordinator.write(partitioned))
                        : CompletableFuture.failedFuture(failure));
    }

    /** Whether an author has used a request id for a batch with this home. */
    boolean knowsRequest(int home, String author, byte[] requestId) throws IOException {
        return router.step(home, shard -> shard.knowsRequest(author, requestId));
    }

    /**
     * Completes once no committed transaction has yet to write a key into this member's replica, which must be current.
     * A read of that one key is linearizable afterwards.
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

    /** Creates or alters a table, or creates or deletes an index, in all shards. Returns its entry in shard 0. */
    Commit define(List<Operation> definitions, String author) throws IOException {
        return agreement.change(definitions, author);
    }

    /**
     * Begins a transaction. This member's replica of shard 0 must be current, because it knows the tables.
     *
     * @param id as in {@link Transactions#begin(String)}
     */
    ShardTransaction begin(String id, String author, boolean readOnly) throws IOException {
        ShardLedger first = first().openDatabase().shard();
        return new ShardTransaction(
                router, coordinator, agreement, table -> first.table(table).policy(), id, author, readOnly);
    }

    /** The decision to commit a transaction, or null if there is none so far. */
    public @Nullable OutcomeEntry decision(String id) throws IOException {
        return coordinator.decision(id);
    }

    /** As {@link TwoPhaseCoordinator#commitOf}. */
    @Nullable
    OutcomeEntry commitOf(String id) throws IOException {
        return coordinator.commitOf(id);
    }

    /** Returns once all parts of a transaction with this {@link #decision} have written their entries. */
    public void complete(String id, OutcomeEntry decision) throws IOException {
        coordinator.complete(id, decision);
    }

    /** Aborts a transaction unless it was committed, and returns how it has ended. All shards must answer. */
    OutcomeEntry settle(String id, String reason) throws IOException {
        return coordinator.settle(id, reason);
    }
}
