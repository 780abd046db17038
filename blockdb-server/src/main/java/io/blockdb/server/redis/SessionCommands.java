package io.blockdb.server.redis;

import java.io.IOException;
import java.util.List;

/**
 * The Redis commands that manage the client's own connection and its transactions, such as {@code AUTH}, {@code SELECT}
 * and {@code MULTI}.
 */
final class SessionCommands {
    private SessionCommands() {}

    static List<RedisCommand> all() {
        return List.of(
                RedisCommand.control("ping", -1, SessionCommands::ping, "Answers PONG, or the text given."),
                RedisCommand.control(
                        "echo", 2, (session, request, reply) -> reply.bulk(request.at(1)), "Answers the text given."),
                RedisCommand.control("select", 2, SessionCommands::select, "Chooses one of the databases 0 to 15."),
                RedisCommand.slow(
                        "auth", -2, SessionCommands::authenticate, "Authenticates with name and password, or a token."),
                RedisCommand.slow("hello", -1, SessionCommands::hello, "Chooses the version of the protocol."),
                RedisCommand.control("client", -2, ClientCommand::run, "Names the connection, and tells about it."),
                RedisCommand.control(
                        "quit",
                        -1,
                        (session, request, reply) -> {
                            session.quit();
                            reply.ok();
                        },
                        "Closes the connection."),
                RedisCommand.control(
                        "reset",
                        1,
                        (session, request, reply) -> {
                            session.reset();
                            reply.status("RESET");
                        },
                        "Puts the connection in its first state."),
                RedisCommand.control(
                        "multi",
                        1,
                        (session, request, reply) -> {
                            session.multi().open(session.table());
                            reply.ok();
                        },
                        "Begins a transaction."),
                RedisCommand.control(
                        "blockdb.actor", -2, SessionCommands::actor, "Names the end user of a transaction."),
                RedisCommand.control("exec", 1, (session, request, reply) -> {}, "Commits a transaction."),
                RedisCommand.control(
                        "discard",
                        1,
                        (session, request, reply) -> {
                            if (!session.multi().isOpen()) {
                                throw new CommandException("ERR DISCARD without MULTI");
                            }
                            session.multi().discard();
                            reply.ok();
                        },
                        "Discards a transaction."),
                new RedisCommand(
                        "watch",
                        -2,
                        RedisCommand.Kind.READ,
                        1,
                        -1,
                        1,
                        null,
                        SessionCommands::watch,
                        "Lets the next transaction fail if a key changes."),
                RedisCommand.control(
                        "unwatch",
                        1,
                        (session, request, reply) -> {
                            session.multi().unwatch();
                            reply.ok();
                        },
                        "Forgets the watched keys."));
    }

    private static void ping(RedisSession session, RedisRequest request, RedisReply reply) {
        if (request.size() > 2) {
            throw RedisCommand.wrongNumber("ping");
        }
        if (session.onlyListens()) {
            reply.array(2).bulk("pong").bulk(request.size() == 2 ? request.at(1) : new byte[0]);
        } else if (request.size() == 2) {
            reply.bulk(request.at(1));
        } else {
            reply.status("PONG");
        }
    }

    private static void select(RedisSession session, RedisRequest request, RedisReply reply) {
        session.select(RedisTables.number(request, 1));
        reply.ok();
    }

    private static void authenticate(RedisSession session, RedisRequest request, RedisReply reply) throws IOException {
        if (request.size() > 3) {
            throw CommandException.syntax();
        }
        session.client().authenticate(request.size() == 3 ? request.text(1) : null, request.text(request.size() - 1));
        reply.ok();
    }

    private static void hello(RedisSession session, RedisRequest request, RedisReply reply) throws IOException {
        int protocol = reply.protocol();
        int at = 1;
        if (request.size() > 1) {
            long wanted =
                    RedisRequest.number(request.at(at++), "ERR Protocol version is not an integer or out of range");
            if (wanted != 2 && wanted != 3) {
                throw new CommandException("NOPROTO unsupported protocol version");
            }
            protocol = (int) wanted;
        }
        String name = null;
        for (; at < request.size(); at++) {
            int left = request.size() - at - 1;
            if (request.is(at, "AUTH") && left >= 2) {
                session.client().authenticate(request.text(at + 1), request.text(at + 2));
                at += 2;
            } else if (request.is(at, "SETNAME") && left >= 1) {
                name = request.latin(++at);
            } else {
                throw new CommandException("ERR Syntax error in HELLO option '" + request.shown(at) + "'");
            }
        }
        if (!session.client().isAdmitted()) {
            throw new CommandException(
                    "NOAUTH HELLO must be called with the client already authenticated, otherwise the HELLO <proto>"
                            + " AUTH <user> <pass> option can be used to authenticate the client and select the RESP"
                            + " protocol version at the same time");
        }
        if (name != null) {
            session.client().label("name", name);
        }
        reply.protocol(protocol);
        reply.map(7);
        reply.bulk("server").bulk("redis");
        reply.bulk("version").bulk(ServerCommands.REDIS_VERSION);
        reply.bulk("proto").integer(protocol);
        reply.bulk("id").integer(session.client().id());
        reply.bulk("mode").bulk("standalone");
        reply.bulk("role").bulk("master");
        reply.bulk("modules").array(0);
    }

    /**
     * Replies to {@code BLOCKDB.ACTOR}. {@link MultiState} has already recorded the end user, when the command was
     * queued. The command is rejected outside a transaction, because a pooled connection would carry the end user over
     * to its next borrower.
     */
    private static void actor(RedisSession session, RedisRequest request, RedisReply reply) {
        if (!session.multi().hasEndUser()) {
            throw new CommandException("ERR BLOCKDB.ACTOR without MULTI");
        }
        reply.ok();
    }

    /**
     * Rejects {@code WATCH} inside {@code MULTI}. Outside {@code MULTI}, {@link RedisSession} runs {@code WATCH} as a
     * data command, without this handler.
     */
    private static void watch(RedisSession session, RedisRequest request, RedisReply reply) {
        throw new CommandException("ERR WATCH inside MULTI is not allowed");
    }
}
