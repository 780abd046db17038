package io.blockdb.server.redis;

import io.blockdb.server.config.Peer;
import io.blockdb.server.node.ClusterStatus;
import io.blockdb.server.node.Node;
import io.blockdb.server.security.ForbiddenException;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** The commands about the server. */
final class ServerCommands {
    /** The version of Redis whose commands and replies this server has. Clients decide by it what they send. */
    static final String REDIS_VERSION = "7.0.15";

    private static final String HISTORY =
            "the ledger keeps every value for good; to hide keys use DEL," + " to erase a value use POST /api/v1/erase";

    /** Commands of Redis that would break a promise, with the reason. */
    private static final Map<String, String> REFUSED = Map.of(
            "flushall", HISTORY,
            "flushdb", HISTORY,
            "swapdb", "a key's history belongs to its table",
            "replicaof", "members of a cluster copy the ledger: see CLUSTERJOIN",
            "slaveof", "members of a cluster copy the ledger: see CLUSTERJOIN",
            "shutdown", "a client cannot stop this server: send SIGTERM to its process",
            "debug", "this server has no such commands",
            "restore", "a value comes into the ledger only by a write",
            "migrate", "use blockdb-cli export and import");

    private final Node node;
    private final String version;
    private final Function<String, CompletableFuture<?>> joins;
    private final int port;
    private final int connectionsMax;
    private final Map<String, Command> commands = new TreeMap<>();

    ServerCommands(
            Node node, String version, int port, int connectionsMax, Function<String, CompletableFuture<?>> joins) {
        this.joins = joins;
        this.node = node;
        this.version = version;
        this.port = port;
        this.connectionsMax = connectionsMax;
    }

    /** All commands by name: those of this class and others. */
    Map<String, Command> with(List<List<Command>> others) {
        List<Command> all = new ArrayList<>();
        others.forEach(all::addAll);
        all.add(Command.control("command", -1, this::command, "Lists the commands."));
        all.add(Command.control("config", -2, this::config, "Shows settings under Redis' names."));
        all.add(Command.slow("info", -1, this::info, "Tells about the server."));
        all.add(Command.slow("clusterjoin", 2, this::join, "Lets this server join a cluster."));
        REFUSED.forEach((name, reason) -> all.add(Command.control(
                name,
                -1,
                (session, request, reply) -> {
                    throw new CommandException("ERR " + name.toUpperCase(Locale.ROOT) + " is refused: " + reason);
                },
                "Is refused: " + reason + ".")));
        all.forEach(command -> commands.put(command.name(), command));
        return commands;
    }

    private void command(Session session, Request request, Reply reply) {
        if (request.size() == 1) {
            reply.array(commands.size());
            commands.values().forEach(command -> describe(command, reply));
        } else if (request.is(1, "COUNT") && request.size() == 2) {
            reply.integer(commands.size());
        } else if (request.is(1, "INFO")) {
            List<String> named = named(request);
            reply.array(named.size());
            for (String name : named) {
                Command command = commands.get(name);
                if (command == null) {
                    reply.noArray();
                } else {
                    describe(command, reply);
                }
            }
        } else if (request.is(1, "DOCS")) {
            List<Command> known = named(request).stream()
                    .map(commands::get)
                    .filter(Objects::nonNull)
                    .toList();
            reply.map(known.size());
            for (Command command : known) {
                reply.bulk(command.name()).map(2);
                reply.bulk("summary").bulk(command.summary());
                reply.bulk("group").bulk(command.isData() ? "string" : "connection");
            }
        } else {
            throw ClientCommand.unknown(request);
        }
    }

    private List<String> named(Request request) {
        if (request.size() == 2) {
            return List.copyOf(commands.keySet());
        }
        List<String> names = new ArrayList<>();
        for (int i = 2; i < request.size(); i++) {
            names.add(request.latin(i).toLowerCase(Locale.ROOT));
        }
        return names;
    }

    private static void describe(Command command, Reply reply) {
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

    private void config(Session session, Request request, Reply reply) {
        if (!request.is(1, "GET")) {
            throw new CommandException("ERR CONFIG " + request.text(1).toUpperCase(Locale.ROOT)
                    + " is refused: settings are changed in the server's settings file");
        }
        if (request.size() < 3) {
            throw Command.wrongNumber("config|get");
        }
        Map<String, String> known = new LinkedHashMap<>();
        known.put("appendfsync", "always");
        known.put("appendonly", "yes");
        known.put("databases", Integer.toString(RedisTables.COUNT));
        known.put("maxclients", Integer.toString(connectionsMax));
        known.put("maxmemory", "0");
        known.put("maxmemory-policy", "noeviction");
        known.put("port", Integer.toString(port));
        known.put("save", "");
        known.put("timeout", "0");
        List<Glob> patterns = List.of(request.from(2)).stream().map(Glob::new).toList();
        known.keySet().removeIf(name -> patterns.stream().noneMatch(pattern -> pattern.matches(bytes(name))));
        reply.map(known.size());
        known.forEach((name, value) -> reply.bulk(name).bulk(value));
    }

    private static byte[] bytes(String name) {
        return name.getBytes(StandardCharsets.US_ASCII);
    }

    private void info(Session session, Request request, Reply reply) throws IOException {
        Map<String, Map<String, Object>> sections = new LinkedHashMap<>();
        long upSeconds = ManagementFactory.getRuntimeMXBean().getUptime() / 1_000;
        sections.put(
                "Server",
                fields(
                        "redis_version", REDIS_VERSION,
                        "blockdb_version", version,
                        "redis_mode", "standalone",
                        "process_id", ProcessHandle.current().pid(),
                        "tcp_port", port,
                        "uptime_in_seconds", upSeconds));
        ClusterStatus cluster = node.cluster();
        sections.put(
                "Ledger",
                fields(
                        "ledger_id", node.ledgerId(),
                        "height", cluster.height(),
                        "head_hash", cluster.headHash(),
                        "state", node.status().state()));
        sections.put("Clients", fields("maxclients", connectionsMax));
        sections.put(
                "Replication",
                fields(
                        "role",
                        "master",
                        "node_id",
                        node.nodeId(),
                        "leader_id",
                        node.leaderId(),
                        "connected_slaves",
                        0));
        sections.put(
                "Cluster",
                fields("cluster_enabled", 0, "members", cluster.members().size()));
        StringBuilder text = new StringBuilder();
        sections.forEach((name, values) -> {
            if (request.size() == 1 || isNamed(request, name)) {
                text.append(text.isEmpty() ? "" : "\r\n")
                        .append("# ")
                        .append(name)
                        .append("\r\n");
                values.forEach((field, value) ->
                        text.append(field).append(':').append(value).append("\r\n"));
            }
        });
        reply.text(text.toString());
    }

    private static boolean isNamed(Request request, String section) {
        for (int i = 1; i < request.size(); i++) {
            if (request.is(i, section)
                    || request.is(i, "all")
                    || request.is(i, "default")
                    || request.is(i, "everything")) {
                return true;
            }
        }
        return false;
    }

    private static Map<String, Object> fields(Object... namesAndValues) {
        Map<String, Object> fields = new LinkedHashMap<>();
        for (int i = 0; i < namesAndValues.length; i += 2) {
            fields.put((String) namesAndValues[i], namesAndValues[i + 1]);
        }
        return fields;
    }

    private void join(Session session, Request request, Reply reply) {
        try {
            session.client().caller().requireAdmin();
        } catch (ForbiddenException e) {
            throw session.client().refuse("clusterjoin", e);
        }
        String address = request.text(1);
        if (!Peer.isAddress(address)) {
            throw new CommandException("ERR expected the HTTP address of a member as host:port, such as 10.0.0.1:8080");
        }
        session.client().done("clusterjoin", "asked to join the cluster of " + address);
        Object unused = joins.apply(address).join();
        reply.ok();
    }
}
