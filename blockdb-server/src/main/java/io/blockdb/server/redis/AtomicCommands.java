package io.blockdb.server.redis;

import io.blockdb.base.Author;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Commands that take effect together: a single one, or those between {@code MULTI} and {@code EXEC}.
 *
 * @param calls the commands, in order
 * @param watched for each key that must not have changed, what {@link Keyspace#version} has said
 * @param places null for a single command. Otherwise the reply is an array, and this receives where each element
 *     begins. The elements of commands that are not about keys are left out
 * @param onBehalfOf the end user and the reference of what they write
 */
record AtomicCommands(List<RedisCall> calls, Map<RedisKey, Long> watched, int @Nullable [] places, Author onBehalfOf) {
    /** The most keys that a batch of the ledger writes. */
    static final int KEYS_MAX = 10_000;

    /** More commands, or more words of one, would hold up the other clients of a selector. */
    private static final int QUICK_CALLS = 16;

    static final int QUICK_WORDS = 1_000;

    /** A single command. */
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

    /** Whether it may keep a thread busy for long. */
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

    /** The keys that the commands may write, ordered, so that two clients never wait for one another. */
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
