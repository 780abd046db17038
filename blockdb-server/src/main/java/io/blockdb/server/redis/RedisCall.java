package io.blockdb.server.redis;

import io.blockdb.base.TableName;
import java.io.IOException;
import java.util.Objects;
import java.util.function.Consumer;

/**
 * One invocation of a Redis command: its definition, its arguments, and the table of the selected database.
 *
 * <p>Threading: immutable.
 */
record RedisCall(RedisCommand command, RedisRequest request, TableName table) {
    /** Runs a data command against {@code keys}, and appends its reply. */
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

    /** Returns the table that the command writes to. Only for {@code COPY} can it differ from the selected table. */
    TableName target() {
        return is("copy") ? KeyCommands.target(request, table) : table;
    }

    /** Visits the keys that the command may write, in argument order. */
    void written(Consumer<RedisKey> visitor) {
        TableName target = target();
        int last = command.lastKey() < 0 ? request.size() - 1 : command.lastKey();
        for (int i = is("copy") ? last : 1; writes() && i <= last; i += command.step()) {
            visitor.accept(RedisKey.of(target, request.at(i)));
        }
    }

    /** Returns whether the command is a blind write: it only puts keys, and needs no prior read. */
    boolean isBlind() {
        return writes() && (is("set") ? SetOptions.isBlind(request) : is("mset") || is("setex") || is("psetex"));
    }
}
