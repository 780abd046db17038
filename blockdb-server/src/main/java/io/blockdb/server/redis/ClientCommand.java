package io.blockdb.server.redis;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.util.Locale;

/** Implements the Redis command {@code CLIENT} and its subcommands. */
final class ClientCommand {
    private ClientCommand() {}

    static void run(RedisSession session, RedisRequest request, RedisReply reply) {
        RedisClientState client = session.client();
        String subcommand = request.shown(1).toLowerCase(Locale.ROOT);
        int size = request.size();
        if (subcommand.equals("setname") && size == 3) {
            client.label("name", request.latin(2));
            reply.ok();
        } else if (subcommand.equals("getname") && size == 2) {
            reply.value(
                    client.label("name").isEmpty() ? null : client.label("name").getBytes(US_ASCII));
        } else if (subcommand.equals("id") && size == 2) {
            reply.integer(client.id());
        } else if ((subcommand.equals("info") || subcommand.equals("list")) && size == 2) {
            reply.text(description(session, reply) + "\n");
        } else if (subcommand.equals("setinfo") && size == 4) {
            if (!request.is(2, "LIB-NAME") && !request.is(2, "LIB-VER")) {
                throw new CommandException("ERR Unrecognized option '" + request.shown(2) + "'");
            }
            client.label(request.latin(2).toLowerCase(Locale.ROOT), request.latin(3));
            reply.ok();
        } else if ((subcommand.equals("no-evict") || subcommand.equals("no-touch")) && size == 3) {
            // Accepted without effect, because BlockDB never evicts.
            reply.ok();
        } else {
            throw unknown(request);
        }
    }

    /** Returns the error for an unknown subcommand, or for one with the wrong number of arguments. */
    static CommandException unknown(RedisRequest request) {
        return new CommandException("ERR unknown subcommand or wrong number of arguments for '"
                + request.shown(1) + "'. Try "
                + request.name().toUpperCase(Locale.ROOT) + " HELP.");
    }

    /**
     * Formats the line for {@code CLIENT INFO} and {@code CLIENT LIST}. Both describe only the caller's own connection,
     * so that other clients' addresses stay private.
     */
    private static String description(RedisSession session, RedisReply reply) {
        RedisClientState client = session.client();
        return String.format(
                Locale.ROOT,
                "id=%d addr=%s name=%s age=%d db=%d sub=%d psub=%d resp=%d lib-name=%s lib-ver=%s",
                client.id(),
                client.address(),
                client.label("name"),
                (System.currentTimeMillis() - client.connectedMillis()) / 1_000,
                session.database(),
                session.subscriber().channels().size(),
                session.subscriber().patterns().size(),
                reply.protocol(),
                client.label("lib-name"),
                client.label("lib-ver"));
    }
}
