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
 * Reports the other members' write backpressure to this member's throttle. Every member applies every write, but only
 * the member that proposes a write can delay it.
 *
 * <p>The other members are polled only while this member receives writes. An unreachable member causes no backpressure.
 *
 * <p>Threading: thread-safe.
 */
public final class PeerPressure {
    /**
     * The cap on a peer's backpressure, so that one member with a bad disk cannot stop the cluster. It still allows 4
     * MB a second.
     */
    private static final double PRESSURE_MAX = 0.9;

    private static final long POLL_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(200);
    private static final long EXPIRY_MILLIS = 2_000;

    private final ReplicationGroup group;
    private final MemberChannels channels;
    private final Executor workers;
    private final Map<String, Answer> responses = new ConcurrentHashMap<>();
    private final AtomicLong lastPollNanos = new AtomicLong(System.nanoTime());

    private record Answer(double pressure, long nanos) {}

    public PeerPressure(ReplicationGroup group, MemberChannels channels, Executor workers) {
        this.group = group;
        this.channels = channels;
        this.workers = workers;
    }

    /**
     * Returns the highest backpressure that a peer has recently reported, from 0 to 0.9. Does not block, and starts a
     * background poll at most every 200 ms.
     */
    public double highest() {
        long now = System.nanoTime();
        long last = lastPollNanos.get();
        if (now - last >= POLL_INTERVAL_NANOS && lastPollNanos.compareAndSet(last, now)) {
            responses.values().removeIf(answer -> TimeUnit.NANOSECONDS.toMillis(now - answer.nanos) > EXPIRY_MILLIS);
            try {
                workers.execute(() -> group.others().forEach(this::poll));
            } catch (RejectedExecutionException closing) {
                return 0;
            }
        }
        return responses.values().stream().mapToDouble(Answer::pressure).max().orElse(0);
    }

    private void poll(RaftPeer peer) {
        CompletableFuture<?> unused = MemberService.pressure(channels.to(peer), EXPIRY_MILLIS)
                .thenAccept(pressure -> responses.put(
                        peer.getAddress(), new Answer(Math.min(pressure, PRESSURE_MAX), System.nanoTime())));
    }
}
