package io.blockdb.server;

import io.blockdb.access.Principal;
import io.blockdb.base.CorruptionException;
import io.blockdb.base.DaemonThreads;
import io.blockdb.io.DirectoryMode;
import io.blockdb.server.config.AuthSettings;
import io.blockdb.server.config.BackupSettings;
import io.blockdb.server.config.ConfigException;
import io.blockdb.server.config.ConfigReader;
import io.blockdb.server.config.FileDescriptorBudget;
import io.blockdb.server.config.FileErrorText;
import io.blockdb.server.config.LoadedConfig;
import io.blockdb.server.config.NetworkExposure;
import io.blockdb.server.config.RedisSettings;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.config.ServerSettings;
import io.blockdb.server.node.ClusterStatus;
import io.blockdb.server.node.NodeStatus;
import io.blockdb.server.node.UnavailableException;
import io.blockdb.server.security.tls.Certificates;
import io.blockdb.settings.DatabaseSettings;
import io.blockdb.settings.Peer;
import io.blockdb.text.Version;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.lang.management.ManagementFactory;
import java.net.BindException;
import java.net.UnknownHostException;
import java.nio.channels.UnresolvedAddressException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * The command {@code blockdb-server}. It reads the arguments and settings, starts the server, prints a startup report,
 * and stops the server on request. Each line on standard output states one fact. Warnings and errors go to standard
 * error.
 */
final class ServerCommand {
    private static final int SIGNALLED = 128;
    private static final int SIGINT = 2;
    private static final int SIGTERM = 15;

    private final PrintStream out;
    private final PrintStream err;
    private final Map<String, String> environment;
    private final CompletableFuture<Void> stop = new CompletableFuture<>();
    private final SighupHandler sighupHandler = new SighupHandler();
    private @Nullable IntConsumer onlyWork;

    ServerCommand(PrintStream out, PrintStream err, Map<String, String> environment) {
        this.out = out;
        this.err = err;
        this.environment = environment;
    }

    /**
     * Makes the server run {@code work} with its port once the database is open, and then stop, instead of waiting for
     * a signal.
     */
    void stopAfter(IntConsumer work) {
        onlyWork = work;
    }

    /** Runs the command, and returns the process's exit code. */
    int run(String... words) {
        try {
            ServerArguments arguments = ServerArguments.parse(words);
            switch (arguments.task()) {
                case HELP -> out.print(ServerArguments.help());
                case VERSION -> {
                    out.println("blockdb-server " + Version.full());
                    out.println("JVM " + Version.jvm());
                }
                case PRINT_DEFAULT_CONFIG -> out.print(ConfigReader.defaults());
                default -> {
                    if (arguments.task() == ServerArguments.Task.SERVE) {
                        listenToSignals();
                        preload();
                        if (arguments.stopsAtEof()) {
                            stopAtEof();
                        }
                    }
                    ConfigReader reader = new ConfigReader(arguments.settings(), environment, arguments.file());
                    LoadedConfig loaded = reader.read();
                    loaded.notes().forEach(note -> err.println("Note: " + note));
                    return withSettings(arguments.task(), reader, loaded);
                }
            }
            return ServerExitCode.DONE;
        } catch (ServerArguments.UsageException e) {
            return fail(ServerExitCode.USAGE, e.getMessage());
        } catch (ConfigException e) {
            e.mistakes().forEach(mistake -> err.println("Error: " + mistake));
            return ServerExitCode.USAGE;
        } catch (IOException | RuntimeException e) {
            return failed(e, null);
        }
    }

    private int withSettings(ServerArguments.Task task, ConfigReader reader, LoadedConfig loaded) throws IOException {
        if (task == ServerArguments.Task.PRINT_CONFIG) {
            out.print(loaded.effective());
            return ServerExitCode.DONE;
        }
        ServerConfig config = loaded.config();
        NetworkExposure exposure;
        try {
            exposure = NetworkExposure.of(new JoinFiles(config.get(DatabaseSettings.DATA_DIR)).applyTo(config));
        } catch (UnknownHostException e) {
            return failUnresolved(task, config.get(ServerSettings.HOST));
        }
        if (config.get(ServerSettings.REQUIRE_SECURITY) && exposure.open()) {
            return fail(ServerExitCode.USAGE, exposure.refusal(config));
        }
        exposure.warnings().values().forEach(warning -> err.println("Warning: " + warning));
        Certificates certificates = Certificates.read(config, Instant.now());
        if (certificates != null) {
            certificates.warnings(Instant.now()).forEach(warning -> err.println("Warning: " + warning));
        }
        BackupSettings.encryption(new JoinFiles(config.get(DatabaseSettings.DATA_DIR)).applyTo(config));
        if (task == ServerArguments.Task.CHECK_CONFIG) {
            out.println("The settings are valid" + (loaded.file() == null ? "" : ": " + loaded.file()));
            return ServerExitCode.DONE;
        }
        return serve(reader, loaded, certificates);
    }

    /**
     * Reports a {@code server.host} that cannot be resolved, and returns the exit code. DNS or a network interface may
     * come up after the server does. At startup, the exit code is therefore that of a failure, which a supervisor
     * retries. A supervisor does not retry an invalid setting.
     */
    private int failUnresolved(ServerArguments.Task task, String host) {
        String problem = "server.host: '" + host + "' cannot be resolved";
        // A host with a colon can only be an IPv6 literal, which needs no lookup unless it names an interface after a
        // percent sign. So a retry cannot help.
        if (host.contains(":") && !host.contains("%")) {
            return fail(ServerExitCode.USAGE, problem + ". Expected a host name or an IP address, without a port");
        }
        return fail(
                task == ServerArguments.Task.SERVE ? ServerExitCode.COULD_NOT : ServerExitCode.USAGE,
                problem + ". Correct it, or try again once the network and DNS are up");
    }

    private int serve(ConfigReader reader, LoadedConfig loaded, @Nullable Certificates certificates)
            throws IOException {
        ServerConfig config = loaded.config();
        String tooFewHandles = FileDescriptorBudget.of(config).warning(config);
        if (tooFewHandles != null) {
            err.println("Warning: " + tooFewHandles);
        }
        ServerLogging logs =
                ServerLogging.start(config, config.get(AuthSettings.AUDIT_FILE).orElse(null));
        try {
            out.println("BlockDB " + Version.full() + ", JVM " + Version.jvm());
            out.println("Settings: " + (loaded.file() == null ? "no file" : loaded.file()));
            out.println("Data directory: "
                    + config.get(DatabaseSettings.DATA_DIR).toAbsolutePath().normalize());
            Server server = Server.listen(config);
            try (server) {
                sighupHandler.setAction(new ConfigReloader(reader, loaded, logs, server)::run);
                if (server.awaitOpen(stop, reason -> out.println("Not serving yet: " + reason))) {
                    facts(config, server, certificates);
                    if (onlyWork == null) {
                        server.runUntil(stop);
                    } else {
                        onlyWork.accept(server.port());
                    }
                    out.println("Stopping: finishing requests in progress");
                } else {
                    out.println("Stopping: the database was not open yet; opening resumes at the next start");
                }
            }
            out.println("Stopped");
            if (server.backupLacksLastWrites()) {
                err.println("Error: the final upload failed, so the continuous backup may be missing the latest"
                        + " writes. Keep the data directory, and see the log for the cause");
                return ServerExitCode.COULD_NOT;
            }
            return ServerExitCode.DONE;
        } catch (IOException | RuntimeException e) {
            return failed(e, config);
        } finally {
            logs.stop();
        }
    }

    private void facts(ServerConfig config, Server server, @Nullable Certificates certificates) throws IOException {
        boolean administered = true;
        try {
            var notes = server.node().database().recoveryNotes();
            out.println("Recovery: " + (notes.isEmpty() ? "nothing to recover" : String.join("; ", notes)));
            administered = !config.get(AuthSettings.ENABLED)
                    || server.node().principals().list().stream().anyMatch(Principal::isAdmin);
        } catch (CorruptionException e) {
            // A corrupt ledger is served read-only, as the warning below explains. The entry that adds an admin may be
            // in the ledger's unreadable part.
            err.println("Warning: cannot determine whether there is an admin: " + e.getMessage());
        } catch (UnavailableException e) {
            // The database is already being reopened, so the server continues. The log and /health report the progress.
            err.println("Warning: " + e.getMessage());
        }
        NodeStatus status = server.node().status();
        if (!status.ready()) {
            err.println("Warning: " + status.cause());
        }
        ClusterStatus cluster = server.node().cluster();
        List<String> members =
                cluster.members().stream().map(ClusterStatus.Member::id).toList();
        List<String> peers = config.peers().stream().map(Peer::id).toList();
        out.println(
                server.isClustered()
                        ? "Cluster: " + StartupReport.membership(cluster.nodeId(), cluster.leader(), members, peers)
                        : "Cluster: none, stand-alone server (" + cluster.nodeId() + ")");
        out.println("TLS: " + (certificates == null ? "off" : certificates.description()));
        if (config.speaksRedis()) {
            out.println("Redis protocol: port " + config.get(RedisSettings.PORT));
        }
        out.println("Authentication: " + (config.get(AuthSettings.ENABLED) ? "on" : "off"));
        Path directory = config.get(DatabaseSettings.DATA_DIR);
        if (config.get(AuthSettings.ENABLED) && DirectoryMode.isOpenToAll(directory)) {
            err.println(
                    "Warning: authentication is on, but every local user can read all values and password hashes in the data directory. Run: "
                            + DirectoryMode.remedy(directory));
        }
        if (config.get(AuthSettings.ENABLED) && !administered) {
            err.println("Warning: authentication is on, but there is no admin: "
                    + (server.isClustered()
                            ? "create the file RECOVER_ADMIN in the data directory; see docs/operate/auth.md"
                            : "stop the server, and create one with 'blockdb-cli -d DIR auth add-principal NAME --role admin'"
                                    + " and 'auth set-password NAME'"));
        }
        String host = config.get(ServerSettings.HOST);
        out.println(
                "BlockDB server listening on " + (host.contains(":") ? "[" + host + "]" : host) + ":" + server.port());
    }

    /**
     * Initialises the JDK's MBean server and locale data on a background thread. Both are slow to load, and Jetty needs
     * them at the end of startup.
     */
    private static void preload() {
        DaemonThreads.start("blockdb-preload", () -> {
            var unusedBeans = ManagementFactory.getPlatformMBeanServer();
            var unusedLocales = Locale.getAvailableLocales();
        });
    }

    /**
     * Installs the signal handlers. This must happen early in startup, because a signal without a handler ends the
     * process immediately.
     */
    private void listenToSignals() {
        Signals.on("HUP", sighupHandler);
        stopOn("TERM", SIGTERM);
        stopOn("INT", SIGINT);
    }

    private void stopAtEof() {
        DaemonThreads.start("blockdb-input", () -> {
            try {
                System.in.transferTo(OutputStream.nullOutputStream());
            } catch (IOException e) {
                err.println("Warning: standard input cannot be read: " + e.getMessage());
            }
            stop.complete(null);
        });
    }

    /**
     * Installs a handler with which the first signal starts a graceful shutdown, and the second halts the process
     * immediately.
     */
    private void stopOn(String name, int number) {
        AtomicBoolean second = new AtomicBoolean();
        Signals.on(name, () -> {
            if (second.getAndSet(true)) {
                Runtime.getRuntime().halt(SIGNALLED + number);
            }
            stop.complete(null);
        });
    }

    private int fail(int code, @Nullable String message) {
        err.println("Error: " + message);
        return code;
    }

    private int failed(Exception thrown, @Nullable ServerConfig config) {
        for (Throwable cause = thrown; cause != null && config != null; cause = cause.getCause()) {
            if (cause instanceof BindException || cause instanceof UnresolvedAddressException) {
                return fail(
                        ServerExitCode.COULD_NOT,
                        "cannot listen on " + config.get(ServerSettings.HOST) + ":" + config.get(ServerSettings.PORT)
                                + ": " + cause.getMessage());
            }
        }
        if (thrown instanceof CorruptionException) {
            return fail(
                    ServerExitCode.COULD_NOT,
                    thrown.getMessage()
                            + ". 'blockdb-cli verify' reports all corruption, and 'verify --repair' repairs what it can");
        }
        if (thrown instanceof IOException) {
            return fail(ServerExitCode.COULD_NOT, FileErrorText.text(thrown));
        }
        LoggerFactory.getLogger(ServerCommand.class).error("internal error", thrown);
        return fail(ServerExitCode.COULD_NOT, "internal error: " + thrown);
    }

    /**
     * Handles SIGHUP. A signal that arrives before the action is set is remembered and handled then.
     *
     * <p>Threading: any thread.
     */
    private static final class SighupHandler implements Runnable {
        private @Nullable Runnable action;
        private boolean waiting;

        /** Runs the action when the signal arrives, or remembers the signal if no action is set yet. */
        @Override
        public void run() {
            Runnable known;
            synchronized (this) {
                known = action;
                waiting = known == null;
            }
            if (known != null) {
                known.run();
            }
        }

        /** Sets the action for the signal, and runs it immediately if the signal arrived earlier. */
        void setAction(Runnable wanted) {
            boolean came;
            synchronized (this) {
                action = wanted;
                came = waiting;
                waiting = false;
            }
            if (came) {
                wanted.run();
            }
        }
    }
}
