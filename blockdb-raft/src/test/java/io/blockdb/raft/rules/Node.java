package io.blockdb.raft.rules;

import io.blockdb.db.Options;
import io.blockdb.io.DiskFileSystem;
import io.blockdb.raft.RaftMember;
import io.blockdb.raft.group.MemberConfig;
import io.blockdb.raft.group.MemberConfigs;
import io.blockdb.raft.group.MemberTimeouts;
import io.blockdb.raft.recovery.PeerFile;
import io.blockdb.testing.Ports;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The machine of a member: a name, a port and a disk, on which one {@link Incarnation} runs after the other.
 *
 * <p>Threading: any thread.
 */
final class Node {
    private static final Options OPTIONS = Options.defaults()
            .withMemtableSizeLimit(1 << 20)
            .withSegmentSize(1 << 20)
            .withPageCacheSize(1 << 20)
            .withDiskReserve(0)
            .withScrubBytesPerSecond(0)
            .withCheckpointIntervalMillis(0);

    /** The watchdog is off, because its restarts would hide a member that is stuck. */
    private static final MemberTimeouts TIMES =
            new MemberTimeouts(Duration.ofMillis(500), Duration.ofMillis(2_500), Duration.ofMinutes(1), Duration.ZERO);

    private static final Map<String, Node> BY_NAME = new ConcurrentHashMap<>();
    private static final AtomicInteger NUMBERS = new AtomicInteger();

    final Cluster cluster;

    /** No other node in this process has it. */
    final String name = "m" + (100_000 + NUMBERS.incrementAndGet());

    /** As {@link Event#role}. */
    volatile String role = "new";

    /** Whether the test has let an operation fail since the power last failed. */
    volatile boolean diskFailed;

    private final Set<String> formerIds = ConcurrentHashMap.newKeySet();
    private final Path directory;
    private final boolean joins;
    private volatile int port = Ports.reserve();
    private volatile Disk disk;
    private volatile Incarnation incarnation;
    private volatile boolean up;
    private volatile long crashedAt;
    private volatile Runnable lastAppendCall = () -> {};
    private int crashes;

    /** The starts and closings run one after the other. */
    private CompletableFuture<?> work = CompletableFuture.completedFuture(null);

    Node(Cluster cluster, Path parent, boolean joins) throws IOException {
        this.cluster = cluster;
        this.joins = joins;
        this.directory = parent.resolve(name);
        this.disk = new Disk(directory.resolve("0"));
        BY_NAME.put(name, this);
    }

    /** The name in an id of Raft, or in a text that begins with one. */
    private static String nameIn(String id) {
        return id.substring(0, Math.max(0, id.indexOf('~')));
    }

    /** The node whose id begins a text; null if there is none. */
    static Node named(String id) {
        return BY_NAME.get(nameIn(id));
    }

    /** Whether an id belongs to this machine with its present disk. */
    boolean has(String id) {
        return nameIn(id).equals(name) && !formerIds.contains(id);
    }

    /** Gives the machine an empty disk while it is down, and perhaps another address. */
    synchronized void replace(boolean newAddress) throws IOException {
        formerIds.add(PeerFile.read(new DiskFileSystem(), disk.root).peerId());
        disk = new Disk(directory.resolve(Integer.toString(++crashes)));
        port = newAddress ? Ports.reserve() : port;
    }

    String address() {
        return "127.0.0.1:" + port;
    }

    Disk disk() {
        return disk;
    }

    /** The newest one, which may have crashed; null before the first start. */
    Incarnation incarnation() {
        return incarnation;
    }

    /** The replica of a shard if it runs, else null. */
    RaftMember replica(int shard) {
        Incarnation newest = incarnation;
        return newest != null && newest.isAlive() ? newest.replica(shard) : null;
    }

    /** @param breakOff ends the call that has just brought entries */
    void onAppendCall(Runnable breakOff) {
        lastAppendCall = breakOff;
    }

    /** Breaks off the call that has last brought entries, unless it has ended. */
    void breakAppendCall() {
        lastAppendCall.run();
    }

    /** Whether it was told to start, and has not crashed since. */
    boolean isUp() {
        return up;
    }

    long crashedAt() {
        return crashedAt;
    }

    /** Starts the member if it is down, once the threads of its last incarnation have ended. */
    synchronized void start() {
        if (!up) {
            up = true;
            Disk found = disk;
            List<String> peers = cluster.founders();
            then(() -> {
                cluster.trace.add(this + " starts");
                MemberConfig config = MemberConfigs.withTimes(
                        MemberConfigs.of(
                                name,
                                "127.0.0.1",
                                port,
                                address(),
                                name,
                                peers,
                                joins,
                                TIMES.election(),
                                found.root,
                                OPTIONS),
                        TIMES);
                Incarnation next = new Incarnation(this, found);
                incarnation = next;
                if (next.isAlive()) {
                    next.start(config, cluster.shape.shards());
                }
            });
        }
    }

    /** Ends the member's process at once. */
    synchronized void crash(boolean powerFails) {
        if (up || powerFails) {
            cluster.trace.add(this + (powerFails ? " loses its power" : " is killed"));
            Disk former = disk;
            disk = former.crash(directory.resolve(Integer.toString(++crashes)), powerFails);
            diskFailed &= !powerFails;
        }
        if (up) {
            up = false;
            crashedAt = System.nanoTime();
            Incarnation running = incarnation;
            if (running != null) {
                running.die();
            }
            then(() -> {
                incarnation.die();
                incarnation.close();
            });
        }
    }

    /** Completes when the starts and closings so far have ended. */
    synchronized CompletableFuture<?> work() {
        return work;
    }

    private void then(Runnable step) {
        work = work.thenRunAsync(step, Cluster.THREADS);
    }

    /** Ends for good. */
    CompletableFuture<?> discard() {
        crash(false);
        return work().thenRun(() -> BY_NAME.remove(name));
    }

    @Override
    public String toString() {
        return role + "/" + name;
    }
}
