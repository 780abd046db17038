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
 * The progress of the member that writes the continuous backup. That is the leader of shard 0, so the leader of another
 * shard asks it in the background.
 *
 * <p>Threading: any thread.
 */
final class LeaderProgress implements BackupProgress {
    /** The shard and the urgency follow. An older release fails to read it, which counts as a failing backup. */
    private static final String TOPIC = "backup-blocks?";

    private static final long ANSWER_SECONDS = 2;

    private final Node node;
    private final BackupProgress own;

    /** By shard: the last answer. */
    private final Map<Integer, Long> answers = new ConcurrentHashMap<>();

    private final Set<Integer> asking = ConcurrentHashMap.newKeySet();

    LeaderProgress(Node node, BackupProgress own) {
        this.node = node;
        this.own = own;
        node.answerAbout(TOPIC, question -> Task.now(() -> answer(question)));
    }

    private byte[] answer(byte[] question) {
        ByteBuffer in = ByteBuffer.wrap(question).position(TOPIC.length());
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
        if (!leader.isEmpty() && asking.add(shard)) {
            CompletableFuture<?> unused = ask(leader, shard, urgent)
                    .thenAccept(blocks -> answers.put(shard, blocks))
                    .whenComplete((done, failure) -> asking.remove(shard));
        }
        return answers.getOrDefault(shard, 0L);
    }

    private CompletableFuture<Long> ask(String leader, int shard, boolean urgent) {
        ByteBuffer question = ByteBuffer.allocate(TOPIC.length() + Integer.BYTES + 1)
                .put(TOPIC.getBytes(UTF_8))
                .putInt(shard)
                .put((byte) (urgent ? 1 : 0));
        return node.ask(leader, question.array())
                .thenApply(answer -> ByteBuffer.wrap(answer).getLong())
                .orTimeout(ANSWER_SECONDS, TimeUnit.SECONDS);
    }

    /** The leader; empty if that is this member, or unknown. */
    String otherLeader() {
        String leader = node.leaderId();
        return leader.equals(node.nodeId()) ? "" : leader;
    }

    /**
     * Whether another member leads, and has uploaded some blocks. Otherwise that member is asked to upload now. Waits
     * for its answers.
     *
     * @param blocks by shard
     */
    boolean confirms(List<Long> blocks) {
        String leader = otherLeader();
        if (leader.isEmpty()) {
            return false;
        }
        for (int shard = 0; shard < blocks.size(); shard++) {
            long uploaded =
                    ask(leader, shard, true).exceptionally(failure -> -1L).join();
            // The greatest number means that the leader's backup has stopped.
            if (uploaded < blocks.get(shard) || uploaded == Long.MAX_VALUE) {
                return false;
            }
        }
        return true;
    }
}
