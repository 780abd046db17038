package io.blockdb.server.redis;

import io.blockdb.db.RefusedException;
import io.blockdb.db.WriteBatch;
import io.blockdb.server.security.GuardedStore;
import io.blockdb.service.ErrorCode;
import io.blockdb.service.Task;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Writes of one client that need not read before, such as a plain {@code SET}. Those that arrive together are committed
 * together, as few batches: a key is written only once in each, so that every value is in the history.
 *
 * <p>The batches are under way at the same time, and reach the ledger in order. But nothing follows a batch that the
 * ledger may refuse, until it is answered. The commands of a refused batch can then be run one by one, and are still in
 * order. What was committed is never repeated.
 *
 * <p>Threading: one thread at a time.
 */
final class PipelinedWrites {
    /**
     * A batch ends when it has this many keys or bytes. With one more command, it is still within the ledger's limits.
     */
    private static final int KEYS_MAX = 1_000;

    private static final int BYTES_MAX = 1 << 20;
    private static final int COMMAND_WORDS_MAX = AtomicCommands.KEYS_MAX;
    private static final int COMMAND_BYTES_MAX = 6 << 20;

    private final RedisTables tables;
    private final RedisClientState client;
    private final RedisWriteBatcher batcher;
    private final RedisCommandRunner runner;
    private final RedisReply reply;
    private final ConnectionExecutor executor;
    private final List<Group> groups = new ArrayList<>(1);

    /** Where the replies of the groups begin. */
    private int from;

    /** The commands of one batch. */
    private static final class Group {
        final Keyspace keys;
        final List<RedisCall> calls = new ArrayList<>(1);

        /** Whether it may be refused or overtaken. */
        boolean doubtful;

        /** Completes with the failure, or with null; null until the batch is handed in. */
        @Nullable
        CompletableFuture<@Nullable Throwable> ended;

        Group(Keyspace keys) {
            this.keys = keys;
        }

        boolean takes(RedisCall call) {
            boolean[] known = {false};
            call.written(key -> known[0] |= keys.changes().containsKey(key));
            return ended == null && !known[0] && keys.changes().size() < KEYS_MAX && keys.changedBytes() < BYTES_MAX;
        }

        @Nullable
        Throwable failure() {
            return Objects.requireNonNull(ended).join();
        }
    }

    PipelinedWrites(
            RedisTables tables,
            RedisClientState client,
            RedisWriteBatcher batcher,
            RedisCommandRunner runner,
            RedisReply reply,
            ConnectionExecutor executor) {
        this.tables = tables;
        this.client = client;
        this.batcher = batcher;
        this.runner = runner;
        this.reply = reply;
        this.executor = executor;
    }

    boolean isEmpty() {
        return groups.isEmpty();
    }

    /**
     * Adds a command that only puts, and writes its reply in advance. Nothing may be sent before {@link #settle}. If
     * this fails, nothing was added.
     *
     * @return false if the command cannot be added before {@link #settle}, or must be run alone
     */
    boolean add(RedisCall call) throws IOException {
        RedisRequest request = call.request();
        if (!tables.isReady(call.table())
                || request.size() > COMMAND_WORDS_MAX
                || request.bytes() > COMMAND_BYTES_MAX) {
            return false;
        }
        client.store().check(call.table(), true);
        boolean ruled = !client.store().rule(call.table()).isEmpty();
        // The reply must not run out of memory after the keys were changed.
        reply.reserve(RedisReply.OK_LENGTH);
        Group last = groups.isEmpty() ? null : groups.get(groups.size() - 1);
        Group group = last;
        if (group == null) {
            from = reply.size();
            group = new Group(new Keyspace(runner.terms(), null, null));
        } else if (!group.takes(call)) {
            if (group.doubtful) {
                return false;
            }
            CompletableFuture<?> unused = submit(group);
            group = new Group(new Keyspace(runner.terms(), null, null));
        }
        call.run(group.keys, reply);
        group.calls.add(call);
        boolean expires = !call.is("mset") && request.size() > 3;
        group.doubtful |= expires
                || ruled
                || tables.hasUniqueIndex(call.table())
                || client.store().waitsForMembers();
        if (group != last) {
            groups.add(group);
        }
        return true;
    }

    /** With shards, a batch of several clients would need two-phase commit, which costs more than gathering saves. */
    private CompletableFuture<?> submit(Group group) {
        if (group.ended == null) {
            GuardedStore store = client.store();
            CompletableFuture<?> commit = store.waitsForMembers()
                    ? store.write(RedisWriteBatcher.put(group.keys, new WriteBatch()), executor)
                    : batcher.add(group.keys, client, group.doubtful);
            group.ended = commit.handle((done, failure) -> failure);
        }
        return group.ended;
    }

    /** Commits everything. The future completes when the replies say what has become of it, and never fails. */
    CompletableFuture<?> settle() {
        CompletableFuture<?>[] commits = new CompletableFuture<?>[groups.size()];
        Arrays.setAll(commits, i -> submit(groups.get(i)));
        return CompletableFuture.allOf(commits).thenCompose(all -> answer());
    }

    /** Replaces the replies if a batch has failed. */
    private CompletableFuture<Boolean> answer() {
        int lastWritten = -1;
        boolean failed = false;
        for (int i = 0; i < groups.size(); i++) {
            Throwable failure = groups.get(i).failure();
            failed |= failure != null;
            lastWritten = failure != null && isRefusal(failure) ? lastWritten : i;
        }
        CompletableFuture<Boolean> answered = CompletableFuture.completedFuture(true);
        if (failed) {
            reply.truncate(from);
        }
        for (int i = 0; failed && i < groups.size(); i++) {
            Throwable failure = groups.get(i).failure();
            boolean again = i > lastWritten;
            for (RedisCall call : groups.get(i).calls) {
                answered = answered.thenComposeAsync(before -> answer(call, failure, again), executor);
            }
        }
        groups.clear();
        return answered;
    }

    /** Whether nothing was written, and the cause may be a single command, perhaps of another client. */
    private static boolean isRefusal(Throwable failure) {
        ErrorCode code = ErrorCode.of(failure);
        return Task.cause(failure) instanceof RefusedException
                || code == ErrorCode.INVALID
                || code == ErrorCode.FORBIDDEN;
    }

    private CompletableFuture<Boolean> answer(RedisCall call, @Nullable Throwable failure, boolean again) {
        int begin = reply.size();
        CompletableFuture<?> outcome = again
                ? runner.run(call)
                : failure == null ? Task.now(reply::ok) : CompletableFuture.failedFuture(failure);
        return outcome.handle((done, refusal) -> {
            if (refusal != null) {
                reply.truncate(begin);
                reply.error(client.explain(call.command().name(), refusal));
            }
            return true;
        });
    }
}
