package io.blockdb.server.redis;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * A command that clients can call.
 *
 * @param name its name in lower case
 * @param arity number of words, including the name; a negative number is a minimum
 * @param kind what it needs
 * @param firstKey index of the first word that is a key; 0: there is none
 * @param lastKey index of the last one, counted from the end if negative
 * @param step distance between keys
 * @param data what it does with keys; null unless the kind is one of the data
 * @param control what it does with the connection or the server; null if the kind is one of the data
 * @param summary what it does, in one sentence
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
    /** What a command needs. */
    enum Kind {
        /** Reads the keys that it names. */
        READ,
        /** Reads many keys, so it has a thread of its own. */
        SCAN,
        /** Changes keys. */
        WRITE,
        /** Does something else, at once. */
        CONTROL,
        /** Does something else that may take long, on a thread of its own. */
        SLOW
    }

    /**
     * What a command does with keys. It may be run again after a conflict, so it must do nothing else. It throws a
     * {@link CommandException} only before its first change, because the other commands of a transaction go on.
     */
    interface Data {
        void run(Keyspace keys, RedisRequest request, RedisReply reply) throws IOException;
    }

    /** What a command does with the connection or the server. */
    interface Control {
        void run(RedisSession session, RedisRequest request, RedisReply reply) throws IOException;
    }

    /** A command that reads the key in its second word. */
    static RedisCommand read(String name, int arity, Data data, String summary) {
        return new RedisCommand(name, arity, Kind.READ, 1, 1, 1, data, null, summary);
    }

    static RedisCommand scan(String name, int arity, Data data, String summary) {
        return new RedisCommand(name, arity, Kind.SCAN, 0, 0, 0, data, null, summary);
    }

    /** A command that changes the key in its second word. */
    static RedisCommand write(String name, int arity, Data data, String summary) {
        return new RedisCommand(name, arity, Kind.WRITE, 1, 1, 1, data, null, summary);
    }

    static RedisCommand control(String name, int arity, Control control, String summary) {
        return new RedisCommand(name, arity, Kind.CONTROL, 0, 0, 0, null, control, summary);
    }

    static RedisCommand slow(String name, int arity, Control control, String summary) {
        return new RedisCommand(name, arity, Kind.SLOW, 0, 0, 0, null, control, summary);
    }

    /** The same command with keys from its second word to another one. */
    RedisCommand keysTo(int last, int distance) {
        return new RedisCommand(name, arity, kind, 1, last, distance, data, control, summary);
    }

    /** The same command for a part of its work. */
    RedisCommand withHandler(Data other) {
        return new RedisCommand(name, arity, kind, firstKey, lastKey, step, other, null, summary);
    }

    /** Whether it reads or changes keys. */
    boolean isData() {
        return data != null;
    }

    /** Whether a request has the right number of words. */
    boolean fits(RedisRequest request) {
        return arity >= 0 ? request.size() == arity : request.size() >= -arity;
    }

    static CommandException wrongNumber(String name) {
        return new CommandException("ERR wrong number of arguments for '" + name + "' command");
    }
}
