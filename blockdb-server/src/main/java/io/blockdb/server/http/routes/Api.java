package io.blockdb.server.http.routes;

import io.blockdb.server.anchors.Witnesses;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.feed.Feed;
import io.blockdb.server.http.HttpServer;
import io.blockdb.server.http.Relay;
import io.blockdb.server.http.Route;
import io.blockdb.server.ledgers.Ledgers;
import io.blockdb.server.net.Http2Face;
import io.blockdb.server.net.Traffic;
import io.blockdb.server.node.Node;
import io.blockdb.server.security.Gate;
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
 * All routes of a server, and what they need.
 *
 * @param config the server's settings
 * @param node the node that it serves
 * @param gate authenticates callers
 * @param memory what clients may take
 * @param feed the live feed
 * @param transactions the transactions that clients have begun
 * @param ledgers proofs, reports and upkeep
 * @param witnesses its witnesses, and the one that it is
 * @param traffic the threads, limits and log of its port
 * @param monitoring the sources of health and metrics
 * @param clock the clock that decides when tokens expire
 */
public record Api(
        ServerConfig config,
        Node node,
        Gate gate,
        MemoryBudget memory,
        Feed feed,
        OpenTransactions transactions,
        Ledgers ledgers,
        Witnesses witnesses,
        Traffic traffic,
        Monitoring monitoring,
        InstantSource clock) {
    /**
     * A server that does not listen yet.
     *
     * @param certificates the certificates for TLS; null: no TLS
     * @param more further routes
     * @param grpc takes the connections of HTTP/2; null if they are refused
     */
    public HttpServer server(@Nullable Certificates certificates, List<Route> more, @Nullable Http2Face grpc) {
        return new HttpServer(
                config,
                certificates,
                node,
                gate,
                memory,
                monitoring.metrics(),
                traffic,
                answers -> site(answers, more, grpc));
    }

    private HttpServer.Site site(Executor answers, List<Route> more, @Nullable Http2Face grpc) {
        Duration timeout = config.server().requestTimeout();
        Relay relay = new Relay(ledgers.holders());
        Targets targets = new Targets(ledgers.holders(), relay);
        Reading reading = new Reading(node, ledgers.blocks(), config.limits());
        WriteResource writes = new WriteResource(node, answers, config.limits(), timeout);
        DocsResource docs = new DocsResource();
        List<Route> routes = Stream.of(
                        writes.routes(),
                        new IngestResource(answers, config.limits(), timeout, memory).routes(),
                        new ReadResource(targets, reading, ledgers.proofs()).routes(),
                        new ScanResource(targets, reading).routes(),
                        new FindResource(targets, reading, timeout).routes(),
                        new TransactionResource(config, node, gate, transactions).routes(),
                        new WatchResource(feed).routes(),
                        new TableResource(targets, reading).routes(),
                        new TableRoutes(targets, reading, writes).routes(),
                        new IndexResource(targets, reading, ledgers.reports()).routes(),
                        new LedgerResource(
                                        targets,
                                        reading,
                                        ledgers.proofs(),
                                        ledgers.proofs().endorsements())
                                .routes(),
                        new TileResource(targets, ledgers.tiles()).routes(),
                        new WitnessResource(witnesses, ledgers.proofs()).routes(),
                        new AnchorResource(targets, monitoring.anchors()).routes(),
                        new HoldResource(targets, reading).routes(),
                        new StateResource(targets, reading, ledgers.proofs()).routes(),
                        new BlockResource(targets, reading, ledgers.blocks()).routes(),
                        new VerifyResource(targets, ledgers.reports()).routes(),
                        new UpkeepResource(targets, ledgers.upkeep(), ledgers.reports()).routes(),
                        new HealthResource(node, monitoring, ledgers.reports(), ledgers.backup()).routes(),
                        new StatsResource(node, monitoring, ledgers.reports()).routes(),
                        new ClusterResource(node, ledgers.members()).routes(),
                        new AuthResource(gate).routes(),
                        new TokenResource(gate, clock).routes(),
                        docs.routes(),
                        more)
                .flatMap(List::stream)
                .toList();
        return new HttpServer.Site(routes, docs.parameters(), relay, grpc);
    }
}
