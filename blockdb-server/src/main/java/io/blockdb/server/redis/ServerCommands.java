package io.blockdb.server.redis;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.blockdb.settings.Peer;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The Redis commands that concern the server, such as {@code COMMAND}, {@code CONFIG} and {@code TIME}. This class also
 * builds the table of all commands.
 */
final class ServerCommands {
    /**
     * The Redis version that the server reports and emulates. Client libraries use it to decide which commands to send.
     */
    static final String REDIS_VERSION = "7.0.15";

    private static final String FLUSH_REJECTION =
            "the ledger keeps every value for good; to hide keys use DEL," + " to erase a value use POST /api/v1/erase";

    /**
     * The Redis commands that are always rejected because they would violate BlockDB's guarantees, each with the reason
     * for its error reply.
     */
    private static final Map<String, String> REFUSED = Map.of(
            "flushall", FLUSH_REJECTION,
            "flushdb", FLUSH_REJECTION,
            "swapdb", "a key's history belongs to its table",
            "replicaof", "members of a cluster copy the ledger: see CLUSTERJOIN",
            "slaveof", "members of a cluster copy the ledger: see CLUSTERJOIN",
            "shutdown", "a client cannot stop this server: send SIGTERM to its process",
            "debug", "this server has no such commands",
            "restore", "a value comes into the ledger only by a write",
            "migrate", "use blockdb-cli export and import");

    private final InfoCommand info;
    private final Function<String, CompletableFuture<?>> joins;
    private final Map<String, RedisCommand> commands = new TreeMap<>();

    ServerCommands(InfoCommand info, Function<String, CompletableFuture<?>> joins) {
        this.info = info;
        this.joins = joins;
    }

    static boolean isRefused(String command) {
        return REFUSED.containsKey(command);
    }

    /**
     * Returns all commands by name: this class's own, and {@code others}. It also stores them as the list that
     * {@code COMMAND} reports.
     */
    Map<String, RedisCommand> with(List<List<RedisCommand>> others) {
        List<RedisCommand> all = new ArrayList<>();
        others.forEach(all::addAll);
        all.add(RedisCommand.control("command", -1, this::command, "Lists the commands."));
        all.add(RedisCommand.control("config", -2, this::config, "Shows settings under Redis' names."));
        all.add(RedisCommand.slow("info", -1, info::run, "Tells about the server."));
        all.add(RedisCommand.control("time", 1, ServerCommands::time, "Returns the server's time."));
        all.add(RedisCommand.slow("clusterjoin", 2, this::join, "Lets this server join a cluster."));
        REFUSED.forEach((name, reason) -> all.add(RedisCommand.control(
                name,
                -1,
                (session, request, reply) -> {
                    throw new CommandException("ERR " + name.toUpperCase(Locale.ROOT) + " is refused: " + reason);
                },
                "Is refused: " + reason + ".")));
        all.forEach(command -> commands.put(command.name(), command));
        return new HashMap<>(commands);
    }

    private void command(RedisSession session, RedisRequest request, RedisReply reply) {
        if (request.size() == 1) {
            reply.array(commands.size());
            commands.values().forEach(command -> describe(command, reply));
        } else if (request.is(1, "COUNT") && request.size() == 2) {
            reply.integer(commands.size());
        } else if (request.is(1, "INFO")) {
            List<@Nullable RedisCommand> named = named(request);
            reply.array(named.size());
            for (RedisCommand command : named) {
                if (command == null) {
                    reply.noArray();
                } else {
                    describe(command, reply);
                }
            }
        } else if (request.is(1, "DOCS")) {
            List<RedisCommand> known =
                    named(request).stream().filter(Objects::nonNull).toList();
            reply.map(known.size());
            for (RedisCommand command : known) {
                reply.bulk(command.name()).map(2);
                reply.bulk("summary").bulk(command.summary());
                reply.bulk("group").bulk(command.isData() ? "string" : "connection");
            }
        } else {
            throw ClientCommand.unknown(request);
        }
    }

    /**
     * Returns the commands that the request names from its third word on, or all commands if it names none. An unknown
     * name yields a null element.
     */
    private List<@Nullable RedisCommand> named(RedisRequest request) {
        List<@Nullable RedisCommand> named = new ArrayList<>(request.size() == 2 ? commands.values() : List.of());
        for (int i = 2; i < request.size(); i++) {
            named.add(commands.get(request.shown(i).toLowerCase(Locale.ROOT)));
        }
        return named;
    }

    private static void describe(RedisCommand command, RedisReply reply) {
        reply.array(10).bulk(command.name()).integer(command.arity());
        String flag = switch (command.kind()) {
            case READ, SCAN -> "readonly";
            case WRITE -> "write";
            case CONTROL, SLOW -> "noscript";
        };
        reply.set(1).status(flag);
        reply.integer(command.firstKey()).integer(command.lastKey()).integer(command.step());
        reply.set(0).array(0).array(0).array(0);
    }

    private void config(RedisSession session, RedisRequest request, RedisReply reply) {
        if (!request.is(1, "GET")) {
            throw new CommandException("ERR CONFIG " + request.shown(1).toUpperCase(Locale.ROOT)
                    + " is refused: settings are changed in the server's configuration file");
        }
        if (request.size() < 3) {
            throw RedisCommand.wrongNumber("config|get");
        }
        Map<String, String> known = new LinkedHashMap<>();
        known.put("appendfsync", "always");
        known.put("appendonly", "yes");
        known.put("databases", Integer.toString(RedisTables.COUNT));
        known.put("maxclients", Integer.toString(info.connectionsMax()));
        known.put("maxmemory", "0");
        known.put("maxmemory-policy", "noeviction");
        known.put("port", Integer.toString(info.port()));
        known.put("save", "");
        known.put("timeout", "0");
        Set<String> unnamed = new HashSet<>(known.keySet());
        for (byte[] word : request.from(2)) {
            Glob pattern = new Glob(word);
            unnamed.removeIf(name -> pattern.matches(name.getBytes(US_ASCII), steps -> {}));
        }
        known.keySet().removeAll(unnamed);
        reply.map(known.size());
        known.forEach((name, value) -> reply.bulk(name).bulk(value));
    }

    /** Replies to {@code TIME} from the node's clock, which also decides when keys expire. */
    private static void time(RedisSession session, RedisRequest request, RedisReply reply) {
        Instant now = session.services().node().clock().instant();
        reply.array(2).bulk(Long.toString(now.getEpochSecond())).bulk(Long.toString(now.getNano() / 1_000));
    }

    private void join(RedisSession session, RedisRequest request, RedisReply reply) throws IOException {
        String unusedAdmin = session.client().guard().confirmAdmin();
        String address = request.text(1);
        if (!Peer.isAddress(address)) {
            throw new CommandException("ERR expected the HTTP address of a member as host:port, such as 10.0.0.1:8080");
        }
        session.client().done("clusterjoin", "asked to join the cluster of " + address);
        Object unused = joins.apply(address).join();
        reply.ok();
    }
}
