package io.blockdb.server.redis;

import io.blockdb.db.Revision;
import java.io.IOException;
import java.util.List;

/**
 * The Redis commands that read and change a key's expiry time. A change writes a new revision of the key with the same
 * value.
 */
final class ExpiryCommands {
    private static final long ABSENT = -2;
    private static final long NEVER = -1;

    private ExpiryCommands() {}

    static List<RedisCommand> all() {
        return List.of(
                RedisCommand.write("expire", -3, expire(1_000, true), "Lets a key expire after some seconds."),
                RedisCommand.write("pexpire", -3, expire(1, true), "Lets a key expire after some milliseconds."),
                RedisCommand.write(
                        "expireat", -3, expire(1_000, false), "Lets a key expire at a Unix time in seconds."),
                RedisCommand.write(
                        "pexpireat", -3, expire(1, false), "Lets a key expire at a Unix time in milliseconds."),
                RedisCommand.write("persist", 2, ExpiryCommands::persist, "Lets a key never expire."),
                RedisCommand.read("ttl", 2, time(1_000, true), "Returns the seconds until a key expires."),
                RedisCommand.read("pttl", 2, time(1, true), "Returns the milliseconds until a key expires."),
                RedisCommand.read("expiretime", 2, time(1_000, false), "Returns when a key expires, in Unix seconds."),
                RedisCommand.read(
                        "pexpiretime", 2, time(1, false), "Returns when a key expires, in Unix milliseconds."));
    }

    private static RedisCommand.Data time(long unitMillis, boolean relative) {
        return (keys, request, reply) -> {
            Revision revision = keys.find(request.at(1));
            long expiry = Keyspace.expiryMillis(revision);
            long millis = Math.max(0, expiry - (relative ? keys.terms().now() : 0));
            reply.integer(revision == null ? ABSENT : expiry < 0 ? NEVER : (millis + unitMillis / 2) / unitMillis);
        };
    }

    private static RedisCommand.Data expire(long unitMillis, boolean relative) {
        return (keys, request, reply) -> expire(keys, request, reply, unitMillis, relative);
    }

    private static void persist(Keyspace keys, RedisRequest request, RedisReply reply) throws IOException {
        Revision revision = keys.find(request.at(1));
        byte[] value = Keyspace.value(revision);
        if (value == null || Keyspace.expiryMillis(revision) < 0) {
            reply.integer(0);
            return;
        }
        keys.put(request.at(1), value, -1);
        reply.integer(1);
    }

    private static void expire(Keyspace keys, RedisRequest request, RedisReply reply, long unitMillis, boolean relative)
            throws IOException {
        Condition condition = Condition.parse(request);
        long number = request.number(2);
        long from = relative ? keys.terms().received() : 0;
        if (number > (Long.MAX_VALUE - from) / unitMillis || number < Long.MIN_VALUE / unitMillis) {
            throw new CommandException("ERR invalid expire time in '" + request.name() + "' command");
        }
        long expiry = Math.max(0, from + number * unitMillis);
        Revision revision = keys.find(request.at(1));
        byte[] value = Keyspace.value(revision);
        if (value == null || !condition.holds(Keyspace.expiryMillis(revision), expiry)) {
            reply.integer(0);
            return;
        }
        keys.put(request.at(1), value, expiry);
        reply.integer(1);
    }

    /**
     * The options {@code NX}, {@code XX}, {@code GT} and {@code LT}, which make {@code EXPIRE} depend on the key's
     * current expiry time.
     */
    private record Condition(boolean ifNever, boolean ifExpiring, boolean ifLater, boolean ifEarlier) {
        static Condition parse(RedisRequest request) {
            boolean nx = false;
            boolean xx = false;
            boolean gt = false;
            boolean lt = false;
            for (int i = 3; i < request.size(); i++) {
                boolean known =
                        request.is(i, "NX") || request.is(i, "XX") || request.is(i, "GT") || request.is(i, "LT");
                if (!known) {
                    throw new CommandException("ERR Unsupported option " + request.shown(i));
                }
                nx |= request.is(i, "NX");
                xx |= request.is(i, "XX");
                gt |= request.is(i, "GT");
                lt |= request.is(i, "LT");
            }
            if (nx && (xx || gt || lt)) {
                throw new CommandException("ERR NX and XX, GT or LT options at the same time are not compatible");
            }
            if (gt && lt) {
                throw new CommandException("ERR GT and LT options at the same time are not compatible");
            }
            return new Condition(nx, xx, gt, lt);
        }

        boolean holds(long before, long after) {
            boolean never = before < 0;
            return !(ifNever && !never)
                    && !(ifExpiring && never)
                    && !(ifLater && (never || after <= before))
                    && !(ifEarlier && !never && after >= before);
        }
    }
}
