package io.blockdb.server.metrics;

import io.blockdb.db.DutyStatus;
import io.blockdb.db.duty.Duties;
import io.blockdb.server.node.Node;
import io.blockdb.server.node.NodeShards;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The background tasks (duties) of a server: its own, and those of each database that it has open. Health checks and
 * metrics report their status.
 *
 * <p>Threading: thread-safe.
 */
public final class NodeDuties implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(NodeDuties.class);

    private final Node node;
    private final Duties ofServer = new Duties();
    private final Map<Integer, Duties> ofShards = new ConcurrentHashMap<>();

    /**
     * The status of a background task, with the member and shard on which it runs.
     *
     * @param shard null if the database has no shards, or the task concerns the whole server
     */
    public record Located(String nodeId, @Nullable Integer shard, DutyStatus status) {
        /**
         * Returns a sentence that describes the task's problem, naming the shard and member if there is a shard; null
         * if the task has no problem.
         */
        public @Nullable String problem() {
            String problem = status.problem();
            return problem == null || shard == null ? problem : "shard " + shard + " on " + nodeId + ": " + problem;
        }

        /**
         * Returns a copy without the task's error message, for callers who may not see the names of files and tables.
         */
        public Located withoutError() {
            return new Located(nodeId, shard, status.withoutError());
        }
    }

    /** Creates a registry that initially reports only the background tasks of the node's databases. */
    public NodeDuties(Node node) {
        this.node = node;
    }

    /** Returns the registry for background tasks that concern the whole server. */
    public Duties ofServer() {
        return ofServer;
    }

    /**
     * Returns the registry for the server's background tasks on one shard. They are reported only while this server has
     * that shard open.
     */
    public Duties ofShard(int shard) {
        return ofShards.computeIfAbsent(shard, unused -> new Duties());
    }

    /** Returns the status of the background tasks that concern the whole server. */
    public List<Located> serverStatus() {
        List<DutyStatus> all = new ArrayList<>(ofServer.status());
        NodeShards shards = node.shards();
        if (shards != null) {
            all.addAll(shards.duties());
        }
        return located(null, all);
    }

    /**
     * Returns the status of one shard's background tasks on this server.
     *
     * @throws IOException if this server does not have the shard open
     */
    public List<Located> shardStatus(int shard) throws IOException {
        List<DutyStatus> all = new ArrayList<>(node.ledger(shard).duties());
        all.addAll(ofShard(shard).status());
        return located(node.shards() == null ? null : shard, all);
    }

    /** Returns the status of all background tasks on this server, without contacting other members. */
    public List<Located> status() {
        List<Located> all = new ArrayList<>(serverStatus());
        NodeShards shards = node.shards();
        for (int shard = 0; shard < (shards == null ? 1 : shards.count()); shard++) {
            try {
                all.addAll(shardStatus(shard));
            } catch (IOException | IllegalStateException notOpen) {
                LOG.debug("No duties of shard {}: {}", shard, notOpen.toString());
            }
        }
        return all;
    }

    private List<Located> located(@Nullable Integer shard, List<DutyStatus> duties) {
        return duties.stream()
                .map(duty -> new Located(node.nodeId(), shard, duty))
                .toList();
    }

    /**
     * Interrupts the server's own background tasks, which may be waiting for other machines. Each database stops its
     * own tasks.
     */
    @Override
    public void close() {
        ofServer.interrupt();
        ofShards.values().forEach(Duties::interrupt);
    }
}
