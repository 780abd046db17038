package io.blockdb.server.redis;

import io.blockdb.base.TableName;
import java.io.IOException;
import java.util.Objects;
import java.util.function.Consumer;

/**
 * A command with its arguments, to be run on a table.
 *
 * <p>Threading: immutable.
 */
record RedisCall(RedisCommand command, RedisRequest request, TableName table) {
    /** Runs a command that reads or changes keys. */
    void run(Keyspace keys, RedisReply reply) throws IOException {
        keys.use(table);
        Objects.requireNonNull(command.data()).run(keys, request, reply);
    }

    boolean is(String name) {
        return command.name().equals(name);
    }

    boolean writes() {
        return command.kind() == RedisCommand.Kind.WRITE;
    }

    /** The table that it writes to. */
    TableName target() {
        return is("copy") ? KeyCommands.target(request, table) : table;
    }

    /** Visits the keys that it may write, in the order of its words. */
    void written(Consumer<RedisKey> visitor) {
        TableName target = target();
        int last = command.lastKey() < 0 ? request.size() - 1 : command.lastKey();
        for (int i = is("copy") ? last : 1; writes() && i <= last; i += command.step()) {
            visitor.accept(RedisKey.of(target, request.at(i)));
        }
    }

    /** Whether the call only puts keys and need not read anything before. */
    boolean isBlind() {
        return writes() && (is("set") ? SetOptions.isBlind(request) : is("mset") || is("setex") || is("psetex"));
    }
}
