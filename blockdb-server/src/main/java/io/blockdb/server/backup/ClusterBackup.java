package io.blockdb.server.backup;

import io.blockdb.db.BackupReport;
import io.blockdb.db.BackupSource;
import io.blockdb.raft.ShardService;
import io.blockdb.raft.placement.ClusterTopology;
import io.blockdb.raft.placement.ReplicaStatus;
import io.blockdb.server.node.Node;
import io.blockdb.server.node.NodeShards;
import io.blockdb.server.node.UnavailableException;
import io.blockdb.service.Consistency;
import io.blockdb.service.NotServedException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Writes a snapshot backup of all shards into a directory on this member. It reads each shard from whichever member
 * currently has a replica.
 *
 * <p>Thread-safe.
 */
public final class ClusterBackup {
    /**
     * The timeout of a request to sign. It is long because signing first reads back all blocks that are not signed yet.
     */
    private static final Duration SIGNING_TIMEOUT = Duration.ofMinutes(10);

    private static final Duration READ_TIMEOUT = Duration.ofSeconds(30);

    private static final long KEY_WAIT_NANOS = TimeUnit.SECONDS.toNanos(5);
    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    private final NodeShards shards;
    private final NodeShards.ServiceLocator<BackupSource> offered;

    /** Registers this member's replicas, so that the other members can read them for their own snapshot backups. */
    public ClusterBackup(NodeShards shards) {
        this.shards = shards;
        this.offered = shards.offer(BackupSource.class, READ_TIMEOUT, shard -> new OwnReplica(shards.node(shard)));
    }

    public BackupReport write(Path directory) throws IOException {
        List<BackupSource> sources = new ArrayList<>();
        for (int shard = 0; shard < shards.count(); shard++) {
            sources.add(new AnyReplica(offered.service(), shard));
        }
        return shards.node(0).database().shardBackups().write(directory, sources, this::cut);
    }

    /**
     * Takes a consistent cross-shard snapshot. A new replica begins to serve shortly before it has a signing key. This
     * method first waits up to five seconds for such keys, so that any replica can sign the snapshot.
     */
    private List<Long> cut() throws IOException {
        long begin = System.nanoTime();
        while (expectsKey(shards.all().replicas().topology()) && System.nanoTime() - begin < KEY_WAIT_NANOS) {
            LockSupport.parkNanos(PAUSE_NANOS);
        }
        return shards.all().reads().cut().heights();
    }

    private static boolean expectsKey(ClusterTopology topology) {
        return topology.replicas().stream()
                .anyMatch(replica -> replica.serves()
                        && !replica.canSign()
                        && topology.of(replica.shard()).stream().anyMatch(ReplicaStatus::canSign));
    }

    private record AnyReplica(ShardService<BackupSource> service, int shard) implements BackupSource {
        @Override
        public Signed announce(String directory, long blocks) throws IOException {
            return service.within(SIGNING_TIMEOUT).call(shard, replica -> replica.announce(directory, blocks));
        }

        @Override
        public List<byte[]> frames(long from, long end) throws IOException {
            return service.call(shard, replica -> replica.frames(from, end));
        }
    }

    private record OwnReplica(Node node) implements BackupSource {
        @Override
        public Signed announce(String directory, long blocks) throws IOException {
            return current().announce(directory, blocks);
        }

        @Override
        public List<byte[]> frames(long from, long end) throws IOException {
            return current().frames(from, end);
        }

        /**
         * Waits until the replica has applied all committed blocks, and returns it. A lagging replica may lack blocks
         * of the snapshot, and may still return an erased value.
         */
        private BackupSource current() throws NotServedException {
            try {
                node.awaitCurrent(Consistency.LINEARIZABLE, 0).join();
                return node.database().shardBackups();
            } catch (UnavailableException | CompletionException e) {
                throw new NotServedException(String.valueOf(
                        Objects.requireNonNullElse(e.getCause(), e).getMessage()));
            }
        }
    }
}
