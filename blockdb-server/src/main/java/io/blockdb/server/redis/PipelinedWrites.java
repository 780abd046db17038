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
 * Groups one client's pipelined blind writes, such as a plain {@code SET}, into as few batches as possible. A batch
 * writes each key at most once, so that every value appears in the history.
 *
 * <p>Several batches can be in flight, and they reach the ledger in order. However, if the ledger may reject a batch,
 * no later batch is submitted until that batch has completed. The commands of a rejected batch can therefore be rerun
 * one by one without being reordered. A committed write is never repeated.
 *
 * <p>Threading: used by one thread at a time.
 */
final class PipelinedWrites {
    /**
     * A batch accepts no further command once it has this many keys, or {@link #BYTES_MAX} bytes. Both limits are low
     * enough that the batch still fits the ledger's limits after the command that crosses them.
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

    /** The offset in the reply buffer at which the replies for the first pending batch begin. */
    private int firstReplyOffset;

    /** The commands that are committed as one batch. */
    private static final class Group {
        final Keyspace keys;
        final List<RedisCall> calls = new ArrayList<>(1);

        /**
         * Whether the batch may be rejected, or overtaken by a later one. That is the case with an expiry time, a
         * constraint, a unique index or shards.
         */
        boolean doubtful;

        /**
         * The outcome of the commit, which completes with the failure, or with null on success. The field is null until
         * the batch is submitted.
         */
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
     * Adds a blind write, and appends its reply in advance. The reply buffer must not be sent before {@link #settle}
     * completes. If this method throws, the command was not added.
     *
     * @return false if the command has to wait for {@link #settle}, or must run on its own
     */
    boolean add(RedisCall call) throws IOException {
        RedisRequest request = call.request();
        if (!tables.isReady(call.table())
                || request.size() > COMMAND_WORDS_MAX
                || request.bytes() > COMMAND_BYTES_MAX) {
            return false;
        }
        client.store().check(call.table(), true);
        boolean hasConstraint =
                !client.store().rule(call.table()).isEmpty() || client.store().hasUniqueIndex(call.table());
        // Reserve the reply's space first, so that writing it cannot fail after the puts are buffered.
        reply.reserve(RedisReply.OK_LENGTH);
        Group last = groups.isEmpty() ? null : groups.get(groups.size() - 1);
        Group group = last;
        if (group == null) {
            firstReplyOffset = reply.size();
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
        group.doubtful |= expires || hasConstraint || client.store().waitsForMembers();
        if (group != last) {
            groups.add(group);
        }
        return true;
    }

    /**
     * Submits the group's batch unless it is already submitted, and returns the outcome. With shards, the batch is not
     * merged with other clients' writes: a merged batch would need two-phase commit, which costs more than merging
     * saves.
     */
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

    /** Submits all remaining batches. The future completes once the replies reflect the outcomes, and never fails. */
    CompletableFuture<?> settle() {
        CompletableFuture<?>[] commits = new CompletableFuture<?>[groups.size()];
        Arrays.setAll(commits, i -> submit(groups.get(i)));
        return CompletableFuture.allOf(commits).thenCompose(all -> rewriteReplies());
    }

    /**
     * Rewrites the replies if any batch has failed. The commands of rejected batches are rerun one by one, unless a
     * later batch may have been written.
     */
    private CompletableFuture<Boolean> rewriteReplies() {
        int lastWritten = -1;
        boolean failed = false;
        for (int i = 0; i < groups.size(); i++) {
            Throwable failure = groups.get(i).failure();
            failed |= failure != null;
            lastWritten = failure != null && isRejection(failure) ? lastWritten : i;
        }
        CompletableFuture<Boolean> replied = CompletableFuture.completedFuture(true);
        if (failed) {
            reply.truncate(firstReplyOffset);
        }
        for (int i = 0; failed && i < groups.size(); i++) {
            Throwable failure = groups.get(i).failure();
            boolean rerun = i > lastWritten;
            for (RedisCall call : groups.get(i).calls) {
                replied = replied.thenComposeAsync(before -> rewriteReplies(call, failure, rerun), executor);
            }
        }
        groups.clear();
        return replied;
    }

    /**
     * Returns whether the failure means that nothing was written, and may be caused by a single command, possibly
     * another client's.
     */
    private static boolean isRejection(Throwable failure) {
        ErrorCode code = ErrorCode.of(failure);
        return Task.cause(failure) instanceof RefusedException
                || code == ErrorCode.INVALID
                || code == ErrorCode.FORBIDDEN;
    }

    private CompletableFuture<Boolean> rewriteReplies(RedisCall call, @Nullable Throwable failure, boolean rerun) {
        int begin = reply.size();
        CompletableFuture<?> outcome = rerun
                ? runner.run(call)
                : failure == null ? Task.now(reply::ok) : CompletableFuture.failedFuture(failure);
        return outcome.handle((done, error) -> {
            if (error != null) {
                reply.truncate(begin);
                reply.error(client.explain(call.command().name(), error));
            }
            return true;
        });
    }
}
