package io.blockdb.bench.load;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

/**
 * Kills the leader and measures until the next acknowledged write. Every 10 ms a new put goes to one of the surviving
 * members in turn, because an earlier one may wait for the dead leader. The first acknowledgement of any counts.
 */
public final class LeaderKill {
    private static final long INTERVAL_NANOS = 10_000_000;
    private static final long PATIENCE_NANOS = 15_000_000_000L;
    /** Longer than the heartbeat interval of both systems, so that kills come at any point of it. */
    private static final int MOMENT_MILLIS = 200;

    private final ClusterMembers members;
    private final ClusterEntries entries;
    private boolean acknowledged;

    private LeaderKill(ClusterMembers members, ClusterEntries entries) {
        this.members = members;
        this.entries = entries;
    }

    /** Milliseconds without writes. Afterwards all members serve again. */
    public static double millis(ClusterMembers members, ClusterEntries entries)
            throws IOException, InterruptedException {
        int leader = members.leader();
        List<InetSocketAddress> survivors = new ArrayList<>(members.addresses());
        survivors.remove(leader);
        TimeUnit.MILLISECONDS.sleep(ThreadLocalRandom.current().nextInt(MOMENT_MILLIS));
        long killed = System.nanoTime();
        members.kill(leader);
        new LeaderKill(members, entries).write(survivors);
        double millis = (System.nanoTime() - killed) / 1e6;
        members.restart(leader);
        return millis;
    }

    private void write(List<InetSocketAddress> survivors) throws IOException {
        List<ClusterConnection> open = new ArrayList<>();
        try (Selector selector = Selector.open()) {
            long begun = System.nanoTime();
            while (!acknowledged) {
                long now = System.nanoTime();
                if (now - begun > PATIENCE_NANOS) {
                    throw new IOException(members.kind() + " took no write after its leader was killed");
                }
                if (now - begun >= open.size() * INTERVAL_NANOS) {
                    ClusterConnection connection = new ClusterConnection(
                            survivors.get(open.size() % survivors.size()),
                            members.kind().protocol(),
                            ClusterWork.PUT,
                            selector);
                    open.add(connection);
                    connection.ask(entries);
                    connection.send();
                }
                selector.select(this::read, 1);
            }
        } finally {
            for (ClusterConnection connection : open) {
                connection.close();
            }
        }
    }

    private void read(SelectionKey key) {
        try {
            ((ClusterConnection) key.attachment())
                    .read((answer, asked) -> acknowledged |= answer == ClusterExchange.Answer.OK);
        } catch (IOException e) {
            // The member gave up this request. A later one counts.
            key.cancel();
        }
    }
}
