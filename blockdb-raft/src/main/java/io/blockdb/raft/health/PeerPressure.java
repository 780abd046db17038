package io.blockdb.raft.health;

import io.blockdb.raft.calls.MemberChannels;
import io.blockdb.raft.group.MemberService;
import io.blockdb.raft.group.ReplicationGroup;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.protocol.RaftPeer;

/**
 * Tells this member's throttle how far the background work of the other members is behind. Every member applies every
 * write, but only the member that proposes a write can delay it.
 *
 * <p>The others are asked only while somebody writes here. A member that does not answer slows nobody.
 *
 * <p>Threading: any thread.
 */
public final class PeerPressure {
    /** One member with a bad disk must not stop a cluster. This pressure still allows 4 MB a second. */
    private static final double PRESSURE_MAX = 0.9;

    private static final long ASK_NANOS = TimeUnit.MILLISECONDS.toNanos(200);
    private static final long VALID_MILLIS = 2_000;

    private final ReplicationGroup group;
    private final MemberChannels channels;
    private final Executor workers;
    private final Map<String, Answer> answers = new ConcurrentHashMap<>();
    private final AtomicLong askedAt = new AtomicLong(System.nanoTime());

    private record Answer(double pressure, long nanos) {}

    public PeerPressure(ReplicationGroup group, MemberChannels channels, Executor workers) {
        this.group = group;
        this.channels = channels;
        this.workers = workers;
    }

    /** The highest pressure among the recent answers. Returns at once. */
    public double highest() {
        long now = System.nanoTime();
        long last = askedAt.get();
        if (now - last >= ASK_NANOS && askedAt.compareAndSet(last, now)) {
            answers.values().removeIf(answer -> TimeUnit.NANOSECONDS.toMillis(now - answer.nanos) > VALID_MILLIS);
            try {
                workers.execute(() -> group.others().forEach(this::ask));
            } catch (RejectedExecutionException closing) {
                return 0;
            }
        }
        return answers.values().stream().mapToDouble(Answer::pressure).max().orElse(0);
    }

    private void ask(RaftPeer peer) {
        CompletableFuture<?> unused = MemberService.pressure(channels.to(peer), VALID_MILLIS)
                .thenAccept(pressure -> answers.put(
                        peer.getAddress(), new Answer(Math.min(pressure, PRESSURE_MAX), System.nanoTime())));
    }
}
