package io.blockdb.server.http.routes;

import io.blockdb.server.admin.LedgerServices;
import io.blockdb.server.anchors.WitnessSetup;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.config.ServerSettings;
import io.blockdb.server.feed.Feed;
import io.blockdb.server.http.HttpForwarder;
import io.blockdb.server.http.HttpServer;
import io.blockdb.server.http.Route;
import io.blockdb.server.net.Http2Protocol;
import io.blockdb.server.net.SharedPortResources;
import io.blockdb.server.node.Node;
import io.blockdb.server.security.CallerAuthenticator;
import io.blockdb.server.security.tls.Certificates;
import io.blockdb.server.transactions.OpenTransactions;
import io.blockdb.service.MemoryBudget;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Assembles the HTTP server from all routes and the services that they need.
 *
 * @param config the server's settings
 * @param node the node whose data is served
 * @param gate authenticates callers
 * @param memory the memory budget for client requests
 * @param feed serves change streams
 * @param transactions the interactive transactions that clients have begun
 * @param ledgers the services for proofs, reports and maintenance
 * @param witnesses the external witnesses, and this server's own witness service
 * @param traffic the port's thread pool, request limits and request log
 * @param monitoring the sources of health reports and metrics
 * @param clock the clock that determines when tokens expire
 */
public record Api(
        ServerConfig config,
        Node node,
        CallerAuthenticator gate,
        MemoryBudget memory,
        Feed feed,
        OpenTransactions transactions,
        LedgerServices ledgers,
        WitnessSetup witnesses,
        SharedPortResources traffic,
        MonitoringSources monitoring,
        InstantSource clock) {
    /**
     * Creates the HTTP server, without starting it.
     *
     * @param certificates the certificates for TLS; null for no TLS
     * @param extraRoutes routes to serve in addition to the standard ones
     * @param grpc serves HTTP/2 connections; null if they are rejected
     */
    public HttpServer server(
            @Nullable Certificates certificates, List<Route> extraRoutes, @Nullable Http2Protocol grpc) {
        return new HttpServer(
                config,
                certificates,
                node,
                gate,
                memory,
                monitoring.metrics(),
                traffic,
                responseExecutor -> application(responseExecutor, extraRoutes, grpc));
    }

    private HttpServer.Application application(
            Executor responseExecutor, List<Route> extraRoutes, @Nullable Http2Protocol grpc) {
        Duration timeout = config.get(ServerSettings.REQUEST_TIMEOUT);
        HttpForwarder forwarder = new HttpForwarder(ledgers.holders(), memory);
        LedgerResolver targets = new LedgerResolver(ledgers.holders(), forwarder);
        SnapshotRead read = new SnapshotRead(node, ledgers.blocks(), config);
        EvidenceQueue evidence = new EvidenceQueue(ledgers.proofs(), traffic, config);
        TrustedKeyCheck keys = new TrustedKeyCheck(ledgers.proofs());
        WriteResource writes = new WriteResource(node, responseExecutor, evidence, keys, config, timeout);
        DocsResource docs = new DocsResource(gate::provider);
        List<Route> routes = Stream.of(
                        writes.routes(),
                        new IngestResource(responseExecutor, config, timeout, memory).routes(),
                        new ImportResource(ledgers.reports(), config, timeout).routes(),
                        new ReadResource(targets, read, ledgers.proofs()).routes(),
                        new ScanResource(targets, read, ledgers.proofs()).routes(),
                        new BatchChainResource(node, responseExecutor, config, timeout).routes(),
                        new FindResource(targets, read, timeout).routes(),
                        new DiffResource(targets, read).routes(),
                        new TransactionResource(config, node, gate, transactions, keys).routes(),
                        new WatchResource(feed).routes(),
                        new TableResource(targets, read).routes(),
                        new TableRoutes(targets, read, writes).routes(),
                        new IndexResource(targets, read, ledgers.reports()).routes(),
                        new LedgerResource(
                                        targets,
                                        read,
                                        ledgers.proofs(),
                                        ledgers.proofs().endorsements())
                                .routes(),
                        new VerifiedCallResource(targets, read, ledgers.proofs()).routes(),
                        new TileResource(targets, ledgers.tiles()).routes(),
                        new WitnessResource(witnesses, ledgers.proofs()).routes(),
                        new AnchorResource(targets, monitoring.anchors()).routes(),
                        new HoldResource(targets, read).routes(),
                        new StateResource(targets, read, ledgers.proofs()).routes(),
                        new EvidenceResource(read, ledgers.proofs().evidence()).routes(),
                        new BlockResource(targets, read, ledgers.blocks()).routes(),
                        new ActivityResource(targets, ledgers.activity()).routes(),
                        new VerifyResource(targets, ledgers.reports()).routes(),
                        new MaintenanceResource(targets, ledgers.maintenance(), ledgers.reports(), config).routes(),
                        new HealthResource(node, monitoring, ledgers.reports(), ledgers.backup(), gate).routes(),
                        new StatsResource(node, monitoring, ledgers.reports()).routes(),
                        new ClusterResource(node, ledgers.members()).routes(),
                        new AuthResource(gate, config).routes(),
                        new TokenResource(gate, clock).routes(),
                        docs.routes(),
                        extraRoutes)
                .flatMap(List::stream)
                .toList();
        return new HttpServer.Application(routes, docs.parameters(), forwarder, grpc);
    }
}
