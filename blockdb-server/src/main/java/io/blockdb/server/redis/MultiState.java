package io.blockdb.server.redis;

import io.blockdb.base.Author;
import io.blockdb.base.TableName;
import io.blockdb.server.config.LimitSettings;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.service.MemoryBudget;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The Redis transaction that one client is building: its watched keys, and the commands queued since {@code MULTI}.
 *
 * <p>Threading: not thread-safe. Used only by the connection's {@link RedisSession}.
 */
final class MultiState {
    /**
     * Commands that are not allowed in a transaction, because they would change the principal that runs the other
     * commands, or replace the whole database by joining a cluster.
     */
    private static final Set<String> FORBIDDEN = Set.of("auth", "hello", "clusterjoin");

    private final ServerConfig config;
    private final MemoryBudget.Account watchedMemory;
    private final MemoryBudget.Account queueMemory;
    private Map<RedisKey, Long> watched = new HashMap<>(0);

    /** The commands queued since {@code MULTI}, or null if no {@code MULTI} is open. */
    private @Nullable List<RedisCall> queue;

    /** The table for the next queued command, which a queued {@code SELECT} changes. */
    private TableName table = RedisTables.of(0);

    private Author onBehalfOf = Author.NONE;
    private long queuedBytes;
    private boolean dirty;

    MultiState(RedisServices services) {
        this.config = services.config();
        this.watchedMemory = services.memory().forState();
        this.queueMemory = services.memory().forState();
    }

    boolean isOpen() {
        return queue != null;
    }

    /** Returns whether {@code BLOCKDB.ACTOR} has named an end user for the queued or running transaction. */
    boolean hasEndUser() {
        return onBehalfOf.hasEndUser();
    }

    TableName table() {
        return table;
    }

    void open(TableName selected) {
        if (isOpen()) {
            throw new CommandException("ERR MULTI calls can not be nested");
        }
        queue = new ArrayList<>();
        table = selected;
        queuedBytes = 0;
        dirty = false;
    }

    /**
     * Makes the next {@code EXEC} fail, because a command was rejected, and frees the queued commands. Does nothing
     * outside {@code MULTI}.
     */
    void markDirty() {
        if (isOpen()) {
            dirty = true;
            queue = new ArrayList<>();
            queueMemory.close();
        }
    }

    void add(RedisCall call) {
        List<RedisCall> calls = Objects.requireNonNull(queue);
        String name = call.command().name();
        if (FORBIDDEN.contains(name) || ServerCommands.isRefused(name)) {
            throw new CommandException("ERR Command not allowed inside a transaction");
        }
        if (dirty) {
            return;
        }
        queuedBytes += call.request().bytes();
        if (calls.size() >= config.get(LimitSettings.BATCH_OPERATIONS)
                || queuedBytes > config.get(LimitSettings.BATCH_SIZE)) {
            throw new CommandException("ERR a transaction has at most " + config.get(LimitSettings.BATCH_OPERATIONS)
                    + " commands and " + config.get(LimitSettings.BATCH_SIZE) + " bytes (limits.batch_size)");
        }
        queueMemory.take(call.request().memory(), "this transaction");
        if (call.is("select")) {
            table = RedisTables.named(call.request(), 1, table);
        }
        if (call.is("blockdb.actor")) {
            setEndUser(call.request());
        }
        calls.add(call);
    }

    /**
     * Takes the end user from a {@code BLOCKDB.ACTOR} command. The command is validated when it is queued, so that an
     * invalid end user aborts the transaction. Otherwise the transaction would commit without an end user.
     */
    private void setEndUser(RedisRequest request) {
        if (request.size() > 3) {
            throw RedisCommand.wrongNumber(request.name());
        }
        if (onBehalfOf.hasEndUser()) {
            throw new CommandException("ERR a transaction has one end user, and this one has named it already");
        }
        onBehalfOf = Author.onBehalfOf(request.text(1), request.size() == 3 ? request.text(2) : null);
    }

    /**
     * Records the current versions of the keys in a {@code WATCH} request. The next {@code EXEC} does nothing if any of
     * them has changed.
     */
    void watch(Keyspace keys, RedisRequest request) throws IOException {
        Map<RedisKey, Long> added = new HashMap<>();
        long size = 0;
        for (byte[] key : request.from(1)) {
            long version = keys.version(key);
            RedisKey named = RedisKey.of(keys.table(), key);
            if (!watched.containsKey(named) && added.put(named, version) == null) {
                size += key.length + RedisKey.OVERHEAD;
            }
            if (watched.size() + added.size() > config.get(LimitSettings.BATCH_OPERATIONS)) {
                throw new CommandException(
                        "ERR a client watches at most " + config.get(LimitSettings.BATCH_OPERATIONS) + " keys");
            }
        }
        watchedMemory.take(size, "watched keys");
        watched.putAll(added);
    }

    void unwatch() {
        watched = new HashMap<>(0);
        watchedMemory.close();
    }

    /**
     * Ends {@code MULTI}, and returns the commands for {@code EXEC}. Throws if a command was rejected while being
     * queued. The commands' memory stays charged until {@link #discard}.
     */
    AtomicCommands close() {
        List<RedisCall> calls = Objects.requireNonNull(queue);
        queue = null;
        if (dirty) {
            throw new CommandException("EXECABORT Transaction discarded because of previous errors.");
        }
        return new AtomicCommands(calls, watched, new int[calls.size()], onBehalfOf);
    }

    /** Discards the queued commands, the end user and the watched keys, and releases their memory. */
    void discard() {
        queue = null;
        onBehalfOf = Author.NONE;
        queueMemory.close();
        unwatch();
    }
}
