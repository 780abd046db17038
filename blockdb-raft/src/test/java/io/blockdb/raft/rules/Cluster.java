package io.blockdb.raft.rules;

import io.blockdb.raft.RaftMember;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/**
 * The members of one cluster with their rules and clients. It serves for several runs, because forming it costs more than a
 * run.
 *
 * <p>Threading: any thread.
 */
final class Cluster {
    static final ExecutorService THREADS = Executors.newCachedThreadPool(task -> {
        Thread thread = new Thread(task, "rules");
        thread.setDaemon(true);
        thread.setContextClassLoader(Cluster.class.getClassLoader());
        return thread;
    });

    final Shape shape;
    final Trace trace = new Trace();
    final Rules rules = new Rules(trace);
    final Clients clients = new Clients(this);

    private final Path directory;
    private final List<Node> nodes = new CopyOnWriteArrayList<>();
    private volatile Faults faults = Faults.none(this);

    /** The size of a cluster. */
    record Shape(int members, int shards) {}

    /** Starts no member. */
    Cluster(Shape shape, Path directory) throws IOException {
        this.shape = shape;
        this.directory = directory;
        for (int i = 0; i < shape.members(); i++) {
            nodes.add(new Node(this, directory, false));
        }
    }

    List<Node> nodes() {
        return List.copyOf(nodes);
    }

    /** The addresses of the members that form the cluster. */
    List<String> founders() {
        return nodes.stream().limit(shape.members()).map(Node::address).toList();
    }

    /** A machine whose member joins when it starts. */
    Node addNode() throws IOException {
        Node node = new Node(this, directory, true);
        nodes.add(node);
        return node;
    }

    CompletableFuture<?> discard(Node node) {
        nodes.remove(node);
        return node.discard();
    }

    /** Ends all members. */
    CompletableFuture<?> discard() {
        faults.end();
        List<CompletableFuture<?>> closing = new ArrayList<>();
        nodes.forEach(node -> closing.add(node.discard()));
        return CompletableFuture.allOf(closing.toArray(CompletableFuture<?>[]::new));
    }

    Faults faults() {
        return faults;
    }

    void begin(Faults ofRun) {
        faults = ofRun;
    }

    /** One of some nodes that takes itself for the leader of shard 0; null if none does. */
    static Node leaderAmong(List<Node> candidates) {
        for (Node node : candidates) {
            RaftMember member = node.replica(0);
            if (member != null && member.isLeader()) {
                return node;
            }
        }
        return null;
    }
}
