package io.blockdb.server;

import io.blockdb.access.Principal;
import io.blockdb.db.Clocks;
import io.blockdb.db.MemberFiles;
import io.blockdb.db.Options;
import io.blockdb.db.Timings;
import io.blockdb.io.Environment;
import io.blockdb.server.admin.LedgerServices;
import io.blockdb.server.anchors.AnchorScheduler;
import io.blockdb.server.anchors.WitnessSetup;
import io.blockdb.server.backup.BackupState;
import io.blockdb.server.backup.BackupTask;
import io.blockdb.server.backup.FirstStartCheck;
import io.blockdb.server.config.AuthSettings;
import io.blockdb.server.config.ClusterSettings;
import io.blockdb.server.config.FileDescriptorBudget;
import io.blockdb.server.config.NetworkExposure;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.config.ServerSettings;
import io.blockdb.server.feed.Feed;
import io.blockdb.server.feed.FeedLimits;
import io.blockdb.server.grpc.GrpcServer;
import io.blockdb.server.grpc.GrpcServices;
import io.blockdb.server.http.HttpServer;
import io.blockdb.server.http.routes.Api;
import io.blockdb.server.http.routes.MonitoringSources;
import io.blockdb.server.metrics.Metrics;
import io.blockdb.server.metrics.NodeDuties;
import io.blockdb.server.metrics.Warnings;
import io.blockdb.server.net.SharedPortResources;
import io.blockdb.server.node.AccessPolicy;
import io.blockdb.server.node.EmbeddedNode;
import io.blockdb.server.node.MemberCertificateLoader;
import io.blockdb.server.node.MemberNode;
import io.blockdb.server.node.Node;
import io.blockdb.server.node.NodeShards;
import io.blockdb.server.security.CallerAuthenticator;
import io.blockdb.server.security.tls.CertificateExpiry;
import io.blockdb.server.security.tls.Certificates;
import io.blockdb.server.transactions.OpenTransactions;
import io.blockdb.service.MemoryBudget;
import io.blockdb.settings.DatabaseSettings;
import io.blockdb.text.Version;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * A node with its HTTP and gRPC interfaces, and all other components that are tied to its database. A server replaces
 * the whole instance when it joins a cluster.
 *
 * <p>Threading: thread-safe.
 *
 * @param gate authenticates the callers
 * @param shown the TLS certificates that the server currently presents; holds null if TLS is off
 */
record ServerInstance(
        ServerConfig config,
        Node node,
        CallerAuthenticator gate,
        MemoryBudget memory,
        Feed feed,
        NodeDuties duties,
        BackupTask backup,
        AnchorScheduler anchors,
        WitnessSetup witnesses,
        OpenTransactions transactions,
        GrpcServer grpc,
        HttpServer http,
        Metrics metrics,
        Warnings warnings,
        AtomicReference<@Nullable Certificates> shown)
        implements AutoCloseable {
    /**
     * Creates and starts all components. Returns once the HTTP port is listening, while the database is still being
     * opened.
     */
    static ServerInstance start(ServerConfig config, @Nullable Certificates certificates, Environment environment)
            throws IOException {
        LedgerIdCheck.require(config);
        WitnessSetup witnesses = new WitnessSetup(config, environment);
        try {
            return start(config, certificates, environment, witnesses);
        } catch (IOException | RuntimeException | Error e) {
            try (witnesses) {
                throw e;
            }
        }
    }

    private static ServerInstance start(
            ServerConfig config, @Nullable Certificates certificates, Environment environment, WitnessSetup witnesses)
            throws IOException {
        Warnings warnings = new Warnings();
        NetworkExposure.of(config).warnings().forEach(warnings::raise);

        if (MemberFiles.isDetached(config.get(DatabaseSettings.DATA_DIR))) {
            warnings.raise("detached", "this is a detached copy: it contacts no member, bucket, anchor or signer");
        }
        FileDescriptorBudget handles = FileDescriptorBudget.of(config);
        String tooFew = handles.warning(config);
        if (tooFew != null) {
            warnings.raise("file_handles", tooFew);
        }
        Timings timings = new Timings();
        BackupState backupState = new BackupState(config);
        Options options = handles.options(config)
                .withTimings(timings)
                .withEnvironment(environment)
                .withErasurePause(backupState::whyErasurePauses);
        Node node = startNode(config, options, backupState);
        InstantSource clock = node.clock();
        MemoryBudget memory = MemoryBudget.ofHeap();
        NodeDuties duties = new NodeDuties(node);
        Metrics metrics = new Metrics(node, timings, warnings, duties, Version.number());
        Feed feed = Feed.of(node, FeedLimits.of(config), memory);
        feed.bindTo(metrics);
        BackupTask backup = new BackupTask(node, config, backupState, duties);
        backup.bindTo(metrics, warnings);
        metrics.gauge("blockdb_client_memory_bytes", "Memory held for clients.", memory::taken);
        metrics.gauge("blockdb_client_memory_limit_bytes", "Limit on memory held for clients.", memory::max);
        try {
            AtomicReference<@Nullable Certificates> shown = new AtomicReference<>(certificates);
            watchCertificates(shown, node, duties, metrics, warnings);
            AnchorScheduler anchors =
                    new AnchorScheduler(config, node, environment, witnesses.anchors(), backup.progress(), duties);
            anchors.bindTo(metrics, warnings);
            CallerAuthenticator authenticator = new CallerAuthenticator(config, node, Clocks.steady(), clock);
            authenticator.start(duties.ofServer());
            if (config.clustered()) {
                AccessPolicy own = AccessPolicy.of(config);
                warnings.derive("weaker_settings", () -> own.weakness(node.majorityPolicy()));
                NodeShards shards = node.shards();
                if (shards != null) {
                    warnings.derive("table_policy", shards::definitionWarning);
                }
                var unused = node.opened().thenRun(() -> warnOfIgnoredPermissions(node, authenticator, warnings));
                new AdminRecovery(node, config.get(DatabaseSettings.DATA_DIR), authenticator.trail())
                        .start(duties.ofServer());
            }
            MonitoringSources monitoring =
                    new MonitoringSources(metrics, warnings, anchors, Version.number(), System.nanoTime());
            OpenTransactions transactions = new OpenTransactions(node, config, memory);
            LedgerServices ledgers = LedgerServices.of(
                    node,
                    anchors,
                    clock,
                    warnings,
                    config.get(DatabaseSettings.BACKUP_DIR).orElse(null),
                    backup,
                    duties);
            SharedPortResources traffic = SharedPortResources.of(config, metrics);
            GrpcServer grpc = new GrpcServer(
                    config,
                    traffic,
                    node,
                    authenticator,
                    memory,
                    new GrpcServices(config, node, feed, transactions, ledgers.proofs(), traffic.limits()));
            HttpServer http = new Api(
                            config,
                            node,
                            authenticator,
                            memory,
                            feed,
                            transactions,
                            ledgers,
                            witnesses,
                            traffic,
                            monitoring,
                            clock)
                    .server(certificates, List.of(), config.get(ServerSettings.ENABLE_GRPC) ? grpc : null)
                    .start();
            anchors.start();
            return new ServerInstance(
                    config,
                    node,
                    authenticator,
                    memory,
                    feed,
                    duties,
                    backup,
                    anchors,
                    witnesses,
                    transactions,
                    grpc,
                    http,
                    metrics,
                    warnings,
                    shown);
        } catch (IOException | RuntimeException | Error e) {
            try (node;
                    metrics;
                    feed;
                    duties;
                    backup) {
                throw e;
            }
        }
    }

    /** Starts the node as a cluster member, or as a standalone node, which does not even load Raft. */
    private static Node startNode(ServerConfig config, Options options, BackupState backupState) throws IOException {
        FirstStartCheck firstStart = new FirstStartCheck(config, backupState);
        if (config.clustered()) {
            firstStart.checkMember(options);
            backupState.recordUploadOwed();
            return MemberNode.start(config, options, firstStart::checkLedger);
        }
        if (Files.exists(config.get(DatabaseSettings.DATA_DIR).resolve("shards"))) {
            throw new IOException(
                    config.get(DatabaseSettings.DATA_DIR)
                            + " belongs to a cluster with shards: set shards in [cluster] as it was when the cluster was created");
        }
        if (MemberFiles.namesMembers(config.get(DatabaseSettings.DATA_DIR))) {
            MemberNode.leaveFormerCluster(config);
        }
        firstStart.checkDirectory(options);
        return EmbeddedNode.start(
                config.get(DatabaseSettings.DATA_DIR),
                options,
                config.get(ClusterSettings.NODE_ID),
                config.get(ServerSettings.HOST) + ":" + config.get(ServerSettings.PORT),
                config.get(DatabaseSettings.DISK_WATERMARK),
                config.get(AuthSettings.ENABLED),
                backupState::recordUploadOwed);
    }

    /**
     * Raises a warning if the cluster has an admin while authentication is off on this member. This is checked only
     * once, when the database opens. That is usually enough, because the first admin is normally created before the
     * cluster is formed.
     */
    private static void warnOfIgnoredPermissions(Node node, CallerAuthenticator authenticator, Warnings warnings) {
        try {
            if (!authenticator.enabled() && node.principals().list().stream().anyMatch(Principal::isAdmin)) {
                warnings.derive(
                        "rights_ignored",
                        () -> authenticator.enabled()
                                ? ""
                                : "the cluster has an admin, but authentication is off on this member, so anybody"
                                        + " who reaches it can read and write. Set auth.enabled = true on every member");
            }
        } catch (IOException e) {
            LoggerFactory.getLogger(ServerInstance.class)
                    .warn("Cannot determine whether the cluster has an admin: {}", e.getMessage());
        }
    }

    private static void watchCertificates(
            AtomicReference<@Nullable Certificates> shown,
            Node node,
            NodeDuties duties,
            Metrics metrics,
            Warnings warnings) {
        Supplier<Certificates> ofServer = () -> Objects.requireNonNull(shown.get());
        MemberCertificateLoader ofMember = node.memberCertificate();
        List<Supplier<List<CertificateExpiry>>> files = new ArrayList<>();
        if (shown.get() != null) {
            files.add(() -> ofServer.get().expiries());
            warnings.derive(
                    "certificate",
                    () -> String.join("; ", ofServer.get().warnings(node.clock().instant())));
            metrics.gauge(
                    "blockdb_tls_certificate_expiry_timestamp_seconds",
                    "Unix time at which the server's certificate expires.",
                    () -> (double) ofServer.get().expiresAt().getEpochSecond());
        }
        if (ofMember != null) {
            files.add(ofMember::expiries);
            warnings.derive(
                    "member_certificate",
                    () -> String.join(
                            "; ",
                            CertificateExpiry.warnings(
                                    ofMember.expiries(), node.clock().instant())));
            duties.ofServer().add(ofMember.duty()).start();
        }
        metrics.gauges(
                "blockdb_certificate_expiry_timestamp_seconds",
                "Unix time at which the first certificate in the file of a setting expires.",
                () -> secondsBySetting(files, CertificateExpiry::end));
        metrics.gauges(
                "blockdb_certificate_warning_timestamp_seconds",
                "Unix time from which the server warns that the certificate of a setting expires.",
                () -> secondsBySetting(files, CertificateExpiry::warnFrom));
    }

    private static Map<Map<String, String>, Double> secondsBySetting(
            List<Supplier<List<CertificateExpiry>>> files, Function<CertificateExpiry, Instant> time) {
        return files.stream()
                .flatMap(each -> each.get().stream())
                .collect(Collectors.toMap(file -> Map.of("setting", file.setting()), file ->
                        (double) time.apply(file).getEpochSecond()));
    }

    /** Switches to new TLS certificates for new connections. */
    void replaceCertificates(Certificates certificates) {
        http.replaceCertificates(certificates);
        shown.set(certificates);
    }

    /** Ends the change streams, stops accepting requests, finishes those in progress, and closes the database. */
    @Override
    public void close() throws IOException {
        try (metrics;
                witnesses;
                node;
                duties;
                anchors;
                backup) {
            node.announceStop();
            feed.close();
            grpc.stop();
            http.close();
            transactions.close();
        }
    }
}
