package io.blockdb.db.commit;

import io.blockdb.base.DaemonThreads;
import io.blockdb.base.TableName;
import io.blockdb.db.Batch;
import io.blockdb.db.Commit;
import io.blockdb.db.Condition;
import io.blockdb.db.Operation;
import io.blockdb.db.Options;
import io.blockdb.db.OutcomeUnknownException;
import io.blockdb.db.ReadOnlyException;
import io.blockdb.db.RefusedException;
import io.blockdb.db.Replication;
import io.blockdb.db.WriteBatch;
import io.blockdb.db.find.ValueRule;
import io.blockdb.db.find.execution.FieldIndexes;
import io.blockdb.db.format.Break;
import io.blockdb.db.format.SystemTables;
import io.blockdb.db.rules.FeatureVersionTable;
import io.blockdb.db.rules.RetentionTable;
import io.blockdb.db.rules.StateTable;
import io.blockdb.db.state.Breaks;
import io.blockdb.db.state.LedgerState;
import io.blockdb.io.Environment;
import io.blockdb.ledger.DiskFullException;
import io.blockdb.locks.DistributedLocks;
import io.blockdb.proof.EntryLeaf;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The write path of an open database. Generates salts, checks values, prepares batches in the caller's thread, and
 * hands them to the commit pipeline.
 *
 * <p>Threading: all methods may be called from any thread.
 */
public final class WritePath {
    private final Environment environment;
    private final LedgerState state;
    private final Breaks breaks;
    private final @Nullable Replication replication;

    /** Null if the database is written through its engine only. */
    private final @Nullable CommitPipeline pipeline;

    private final ExecutorService leaders;
    private final @Nullable BackgroundSync syncer;

    /** Null if puts are replicated, synced before their answer, or timed. */
    private final @Nullable SinglePutFastPath fastPath;

    /** @param replication null if the database is written through its engine only */
    public WritePath(
            LedgerState state,
            FieldIndexes indexes,
            Breaks breaks,
            Options options,
            @Nullable Replication replication) {
        this.environment = options.environment();
        this.state = state;
        this.breaks = breaks;
        this.replication = replication;
        this.leaders = new ThreadPoolExecutor(
                1,
                1,
                0,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(),
                DaemonThreads.named("blockdb-commit"),
                (task, closed) -> task.run());
        this.pipeline = replication == null
                ? null
                : new CommitPipeline(
                        state, indexes, replication, new BreakWriter(state, breaks, replication), options, leaders);
        this.syncer = options.walSyncIntervalMillis() > 0 && !options.readOnly()
                ? new BackgroundSync(state, options.walSyncIntervalMillis())
                : null;
        this.fastPath = pipeline != null
                        && replication instanceof LocalReplication
                        && syncer != null
                        && state.timings() == Options.defaults().timings()
                ? new SinglePutFastPath(state, pipeline, environment.clock())
                : null;
    }

    /** As {@code BlockDb.put(TableName, byte[], byte[])}, without waiting for locks. */
    public Commit put(TableName table, byte[] key, byte[] value) throws IOException {
        Commit commit = fastPath == null ? null : fastPath.put(table, key, value);
        return commit == null
                ? write(List.of(new Operation.Put(table, key, value, 0)), "", null, List.of())
                : written(commit);
    }

    private Commit written(Commit commit) {
        if (syncer != null) {
            syncer.written();
        }
        return commit;
    }

    /** As {@code BlockDb.write}, without waiting for locks. */
    public Commit write(WriteBatch batch) throws IOException {
        return write(batch.operations(), batch.author(), batch.requestId(), batch.conditions());
    }

    /** As {@link #write(WriteBatch)}. */
    public Commit write(
            List<Operation> operations, String author, byte @Nullable [] requestId, List<Condition> conditions)
            throws IOException {
        CommitPipeline commits = pipeline();
        for (; ; ) {
            Batch batch = prepare(operations, author, requestId, conditions);
            RuleViolations violations = RuleViolations.of(operations, state);
            try {
                return written(commits.commit(batch.checked(violations.check())));
            } catch (RefusedException e) {
                if (e.reason() != RefusedException.Reason.TABLE_CHANGED) {
                    throw violations.explained(e);
                }
            }
        }
    }

    /** As {@code BlockDb.writeAsync}. */
    public CompletableFuture<Commit> writeAsync(WriteBatch batch, Executor answers) throws IOException {
        return writeAsync(batch, false, answers);
    }

    /** @param verified as in {@link CommitPipeline#commitAsync} */
    public CompletableFuture<Commit> writeAsync(WriteBatch batch, boolean verified, Executor answers)
            throws IOException {
        CommitPipeline commits = pipeline();
        CompletableFuture<Commit> future = new CompletableFuture<>();
        commitAsync(commits, batch, verified, answers, future);
        return future;
    }

    private void commitAsync(
            CommitPipeline commits,
            WriteBatch batch,
            boolean verified,
            Executor answers,
            CompletableFuture<Commit> future)
            throws IOException {
        Batch prepared = prepare(batch.operations(), batch.author(), batch.requestId(), batch.conditions());
        RuleViolations violations = RuleViolations.of(prepared.operations(), state);
        commits.commitAsync(prepared.checked(violations.check()), verified, answers, (commit, failure) -> {
            if (failure == null) {
                future.complete(written(Objects.requireNonNull(commit)));
            } else if (failure instanceof RefusedException e
                    && e.reason() == RefusedException.Reason.TABLE_CHANGED
                    && batch.isRetried()) {
                commitAgain(commits, batch, verified, answers, future);
            } else {
                future.completeExceptionally(failure instanceof RefusedException e ? violations.explained(e) : failure);
            }
        });
    }

    private void commitAgain(
            CommitPipeline commits,
            WriteBatch batch,
            boolean verified,
            Executor answers,
            CompletableFuture<Commit> future) {
        try {
            commitAsync(commits, batch, verified, answers, future);
        } catch (IOException | RuntimeException | Error e) {
            future.completeExceptionally(e);
        }
    }

    /** Generates the salts and checks the limits, in the caller's thread. */
    private Batch prepare(
            List<Operation> operations, String author, byte @Nullable [] requestId, List<Condition> conditions) {
        int level = operations.isEmpty() ? 0 : levelToRead(operations.get(0));
        if (replication != null && level > state.level()) {
            replication.requireLevel(level);
        }
        byte[][] salts = new byte[operations.size()][];
        for (int i = 0; i < salts.length; i++) {
            salts[i] = salt(operations.get(i));
        }
        return new Batch(author, operations, List.of(salts), requestId, conditions);
    }

    /**
     * The level that all members must know before they get a batch with this first operation, even if they refuse it.
     */
    private static int levelToRead(Operation first) {
        if (first instanceof Operation.RaiseLevel raise) {
            return raise.level();
        }
        return first instanceof Operation.ReleaseHold ? RetentionTable.LEVEL : 0;
    }

    private byte[] salt(Operation operation) {
        if (operation instanceof Operation.Put put) {
            checkClientTable(put.table());
            if (state.catalog().of(put.table()).erasable()) {
                return generateSalt();
            }
        } else if (operation instanceof Operation.SetPassword
                || operation instanceof Operation.SetToken
                || operation instanceof Operation.SetIdentity) {
            return generateSalt();
        } else if (operation instanceof Operation.Delete delete) {
            checkClientTable(delete.table());
        }
        return Batch.NO_SALT;
    }

    private byte[] generateSalt() {
        byte[] salt = new byte[EntryLeaf.SALT_LENGTH];
        environment.randomness().fill(salt);
        return salt;
    }

    private static void checkClientTable(TableName table) {
        if (table.isSystem()) {
            throw new IllegalArgumentException(
                    "table '" + table + "' is BlockDB's own: names that begin with _ are reserved");
        }
    }

    /** Commits operations on system tables as one batch. */
    public Commit system(List<Operation> operations, String author) throws IOException {
        return pipeline().commit(prepare(operations, author, null, List.of()));
    }

    /** The lock manager of the cluster, or null if this database's locks concern no other node. */
    public @Nullable DistributedLocks distributedLocks() {
        return replication == null ? null : replication.locks();
    }

    public Breaks breaks() {
        return breaks;
    }

    /** As {@code ShardLedger.record}. */
    public void record(Break added) throws IOException {
        CommitPipeline commits = pipeline();
        Replication members = Objects.requireNonNull(replication);
        Batch batch = BreakWriter.batchOf(added);
        breaks.add(List.of(added));
        members.shareBreaks(breaks.waiting());
        if (!mayFork() && BreakWriter.canWrite(state, members)) {
            try {
                Commit unused = commits.commit(batch);
            } catch (RefusedException e) {
                if (e.reason() != RefusedException.Reason.LEVEL_CONFLICT) {
                    throw e;
                }
                // The level could not be raised after all, so the break waits.
            } catch (DiskFullException | OutcomeUnknownException e) {
                // The break is stored and in force, and the next write tries again.
            }
        }
    }

    /** Without its cluster, a ledger does not know whether other members have survived with more blocks. */
    private boolean mayFork() throws IOException {
        return replication instanceof OfflineMemberReplication
                || (replication instanceof LocalReplication && breaks.isRestoredFromCluster());
    }

    /**
     * Whether the database may add an entry of its own that needs a level of the rules.
     *
     * @throws RefusedException if a member runs an older release, or has not said which
     */
    public boolean mayWriteUpkeep(int level) throws IOException {
        if (replication == null || mayFork()) {
            return false;
        }
        if (state.level() >= level) {
            return true;
        }
        replication.requireLevel(level); // Asks the members now.
        return replication.allKnow(level);
    }

    /**
     * As {@code Store.define}. Raises the level of the rules in the same batch, so that a refusal leaves it as it was.
     */
    public Commit define(List<Operation> asked, String author) throws IOException {
        List<Operation> definitions = needed(asked);
        int level = FeatureVersionTable.neededBy(definitions);
        List<Operation> left = new ArrayList<>(definitions);
        for (; ; ) {
            boolean raises = level > FeatureVersionTable.FIRST && state.level() < level;
            try {
                return raises ? commitRaisingLevel(level, left, author) : system(left, author);
            } catch (RefusedException e) {
                int shift = raises ? 1 : 0;
                if (e.reason() == RefusedException.Reason.PARTLY_STORED) {
                    if (left.get(0) instanceof Operation.CreateTable
                            && e.operations().contains(shift)) {
                        throw e; // The other definitions were meant for a new table.
                    }
                    left = withoutExisting(left, i -> e.operations().contains(i + shift));
                } else if (e.reason() != RefusedException.Reason.LEVEL_CONFLICT || !raises || state.level() < level) {
                    throw e;
                }
                // Otherwise somebody else has raised the level further meanwhile.
            }
        }
    }

    /**
     * The definitions without a switch to off for a table that was never proved, because that must not raise the level.
     *
     * @throws RefusedException if there is nothing else
     * @throws IllegalArgumentException if a rule cannot be read
     */
    public List<Operation> needed(List<Operation> definitions) throws IOException {
        List<Operation> needed = new ArrayList<>();
        for (Operation definition : definitions) {
            if (definition instanceof Operation.SetRule rule
                    && !rule.condition().isEmpty()) {
                ValueRule unused = new ValueRule(rule.table(), rule.condition());
            }
            if (!(definition instanceof Operation.SetProved set)
                    || set.proved()
                    || state.index().get(SystemTables.STATE, StateTable.key(set.table()), Long.MAX_VALUE) != null) {
                needed.add(definition);
            } else if (definitions.size() == 1) {
                throw new RefusedException(
                        RefusedException.Reason.TABLE_CONFLICT, List.of(0), StateTable.neverProved(set.table()));
            }
        }
        return needed;
    }

    /** The definitions that are not in force yet. If all are, the last one, whose entry is then the answer. */
    private static List<Operation> withoutExisting(List<Operation> definitions, IntPredicate stands) {
        List<Operation> left = IntStream.range(0, definitions.size())
                .filter(stands.negate())
                .mapToObj(definitions::get)
                .toList();
        return left.isEmpty() ? List.of(definitions.get(definitions.size() - 1)) : left;
    }

    private Commit commitRaisingLevel(int level, List<Operation> definitions, String author) throws IOException {
        List<Operation> all = new ArrayList<>(definitions);
        all.add(0, new Operation.RaiseLevel(level, FeatureVersionTable.WRITER));
        Commit both = system(all, author);
        return new Commit(
                both.sequence() + 1,
                definitions.size(),
                both.height(),
                both.blockHash(),
                both.timestamp(),
                both.existing());
    }

    /** As {@code ShardLedger.admit}. */
    public CompletableFuture<Void> admit(long bytes) throws IOException {
        return pipeline().admit(bytes);
    }

    /** As {@code ShardLedger.propose}. */
    public CompletableFuture<Commit> propose(
            List<Operation> operations,
            String author,
            byte @Nullable [] requestId,
            List<Condition> conditions,
            Duration patience)
            throws IOException {
        CommitPipeline commits = pipeline();
        Batch batch = prepare(operations, author, requestId, conditions);
        RuleViolations violations = RuleViolations.of(operations, state);
        CompletableFuture<Commit> future = new CompletableFuture<>();
        CommitPipeline.CommitCallback taker = (commit, failure) -> {
            if (failure == null) {
                future.complete(written(Objects.requireNonNull(commit)));
            } else {
                future.completeExceptionally(failure instanceof RefusedException e ? violations.explained(e) : failure);
            }
        };
        if (patience.isZero()) {
            commits.commitAsync(batch.checked(violations.check()), false, Runnable::run, taker);
        } else {
            commits.commitWithNext(batch.checked(violations.check()), patience, taker);
        }
        return future;
    }

    /** The pipeline. Throws if the database accepts no writes now. */
    private CommitPipeline pipeline() throws ReadOnlyException {
        if (pipeline == null) {
            throw new IllegalStateException(
                    "this database was opened without a replication; write to it with proposals to its engine");
        }
        state.checkWritable();
        return pipeline;
    }

    /** Completes the writes in progress, and waits until all threads of this class have ended. */
    public void close() {
        if (pipeline != null) {
            pipeline.close();
        } else {
            state.stop();
        }
        leaders.shutdown();
        awaitThreads();
    }

    /** Waits until all threads of this class have ended, even if the caller is interrupted. */
    private void awaitThreads() {
        boolean interrupted = false;
        for (boolean ended = false; !ended; ) {
            try {
                if (syncer != null) {
                    syncer.stop();
                }
                ended = leaders.awaitTermination(1, TimeUnit.DAYS);
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
