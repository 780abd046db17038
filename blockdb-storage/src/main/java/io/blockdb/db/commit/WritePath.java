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
 * The entry point for all writes to an open database. In the caller's thread it generates salts, checks limits and
 * constraints, and builds the batch. It then passes the batch to the {@link CommitPipeline}. Waiting for key locks is
 * up to the caller.
 *
 * <p>Threading: thread-safe.
 */
public final class WritePath {
    private final Environment environment;
    private final LedgerState state;
    private final Breaks breaks;
    private final @Nullable Replication replication;

    /**
     * The group commit pipeline; null if the database was opened without a replication, and is written only through
     * {@code Engine}.
     */
    private final @Nullable CommitPipeline pipeline;

    private final ExecutorService leaderExecutor;
    private final @Nullable BackgroundSync syncer;

    /** The fast path for single puts; null if writes are replicated, synced before their acknowledgement, or timed. */
    private final @Nullable SinglePutFastPath fastPath;

    /**
     * Creates the write path, and starts the background fsync if {@code wal_sync_interval} is above 0.
     *
     * @param replication orders and commits the writes; null if the database is written only through {@code Engine}
     */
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
        this.leaderExecutor = new ThreadPoolExecutor(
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
                        state,
                        indexes,
                        replication,
                        new BreakWriter(state, breaks, replication),
                        options,
                        leaderExecutor);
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

    /** Commits a single put without author or expiry, on the fast path if possible. Does not wait for key locks. */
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

    /** Commits a batch and waits for the result. Does not wait for key locks. */
    public Commit write(WriteBatch batch) throws IOException {
        return write(batch.operations(), batch.author(), batch.requestId(), batch.conditions());
    }

    /**
     * Commits operations as one batch and waits for the result. If a table became erasable or got another constraint
     * meanwhile, prepares the batch again and retries. Does not wait for key locks.
     */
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

    /**
     * Commits a batch asynchronously. The future completes in {@code callbackExecutor}. Does not wait for key locks.
     */
    public CompletableFuture<Commit> writeAsync(WriteBatch batch, Executor callbackExecutor) throws IOException {
        return writeAsync(batch, false, callbackExecutor);
    }

    /**
     * Commits a batch asynchronously. The future completes in {@code callbackExecutor}.
     *
     * @param verified whether the author will verify the commit, so that the batch must follow no other author's batch
     *     in its block (see {@link CommitPipeline#commitAsync})
     */
    public CompletableFuture<Commit> writeAsync(WriteBatch batch, boolean verified, Executor callbackExecutor)
            throws IOException {
        CommitPipeline commits = pipeline();
        CompletableFuture<Commit> future = new CompletableFuture<>();
        commitAsync(commits, batch, verified, callbackExecutor, future);
        return future;
    }

    private void commitAsync(
            CommitPipeline commits,
            WriteBatch batch,
            boolean verified,
            Executor callbackExecutor,
            CompletableFuture<Commit> future)
            throws IOException {
        Batch prepared = prepare(batch.operations(), batch.author(), batch.requestId(), batch.conditions());
        RuleViolations violations = RuleViolations.of(prepared.operations(), state);
        commits.commitAsync(prepared.checked(violations.check()), verified, callbackExecutor, (commit, failure) -> {
            if (failure == null) {
                future.complete(written(Objects.requireNonNull(commit)));
            } else if (failure instanceof RefusedException e
                    && e.reason() == RefusedException.Reason.TABLE_CHANGED
                    && batch.isRetried()) {
                commitAgain(commits, batch, verified, callbackExecutor, future);
            } else {
                future.completeExceptionally(failure instanceof RefusedException e ? violations.explained(e) : failure);
            }
        });
    }

    private void commitAgain(
            CommitPipeline commits,
            WriteBatch batch,
            boolean verified,
            Executor callbackExecutor,
            CompletableFuture<Commit> future) {
        try {
            commitAsync(commits, batch, verified, callbackExecutor, future);
        } catch (IOException | RuntimeException | Error e) {
            future.completeExceptionally(e);
        }
    }

    /**
     * Builds a batch in the caller's thread: generates the salts, and checks the size limits and that all members
     * support the batch.
     */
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
     * Returns the feature version that every member needs in order to decode a batch with this first operation, even
     * just to reject it; 0 if any version can.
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

    /** Returns the cluster's lock manager, or null if locks are local to this database. */
    public @Nullable DistributedLocks distributedLocks() {
        return replication == null ? null : replication.locks();
    }

    public Breaks breaks() {
        return breaks;
    }

    /**
     * Stores a recording gap durably in a file, shares it with the other members, and tries to commit its entry. The
     * entry is left to a later write if a member lacks the feature version, if the disk is full, if the outcome is
     * unknown, or if a write could fork a cluster's ledger. Idempotent.
     */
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
                // The feature version could not be raised after all, so the recording gap stays pending.
            } catch (DiskFullException | OutcomeUnknownException e) {
                // The recording gap is already stored and in effect. The next write retries its entry.
            }
        }
    }

    /**
     * Returns whether a write could fork a cluster's ledger. That is so if a member's directory or a restored backup of
     * a cluster is opened standalone, because other members may have survived with more blocks.
     */
    private boolean mayFork() throws IOException {
        return replication instanceof OfflineMemberReplication
                || (replication instanceof LocalReplication && breaks.isRestoredFromCluster());
    }

    /**
     * Returns whether a background task may commit a maintenance entry that needs a given feature version.
     *
     * @throws RefusedException if the version must be raised, and a member runs an older release or has not reported
     *     its release
     */
    public boolean mayWriteUpkeep(int level) throws IOException {
        if (replication == null || mayFork()) {
            return false;
        }
        if (state.level() >= level) {
            return true;
        }
        replication.requireLevel(level); // Queries the members now.
        return replication.allKnow(level);
    }

    /**
     * Commits schema changes as one batch, leaving out those that are already in effect. If they need a higher feature
     * version, the same batch raises it, so that a rejection leaves the version unchanged.
     */
    public Commit define(List<Operation> requested, String author) throws IOException {
        List<Operation> definitions = needed(requested);
        int level = FeatureVersionTable.neededBy(definitions);
        List<Operation> remaining = new ArrayList<>(definitions);
        for (; ; ) {
            boolean raisesLevel = level > FeatureVersionTable.FIRST && state.level() < level;
            try {
                return raisesLevel ? commitRaisingLevel(level, remaining, author) : system(remaining, author);
            } catch (RefusedException e) {
                int shift = raisesLevel ? 1 : 0;
                if (e.reason() == RefusedException.Reason.PARTLY_STORED) {
                    if (remaining.get(0) instanceof Operation.CreateTable
                            && e.operations().contains(shift)) {
                        throw e; // The table exists, and the other definitions were meant for a new one.
                    }
                    remaining = withoutExisting(remaining, i -> e.operations().contains(i + shift));
                } else if (e.reason() != RefusedException.Reason.LEVEL_CONFLICT
                        || !raisesLevel
                        || state.level() < level) {
                    throw e;
                }
                // Retry: without the existing definitions, or because another writer has raised the feature version
                // meanwhile.
            }
        }
    }

    /**
     * Returns the schema changes, leaving out any that turns state proofs off for a table that never had them. Such a
     * change has no effect, and must not raise the feature version.
     *
     * @throws RefusedException if such a change is the only one
     * @throws IllegalArgumentException if a constraint cannot be parsed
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

    /**
     * Returns the definitions that are not in effect yet. If all are, returns the last one, whose existing entry then
     * becomes the result of the commit.
     */
    private static List<Operation> withoutExisting(List<Operation> definitions, IntPredicate isInEffect) {
        List<Operation> remaining = IntStream.range(0, definitions.size())
                .filter(isInEffect.negate())
                .mapToObj(definitions::get)
                .toList();
        return remaining.isEmpty() ? List.of(definitions.get(definitions.size() - 1)) : remaining;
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

    /**
     * Applies backpressure to a transaction before its first step of two-phase commit. The future completes when the
     * throttle admits this many bytes. Its dependent actions must not block.
     */
    public CompletableFuture<Void> admit(long bytes) throws IOException {
        return pipeline().admit(bytes);
    }

    /**
     * Commits operations asynchronously, for two-phase commit. Does not retry if a table has changed. The future
     * completes in the committing thread, so its dependent actions must not block.
     *
     * @param linger how long the batch may wait to share the block of the next write; zero commits it at once
     */
    public CompletableFuture<Commit> propose(
            List<Operation> operations,
            String author,
            byte @Nullable [] requestId,
            List<Condition> conditions,
            Duration linger)
            throws IOException {
        CommitPipeline commits = pipeline();
        Batch batch = prepare(operations, author, requestId, conditions);
        RuleViolations violations = RuleViolations.of(operations, state);
        CompletableFuture<Commit> future = new CompletableFuture<>();
        CommitPipeline.CommitCallback callback = (commit, failure) -> {
            if (failure == null) {
                future.complete(written(Objects.requireNonNull(commit)));
            } else {
                future.completeExceptionally(failure instanceof RefusedException e ? violations.explained(e) : failure);
            }
        };
        if (linger.isZero()) {
            commits.commitAsync(batch.checked(violations.check()), false, Runnable::run, callback);
        } else {
            commits.commitWithNext(batch.checked(violations.check()), linger, callback);
        }
        return future;
    }

    /** Returns the pipeline, or throws if the database currently accepts no writes. */
    private CommitPipeline pipeline() throws ReadOnlyException {
        if (pipeline == null) {
            throw new IllegalStateException(
                    "this database was opened without a replication; write to it with proposals to its engine");
        }
        state.checkWritable();
        return pipeline;
    }

    /** Completes the writes in progress, rejects later ones, and waits until the commit and sync threads have ended. */
    public void close() {
        if (pipeline != null) {
            pipeline.close();
        } else {
            state.stop();
        }
        leaderExecutor.shutdown();
        awaitThreads();
    }

    /** Stops the sync thread, and waits for it and for the commit thread, even if the caller is interrupted. */
    private void awaitThreads() {
        boolean interrupted = false;
        for (boolean ended = false; !ended; ) {
            try {
                if (syncer != null) {
                    syncer.stop();
                }
                ended = leaderExecutor.awaitTermination(1, TimeUnit.DAYS);
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
