package io.blockdb.server.http;

import io.blockdb.db.Options;
import io.blockdb.db.Timings;
import io.blockdb.io.Environment;
import io.blockdb.ledger.DiskFullException;
import io.blockdb.server.admin.LedgerServices;
import io.blockdb.server.anchors.AnchorScheduler;
import io.blockdb.server.anchors.BackupProgress;
import io.blockdb.server.anchors.WitnessSetup;
import io.blockdb.server.backup.BackupState;
import io.blockdb.server.backup.BackupTask;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.feed.Feed;
import io.blockdb.server.feed.FeedLimits;
import io.blockdb.server.feed.NodeFeedSource;
import io.blockdb.server.grpc.GrpcServer;
import io.blockdb.server.grpc.GrpcServices;
import io.blockdb.server.http.routes.Api;
import io.blockdb.server.http.routes.MonitoringSources;
import io.blockdb.server.metrics.Metrics;
import io.blockdb.server.metrics.NodeDuties;
import io.blockdb.server.metrics.Warnings;
import io.blockdb.server.net.SharedPortResources;
import io.blockdb.server.node.ClusterHealth;
import io.blockdb.server.node.EmbeddedNode;
import io.blockdb.server.node.Node;
import io.blockdb.server.node.NodeStatus;
import io.blockdb.server.node.UnavailableException;
import io.blockdb.server.security.CallerAuthenticator;
import io.blockdb.server.transactions.OpenTransactions;
import io.blockdb.service.ErasedValue;
import io.blockdb.service.MemoryBudget;
import io.blockdb.settings.DatabaseSettings;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;

/** A server whose node can be made to fail in ways that cannot be provoked in a real database. */
public final class TrialServer implements AutoCloseable {
    /** Methods that concern the node itself, not its database. */
    private static final Set<String> OF_ITSELF = Set.of(
            "clocks",
            "shards",
            "status",
            "cluster",
            "clusterHealth",
            "majorityPolicy",
            "unready",
            "close",
            "ledgerId",
            "openings",
            "nodeId",
            "leaderId",
            "answerWith",
            "store",
            "ledger");

    private static final Set<String> WRITES =
            Set.of("checkRoom", "erase", "eraseRevisions", "rotateKey", "reportStolenKey");

    private static final Set<String> MEMBERSHIP = Set.of("addMember", "removeMember");

    public final MemoryBudget memory = MemoryBudget.ofHeap();

    private final Node node;
    final NodeDuties duties;
    private final Metrics metrics;
    private final Feed feed;
    private final OpenTransactions transactions;
    private final GrpcServer grpc;
    private final HttpServer http;
    private volatile @Nullable Throwable failure;
    private volatile boolean writesOnly;
    private volatile boolean changesMembers;
    private volatile @Nullable Hold hold;

    /** Blocks calls from a class to the database until it is released. */
    public record Hold(Class<?> who, CountDownLatch reached, CountDownLatch over) implements AutoCloseable {
        Hold(Class<?> who) {
            this(who, new CountDownLatch(1), new CountDownLatch(1));
        }

        @Override
        public void close() {
            over.countDown();
        }
    }

    TrialServer(Path directory) throws IOException {
        this(directory, Map.of());
    }

    /** A server with the default settings, except for some given by their full names. */
    public TrialServer(Path directory, Map<String, String> settings) throws IOException {
        Map<String, String> all = new HashMap<>(settings);
        all.put("server.port", "0");
        all.put("database.data_dir", directory.toString());
        ServerConfig config = ServerConfig.of(all);
        Options options =
                Options.defaults().withCheckpointIntervalMillis(config.options().checkpointIntervalMillis());
        node = EmbeddedNode.open(directory, options, "node1", "127.0.0.1:0");
        Node failing = (Node) Proxy.newProxyInstance(
                Node.class.getClassLoader(), new Class<?>[] {Node.class}, (self, method, arguments) -> {
                    if (method.getName().equals("unreadable")) {
                        // It must see the failing status.
                        return InvocationHandler.invokeDefault(self, method);
                    }
                    Hold held = hold;
                    if (held != null && method.getName().equals("database") && isAskedBy(held.who())) {
                        hold = null;
                        held.reached().countDown();
                        held.over().await();
                    }
                    Throwable thrown = failure;
                    if (thrown != null && method.getName().equals("status")) {
                        return new NodeStatus(state(thrown), "it was told to fail");
                    }
                    if (thrown != null && (writesOnly ? writes(method.getName()) : fails(method.getName(), thrown))) {
                        throw writesOnly && method.getName().equals("database") && thrown instanceof IOException checked
                                ? new UncheckedIOException(checked)
                                : thrown;
                    }
                    if (changesMembers && MEMBERSHIP.contains(method.getName())) {
                        return null;
                    }
                    if (changesMembers && method.getName().equals("clusterHealth")) {
                        return new ClusterHealth(List.of(new ClusterHealth.Problem(0, "node2", "it is away")), true, 0);
                    }
                    if (changesMembers && method.getName().equals("awaitErased")) {
                        return List.of(new ErasedValue.Member("node2", true, true, true));
                    }
                    if (Set.of("store", "ledger").contains(method.getName())) {
                        return InvocationHandler.invokeDefault(self, method, arguments);
                    }
                    try {
                        return method.invoke(node, arguments);
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                });
        InstantSource clock = InstantSource.system();
        CallerAuthenticator authenticator = new CallerAuthenticator(config, failing, clock);
        Warnings warnings = new Warnings();
        duties = new NodeDuties(failing);
        metrics = new Metrics(failing, new Timings(), warnings, duties, "1.2.3");
        feed = new Feed(new NodeFeedSource(failing), FeedLimits.of(config));
        AnchorScheduler anchors =
                new AnchorScheduler(config, failing, Environment.system(), List.of(), BackupProgress.NONE, duties);
        MonitoringSources monitoring = new MonitoringSources(metrics, warnings, anchors, "1.2.3", System.nanoTime());

        transactions = new OpenTransactions(failing, config, memory);
        WitnessSetup witnesses = new WitnessSetup(config, Environment.system());
        LedgerServices ledgers = LedgerServices.of(
                failing,
                anchors,
                clock,
                warnings,
                config.get(DatabaseSettings.BACKUP_DIR).orElse(null),
                new BackupTask(failing, config, new BackupState(config), duties),
                duties);
        SharedPortResources traffic = SharedPortResources.of(config, metrics);
        grpc = new GrpcServer(
                config,
                traffic,
                failing,
                authenticator,
                memory,
                new GrpcServices(config, failing, feed, transactions, ledgers.proofs(), traffic.limits()));
        http = new Api(
                        config,
                        failing,
                        authenticator,
                        memory,
                        feed,
                        transactions,
                        ledgers,
                        witnesses,
                        traffic,
                        monitoring,
                        clock)
                .server(null, List.of(), grpc)
                .start();
    }

    private static NodeStatus.State state(Throwable thrown) {
        return thrown instanceof UnavailableException
                ? NodeStatus.State.STARTING
                : thrown instanceof DiskFullException ? NodeStatus.State.DISK_FULL : NodeStatus.State.READ_ONLY;
    }

    /** Deleting an index and resuming the erasure need no room, so they are known by their callers. */
    private static boolean writes(String method) {
        return WRITES.contains(method)
                || (!method.equals("majorityPolicy")
                        && StackWalker.getInstance()
                                .walk(frames -> frames.anyMatch(frame ->
                                        Set.of("define", "resumeErasure").contains(frame.getMethodName()))));
    }

    private static boolean fails(String method, Throwable thrown) {
        return !OF_ITSELF.contains(method) || (method.equals("cluster") && thrown instanceof RuntimeException);
    }

    public Node node() {
        return node;
    }

    List<Route> routes() {
        return http.routes();
    }

    public int port() {
        return http.port();
    }

    /**
     * Makes the node fail from now on.
     *
     * @param thrown the exception to throw; null: stop failing
     * @param writes whether only writes fail
     */
    void fail(@Nullable Throwable thrown, boolean writes) {
        writesOnly = writes;
        failure = thrown;
    }

    /** Has the node take changes of its cluster's members from now on, and report on them, as a member does. */
    void changeMembers(boolean changes) {
        changesMembers = changes;
    }

    private static boolean isAskedBy(Class<?> who) {
        return StackWalker.getInstance()
                .walk(frames -> frames.anyMatch(frame -> frame.getClassName().equals(who.getName())));
    }

    /** Blocks the next call from a class to the database. */
    public Hold holdNext(Class<?> who) {
        Hold held = new Hold(who);
        hold = held;
        return held;
    }

    @Override
    public void close() throws IOException {
        feed.close();
        grpc.stop();
        http.close();
        transactions.close();
        metrics.close();
        node.close();
    }
}
