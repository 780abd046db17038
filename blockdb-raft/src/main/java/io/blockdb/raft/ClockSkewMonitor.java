package io.blockdb.raft;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares this member's clock with those of the others. Blocks have the leader's time, which never goes back, so a leader whose
 * clock is wrong hands over.
 *
 * <p>Threading: {@link #tick} in one thread; the other methods in any.
 */
final class ClockSkewMonitor {
    private static final Logger LOG = LoggerFactory.getLogger(ClockSkewMonitor.class);
    private static final long LOOK_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final String nodeId;
    private final long maxMillis;
    private final PeerDirectory peerDirectory;
    private final Executor workers;
    private final AtomicBoolean looking = new AtomicBoolean();

    private long looked = System.nanoTime() - LOOK_NANOS;
    private volatile String warning = "";
    private volatile boolean wrong;

    /** @param maxMillis how much clocks may differ */
    ClockSkewMonitor(String nodeId, long maxMillis, PeerDirectory peerDirectory, Executor workers) {
        this.nodeId = nodeId;
        this.maxMillis = maxMillis;
        this.peerDirectory = peerDirectory;
        this.workers = workers;
    }

    /** Which clocks differ too much from this member's; empty if none do. */
    String warning() {
        return warning;
    }

    /** Whether this member's clock differs too much from that of the majority. */
    boolean isWrong() {
        return wrong;
    }

    /** Looks at the clocks now and then, and returns at once. */
    void tick() {
        boolean due = System.nanoTime() - looked >= LOOK_NANOS;
        if (due && looking.compareAndSet(false, true)) {
            looked = System.nanoTime();
            workers.execute(() -> {
                try {
                    check();
                } finally {
                    looking.set(false);
                }
            });
        }
    }

    private void check() {
        List<Long> offsets = new ArrayList<>();
        List<String> different = new ArrayList<>();
        List<MemberStatus> all = peerDirectory.members();
        for (MemberStatus member : all) {
            if (member.reachable()) {
                long offset = member.clockOffsetMillis();
                offsets.add(offset);
                if (Math.abs(offset) > maxMillis) {
                    different.add(
                            member.nodeId() + " is " + Math.abs(offset) + " ms " + (offset > 0 ? "ahead" : "behind"));
                }
            }
        }
        wrong = 2 * offsets.size() > all.size() && Math.abs(median(offsets)) > maxMillis;
        String found = different.isEmpty()
                ? ""
                : "the clocks of the members differ; compared with " + nodeId + ", " + String.join(", ", different)
                        + (wrong ? "; most clocks differ from that of " + nodeId + ", so it does not lead" : "");
        if (warning.isEmpty() != found.isEmpty()) {
            LOG.warn("{}", found.isEmpty() ? "the clocks of the members agree again" : found);
        }
        warning = found;
    }

    /** The middle of the offsets; of two in the middle the one nearer to zero, because nobody knows which clock is right. */
    static long median(List<Long> offsets) {
        List<Long> sorted = offsets.stream().sorted().toList();
        long upper = sorted.get(sorted.size() / 2);
        long lower = sorted.get((sorted.size() - 1) / 2);
        return Math.abs(lower) < Math.abs(upper) ? lower : upper;
    }
}
