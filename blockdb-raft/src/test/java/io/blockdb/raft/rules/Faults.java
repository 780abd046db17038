package io.blockdb.raft.rules;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;

/**
 * The faults of one run. It counts the events, and lets each planned fault strike at its own.
 *
 * <p>Threading: any thread.
 */
final class Faults {
    /** Longer than the direct appender waits for an answer, and than the disk may hang. */
    private static final long HOLD_MILLIS = 6_000;

    private final Cluster cluster;
    private final List<Fault> planned;
    private final Map<String, Integer> counts = new HashMap<>();

    /** The events since the last fault. */
    private final List<Event> events = new ArrayList<>();

    /** What the faults have begun: holds and restarts. */
    private final List<CompletableFuture<?>> effects = new ArrayList<>();

    private final List<CompletableFuture<Void>> heldAppends = new CopyOnWriteArrayList<>();
    private final List<Cut> cuts = new CopyOnWriteArrayList<>();
    private boolean ended;

    /** Calls between two members break off; a null is any member or any message. */
    private record Cut(Node one, Node other, String message) {
        boolean covers(Node a, Node b, String name) {
            return a == one && (other == null || b == other) && (message == null || message.equals(name));
        }
    }

    /**
     * What a gate does with its event.
     *
     * @param type null if no fault strikes
     * @param release completes when the event may go on
     */
    record Verdict(Fault.Type type, CompletableFuture<?> release) {
        static final Verdict PASS = new Verdict(null, CompletableFuture.completedFuture(null));
    }

    Faults(Cluster cluster, List<Fault> planned) {
        this.cluster = cluster;
        this.planned = new ArrayList<>(planned);
    }

    /** Faults for the time between two runs. */
    static Faults none(Cluster cluster) {
        Faults none = new Faults(cluster, List.of());
        none.end();
        return none;
    }

    /**
     * An event is about to happen.
     *
     * @param peer the member at the other end of a call; null if there is none or it is not known
     */
    Verdict at(Event.Kind kind, String name, Node node, Node peer, String details) {
        Fault fault;
        CompletableFuture<Void> effect = new CompletableFuture<>();
        synchronized (this) {
            if (ended) {
                cluster.trace.add(name + " on " + node + " " + details);
                return Verdict.PASS;
            }
            Event event = new Event(kind, name, node.role, counts.merge(name + node.role, 1, Integer::sum));
            fault = planned.stream()
                    .filter(each -> each.event().equals(event.toString()))
                    .findFirst()
                    .orElse(null);
            cluster.trace.add((fault == null ? event : "FAULT " + fault) + " " + details);
            if (fault == null) {
                events.add(event);
                return Verdict.PASS;
            }
            planned.remove(fault);
            events.clear();
            effects.add(effect);
            if (kind == Event.Kind.ACCEPTED) {
                heldAppends.add(effect);
            }
        }
        CompletableFuture<?> unused = strike(fault.type(), node, peer).whenComplete((done, e) -> effect.complete(null));
        return new Verdict(fault.type(), fault.type() == Fault.Type.HOLD ? effect : Verdict.PASS.release);
    }

    private CompletableFuture<?> strike(Fault.Type type, Node node, Node peer) {
        switch (type) {
            case HOLD -> {
                return new CompletableFuture<>().completeOnTimeout(true, HOLD_MILLIS, TimeUnit.MILLISECONDS);
            }
            case CUT -> cut(node, null, null);
            case FAIL -> node.diskFailed = true;
            case KILL -> node.crash(false);
            case KILL_PEER -> (peer == null ? node : peer).crash(false);
            case RESTART, POWER -> {
                return restart(List.of(node), type == Fault.Type.POWER);
            }
            case BLACKOUT -> {
                return restart(cluster.nodes(), true);
            }
            case LOSE, BREAK -> {}
        }
        return Verdict.PASS.release;
    }

    private static CompletableFuture<?> restart(List<Node> nodes, boolean powerFails) {
        List<Node> running = nodes.stream().filter(Node::isUp).toList();
        nodes.forEach(node -> node.crash(powerFails));
        running.forEach(Node::start);
        return CompletableFuture.allOf(running.stream().map(Node::work).toArray(CompletableFuture<?>[]::new));
    }

    /**
     * Breaks off the calls between two members. Returns what repairs that.
     *
     * @param other null: all others
     * @param message the name of the only request that breaks off; null: all
     */
    Runnable cut(Node one, Node other, String message) {
        Cut cut = new Cut(one, other, message);
        cuts.add(cut);
        return () -> cuts.remove(cut);
    }

    boolean isCut(Node node, Node peer, String message) {
        return cuts.stream().anyMatch(cut -> cut.covers(node, peer, message) || cut.covers(peer, node, message));
    }

    /** How many events with a name have begun on a member. */
    synchronized int count(String name, Node node) {
        return counts.getOrDefault(name + node.role, 0);
    }

    boolean hasSeen(String name, Node node) {
        return count(name, node) > 0;
    }

    /** Ends the holds between a check of the term and an append early. */
    void resumeAppends() {
        heldAppends.forEach(hold -> hold.complete(null));
    }

    /** Whether no hold and no restart is under way. */
    synchronized boolean isQuiet() {
        return effects.stream().allMatch(CompletableFuture::isDone);
    }

    /** No more faults strike, and all calls work again. */
    synchronized void end() {
        ended = true;
        cuts.clear();
    }

    /** The planned faults whose events have not happened. */
    synchronized List<Fault> pending() {
        return List.copyOf(planned);
    }

    /** The events after the last fault that has struck. */
    synchronized List<Event> events() {
        return List.copyOf(events);
    }
}
