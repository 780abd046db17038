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
 * Runs the commands of one client that read and change keys. What writes runs in a transaction, and again if somebody
 * else was faster.
 *
 * <p>Threading: as {@link RedisSession}. No thread waits for a commit or a lock.
 */
final class RedisCommandRunner {
    /** A value is in memory as the ledger or another member gives it, and by itself. */
    static final int VALUE_COPIES = 2;

    static final CompletableFuture<?> DONE = CompletableFuture.completedFuture(true);

    private static final int ATTEMPTS_MAX = 100;

    /** A batch has each deleted key twice, as a write and as a condition. */
    private static final int DELETED_BYTES_MAX = 3 << 20;

    /** A value that has expired before its commit is refused. In the next attempt, the key is deleted instead. */
    private static final Set<RefusedException.Reason> REPEATED = EnumSet.of(
            RefusedException.Reason.CONDITION_FAILED,
            RefusedException.Reason.EXPIRED,
            RefusedException.Reason.LOCKED,
            RefusedException.Reason.TRANSACTION_ENDED);

    private final RedisServices services;
    private final RedisClientState client;
    private final RedisReply reply;
    private final ConnectionExecutor executor;
    private final MemoryBudget.Account memory;

    /** The present. It counts the value that was read last; the reply counts those before. */
    private final ReadPoint now;

    /** Whether this member has everything that was acknowledged before the client sent its last bytes. */
    private boolean current;

    /** What the last command has read. Further reads that came with it can use the same. */
    private @Nullable Keyspace shared;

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

    /** Called when the client has sent more. */
    void received() {
        current = false;
        shared = null;
    }

    /** Lets the next read see what has happened since the last one. */
    void readAgain() {
        shared = null;
    }

    /** What holds for a command that is run now for the first time. */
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

    /** The clock decides what has expired. The newest block may be days ahead of it. */
    private long millis() {
        return services.node().clock().millis();
    }

    /** Runs commands. The future completes when their reply is complete. If it fails, the caller drops the reply. */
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

    /** The failure of a command during which the database was closed, to be opened again. */
    private static Throwable reopened(Throwable failure) {
        return ErrorCode.of(failure) != ErrorCode.OUTCOME_UNKNOWN
                        && (failure instanceof IOException || failure instanceof IllegalStateException)
                ? new StoreException(ErrorCode.UNAVAILABLE, "the database was reopened during this command: repeat it")
                : failure;
    }

    private CompletableFuture<?> start(AtomicCommands work, Keyspace.CommandContext terms) throws IOException {
        boolean waits = terms.store().waitsForMembers();
        for (RedisCall call : work.calls()) {
            waits |= call.writes() && !services.tables().isReady(call.target());
        }
        if (!waits && !work.isLong()) {
            return work.writes() ? attempt(work, terms, executor, 1) : read(work, terms, executor);
        }
        Executor threads = work.scans() ? services.scanners() : services.workers();
        return later(threads, () -> {
            for (RedisCall call : work.calls()) {
                if (call.writes()) {
                    services.tables().prepare(call.target(), client.store());
                }
            }
            return work.writes() ? attempt(work, terms, threads, 1) : read(work, terms, threads);
        });
    }

    private static CompletableFuture<Boolean> later(Executor threads, Task<CompletableFuture<?>> next) {
        return DONE.thenComposeAsync(begun -> then(DONE, threads, next), threads);
    }

    /** Continues at once if a future is done, and otherwise in an executor. */
    private static <T extends @Nullable Object> CompletableFuture<Boolean> then(
            CompletableFuture<T> first, Executor threads, Task<CompletableFuture<?>> next) {
        return Task.after(first, threads, () -> next.run().thenApply(done -> true));
    }

    /** A member of a cluster asks the leader once for all commands that came together. */
    private Consistency consistency() {
        return current && !client.store().waitsForMembers() ? Consistency.EVENTUAL : Consistency.LINEARIZABLE;
    }

    private CompletableFuture<?> read(AtomicCommands work, Keyspace.CommandContext terms, Executor threads)
            throws IOException {
        boolean single = work.places() == null;
        ReadPoint at = now.consistency(consistency(), 0);
        boolean spread = terms.store().waitsForMembers();
        if (spread && single && !work.isLong()) {
            RedisCall call = work.calls().get(0);
            int behind = call.command().lastKey() == 1 ? 2 : call.request().size();
            List<byte[]> keys = call.request().from(1).subList(0, behind - 1).stream()
                    .filter(key -> RedisKey.isPossible(key.length))
                    .toList();
            at = keys.isEmpty() ? at : at.only(call.table(), keys);
        }
        CompletableFuture<StoreSnapshot> fixed = client.store().read(at);
        return then(fixed, threads, () -> {
            current = true;
            Keyspace keys = new Keyspace(terms, fixed.join(), null);
            shared = single && !spread && !work.isLong() ? keys : null;
            run(work, keys);
            return DONE;
        });
    }

    private CompletableFuture<Boolean> attempt(
            AtomicCommands work, Keyspace.CommandContext first, Executor threads, int number) {
        int begin = reply.size();
        Iterator<RedisKey> written = work.written().iterator();
        CompletableFuture<Tx> begun =
                client.store().begin(new Tx.Options(null, work.onBehalfOf().toString(), false, consistency()));
        return then(begun, threads, () -> {
            current = true;
            Tx transaction = begun.join();
            return then(lock(transaction, written, threads), threads, () -> commit(work, first, transaction, threads))
                    .exceptionallyCompose(failure -> {
                        transaction.rollback();
                        if (number == ATTEMPTS_MAX || !canRepeat(Task.cause(failure))) {
                            return CompletableFuture.failedFuture(failure);
                        }
                        reply.truncate(begin);
                        memory.close();
                        return later(threads, () -> attempt(work, first, threads, number + 1));
                    });
        });
    }

    private static boolean canRepeat(Throwable failure) {
        return ErrorCode.of(failure) == ErrorCode.DEADLOCK
                || (failure instanceof RefusedException refused && REPEATED.contains(refused.reason()));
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

    /** With shards, only the commit shows that the reads fit together. So it also follows if nothing was changed. */
    private CompletableFuture<?> commit(
            AtomicCommands work, Keyspace.CommandContext first, Tx transaction, Executor threads) throws IOException {
        Keyspace.CommandContext terms = new Keyspace.CommandContext(
                first.received(), millis(), first.valueMax(), first.deadline(), memory, first.store());
        Keyspace keys = new Keyspace(terms, null, transaction);
        run(work, keys);
        keys.flush(transaction);
        return transaction.commit(List.of(), threads);
    }

    /** In a transaction, the refusal of a command is its reply, and the others take effect. */
    private void run(AtomicCommands work, Keyspace keys) throws IOException {
        int[] places = work.places();
        if (places == null) {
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
        reply.array(places.length);
        for (int i = 0; i < places.length; i++) {
            keys.terms().deadline().run();
            places[i] = reply.size();
            RedisCall call = work.calls().get(i);
            try {
                if (call.command().isData()) {
                    call.run(keys, reply);
                }
            } catch (CommandException e) {
                reply.truncate(places[i]);
                reply.error(String.valueOf(e.getMessage()));
            }
        }
    }

    /**
     * A single ledger here already has all that the transaction has read. So this waits only with shards, on a worker.
     */
    private StoreSnapshot present(TableName table, byte[] key) throws IOException {
        Consistency needed = client.store().waitsForMembers() ? Consistency.LINEARIZABLE : Consistency.EVENTUAL;
        return Task.await(client.store().read(now.consistency(needed, 0).only(table, key)));
    }

    /** Runs a single command. A {@code DEL} of more keys than a batch holds becomes several batches. */
    CompletableFuture<?> run(RedisCall call) {
        RedisRequest request = call.request();
        if (isReadAtOnce(call)) {
            return DONE;
        }
        boolean large = request.size() > AtomicCommands.KEYS_MAX + 1 || request.bytes() > DELETED_BYTES_MAX;
        return large && (call.is("del") || call.is("unlink")) ? delete(call, 1, 0) : run(AtomicCommands.of(call));
    }

    /**
     * Reads what the command before has seen. After a failure, the command is run in the usual way, which explains it.
     */
    private boolean isReadAtOnce(RedisCall call) {
        Keyspace keys = shared;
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
