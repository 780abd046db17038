package io.blockdb.server.redis;

import io.blockdb.db.KeyRange;
import io.blockdb.db.TableSize;
import io.blockdb.server.node.ClusterStatus;
import io.blockdb.server.node.Node;
import io.blockdb.server.node.NodeStatus;
import io.blockdb.server.security.ForbiddenException;
import io.blockdb.server.security.GuardedStore;
import io.blockdb.service.Consistency;
import io.blockdb.service.EntryDetail;
import io.blockdb.service.ReadPoint;
import io.blockdb.service.ScanCursor;
import io.blockdb.service.StoreScan;
import io.blockdb.service.StoreSnapshot;
import io.blockdb.service.Task;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Implements the Redis command {@code INFO}.
 *
 * @param version the BlockDB version
 * @param port the port of the Redis protocol
 * @param connectionsMax the maximum number of connections
 * @param connected supplies the number of open connections
 * @param accepted supplies the number of connections accepted since startup
 */
record InfoCommand(String version, int port, int connectionsMax, IntSupplier connected, LongSupplier accepted) {
    /**
     * The most keys that are counted in one database; beyond that, the figures are estimated. {@code INFO} must stay
     * cheap, because client libraries send it on connecting, and metrics exporters every few seconds.
     */
    private static final int COUNTED_MAX = 100_000;

    void run(RedisSession session, RedisRequest request, RedisReply reply) throws IOException {
        RedisServices services = session.services();
        Node node = services.node();
        ClusterStatus cluster = node.cluster();
        Runtime runtime = Runtime.getRuntime();
        Map<String, Task<String>> sections = new LinkedHashMap<>();
        sections.put(
                "Server",
                () -> field("redis_version", ServerCommands.REDIS_VERSION)
                        + field("blockdb_version", version)
                        + field("redis_mode", "standalone")
                        + field("process_id", ProcessHandle.current().pid())
                        + field("tcp_port", port)
                        + field(
                                "uptime_in_seconds",
                                ManagementFactory.getRuntimeMXBean().getUptime() / 1_000));
        sections.put(
                "Ledger",
                () -> field("ledger_id", node.ledgerId())
                        + field("height", cluster.height())
                        + field("head_hash", cluster.headHash())
                        + field("state", node.status().state()));
        sections.put(
                "Clients",
                () -> field("connected_clients", connected.getAsInt())
                        + field("maxclients", connectionsMax)
                        + field("blocked_clients", 0));
        sections.put(
                "Memory",
                () -> field("used_memory", runtime.totalMemory() - runtime.freeMemory())
                        + field("total_system_memory", runtime.maxMemory())
                        + field("maxmemory", 0)
                        + field("maxmemory_policy", "noeviction")
                        + field("mem_clients_normal", services.memory().taken())
                        + field("maxmemory_clients", services.memory().max()));
        sections.put("Persistence", () -> field("loading", node.status().state() == NodeStatus.State.STARTING ? 1 : 0));
        sections.put(
                "Stats",
                () -> field("total_connections_received", accepted.getAsLong())
                        + field("total_commands_processed", services.received().sum())
                        + field("evicted_keys", 0)
                        + field("pubsub_channels", services.channels().names().size())
                        + field("pubsub_patterns", services.channels().countPatterns()));
        sections.put(
                "Replication",
                () -> field("role", "master")
                        + field("node_id", node.nodeId())
                        + field("leader_id", node.leaderId())
                        + field("connected_slaves", 0));
        sections.put(
                "Cluster",
                () -> field("cluster_enabled", 0)
                        + field("members", cluster.members().size()));
        sections.put("Keyspace", () -> keyspace(session));
        List<String> texts = new ArrayList<>();
        for (Map.Entry<String, Task<String>> section : sections.entrySet()) {
            if (request.size() == 1 || isNamed(request, section.getKey())) {
                texts.add("# " + section.getKey() + "\r\n" + section.getValue().run());
            }
        }
        reply.text(String.join("\r\n", texts));
    }

    private static String field(String name, Object value) {
        return name + ":" + value + "\r\n";
    }

    private static boolean isNamed(RedisRequest request, String section) {
        return IntStream.range(1, request.size())
                .anyMatch(
                        i -> Stream.of(section, "all", "default", "everything").anyMatch(name -> request.is(i, name)));
    }

    /**
     * Formats the Keyspace section, for the databases that the client may read. A failure becomes a comment line,
     * because the other sections are needed most when the data cannot be read.
     */
    private static String keyspace(RedisSession session) {
        StringBuilder text = new StringBuilder();
        try {
            GuardedStore store = session.client().store();
            StoreSnapshot snapshot = Task.await(store.read(ReadPoint.NOW.consistency(Consistency.EVENTUAL, 0)));
            long nowMicros = session.services().node().clock().millis() * 1_000;
            List<StoreSnapshot.Table> tables = snapshot.tables(true);
            for (int number = 0; number < RedisTables.COUNT; number++) {
                for (StoreSnapshot.Table table : tables) {
                    TableSize size = table.size();
                    if (size != null && table.info().name().equals(RedisTables.of(number))) {
                        text.append(database(number, snapshot, size, nowMicros));
                    }
                }
            }
        } catch (IOException | RuntimeException e) {
            text.append("# ")
                    .append(session.client().explain("info", e).replaceAll("[\r\n]", " "))
                    .append("\r\n");
        }
        return text.toString();
    }

    private static String database(int number, StoreSnapshot snapshot, TableSize size, long nowMicros)
            throws IOException {
        long keys = 0;
        long expiring = 0;
        double millisLeft = 0;
        try (ScanCursor each = snapshot.scan(StoreScan.of(RedisTables.of(number), KeyRange.all(), EntryDetail.KEY))) {
            while (keys <= COUNTED_MAX && each.next()) {
                keys++;
                if (each.expiresAt() != 0) {
                    expiring++;
                    millisLeft += Math.max(0, each.expiresAt() - nowMicros) / 1e3;
                }
            }
        } catch (ForbiddenException auditor) {
            return "";
        }
        long all = keys > COUNTED_MAX ? Math.max(keys, size.entries()) : keys;
        return keys == 0
                ? ""
                : field(
                        "db" + number,
                        "keys=" + all + ",expires=" + expiring * all / keys + ",avg_ttl="
                                + (long) (millisLeft / Math.max(1, expiring)));
    }
}
