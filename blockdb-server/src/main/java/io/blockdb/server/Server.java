package io.blockdb.server;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.base.DaemonThreads;
import io.blockdb.db.Clocks;
import io.blockdb.db.duty.Duty;
import io.blockdb.db.duty.StepResult;
import io.blockdb.io.Environment;
import io.blockdb.server.config.FileErrorText;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.http.Route;
import io.blockdb.server.node.Node;
import io.blockdb.server.redis.RedisServer;
import io.blockdb.server.security.tls.Certificates;
import io.blockdb.settings.DatabaseSettings;
import io.blockdb.text.Version;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A running BlockDB server: the current {@link ServerInstance}, with its node and its HTTP and gRPC interfaces, and the
 * optional Redis protocol listener. The instance is replaced when the server joins a cluster.
 *
 * <p>Threading: thread-safe.
 */
public final class Server implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Server.class);
    private static final long REPORT_INTERVAL_MILLIS = 500;

    private final ServerConfig config;
    private final Environment environment;
    private final JoinFiles files;
    private final CompletableFuture<IOException> failure = new CompletableFuture<>();
    private volatile ServerInstance instance;

    @GuardedBy("this")
    private @Nullable RedisServer redis;

    @GuardedBy("this")
    private boolean closed;

    private Server(ServerConfig config, Environment environment, JoinFiles files, ServerInstance instance) {
        this.config = config;
        this.environment = environment;
        this.files = files;
        this.instance = instance;
    }

    /**
     * Starts a server, and returns once its database is open. The server listens immediately, and reports that it is
     * not ready until then.
     *
     * @throws IOException if the database cannot be opened, or a certificate cannot be used
     */
    public static Server start(ServerConfig config) throws IOException {
        Server server = listen(config);
        try {
            server.node().awaitOpen();
            return server;
        } catch (IOException | RuntimeException | Error e) {
            try (server) {
                throw e;
            }
        }
    }

    /**
     * Starts a server, and returns as soon as it listens, while the database is still being opened. Closing the server
     * cancels the opening.
     *
     * @throws IOException if a certificate cannot be used
     */
    static Server listen(ServerConfig config) throws IOException {
        return listen(config, Environment.system());
    }

    /** Starts a server like {@link #listen(ServerConfig)}, with a custom file system or clock. */
    static Server listen(ServerConfig config, Environment environment) throws IOException {
        Certificates certificates = Certificates.read(config, Clocks.calendar().instant());
        JoinFiles files = new JoinFiles(config.get(DatabaseSettings.DATA_DIR));
        files.recover();
        Server server = new Server(
                config, environment, files, ServerInstance.start(files.applyTo(config), certificates, environment));
        try {
            if (config.speaksRedis()) {
                server.startRedis(certificates);
            }
            server.watchCertificates();
            server.watchBackup();
            return server;
        } catch (IOException | RuntimeException | Error e) {
            try (server) {
                throw e;
            }
        }
    }

    private synchronized void startRedis(@Nullable Certificates certificates) throws IOException {
        redis = RedisServer.start(
                config,
                certificates,
                instance.node(),
                instance.gate(),
                instance.memory(),
                instance.metrics(),
                Version.number(),
                new ClusterJoin(this, config, files)::start);
    }

    /** Throws if {@link #close} has been called. */
    synchronized void requireRunning() throws IOException {
        if (closed) {
            throw new IOException("the server is stopping");
        }
    }

    /** A modification of the data directory, which runs while the database is closed. */
    interface Change {
        void run() throws IOException;
    }

    /**
     * Closes the database, modifies its directory, and serves the directory's new contents, even if the modification
     * fails. All clients are disconnected after their current request, because their logins and transactions belong to
     * the old ledger.
     */
    synchronized void restart(Change change) throws IOException {
        requireRunning();
        boolean changed = false;
        try {
            instance.close();
            change.run();
            changed = true;
        } finally {
            serveAgain(changed);
        }
    }

    /**
     * Returns whether the continuous backup's final upload failed, and no other member has taken over the backup. Call
     * this after {@link #close}.
     */
    boolean backupLacksLastWrites() {
        return instance.backup().lacksLastWrites();
    }

    private synchronized void serveAgain(boolean changed) throws IOException {
        try {
            if (!changed) {
                files.recover();
            }
            instance =
                    ServerInstance.start(files.applyTo(config), instance.shown().get(), environment);
            watchCertificates();
            watchBackup();
            if (!isClustered()) {
                node().awaitOpen();
            }
            if (redis != null) {
                redis.serve(instance.node(), instance.gate(), instance.memory(), instance.metrics());
            }
        } catch (IOException | RuntimeException e) {
            IOException fatal = new IOException(
                    "the server cannot continue after CLUSTERJOIN: " + FileErrorText.text(e) + ". Start it again", e);
            failure.complete(fatal);
            throw fatal;
        }
    }

    /**
     * Blocks until {@code stop} completes or the server fails.
     *
     * @throws IOException if the server has stopped serving, because a {@link #restart} failed or the continuous backup
     *     is ahead of the ledger
     */
    void runUntil(CompletableFuture<?> stop) throws IOException {
        if (CompletableFuture.anyOf(stop, failure).join() instanceof IOException fatal) {
            throw fatal;
        }
    }

    /** Returns whether this server is a cluster member, or is becoming one. */
    boolean isClustered() {
        return instance.config().clustered();
    }

    /**
     * Waits until the database is open, or {@code stop} completes.
     *
     * @param waiting receives the reasons for the wait, as filtered by {@link StartupReport}
     * @return whether the database is open
     * @throws IOException if the database cannot be opened
     */
    boolean awaitOpen(CompletableFuture<?> stop, Consumer<String> waiting) throws IOException {
        Node node = node();
        CompletableFuture<?> opened = node.opened();
        CompletableFuture<?> either = CompletableFuture.anyOf(opened, stop).handle((done, failure) -> Optional.empty());
        StartupReport report = new StartupReport(waiting);
        while (either.copy()
                        .completeOnTimeout(null, REPORT_INTERVAL_MILLIS, TimeUnit.MILLISECONDS)
                        .join()
                == null) {
            String reason = node.status().cause();
            if (!either.isDone()) {
                report.waiting(reason, Duration.ofMillis(REPORT_INTERVAL_MILLIS));
            }
        }
        if (!opened.isDone()) {
            return false;
        }
        node.awaitOpen();
        return true;
    }

    /** Returns the current node, which changes when the server joins a cluster. */
    Node node() {
        return instance.node();
    }

    /** Returns all HTTP routes. */
    List<Route> routes() {
        return instance.http().routes();
    }

    /** Returns the HTTP port that the server listens on. */
    public int port() {
        return instance.http().port();
    }

    /**
     * Arranges for the server to stop serving if the continuous backup requires that, for example because the backup is
     * ahead of the ledger. Stopping waits for the backup's thread, which is also the thread that reports the problem,
     * so it runs on a new thread.
     */
    private void watchBackup() {
        var unused = instance.backup()
                .refusal()
                .thenAccept(reason -> DaemonThreads.start("blockdb-refusal", () -> stopServing(reason)));
    }

    private synchronized void stopServing(IOException reason) {
        if (closed) {
            return;
        }
        LOG.error("Shutting down: {}", reason.getMessage());
        try {
            instance.close();
        } catch (IOException e) {
            reason.addSuppressed(e);
        } finally {
            failure.complete(reason);
        }
    }

    /**
     * Starts the background task that reloads renewed TLS certificates, if TLS is on. The task ends with the current
     * {@link ServerInstance}.
     */
    private void watchCertificates() {
        if (instance.shown().get() != null) {
            Duty duty = new Duty("tls", "reading the server's certificate", this::renewCertificates)
                    .every(Certificates.RELOAD_INTERVAL)
                    .retryAfter(Certificates.RELOAD_INTERVAL, Certificates.RELOAD_INTERVAL);
            instance.duties().ofServer().add(duty).start();
        }
    }

    /**
     * Checks the certificate files, and applies them if they have changed. The files are read without holding the lock,
     * so that a hung volume cannot prevent the server from stopping.
     */
    private StepResult renewCertificates() throws IOException {
        Certificates inUse = Objects.requireNonNull(instance.shown().get());
        Certificates renewed = inUse.renewed(Clocks.calendar().instant());
        if (renewed == null) {
            return StepResult.DONE;
        }
        // Taking the lock cannot deadlock with a restart. A restart holds the lock while it stops this background task,
        // but does not wait for this method to return.
        synchronized (this) {
            // SIGHUP may have loaded other certificates in the meantime.
            if (!closed && inUse.equals(instance.shown().get())) {
                reload(renewed);
            }
        }
        return StepResult.DONE;
    }

    /** Switches the running server to new TLS certificates. Does nothing if {@code certificates} is null. */
    synchronized void reload(@Nullable Certificates certificates) {
        if (certificates != null) {
            instance.replaceCertificates(certificates);
            if (redis != null) {
                redis.replaceCertificates(certificates);
            }
            certificates.warnings(Clocks.calendar().instant()).forEach(LOG::warn);
            LOG.info("New certificate in use: {}", certificates.description());
        }
    }

    /** Stops accepting requests, finishes those in progress, and closes the database. */
    @Override
    public void close() throws IOException {
        RedisServer listening;
        synchronized (this) {
            closed = true;
            listening = redis;
        }
        ServerInstance last = instance;
        try (last) {
            if (listening != null) {
                listening.close();
            }
        }
    }
}
