package io.blockdb.server.redis;

import io.blockdb.base.TableName;
import io.blockdb.db.RefusedException;
import io.blockdb.server.config.LimitSettings;
import io.blockdb.service.Consistency;
import io.blockdb.service.ErrorCode;
import io.blockdb.service.MemoryBudget;
import io.blockdb.service.ReadPoint;
import io.blockdb.service.StoreException;
import io.blockdb.service.StoreSnapshot;
import io.blockdb.service.Task;
import io.blockdb.service.Tx;
import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Runs one Redis client's data commands. Reads use a snapshot. Writes run in a transaction that locks their keys, and
 * are retried after a conflict.
 *
 * <p>Threading: not thread-safe. Used only by the connection's {@link RedisSession}. No thread blocks on a commit or a
 * lock.
 */
final class RedisCommandRunner {
    /**
     * How many copies of a read value are in memory at once: one within the data that was read from the ledger or
     * another member, and one that is extracted from that data.
     */
    static final int VALUE_COPIES = 2;

    static final CompletableFuture<?> DONE = CompletableFuture.completedFuture(true);

    private static final int ATTEMPTS_MAX = 100;

    /**
     * The bytes of keys above which a {@code DEL} is split into several batches. A batch contains each deleted key
     * twice: as a write and as a condition.
     */
    private static final int DELETED_BYTES_MAX = 3 << 20;

    /**
     * The reasons for a rejected commit after which the write is retried. They include a value that expired before its
     * commit, because the next attempt deletes the key instead.
     */
    private static final Set<RefusedException.Reason> RETRIED = EnumSet.of(
            RefusedException.Reason.CONDITION_FAILED,
            RefusedException.Reason.EXPIRED,
            RefusedException.Reason.LOCKED,
            RefusedException.Reason.TRANSACTION_ENDED);

    private final RedisServices services;
    private final RedisClientState client;
    private final RedisReply reply;
    private final ConnectionExecutor executor;
    private final MemoryBudget.Account memory;

    /**
     * The read point for the latest state. It charges only the most recently read value to {@link #memory}, because
     * earlier ones are already charged to the reply buffer.
     */
    private final ReadPoint now;

    /**
     * Whether this member is known to have every write that was acknowledged before the client's latest input arrived.
     */
    private boolean caughtUp;

    /**
     * The snapshot view of the previous read, which further reads of the same pipeline can reuse. Null if there is
     * none.
     */
    private @Nullable Keyspace reusableView;

    RedisCommandRunner(RedisServices services, RedisClientState client, RedisReply reply, ConnectionExecutor executor) {
        this.services = services;
        this.client = client;
        this.reply = reply;
        this.executor = executor;
        MemoryBudget.Account account = services.memory().forRequest();
        this.memory = account;
        this.now = ReadPoint.NOW.announcing(length -> {
            account.close();
            account.take((long) VALUE_COPIES * length, "this value");
        });
    }

    /** Notes that new input has arrived from the client, so that the next read is linearisable again. */
    void received() {
        caughtUp = false;
        reusableView = null;
    }

    /** Discards the reusable snapshot, so that the next read sees the writes made since. */
    void readAgain() {
        reusableView = null;
    }

    /** Creates the context for the first attempt of a command, with the current time and a new deadline. */
    Keyspace.CommandContext terms() throws IOException {
        long millis = millis();
        return new Keyspace.CommandContext(
                millis,
                millis,
                services.config().get(LimitSettings.VALUE_SIZE),
                services.deadline(),
                memory,
                client.store());
    }

    /**
     * Returns the time that decides which keys have expired, in milliseconds since the Unix epoch. It comes from the
     * node's clock, because the newest block's timestamp may be days ahead.
     */
    private long millis() {
        return services.node().clock().millis();
    }

    /**
     * Runs commands atomically. The future completes when their reply has been appended. If it fails, the caller must
     * discard the partial reply.
     */
    CompletableFuture<?> run(AtomicCommands work) {
        long openings = services.node().openings();
        CompletableFuture<?> ended;
        try {
            ended = start(work, terms());
        } catch (IOException | RuntimeException e) {
            ended = CompletableFuture.failedFuture(e);
        }
        if (ended.isDone() && !ended.isCompletedExceptionally()) {
            memory.close();
            return DONE;
        }
        return ended.whenComplete((done, failure) -> memory.close())
                .exceptionallyCompose(failure -> CompletableFuture.failedFuture(
                        services.node().openings() == openings ? failure : reopened(Task.cause(failure))));
    }

    /**
     * Converts the failure of a command during which the database was reopened. I/O and state errors become a retryable
     * {@code UNAVAILABLE}, unless the outcome is unknown.
     */
    private static Throwable reopened(Throwable failure) {
        return ErrorCode.of(failure) != ErrorCode.OUTCOME_UNKNOWN
                        && (failure instanceof IOException || failure instanceof IllegalStateException)
                ? new StoreException(ErrorCode.UNAVAILABLE, "the database was reopened during this command: repeat it")
                : failure;
    }

    private CompletableFuture<?> start(AtomicCommands work, Keyspace.CommandContext context) throws IOException {
        boolean waits = context.store().waitsForMembers();
        for (RedisCall call : work.calls()) {
            waits |= call.writes() && !services.tables().isReady(call.target());
        }
        if (!waits && !work.isLong()) {
            return work.writes() ? attempt(work, context, executor, 1) : read(work, context, executor);
        }
        Executor threads = work.scans() ? services.scanners() : services.workers();
        return later(threads, () -> {
            for (RedisCall call : work.calls()) {
                if (call.writes()) {
                    services.tables().prepare(call.target(), client.store());
                }
            }
            return work.writes() ? attempt(work, context, threads, 1) : read(work, context, threads);
        });
    }

    private static CompletableFuture<Boolean> later(Executor threads, Task<CompletableFuture<?>> next) {
        return DONE.thenComposeAsync(begun -> then(DONE, threads, next), threads);
    }

    /**
     * Runs {@code next} after {@code first} succeeds: in the calling thread if {@code first} is already complete,
     * otherwise on {@code threads}.
     */
    private static <T extends @Nullable Object> CompletableFuture<Boolean> then(
            CompletableFuture<T> first, Executor threads, Task<CompletableFuture<?>> next) {
        return Task.after(first, threads, () -> next.run().thenApply(done -> true));
    }

    /**
     * Returns the consistency for the next read. Without shards, only the first read of a pipeline has to be
     * linearisable, so a cluster member contacts the leader only once per pipeline.
     */
    private Consistency consistency() {
        return caughtUp && !client.store().waitsForMembers() ? Consistency.EVENTUAL : Consistency.LINEARIZABLE;
    }

    private CompletableFuture<?> read(AtomicCommands work, Keyspace.CommandContext context, Executor threads)
            throws IOException {
        boolean single = work.places() == null;
        ReadPoint at = now.consistency(consistency(), 0);
        boolean sharded = context.store().waitsForMembers();
        if (sharded && single && !work.isLong()) {
            RedisCall call = work.calls().get(0);
            int keysEnd = call.command().lastKey() == 1 ? 2 : call.request().size();
            List<byte[]> keys = call.request().from(1).subList(0, keysEnd - 1).stream()
                    .filter(key -> RedisKey.isPossible(key.length))
                    .toList();
            at = keys.isEmpty() ? at : at.only(call.table(), keys);
        }
        CompletableFuture<StoreSnapshot> snapshot = client.store().read(at);
        return then(snapshot, threads, () -> {
            caughtUp = true;
            Keyspace keys = new Keyspace(context, snapshot.join(), null);
            reusableView = single && !sharded && !work.isLong() ? keys : null;
            run(work, keys);
            return DONE;
        });
    }

    private CompletableFuture<Boolean> attempt(
            AtomicCommands work, Keyspace.CommandContext first, Executor threads, int attemptNumber) {
        int begin = reply.size();
        Iterator<RedisKey> written = work.written().iterator();
        CompletableFuture<Tx> begun =
                client.store().begin(new Tx.Options(null, work.onBehalfOf().toString(), false, consistency()));
        return then(begun, threads, () -> {
            caughtUp = true;
            Tx transaction = begun.join();
            return then(lock(transaction, written, threads), threads, () -> commit(work, first, transaction, threads))
                    .exceptionallyCompose(failure -> {
                        transaction.rollback();
                        if (attemptNumber == ATTEMPTS_MAX || !canRetry(Task.cause(failure))) {
                            return CompletableFuture.failedFuture(failure);
                        }
                        reply.truncate(begin);
                        memory.close();
                        return later(threads, () -> attempt(work, first, threads, attemptNumber + 1));
                    });
        });
    }

    private static boolean canRetry(Throwable failure) {
        return ErrorCode.of(failure) == ErrorCode.DEADLOCK
                || (failure instanceof RefusedException refused && RETRIED.contains(refused.reason()));
    }

    private static CompletableFuture<?> lock(Tx transaction, Iterator<RedisKey> keys, Executor threads) {
        while (keys.hasNext()) {
            RedisKey key = keys.next();
            CompletableFuture<Void> granted = transaction.lock(key.table(), key.bytes(), threads);
            if (!granted.isDone() || granted.isCompletedExceptionally()) {
                return then(granted, threads, () -> lock(transaction, keys, threads));
            }
        }
        return DONE;
    }

    /**
     * Runs the commands in the transaction, and commits it. It commits even if nothing was written, because with shards
     * only the commit validates that the reads were consistent.
     */
    private CompletableFuture<?> commit(
            AtomicCommands work, Keyspace.CommandContext first, Tx transaction, Executor threads) throws IOException {
        Keyspace.CommandContext context = new Keyspace.CommandContext(
                first.received(), millis(), first.valueMax(), first.deadline(), memory, first.store());
        Keyspace keys = new Keyspace(context, null, transaction);
        run(work, keys);
        keys.flush(transaction);
        return transaction.commit(List.of(), threads);
    }

    /**
     * Runs the commands against {@code keys}, and appends their replies. For {@code EXEC}, the reply is a null array if
     * a watched key has changed. Otherwise a rejected command gets an error as its element, and the others still take
     * effect.
     */
    private void run(AtomicCommands work, Keyspace keys) throws IOException {
        int[] offsets = work.places();
        if (offsets == null) {
            work.calls().get(0).run(keys, reply);
            return;
        }
        for (Map.Entry<RedisKey, Long> watched : work.watched().entrySet()) {
            TableName table = watched.getKey().table();
            byte[] key = watched.getKey().bytes();
            keys.use(table);
            if (!keys.hasVersion(key, watched.getValue(), () -> present(table, key))) {
                reply.noArray();
                return;
            }
        }
        reply.array(offsets.length);
        for (int i = 0; i < offsets.length; i++) {
            keys.terms().deadline().run();
            offsets[i] = reply.size();
            RedisCall call = work.calls().get(i);
            try {
                if (call.command().isData()) {
                    call.run(keys, reply);
                }
            } catch (CommandException e) {
                reply.truncate(offsets[i]);
                reply.error(String.valueOf(e.getMessage()));
            }
        }
    }

    /**
     * Opens a snapshot for one key that is at least as recent as the transaction's reads. Without shards, the local
     * ledger is always that recent, so this method does not block. With shards it may block, but it then runs on a
     * worker thread.
     */
    private StoreSnapshot present(TableName table, byte[] key) throws IOException {
        Consistency needed = client.store().waitsForMembers() ? Consistency.LINEARIZABLE : Consistency.EVENTUAL;
        return Task.await(client.store().read(now.consistency(needed, 0).only(table, key)));
    }

    /**
     * Runs a single data command. A {@code DEL} or {@code UNLINK} that is too large for one batch is split into
     * several, and is then not atomic.
     */
    CompletableFuture<?> run(RedisCall call) {
        RedisRequest request = call.request();
        if (tryReadFromLastSnapshot(call)) {
            return DONE;
        }
        boolean large = request.size() > AtomicCommands.KEYS_MAX + 1 || request.bytes() > DELETED_BYTES_MAX;
        return large && (call.is("del") || call.is("unlink")) ? delete(call, 1, 0) : run(AtomicCommands.of(call));
    }

    /**
     * Tries to run a read on the previous read's snapshot, and returns whether it succeeded. On a failure it removes
     * the partial reply, so that the caller can rerun the command on the normal path, which reports the error.
     */
    private boolean tryReadFromLastSnapshot(RedisCall call) {
        Keyspace keys = reusableView;
        if (keys == null
                || call.command().kind() != RedisCommand.Kind.READ
                || call.request().size() > AtomicCommands.QUICK_WORDS) {
            return false;
        }
        int begin = reply.size();
        try {
            call.run(keys, reply);
            return true;
        } catch (IOException | RuntimeException e) {
            reply.truncate(begin);
            return false;
        } finally {
            memory.close();
        }
    }

    private CompletableFuture<Boolean> delete(RedisCall call, int from, long before) {
        RedisRequest request = call.request();
        if (from == request.size()) {
            reply.integer(before);
            return CompletableFuture.completedFuture(true);
        }
        List<byte[]> words = new ArrayList<>(List.of(request.at(0)));
        for (long bytes = 0;
                from + words.size() <= request.size()
                        && words.size() <= AtomicCommands.KEYS_MAX / 2
                        && bytes < DELETED_BYTES_MAX; ) {
            byte[] key = request.at(from + words.size() - 1);
            words.add(key);
            bytes += key.length;
        }
        int[] deleted = {0};
        RedisCommand piece =
                call.command().withHandler((keys, part, unused) -> deleted[0] = KeyCommands.delete(keys, part));
        return run(AtomicCommands.of(
                        new RedisCall(piece, new RedisRequest(words.toArray(byte[][]::new)), call.table())))
                .exceptionallyCompose(failure -> CompletableFuture.failedFuture(
                        before == 0
                                ? failure
                                : new CommandException(client.explain(request.name(), failure) + " (" + before
                                        + " of its keys were deleted before)")))
                .thenComposeAsync(done -> delete(call, from + words.size() - 1, before + deleted[0]), executor);
    }
}
