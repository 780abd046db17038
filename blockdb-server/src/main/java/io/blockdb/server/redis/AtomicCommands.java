package io.blockdb.server.redis;

import io.blockdb.base.Author;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Redis commands that execute atomically: a single command, or those between {@code MULTI} and {@code EXEC}.
 *
 * @param calls the commands, in order
 * @param watched the {@link Keyspace#version} of each watched key at the time of its {@code WATCH}
 * @param places the byte offset of each command's reply in the reply buffer, filled in as the transaction runs; null
 *     for a single command. Commands that access no keys run only after the commit, and their replies are then inserted
 *     at these offsets
 * @param onBehalfOf the end user and reference that are recorded with the writes
 */
record AtomicCommands(List<RedisCall> calls, Map<RedisKey, Long> watched, int @Nullable [] places, Author onBehalfOf) {
    /** The most keys that one batch can write to the ledger. */
    static final int KEYS_MAX = 10_000;

    /**
     * The maximum number of commands in a transaction that runs directly on the selector thread. A longer transaction
     * runs on a pool thread, so that it does not delay the selector's other clients.
     */
    private static final int QUICK_CALLS = 16;

    /**
     * The maximum number of words (name and arguments) in a command that runs directly on the selector thread. The same
     * limit applies to a transaction's watched keys.
     */
    static final int QUICK_WORDS = 1_000;

    /** Wraps a single command outside a transaction. */
    static AtomicCommands of(RedisCall call) {
        return new AtomicCommands(List.of(call), Map.of(), null, Author.NONE);
    }

    boolean writes() {
        for (RedisCall call : calls) {
            if (call.writes()) {
                return true;
            }
        }
        return false;
    }

    /** Returns whether the commands may run for too long for a selector thread: they scan, or are numerous or large. */
    boolean isLong() {
        for (RedisCall call : calls) {
            if (call.command().kind() == RedisCommand.Kind.SCAN
                    || call.request().size() > QUICK_WORDS) {
                return true;
            }
        }
        return calls.size() > QUICK_CALLS || watched.size() > QUICK_WORDS;
    }

    boolean scans() {
        return calls.stream().anyMatch(call -> call.command().kind() == RedisCommand.Kind.SCAN);
    }

    /**
     * Returns the keys that the commands may write, sorted. Locking them in that order prevents deadlocks between Redis
     * clients.
     */
    Set<RedisKey> written() {
        Set<RedisKey> keys = new TreeSet<>();
        for (RedisCall call : calls) {
            call.written(key -> {
                if (RedisKey.isPossible(key.latin().length()) && keys.add(key) && keys.size() > KEYS_MAX) {
                    throw new CommandException("ERR at most " + KEYS_MAX
                            + " keys can be written together, and nothing was written: send fewer at once");
                }
            });
        }
        return keys;
    }
}
