package io.blockdb.server.redis;

import io.blockdb.server.config.FileDescriptorBudget;
import io.blockdb.server.config.LimitSettings;
import io.blockdb.server.config.RedisSettings;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.config.ServerSettings;
import io.blockdb.server.metrics.Metrics;
import io.blockdb.server.net.SlicingEndPoint;
import io.blockdb.server.net.TlsContext;
import io.blockdb.server.net.WriteResponseExecutor;
import io.blockdb.server.node.Node;
import io.blockdb.server.security.CallerAuthenticator;
import io.blockdb.server.security.tls.Certificates;
import io.blockdb.service.MemoryBudget;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.channels.SelectionKey;
import java.nio.channels.SocketChannel;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.io.ManagedSelector;
import org.eclipse.jetty.io.SocketChannelEndPoint;
import org.eclipse.jetty.io.ssl.SslConnection;
import org.eclipse.jetty.server.AbstractConnectionFactory;
import org.eclipse.jetty.server.ConnectionFactory;
import org.eclipse.jetty.server.Connector;
import org.eclipse.jetty.server.NetworkConnectionLimit;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.ServerConnector;
import org.eclipse.jetty.server.SslConnectionFactory;
import org.eclipse.jetty.util.thread.QueuedThreadPool;
import org.eclipse.jetty.util.thread.Scheduler;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The listener for the Redis protocol. It serves a node's data on its own port, with a separate Jetty server and thread
 * pool.
 *
 * <p>Threading: thread-safe.
 */
public final class RedisServer implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(RedisServer.class);
    private static final long SHUTDOWN_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(2);
    private static final int ACCEPT_QUEUE = 1024;

    private final Server server;
    private final ServerConnector connector;
    private final Factory factory;
    private final @Nullable TlsContext tls;
    private final ServerConfig config;
    private final String version;
    private final Function<String, CompletableFuture<?>> joins;

    private RedisServer(
            ServerConnector connector,
            @Nullable TlsContext tls,
            ServerConfig config,
            String version,
            Function<String, CompletableFuture<?>> joins) {
        this.server = connector.getServer();
        this.connector = connector;
        this.factory = new Factory(new WriteResponseExecutor(
                server.getThreadPool(), Runtime.getRuntime().availableProcessors()));
        this.tls = tls;
        this.config = config;
        this.version = version;
        this.joins = joins;
    }

    /**
     * Opens the port, and starts serving the node.
     *
     * @param certificates the TLS certificates, or null for plain TCP
     * @param version the BlockDB version, which {@code INFO} reports
     * @param joins makes this server join the cluster of the member at a given HTTP address, for {@code CLUSTERJOIN}
     * @throws IOException if the address is in use, or does not belong to this machine
     */
    public static RedisServer start(
            ServerConfig config,
            @Nullable Certificates certificates,
            Node node,
            CallerAuthenticator authenticator,
            MemoryBudget memory,
            Metrics metrics,
            String version,
            Function<String, CompletableFuture<?>> joins)
            throws IOException {
        QueuedThreadPool threads = new QueuedThreadPool(config.get(ServerSettings.THREADS_MAX));
        threads.setName("blockdb-redis");
        Server server = new Server(threads);
        TlsContext tls = certificates == null ? null : new TlsContext(certificates);
        int connectionsMax = FileDescriptorBudget.of(config).redisConnections();
        ServerConnector connector = new ServerConnector(server, new ConnectionFactory[0]) {
            @Override
            protected SocketChannelEndPoint newEndPoint(
                    SocketChannel channel, ManagedSelector selector, SelectionKey key) {
                return new SelectorEndPoint(channel, selector, key, getScheduler());
            }

            @Override
            protected void configure(Socket socket) {
                super.configure(socket);
                keepAlive(socket);
            }
        };
        connector.setHost(config.get(ServerSettings.HOST));
        connector.setPort(config.get(RedisSettings.PORT));
        connector.setAcceptQueueSize(ACCEPT_QUEUE);
        connector.setIdleTimeout(0);
        try {
            connector.open();
        } catch (IOException e) {
            throw new IOException("cannot listen on " + config.get(ServerSettings.HOST) + ":"
                    + config.get(RedisSettings.PORT) + " for the Redis protocol (redis.port): " + e.getMessage());
        }
        RedisServer redis = new RedisServer(connector, tls, config, version, joins);
        redis.serve(node, authenticator, memory, metrics);
        Factory factory = redis.factory;
        connector.setConnectionFactories(
                tls == null
                        ? List.of(factory)
                        : List.of(new SslConnectionFactory(tls.factory(), factory.getProtocol()), factory));
        connector.setDefaultProtocol(
                connector.getConnectionFactories().iterator().next().getProtocol());
        server.addConnector(connector);
        server.addBean(new NetworkConnectionLimit(connectionsMax, server));
        try {
            server.start();
        } catch (IOException e) {
            throw e;
        } catch (Exception e) {
            throw new IllegalStateException("the Redis protocol could not be started", e);
        }
        return redis;
    }

    /**
     * Serves the given node to new connections. Clients of the previous node are disconnected after their current
     * command.
     */
    public void serve(Node node, CallerAuthenticator authenticator, MemoryBudget memory, Metrics metrics) {
        InfoCommand info = new InfoCommand(
                version,
                port(),
                FileDescriptorBudget.of(config).redisConnections(),
                factory.open::size,
                factory.ids::get);
        Map<String, RedisCommand> commands = new ServerCommands(info, joins)
                .with(List.of(
                        StringCommands.all(),
                        ExpiryCommands.all(),
                        new KeyCommands(config.get(LimitSettings.PAGE_ENTRIES)).all(),
                        SessionCommands.all(),
                        PubSubCommands.all()));
        LongAdder received = new LongAdder();
        // Limit slow commands to half of the pool and scans to a quarter, so that threads remain for other commands.
        int threads = config.get(ServerSettings.THREADS_MAX);
        Executor workers = new WriteResponseExecutor(server.getThreadPool(), Math.max(1, threads / 2));
        Executor scanners = new WriteResponseExecutor(server.getThreadPool(), Math.max(1, threads / 4));
        RedisServices services = new RedisServices(
                node,
                authenticator,
                config,
                new RedisTables(),
                new PubSubChannels(),
                memory,
                commands,
                workers,
                scanners,
                received);
        metrics.counter("blockdb_redis_commands", "Redis commands received.", received::sum);
        metrics.gauge(
                "blockdb_redis_connections",
                "Open Redis connections.",
                () -> connector.getConnectedEndPoints().size());
        factory.use(services);
    }

    /** Enables TCP keep-alive to detect dead clients, because idle connections have no timeout. */
    private static void keepAlive(Socket socket) {
        try {
            socket.setKeepAlive(true);
        } catch (SocketException e) {
            LOG.debug("A connection is closed already", e);
        }
    }

    /**
     * A socket endpoint that exposes its selector, so that all connections of a selector can share one
     * {@link RedisWriteBatcher}.
     */
    private static final class SelectorEndPoint extends SlicingEndPoint {
        final ManagedSelector selector;

        SelectorEndPoint(SocketChannel channel, ManagedSelector selector, SelectionKey key, Scheduler scheduler) {
            super(channel, selector, key, scheduler);
            this.selector = selector;
        }

        static ManagedSelector selectorOf(EndPoint endPoint) {
            if (endPoint instanceof SslConnection.SslEndPoint encrypted) {
                return selectorOf(encrypted.getSslConnection().getEndPoint());
            }
            if (endPoint instanceof SelectorEndPoint selectorEndPoint) {
                return selectorEndPoint.selector;
            }
            throw new IllegalStateException("a connection of another kind: " + endPoint);
        }
    }

    /** Creates a {@link RedisConnection} for each accepted socket, and tracks the open ones. */
    private static final class Factory extends AbstractConnectionFactory {
        private final Executor continuations;
        private final AtomicLong ids = new AtomicLong();
        private final Set<RedisConnection> open = ConcurrentHashMap.newKeySet();
        private final Map<ManagedSelector, RedisWriteBatcher> batchers = new ConcurrentHashMap<>();

        private @Nullable RedisServices current;

        Factory(Executor continuations) {
            super("redis");
            this.continuations = continuations;
        }

        synchronized void use(RedisServices services) {
            current = services;
            open.forEach(RedisConnection::endSoon);
        }

        @Override
        public synchronized org.eclipse.jetty.io.Connection newConnection(Connector connector, EndPoint endPoint) {
            RedisServices services = Objects.requireNonNull(current);
            String source = "";
            String address = "";
            if (endPoint.getRemoteSocketAddress() instanceof InetSocketAddress remote) {
                source = remote.getAddress().getHostAddress();
                address = (source.contains(":") ? "[" + source + "]" : source) + ":" + remote.getPort();
            }
            RedisClientState client = new RedisClientState(services, ids.incrementAndGet(), address, source);
            RedisWriteBatcher batcher =
                    batchers.computeIfAbsent(SelectorEndPoint.selectorOf(endPoint), RedisWriteBatcher::new);
            RedisConnection connection = new RedisConnection(services, endPoint, client, batcher, continuations);
            open.add(connection);
            connection.addEventListener(new org.eclipse.jetty.io.Connection.Listener() {
                @Override
                public void onClosed(org.eclipse.jetty.io.Connection closed) {
                    open.remove(connection);
                }
            });
            return configure(connection, connector, endPoint);
        }
    }

    /** Returns the local port that the server listens on. */
    public int port() {
        return connector.getLocalPort();
    }

    /** Replaces the TLS certificates for new connections. Does nothing without TLS. */
    public void replaceCertificates(Certificates certificates) {
        if (tls != null) {
            tls.replace(certificates);
        }
    }

    /** Stops accepting connections, waits up to the shutdown timeout for running commands, and stops the server. */
    @Override
    public void close() {
        long begun = System.nanoTime();
        connector.close();
        factory.open.forEach(RedisConnection::endSoon);
        while (!factory.open.isEmpty()
                && System.nanoTime() - begun
                        < config.get(ServerSettings.SHUTDOWN_TIMEOUT).toNanos()) {
            LockSupport.parkNanos(SHUTDOWN_POLL_NANOS);
        }
        try {
            server.stop();
        } catch (Exception e) {
            throw new IllegalStateException("the Redis protocol could not be stopped", e);
        }
    }
}
