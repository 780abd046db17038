package io.blockdb.server.redis;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * The definition of a Redis command. The <i>words</i> of a request are the command's name, at index 0, and its
 * arguments.
 *
 * @param name the name in lower case
 * @param arity the number of words, including the name. A negative value {@code -n} means at least {@code n}
 * @param kind how the command accesses data, which determines where it runs
 * @param firstKey the index of the first word that is a key, or 0 if there is none
 * @param lastKey the index of the last word that is a key, or -1 if the keys continue to the end
 * @param step the distance between two keys, in words
 * @param data the handler of a command that reads or writes keys, otherwise null
 * @param control the handler of a command that acts on the connection or the server, otherwise null
 * @param summary a one-sentence description for {@code COMMAND DOCS}
 */
record RedisCommand(
        String name,
        int arity,
        Kind kind,
        int firstKey,
        int lastKey,
        int step,
        @Nullable Data data,
        @Nullable Control control,
        String summary) {
    /** How a command accesses data, which determines the thread that runs it. */
    enum Kind {
        /** Reads only the keys that its arguments name. */
        READ,
        /** Reads a range of keys, and so runs on a pool thread. */
        SCAN,
        /** Writes keys. */
        WRITE,
        /** Acts on the connection or the server, and is fast enough to run without a pool thread. */
        CONTROL,
        /** Has a {@link Control} handler that may block or take long, and so runs on a pool thread. */
        SLOW
    }

    /**
     * The handler of a command that reads or writes keys. It may be rerun after a conflict, so its only effects must be
     * on the keyspace and the reply. It may throw a {@link CommandException} only before its first change to a key: a
     * transaction still commits after a failed command, and would include that change.
     */
    interface Data {
        void run(Keyspace keys, RedisRequest request, RedisReply reply) throws IOException;
    }

    /** The handler of a command that acts on the connection or the server. */
    interface Control {
        void run(RedisSession session, RedisRequest request, RedisReply reply) throws IOException;
    }

    /** Defines a command that reads the key in its first argument. */
    static RedisCommand read(String name, int arity, Data data, String summary) {
        return new RedisCommand(name, arity, Kind.READ, 1, 1, 1, data, null, summary);
    }

    static RedisCommand scan(String name, int arity, Data data, String summary) {
        return new RedisCommand(name, arity, Kind.SCAN, 0, 0, 0, data, null, summary);
    }

    /** Defines a command that writes the key in its first argument. */
    static RedisCommand write(String name, int arity, Data data, String summary) {
        return new RedisCommand(name, arity, Kind.WRITE, 1, 1, 1, data, null, summary);
    }

    static RedisCommand control(String name, int arity, Control control, String summary) {
        return new RedisCommand(name, arity, Kind.CONTROL, 0, 0, 0, null, control, summary);
    }

    static RedisCommand slow(String name, int arity, Control control, String summary) {
        return new RedisCommand(name, arity, Kind.SLOW, 0, 0, 0, null, control, summary);
    }

    /**
     * Returns a copy of this command whose keys are every {@code distance}-th word from index 1 to {@code last}. A
     * {@code last} of -1 means the end of the request.
     */
    RedisCommand keysTo(int last, int distance) {
        return new RedisCommand(name, arity, kind, 1, last, distance, data, control, summary);
    }

    /** Returns a copy of this command with another data handler, and no control handler. */
    RedisCommand withHandler(Data other) {
        return new RedisCommand(name, arity, kind, firstKey, lastKey, step, other, null, summary);
    }

    /** Returns whether the command has a {@link Data} handler, which reads or writes keys. */
    boolean isData() {
        return data != null;
    }

    /** Returns whether the request has a number of words that the command's arity allows. */
    boolean fits(RedisRequest request) {
        return arity >= 0 ? request.size() == arity : request.size() >= -arity;
    }

    static CommandException wrongNumber(String name) {
        return new CommandException("ERR wrong number of arguments for '" + name + "' command");
    }
}
