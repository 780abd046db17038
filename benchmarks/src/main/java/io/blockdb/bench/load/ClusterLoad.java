package io.blockdb.bench.load;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.net.InetSocketAddress;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.HdrHistogram.Histogram;

/**
 * Sends requests over many connections from one thread. Each connection sends the next request when it has the answer
 * to the last one.
 */
public final class ClusterLoad {
    private static final long PATIENCE_SECONDS = 60;

    private final ClusterMembers members;
    private final Protocol protocol;
    private final int depth;
    private final ClusterWork work;
    private final ClusterEntries entries;
    private final Histogram nanos = new Histogram(3);
    private long left;
    private int waiting;
    private long refused;

    public ClusterLoad(ClusterMembers members, ClusterWork work, ClusterEntries entries) {
        this(members, members.kind().protocol(), 1, work, entries);
    }

    /** @param depth the requests that each connection has at once */
    public ClusterLoad(ClusterMembers members, Protocol protocol, int depth, ClusterWork work, ClusterEntries entries) {
        this.protocol = protocol;
        this.depth = depth;
        this.members = members;
        this.work = work;
        this.entries = entries;
    }

    /** Sends a number of requests. */
    public void send(List<InetSocketAddress> targets, int connections, long requests) throws IOException {
        left = requests;
        run(targets, connections, 0, PATIENCE_SECONDS);
        if (left + waiting + refused > 0) {
            throw new IOException("%s: %,d requests were not answered and %,d refused"
                    .formatted(members.kind(), left + waiting, refused));
        }
    }

    /** Sends requests for some time, and measures after the warm-up. */
    public ClusterMeasurement measure(
            String step,
            int connections,
            int round,
            List<InetSocketAddress> targets,
            int leader,
            double warmup,
            double seconds)
            throws IOException {
        left = Long.MAX_VALUE;
        Costs costs = run(targets, connections, warmup, seconds);
        double count = (double) Math.max(1, nanos.getTotalCount()) * work.entries();
        double followers = 0;
        for (int i = 0; i < costs.members.length; i++) {
            followers += i == leader ? 0 : costs.members[i];
        }
        return new ClusterMeasurement(
                members.kind().toString(),
                step,
                round,
                nanos.getTotalCount() * work.entries() / (costs.time / 1e9),
                nanos.getValueAtPercentile(50) / 1e3,
                nanos.getValueAtPercentile(99) / 1e3,
                nanos.getMaxValue() / 1e3,
                refused,
                costs.members[leader] / 1e3 / count,
                followers / 1e3 / count / Math.max(1, costs.members.length - 1),
                costs.client / 1e3 / count);
    }

    /** Time and processor time, of the members and of this thread, in nanoseconds. */
    private record Costs(long time, long[] members, long client) {
        Costs since(Costs before) {
            long[] each = new long[members.length];
            Arrays.setAll(each, i -> members[i] - before.members[i]);
            return new Costs(time - before.time, each, client - before.client);
        }
    }

    private Costs costs() {
        return new Costs(
                System.nanoTime(),
                members.processorNanos(),
                ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime());
    }

    private Costs run(List<InetSocketAddress> targets, int connections, double warmup, double seconds)
            throws IOException {
        List<ClusterConnection> open = new ArrayList<>();
        try (Selector selector = Selector.open()) {
            for (int i = 0; i < connections; i++) {
                open.add(new ClusterConnection(targets.get(i % targets.size()), protocol, work, selector));
            }
            for (ClusterConnection connection : open) {
                for (int i = 0; i < depth; i++) {
                    ask(connection);
                }
                connection.send();
            }
            answer(selector, warmup);
            nanos.reset();
            refused = 0;
            Costs before = costs();
            answer(selector, seconds);
            return costs().since(before);
        } finally {
            for (ClusterConnection connection : open) {
                connection.close();
            }
        }
    }

    private void ask(ClusterConnection connection) {
        if (left > 0) {
            left--;
            waiting++;
            connection.ask(entries);
        }
    }

    /** Takes answers and sends further requests for some time, or until nothing is left to send. */
    private void answer(Selector selector, double seconds) throws IOException {
        long end = System.nanoTime() + (long) (seconds * 1e9);
        for (long rest; waiting > 0 && (rest = end - System.nanoTime()) > 0; ) {
            selector.select(this::read, rest / 1_000_000 + 1);
        }
    }

    private void read(SelectionKey key) {
        ClusterConnection connection = (ClusterConnection) key.attachment();
        try {
            connection.read((answer, asked) -> {
                if (answer == ClusterExchange.Answer.OK) {
                    nanos.recordValue(System.nanoTime() - asked);
                } else {
                    refused++;
                }
                waiting--;
                ask(connection);
            });
        } catch (IOException e) {
            throw new UncheckedIOException(members.kind() + " did not answer", e);
        }
    }
}
