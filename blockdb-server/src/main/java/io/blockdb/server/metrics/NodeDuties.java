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
 * All background work of a server: its own duties, and those of each database that it has open. Health and metrics show
 * this list.
 *
 * <p>Threading: any thread.
 */
public final class NodeDuties implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(NodeDuties.class);

    private final Node node;
    private final Duties ofServer = new Duties();
    private final Map<Integer, Duties> ofShards = new ConcurrentHashMap<>();

    /**
     * A duty, and where it runs.
     *
     * @param shard null without shards, and for a duty of the whole server
     */
    public record Located(String nodeId, @Nullable Integer shard, DutyStatus status) {
        /** What is wrong and where, as a sentence; null if nothing is. */
        public @Nullable String problem() {
            String problem = status.problem();
            return problem == null || shard == null ? problem : "shard " + shard + " on " + nodeId + ": " + problem;
        }

        /** As {@link DutyStatus#withoutError}. */
        public Located withoutError() {
            return new Located(nodeId, shard, status.withoutError());
        }
    }

    /** A list that has only the duties of the node's databases so far. */
    public NodeDuties(Node node) {
        this.node = node;
    }

    /** The duties that concern the whole server. */
    public Duties ofServer() {
        return ofServer;
    }

    /** The server's duties for one ledger. They are shown while it has that ledger open. */
    public Duties ofShard(int shard) {
        return ofShards.computeIfAbsent(shard, unused -> new Duties());
    }

    /** How the duties of the whole server are doing. */
    public List<Located> serverStatus() {
        List<DutyStatus> all = new ArrayList<>(ofServer.status());
        NodeShards shards = node.shards();
        if (shards != null) {
            all.addAll(shards.duties());
        }
        return located(null, all);
    }

    /**
     * How the duties for one ledger are doing.
     *
     * @throws IOException if this server does not have it open
     */
    public List<Located> shardStatus(int shard) throws IOException {
        List<DutyStatus> all = new ArrayList<>(node.ledger(shard).duties());
        all.addAll(ofShard(shard).status());
        return located(node.shards() == null ? null : shard, all);
    }

    /** How all duties of this server are doing. No other member is asked. */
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

    /** Interrupts the server's own duties, which may be waiting for other machines. Each database ends its own. */
    @Override
    public void close() {
        ofServer.interrupt();
        ofShards.values().forEach(Duties::interrupt);
    }
}
