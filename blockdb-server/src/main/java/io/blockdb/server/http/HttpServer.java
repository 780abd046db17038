package io.blockdb.server.http;

import io.blockdb.server.config.FileDescriptorBudget;
import io.blockdb.server.config.LimitSettings;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.config.ServerSettings;
import io.blockdb.server.metrics.Metrics;
import io.blockdb.server.net.Http2Protocol;
import io.blockdb.server.net.SharedPortResources;
import io.blockdb.server.net.WriteResponseExecutor;
import io.blockdb.server.node.Node;
import io.blockdb.server.security.CallerAuthenticator;
import io.blockdb.server.security.tls.Certificates;
import io.blockdb.service.MemoryBudget;
import io.javalin.Javalin;
import io.javalin.compression.CompressionStrategy;
import io.javalin.config.JavalinConfig;
import io.javalin.util.JavalinException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import org.eclipse.jetty.http.UriCompliance;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.NetworkConnectionLimit;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.ServerConnector;
import org.eclipse.jetty.server.handler.GracefulHandler;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The HTTP interface of a node, built on Javalin and Jetty.
 *
 * <p>Threading: thread-safe.
 */
public final class HttpServer implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(HttpServer.class);

    /**
     * The TCP accept backlog. Java's default of 50 is too low when thousands of change stream clients reconnect at
     * once.
     */
    private static final int ACCEPT_QUEUE = 1024;

    /**
     * The size in bytes of the buffer that Javalin allocates to copy each response to the servlet. It is small because
     * most responses are shorter.
     */
    private static final int COPY_BUFFER_BYTES = 1 << 10;

    private final Javalin javalin;
    /** The connector for the server's port; null until the server listens. */
    private volatile @Nullable ServerConnector connector;

    private final ServerConfig settings;
    private final HttpRequestLogger requestLogger;
    private final HttpRouter routes;
    private final FeedConnectionLimiter feeds;
    private final SharedPortResources traffic;
    private final @Nullable Http2Protocol grpc;
    private final HeaderDeadline headerDeadline;
    private final @Nullable TlsConnectorFactory tls;
    private final HttpForwarder forwarder;

    /**
     * The routes and protocols that an HTTP server serves.
     *
     * @param routes the HTTP routes
     * @param parameters the query parameters that each route accepts
     * @param relay forwards requests to other members
     * @param grpc serves HTTP/2 connections; null if they are rejected
     */
    public record Application(
            List<Route> routes,
            QueryParameters parameters,
            HttpForwarder relay,
            @Nullable Http2Protocol grpc) {}

    /**
     * Creates a server that does not listen until {@link #start} is called.
     *
     * @param config the server's settings
     * @param certificates the certificates for TLS; null for no TLS
     * @param node the node whose data is served
     * @param authenticator authenticates callers
     * @param memory the memory budget for requests
     * @param metrics the registry for the connection metrics
     * @param traffic the port's thread pool, request limits and request log
     * @param applicationFactory creates the routes, given the executor on which responses to writes are built
     */
    public HttpServer(
            ServerConfig config,
            @Nullable Certificates certificates,
            Node node,
            CallerAuthenticator authenticator,
            MemoryBudget memory,
            Metrics metrics,
            SharedPortResources traffic,
            Function<Executor, Application> applicationFactory) {
        this.settings = config;
        this.traffic = traffic;
        this.headerDeadline = new HeaderDeadline(settings.get(LimitSettings.HEADER_TIMEOUT));
        this.tls = certificates == null ? null : new TlsConnectorFactory(certificates, headerDeadline);
        this.requestLogger = new HttpRequestLogger(traffic.log());
        this.feeds = new FeedConnectionLimiter(FileDescriptorBudget.of(settings).connections(), traffic.limits());
        Application application = applicationFactory.apply(newBoundedExecutor());
        this.forwarder = application.relay();
        this.grpc = application.grpc();
        this.routes = new HttpRouter(settings, traffic, feeds, node, authenticator, memory, application);
        metrics.gauge("blockdb_http_connections", "Open connections.", this::connections);
        metrics.counter("blockdb_watchers_refused", "Watchers rejected because the limit was reached.", feeds::refused);
        this.javalin = Javalin.create(this::configure);
    }

    private double connections() {
        ServerConnector open = connector;
        return open == null ? 0 : open.getConnectedEndPoints().size();
    }

    private void configure(JavalinConfig config) {
        config.startup.showJavalinBanner = false;
        config.startup.showOldJavalinVersionWarning = false;
        config.startup.startupWatcherEnabled = false;
        config.router.ignoreTrailingSlashes = false;
        config.http.prefer405over404 = true;
        config.http.maxRequestSize = settings.get(LimitSettings.BODY_SIZE);
        config.http.asyncTimeout = settings.get(ServerSettings.REQUEST_TIMEOUT).toMillis();
        config.http.responseBufferSize = COPY_BUFFER_BYTES;
        config.http.compressionStrategy = CompressionStrategy.NONE; // HttpResponseSender compresses.
        config.jetty.threadPool = traffic.pool();
        config.jetty.modifyHttpConfiguration(this::configureHttp);
        config.jetty.modifyHttpConfiguration(http -> http.addCustomizer(new ClientAddress(traffic.proxies())));
        config.jetty.modifyServer(this::installHandlers);
        config.jetty.addConnector(this::connector);
        if (forwarder.isNeeded()) {
            config.jetty.addConnector(forwarder::connector);
        }
        routes.register(config.routes);
    }

    /**
     * Creates an executor that uses at most one of the port's threads per processor. One such executor responds to
     * writes, and another opens change streams.
     */
    private Executor newBoundedExecutor() {
        return new WriteResponseExecutor(traffic.threads(), Runtime.getRuntime().availableProcessors());
    }

    private void configureHttp(HttpConfiguration http) {
        http.setUriCompliance(UriCompliance.UNSAFE);
        http.setRequestHeaderSize(settings.get(LimitSettings.HEADER_SIZE));
        http.setSendServerVersion(false);
        // Jetty's default of 1024 takes 100 KB per connection, so idle connections can fill the heap.
        http.setHeaderCacheSize(0);
        http.setOutputBufferSize(HttpResponseSender.AT_ONCE);
        http.setOutputAggregationSize(HttpResponseSender.AT_ONCE);
        http.setIdleTimeout(settings.get(LimitSettings.IDLE_TIMEOUT).toMillis());
    }

    private ServerConnector connector(Server server, HttpConfiguration http) {
        ServerConnector created = tls == null
                ? new HttpConnector(server, new KeyPathConnectionFactory(http, headerDeadline))
                : tls.connector(server, http);
        if (grpc != null) {
            created.addConnectionFactory(new GrpcConnectionFactory(http, grpc, tls != null));
        }
        created.setHost(settings.get(ServerSettings.HOST));
        created.setPort(settings.get(ServerSettings.PORT));
        created.setAcceptQueueSize(ACCEPT_QUEUE);
        created.setIdleTimeout(settings.get(LimitSettings.IDLE_TIMEOUT).toMillis());
        try {
            created.open(); // Bind here, so that a failure is reported by the caller and not in Javalin's log.
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        connector = created;
        return created;
    }

    private void installHandlers(Server server) {
        server.setRequestLog(requestLogger);
        server.setHandler(feeds.handler(newBoundedExecutor())); // replaces Javalin's unused statistics handler
        server.insertHandler(new FastPathHandler(
                routes, settings.get(ServerSettings.REQUEST_TIMEOUT).toMillis(), traffic.threads()));
        server.insertHandler(headerDeadline.handler());
        server.addBean(headerDeadline);
        server.insertHandler(new GracefulHandler());
        server.setStopTimeout(settings.get(ServerSettings.SHUTDOWN_TIMEOUT).toMillis());
        server.setErrorHandler(new JettyErrorHandler());
        server.addBean(
                new NetworkConnectionLimit(FileDescriptorBudget.of(settings).connections(), server));
    }

    /**
     * Starts to listen.
     *
     * @throws UncheckedIOException if the address is in use, or does not belong to this machine
     */
    public HttpServer start() {
        javalin.start();
        return this;
    }

    /** Returns all routes, ordered by path template and method. */
    public List<Route> routes() {
        return routes.all();
    }

    /** Replaces the TLS certificates for new connections. The server must have been started with TLS. */
    public void replaceCertificates(Certificates certificates) {
        if (tls == null) {
            throw new IllegalStateException("the server was started without TLS");
        }
        tls.replace(certificates);
    }

    /** Returns the port that the server listens on. */
    public int port() {
        return javalin.port();
    }

    /** Stops accepting requests, gives those in progress the shutdown timeout to finish, and closes. */
    @Override
    public void close() {
        try {
            javalin.stop();
        } catch (JavalinException e) {
            if (!(e.getCause() instanceof TimeoutException timeout) || timeout.getSuppressed().length > 0) {
                throw e;
            }
            LOG.warn("server.shutdown_timeout expired, so the remaining connections were closed without a response");
        }
    }
}
