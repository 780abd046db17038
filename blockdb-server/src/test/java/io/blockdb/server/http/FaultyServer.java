package io.blockdb.server.http;

import io.blockdb.db.Timings;
import io.blockdb.server.admin.LedgerServices;
import io.blockdb.server.anchors.AnchorScheduler;
import io.blockdb.server.anchors.BackupProgress;
import io.blockdb.server.anchors.WitnessSetup;
import io.blockdb.server.backup.BackupState;
import io.blockdb.server.backup.BackupTask;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.feed.Feed;
import io.blockdb.server.feed.FeedLimits;
import io.blockdb.server.http.routes.Api;
import io.blockdb.server.http.routes.MonitoringSources;
import io.blockdb.server.metrics.Metrics;
import io.blockdb.server.metrics.NodeDuties;
import io.blockdb.server.metrics.Warnings;
import io.blockdb.server.net.SharedPortResources;
import io.blockdb.server.node.EmbeddedNode;
import io.blockdb.server.node.FaultyDisk;
import io.blockdb.server.security.CallerAuthenticator;
import io.blockdb.server.transactions.OpenTransactions;
import io.blockdb.service.MemoryBudget;
import io.blockdb.settings.DatabaseSettings;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The HTTP interface of a database on a disk that can be made to fail, fill up or stall, without the rest of a server.
 */
final class FaultyServer implements AutoCloseable {
    final FaultyDisk disk;
    final EmbeddedNode node;
    final Warnings warnings = new Warnings();
    final NodeDuties duties;
    private final Metrics metrics;
    private final Feed feed;
    private final OpenTransactions transactions;
    private final HttpServer http;
    private boolean closed;

    /** Starts to listen without waiting for the database to open. */
    FaultyServer(FaultyDisk disk, Path directory, Map<String, String> settings, List<Route> more) throws IOException {
        this.disk = disk;
        ServerConfig config = ServerConfig.of(settings);
        Timings timings = new Timings();
        this.node = EmbeddedNode.start(
                directory,
                config.options().withEnvironment(disk.environment()).withTimings(timings),
                "n",
                "localhost:1",
                config.get(DatabaseSettings.DISK_WATERMARK));
        this.duties = new NodeDuties(node);
        this.metrics = new Metrics(node, timings, warnings, duties, "1.2.3");
        MemoryBudget memory = MemoryBudget.ofHeap();
        this.feed = Feed.of(node, FeedLimits.of(config), memory);
        this.transactions = new OpenTransactions(node, config, memory);
        AnchorScheduler anchors =
                new AnchorScheduler(config, node, disk.environment(), List.of(), BackupProgress.NONE, duties);
        this.http = new Api(
                        config,
                        node,
                        new CallerAuthenticator(config, node, InstantSource.system()),
                        memory,
                        feed,
                        transactions,
                        LedgerServices.of(
                                node,
                                anchors,
                                InstantSource.system(),
                                warnings,
                                config.get(DatabaseSettings.BACKUP_DIR).orElse(null),
                                new BackupTask(node, config, new BackupState(config), duties),
                                duties),
                        new WitnessSetup(config, disk.environment()),
                        SharedPortResources.of(config, metrics),
                        new MonitoringSources(metrics, warnings, anchors, "1.2.3", System.nanoTime()),
                        InstantSource.system())
                .server(null, more, null)
                .start();
    }

    /** Starts to listen, and waits for the database to open. */
    static FaultyServer open(FaultyDisk disk, Path directory) throws IOException {
        return open(disk, directory, Map.of());
    }

    /** As {@link #open}, with additional settings. */
    static FaultyServer open(FaultyDisk disk, Path directory, Map<String, String> more) throws IOException {
        Map<String, String> settings = new HashMap<>(more);
        settings.put("server.port", "0");
        FaultyServer server = new FaultyServer(disk, directory, settings, List.of());
        server.node.awaitOpen();
        return server;
    }

    /** A client for this server. */
    RunningServer asked() {
        return RunningServer.at(http.port());
    }

    /** Stops accepting requests, and waits for those in progress. Does not change the disk. */
    void stopServing() {
        http.close();
    }

    @Override
    public void close() throws IOException {
        if (closed) {
            return;
        }
        closed = true;
        disk.goOn();
        disk.heal();
        disk.setUsable(-1);
        http.close();
        duties.close();
        feed.close();
        transactions.close();
        try (metrics) {
            node.close();
        }
    }
}
