package io.blockdb.server.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.server.anchors.BackupProgress;
import io.blockdb.server.node.Node;
import io.blockdb.service.Task;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * Reports how many blocks the continuous backup has, on any member. The leader of shard 0 writes the backup, so other
 * members query that leader in the background, and return its last response.
 *
 * <p>Thread-safe.
 */
final class LeaderProgress implements BackupProgress {
    /**
     * The prefix of a progress query, followed by the shard and an urgency flag. An older release fails to parse it,
     * which is treated like a failing backup.
     */
    private static final String TOPIC = "backup-blocks?";

    private static final long TIMEOUT_SECONDS = 2;

    private final Node node;
    private final BackupProgress own;

    /** By shard: the block count in the leader's last response. */
    private final Map<Integer, Long> lastResponses = new ConcurrentHashMap<>();

    private final Set<Integer> pendingQueries = ConcurrentHashMap.newKeySet();

    LeaderProgress(Node node, BackupProgress own) {
        this.node = node;
        this.own = own;
        node.answerAbout(TOPIC, request -> Task.now(() -> respond(request)));
    }

    private byte[] respond(byte[] request) {
        ByteBuffer in = ByteBuffer.wrap(request).position(TOPIC.length());
        return ByteBuffer.allocate(Long.BYTES)
                .putLong(own.blocks(in.getInt(), in.get() != 0))
                .array();
    }

    @Override
    public long blocks(int shard, boolean urgent) {
        String leader = node.leaderId();
        if (leader.equals(node.nodeId())) {
            return own.blocks(shard, urgent);
        }
        if (!leader.isEmpty() && pendingQueries.add(shard)) {
            CompletableFuture<?> unused = query(leader, shard, urgent)
                    .thenAccept(blocks -> lastResponses.put(shard, blocks))
                    .whenComplete((done, failure) -> pendingQueries.remove(shard));
        }
        return lastResponses.getOrDefault(shard, 0L);
    }

    private CompletableFuture<Long> query(String leader, int shard, boolean urgent) {
        ByteBuffer request = ByteBuffer.allocate(TOPIC.length() + Integer.BYTES + 1)
                .put(TOPIC.getBytes(UTF_8))
                .putInt(shard)
                .put((byte) (urgent ? 1 : 0));
        return node.ask(leader, request.array())
                .thenApply(response -> ByteBuffer.wrap(response).getLong())
                .orTimeout(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    /** Returns the leader's id, or an empty string if the leader is this member or unknown. */
    String otherLeader() {
        String leader = node.leaderId();
        return leader.equals(node.nodeId()) ? "" : leader;
    }

    /**
     * Returns whether another member is the leader, and has uploaded the given blocks. Also requests an immediate
     * upload from it, and waits for its responses.
     *
     * @param blocks the required block count of each shard
     */
    boolean confirms(List<Long> blocks) {
        String leader = otherLeader();
        if (leader.isEmpty()) {
            return false;
        }
        for (int shard = 0; shard < blocks.size(); shard++) {
            long uploaded =
                    query(leader, shard, true).exceptionally(failure -> -1L).join();
            // Long.MAX_VALUE means that the leader's backup has stopped.
            if (uploaded < blocks.get(shard) || uploaded == Long.MAX_VALUE) {
                return false;
            }
        }
        return true;
    }
}
