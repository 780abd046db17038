package io.blockdb.raft.rules;

import io.blockdb.raft.RaftMember;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.management.OperatingSystemMXBean;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.DoubleSupplier;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Plays a {@link Scenario} with some faults, ends the faults, and requires that the cluster recovers.
 *
 * <p>A fault may keep any step of a scenario from succeeding, so the scenario goes on after a while. That only decides which
 * events happen. The recovery gets far longer than it needs. Its time is counted in naps, so a machine that stands still
 * uses up none of it, and on an overloaded machine each nap counts less.
 *
 * <p>Threading: one thread.
 */
final class Run {
    private static final long NAP_NANOS = TimeUnit.MILLISECONDS.toNanos(25);
    private static final int STEP_NAPS = 240;
    private static final int RECOVERY_NAPS = Integer.getInteger("blockdb.rules.patience", 90) * 40;
    private static final int RETRY_NAPS = 8;
    private static final int QUIET_NAPS = 4;

    /** New members add their keys at an upkeep, which comes once a second. */
    private static final int UPKEEP_NAPS = 50;

    private static final int SMALL_BYTES = 8;

    final Cluster cluster;
    final Faults faults;

    /** The leader of shard 0 at the start, and then the followers in the order of their names. */
    private final List<Node> roles = new ArrayList<>();

    private final List<CompletableFuture<?>> requests = new ArrayList<>();

    /** The member that the scenario removes, or null. */
    private Node leaving;

    /** The member that the scenario replaces, or null. */
    private Node replaced;

    /** What the scenario is about, and has not happened. */
    private final List<String> unmet = new ArrayList<>();

    private final boolean hasFaults;

    /** Ends a run in which a rule was violated. */
    private static final class Violated extends RuntimeException {
        private static final long serialVersionUID = 1L;
    }

    Run(Cluster cluster, List<Fault> planned) {
        this.cluster = cluster;
        this.faults = new Faults(cluster, planned);
        this.hasFaults = !planned.isEmpty();
    }

    /** The events that this run was made for, and that have not happened. A fault may end a scenario early, so then only it counts. */
    List<String> missed() {
        return hasFaults ? faults.pending().stream().map(Fault::toString).toList() : unmet;
    }

    /** The rules of the cluster have the result. */
    void play(Scenario scenario) throws IOException {
        try {
            assignRoles();
            scenario.prepare(this);
            cluster.begin(faults);
            scenario.play(this);
            require("the holds and restarts end", faults::isQuiet);
            cluster.trace.add("THE FAULTS END");
            faults.end();
            require("the holds and restarts end", faults::isQuiet);
            writeWithMinorityDown();
            require("each request is answered", () -> requests.stream().allMatch(CompletableFuture::isDone));
            if (leaving != null) {
                removeAdded();
            }
            readEverywhere();
            removeAdded();
        } catch (Violated e) {
            faults.end();
        }
    }

    private void assignRoles() {
        if (cluster.nodes().stream().anyMatch(node -> !node.isUp())) {
            readEverywhere();
            for (int shard : shards()) {
                requireOfAny("the table is created", cluster.nodes(), node -> cluster.clients.createTable(node, shard));
            }
            awaitNoCommit(UPKEEP_NAPS);
        }
        awaitNoCommit(QUIET_NAPS);
        require("there is a leader", () -> {
            roles.clear();
            roles.add(Cluster.leaderAmong(cluster.nodes()));
            return roles.get(0) != null;
        });
        cluster.nodes().stream().filter(node -> node != leader()).forEach(roles::add);
        for (int i = 0; i < roles.size(); i++) {
            roles.get(i).role = i == 0 ? "leader" : "f" + i;
        }
        cluster.trace.add("THE RUN BEGINS with " + roles);
    }

    /** Entries that the members make by themselves would shift the numbers of the events. */
    private void awaitNoCommit(int naps) {
        step(() -> {
            int before = cluster.rules.commits();
            return !await(naps, () -> 1, () -> cluster.rules.commits() > before);
        });
    }

    /** Those that have crashed last stay down. A member that is being replaced counts as down. */
    private void writeWithMinorityDown() {
        cluster.nodes().stream().filter(node -> node.diskFailed).forEach(node -> node.crash(true));
        cluster.nodes().stream()
                .filter(node -> !node.isUp() && node != replaced)
                .sorted(Comparator.comparingLong(Node::crashedAt).reversed())
                .skip((cluster.shape.members() - 1) / 2 - (replaced == null ? 0 : 1))
                .toList()
                .forEach(Node::start);
        writeToEachShard();
    }

    private void writeToEachShard() {
        for (int shard : shards()) {
            requireOfAny(
                    "a write to shard " + shard + " succeeds",
                    cluster.nodes(),
                    node -> cluster.clients.write(node, shard, SMALL_BYTES));
        }
    }

    /** Starts all members, and waits until each has all writes. */
    private void readEverywhere() {
        cluster.nodes().forEach(Node::start);
        for (Node node : cluster.nodes()) {
            for (int shard : shards()) {
                require(node + " serves shard " + shard, () -> serves(node, shard));
                requireOfAny(node + " reads shard " + shard, List.of(node), each -> cluster.clients.read(each, shard));
            }
        }
    }

    /** Gives the cluster its shape back. */
    private void removeAdded() {
        for (Node added :
                cluster.nodes().stream().filter(node -> !roles.contains(node)).toList()) {
            requireOfAny(
                    added + " is removed",
                    roles,
                    node -> cluster.clients.send("a removal", node, 0, member -> {
                        member.awaitCurrent().get();
                        if (member.members().size() > roles.size()) {
                            member.remove(added.name);
                        }
                    }));
            CompletableFuture<?> closed = cluster.discard(added);
            require(added + " ends", closed::isDone);
        }
    }

    private int[] shards() {
        return IntStream.range(0, cluster.shape.shards()).toArray();
    }

    /** Sends a request to one member after the other until it succeeds. */
    private void requireOfAny(String what, List<Node> nodes, Function<Node, CompletableFuture<Boolean>> request) {
        require(what, new BooleanSupplier() {
            private CompletableFuture<Boolean> attempt = request.apply(nodes.get(0));
            private int naps;
            private int attempts;

            @Override
            public boolean getAsBoolean() {
                if (!attempt.getNow(true) && ++naps % RETRY_NAPS == 0) {
                    attempt = request.apply(nodes.get(++attempts % nodes.size()));
                }
                return attempt.getNow(false);
            }
        });
    }

    private void require(String what, BooleanSupplier condition) {
        boolean met = await(RECOVERY_NAPS, Run::shareOfProcessor, condition);
        Supplier<String> states =
                () -> cluster.nodes().stream().map(Run::stateOf).collect(Collectors.joining("; "));
        String problem = met ? "" : "it never happens that " + what + ". " + states.get();
        cluster.rules.check(Rule.PROGRESS, met, () -> problem);
        if (!met) {
            throw new Violated();
        }
    }

    private static String stateOf(Node node) {
        RaftMember member = node.replica(0);
        return node
                + (member == null
                        ? " is down"
                        : " follows '" + member.leaderId() + "', says '" + member.problem() + "'");
    }

    /** How much of a core a thread gets on this machine now. */
    private static double shareOfProcessor() {
        OperatingSystemMXBean system = ManagementFactory.getOperatingSystemMXBean();
        return 1 / Math.max(1, system.getSystemLoadAverage() / system.getAvailableProcessors());
    }

    private boolean await(int naps, DoubleSupplier weightOfNap, BooleanSupplier condition) {
        for (double used = 0; used < naps; used += weightOfNap.getAsDouble()) {
            if (!cluster.rules.violations().isEmpty()) {
                throw new Violated();
            }
            if (condition.getAsBoolean()) {
                return true;
            }
            LockSupport.parkNanos(NAP_NANOS);
        }
        return false;
    }

    // ---- What scenarios use

    Node leader() {
        return roles.get(0);
    }

    /** @param number from 1 */
    Node follower(int number) {
        return roles.get(number);
    }

    /** Adds a member for the scenario to remove. */
    void addLeaving() throws IOException {
        leaving = cluster.addNode();
        readEverywhere();
        awaitNoCommit(UPKEEP_NAPS);
    }

    /** Ends a follower's machine, and prepares an empty one for the scenario to start under that name. */
    void prepareReplacement(boolean newAddress) throws IOException {
        replaced = follower(2);
        replaced.crash(false);
        require(replaced + " ends", replaced.work()::isDone);
        writeToEachShard(); // No later commit can rest on the disk that goes.
        replaced.replace(newAddress);
    }

    Node replaced() {
        return replaced;
    }

    Node leaving() {
        return leaving;
    }

    /** Whether a node runs, and something holds for its replica of shard 0. */
    static boolean is(Node node, Predicate<RaftMember> test) {
        RaftMember member = node.replica(0);
        return member != null && test.test(member);
    }

    static boolean serves(Node node, int shard) {
        RaftMember member = node.replica(shard);
        return member != null && member.waitingFor().isEmpty();
    }

    /** Waits for a while, and goes on in any case. */
    void step(BooleanSupplier done) {
        await(STEP_NAPS, () -> 1, done);
    }

    /** As {@link #step}, for an event without which the scenario shows nothing. */
    void expect(String what, BooleanSupplier happened) {
        if (!await(STEP_NAPS, () -> hasFaults ? 1 : shareOfProcessor(), happened)) {
            unmet.add(what);
        }
    }

    /** As {@link #expect}, for a request that must succeed. */
    void expectSuccess(String what, CompletableFuture<?> request) {
        expect(what, request::isDone);
        if (request.isDone()) {
            expectNow(what, request.join().equals(true));
        }
    }

    /** As {@link #expect}, without waiting. */
    void expectNow(String what, boolean holds) {
        if (!holds) {
            unmet.add(what);
        }
    }

    void step(CompletableFuture<?> request) {
        step(request::isDone);
    }

    CompletableFuture<?> write(Node node) {
        return write(node, 0, SMALL_BYTES);
    }

    CompletableFuture<?> write(Node node, int shard, int bytes) {
        return begun(cluster.clients.write(node, shard, bytes));
    }

    CompletableFuture<?> read(Node node, int shard) {
        return begun(cluster.clients.read(node, shard));
    }

    /** Sends a request to the replica of shard 0. */
    CompletableFuture<?> send(String what, Node node, Clients.Request request) {
        return begun(cluster.clients.send(what, node, 0, request));
    }

    private CompletableFuture<?> begun(CompletableFuture<?> request) {
        requests.add(request);
        return request;
    }

    /** Waits for a while until one of some nodes leads. Returns that one, or else the first. */
    Node awaitLeaderAmong(Node... nodes) {
        step(() -> Cluster.leaderAmong(List.of(nodes)) != null);
        Node leader = Cluster.leaderAmong(List.of(nodes));
        return leader == null ? nodes[0] : leader;
    }
}
