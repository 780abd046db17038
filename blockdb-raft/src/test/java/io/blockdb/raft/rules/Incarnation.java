package io.blockdb.raft.rules;

import io.blockdb.raft.RaftMember;
import io.blockdb.raft.ShardedMember;
import io.blockdb.raft.group.MemberConfig;
import io.blockdb.raft.group.ShardSettings;
import io.blockdb.testing.Directories;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * What would be one process of a member, from its start to its crash. After the crash its threads still run until it is
 * closed, but nothing that they do reaches a disk, a member or a client.
 *
 * <p>Threading: any thread.
 */
final class Incarnation {
    private static final Map<Path, Incarnation> BY_DIRECTORY = new ConcurrentHashMap<>();
    private static final ThreadLocal<Incarnation> STARTING = new ThreadLocal<>();

    final Node node;
    final Disk disk;
    private final CompletableFuture<Void> died = new CompletableFuture<>();
    private volatile boolean operationFailed;
    private volatile RaftMember first;
    private volatile ShardedMember sharded;

    Incarnation(Node node, Disk disk) {
        this.node = node;
        this.disk = disk;
        BY_DIRECTORY.put(disk.root, this);
    }

    /** Whose directory has a path; null if nobody's has. */
    static Incarnation owning(Path path) {
        for (Path directory = path; directory != null; directory = directory.getParent()) {
            Incarnation owner = BY_DIRECTORY.get(directory);
            if (owner != null) {
                return owner;
            }
        }
        return null;
    }

    /** The newest one of the member whose id begins a text; null if there is none. */
    static Incarnation named(String text) {
        Node node = Node.named(text);
        return node == null ? null : node.incarnation();
    }

    /** The one that this thread starts. */
    static Incarnation starting() {
        return STARTING.get();
    }

    Rules rules() {
        return node.cluster.rules;
    }

    boolean isAlive() {
        return !disk.hasCrashed();
    }

    void start(MemberConfig config, int shards) {
        STARTING.set(this);
        Exception failure = null;
        try {
            if (shards == 1) {
                first = RaftMember.start(config);
            } else {
                sharded = new ShardedMember(config, new ShardSettings(shards, 3, 0));
                first = sharded.start();
            }
        } catch (IOException | RuntimeException e) {
            failure = e;
        } finally {
            STARTING.remove();
        }
        Exception cause = failure;
        rules().check(
                        Rule.STARTS_AGAIN,
                        cause == null || !isAlive() || operationFailed,
                        () -> node + " does not start: " + cause);
    }

    /** Null while this member has no replica of the shard. */
    RaftMember replica(int shard) {
        return shard == 0 || first == null ? first : sharded.held(shard);
    }

    int shardOf(byte[] key) throws IOException {
        return sharded == null ? 0 : sharded.layout().shardOf(Clients.TABLE, key);
    }

    /** Ends a connection or a port with the process. */
    void atDeath(Runnable close) {
        CompletableFuture<?> unused = died.thenRunAsync(close, Cluster.THREADS);
    }

    /** Called once the disk has crashed. */
    void die() {
        died.complete(null);
    }

    /** Ends the threads after the crash. */
    void close() {
        try {
            if (first != null) {
                (sharded == null ? first : sharded).close();
            }
            BY_DIRECTORY.remove(disk.root);
            Hooks.forget(this);
            Directories.delete(disk.root);
        } catch (Exception e) {
            node.cluster.trace.add("the crashed " + node + " is closed with " + e);
        }
    }

    /** Lets a fault strike if a file of Raft changes. */
    void beforeFileOperation(Path path, String operation) throws IOException {
        String file = path == null || !path.startsWith(disk.root.resolve("raft")) ? null : nameOf(path);
        if (file != null && pass(Event.Kind.FILE, file + "-" + operation, path.getFileName()) == Fault.Type.FAIL) {
            operationFailed = true;
            throw new IOException(path + ": the test lets this operation fail");
        }
    }

    /** What events call a file; null if its changes are none. */
    private static String nameOf(Path path) {
        String name = path.getFileName().toString().replace(".tmp", "");
        return switch (name) {
            case "raft-meta" -> "meta";
            case "raft-meta.conf", "raft-meta.bootstrap" -> "conf";
            case "current" -> "directory";
            case "APPLIED" -> "applied";
            case "FETCHING", "ENTERING", "REMOVED", "REPLACING" -> "mark";
            default -> name.startsWith("log_") ? "log" : null;
        };
    }

    /** Lets a fault hold a follower that has checked the term of a request. */
    void beforeAppend() {
        pass(Event.Kind.ACCEPTED, "accepted", "");
    }

    private Fault.Type pass(Event.Kind kind, String name, Object details) {
        if (!isAlive()) {
            return null;
        }
        Faults.Verdict verdict = node.cluster.faults().at(kind, name, node, null, details.toString());
        if (!verdict.release().isDone()) {
            CompletableFuture.anyOf(verdict.release(), died).join();
        }
        return verdict.type();
    }
}
