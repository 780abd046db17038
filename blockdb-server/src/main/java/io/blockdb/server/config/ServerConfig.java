package io.blockdb.server.config;

import io.blockdb.bucket.Bucket;
import io.blockdb.db.Options;
import io.blockdb.proof.KeyHolder;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The settings in force. Each component has the name of its setting in the settings file, which describes it ({@code
 * blockdb-server --print-default-config}). The comments here give units and special values. All sizes are in bytes.
 *
 * <p>Threading: immutable.
 *
 * @param database the data directory and the storage engine
 * @param backup the continuous backup
 * @param server address and HTTP
 * @param tls certificates
 * @param limits what a client can make the server store, read or wait for
 * @param anchors where checkpoints are sent
 * @param witnessing the witnesses of this server, and this server as a witness
 * @param cluster this node and its peers
 * @param auth authentication and lockout
 * @param logging what is logged, and where
 * @param redis the protocol of Redis
 */
public record ServerConfig(
        Database database,
        Backup backup,
        Server server,
        Tls tls,
        Limits limits,
        Anchors anchors,
        WitnessConfig witnessing,
        Cluster cluster,
        Auth auth,
        Logging logging,
        Redis redis) {

    /**
     * The data directory and the storage engine.
     *
     * @param dataDir the data directory
     * @param memtableSizeLimit as {@link Options#memtableSizeLimit}
     * @param memtablesMax as {@link Options#memtablesMax}
     * @param walSyncInterval as {@link Options#walSyncIntervalMillis}; zero: every write is synced before it is
     *     acknowledged
     * @param compactionThreshold as {@link Options#compactionThreshold}
     * @param blockchainBatchSize as {@link Options#blockchainBatchSize}
     * @param sstableSize as {@link Options#sstableSize}
     * @param openSstablesMax as {@link Options#openSstablesMax}
     * @param pageCacheSize as {@link Options#pageCacheSize}
     * @param segmentSize as {@link Options#segmentSize}
     * @param openSegmentsMax as {@link Options#openSegmentsMax}
     * @param inlineValueLimit as {@link Options#inlineValueLimit}
     * @param diskReserve as {@link Options#diskReserve}
     * @param diskWatermark free space below which the server refuses writes
     * @param signingKey as {@link Options#signingKey}
     * @param signer as {@link Options#signer}
     * @param previousSigner as {@link Options#previousSigner}
     * @param anchorPath as {@link Options#anchorPath}
     * @param checkpointInterval as {@link Options#checkpointIntervalMillis}
     * @param checkpointAtClose as {@link Options#checkpointAtClose}
     * @param scrubBytesPerSecond as {@link Options#scrubBytesPerSecond}
     * @param backgroundErasure as {@link Options#backgroundErasure}
     * @param backupDir directory for backups that clients request; null: such requests are refused
     */
    public record Database(
            Path dataDir,
            long memtableSizeLimit,
            int memtablesMax,
            Duration walSyncInterval,
            int compactionThreshold,
            int blockchainBatchSize,
            long sstableSize,
            int openSstablesMax,
            long pageCacheSize,
            long segmentSize,
            int openSegmentsMax,
            int inlineValueLimit,
            long diskReserve,
            long diskWatermark,
            @Nullable Path signingKey,
            @Nullable KeyHolder signer,
            @Nullable KeyHolder previousSigner,
            @Nullable Path anchorPath,
            Duration checkpointInterval,
            boolean checkpointAtClose,
            long scrubBytesPerSecond,
            boolean backgroundErasure,
            @Nullable Path backupDir) {}

    /**
     * Address and HTTP.
     *
     * @param host name or address to listen on
     * @param port port to listen on; 0: the system chooses one
     * @param requireSecurity whether the server refuses to start if other machines can reach it without TLS and
     *     authentication
     * @param maxConnections maximum number of open connections
     * @param threadsMax maximum number of threads that serve requests
     * @param requestTimeout how long a response may take after the request has arrived
     * @param enableCors whether pages of other origins may call the server
     * @param corsOrigins the origins that may; {@code *}: all, with an API token
     * @param allowedHosts further host names under which clients reach the server, in lower case
     * @param enableCompression whether responses are compressed for clients that accept it
     * @param tableRoutes whether tables are also paths of their own
     * @param enableGrpc whether the port also answers gRPC
     * @param shutdownTimeout how long requests in progress may take after the server is asked to stop
     */
    public record Server(
            String host,
            int port,
            boolean requireSecurity,
            int maxConnections,
            int threadsMax,
            Duration requestTimeout,
            boolean enableCors,
            List<String> corsOrigins,
            List<String> allowedHosts,
            boolean enableCompression,
            boolean tableRoutes,
            boolean enableGrpc,
            Duration shutdownTimeout) {}

    /**
     * Certificates. TLS is on if there is a certificate; there is a key then too.
     *
     * @param certificate PEM file of the server's certificate and the intermediate ones; null: no TLS
     * @param key PEM file of its private key (PKCS #8); null: no TLS
     * @param keyPassword secret that decrypts the key; null: the key is not encrypted, or there is a
     *     {@code keyPasswordFile}
     * @param keyPasswordFile file that contains the password, read together with the key; null: none
     * @param clientCa PEM file of the authorities that issue client certificates; null: no mutual TLS
     * @param clientAuth whether clients present a certificate
     */
    public record Tls(
            @Nullable Path certificate,
            @Nullable Path key,
            @Nullable String keyPassword,
            @Nullable Path keyPasswordFile,
            @Nullable Path clientCa,
            ClientAuth clientAuth) {
        /** Whether the server speaks TLS. */
        public boolean enabled() {
            return certificate != null;
        }

        /** Leaves out the password. */
        @Override
        public String toString() {
            return "Tls[certificate=" + certificate + ", key=" + key + ", clientCa=" + clientCa + ", clientAuth="
                    + clientAuth + "]";
        }
    }

    /**
     * What a client can make the server store, read or wait for.
     *
     * @param bodySize bytes of a request body
     * @param headerSize bytes of the request line and headers, including keys in the path
     * @param keySize bytes of a key
     * @param valueSize bytes of a value
     * @param batchOperations operations in a batch
     * @param batchSize bytes of the keys and values in a batch
     * @param pageEntries entries on a page of a listing
     * @param pageSize bytes of the keys and values on a page, after which it ends
     * @param requestsInFlight requests processed at the same time
     * @param requestsPerAddress requests processed at the same time for one address
     * @param headerTimeout how long the request line and headers may take to arrive
     * @param bodyTimeout how long a request body may take to arrive
     * @param idleTimeout how long a connection may be idle
     * @param watchers live feeds open at the same time
     * @param watchersPerAddress live feeds open at the same time for one address
     * @param watchBacklog bytes buffered in memory for one feed; a slower client gets the rest from the ledger
     * @param watchHeartbeat how long a feed may be idle before it sends a heartbeat
     */
    public record Limits(
            int bodySize,
            int headerSize,
            int keySize,
            int valueSize,
            int batchOperations,
            int batchSize,
            int pageEntries,
            int pageSize,
            int requestsInFlight,
            int requestsPerAddress,
            Duration headerTimeout,
            Duration bodyTimeout,
            Duration idleTimeout,
            int watchers,
            int watchersPerAddress,
            int watchBacklog,
            Duration watchHeartbeat) {}

    /**
     * Where checkpoints are sent.
     *
     * @param interval shortest time between two checkpoints of a ledger
     * @param bucket a locked bucket, as {@code s3://bucket/prefix}; null: none
     * @param bucketLock how long a checkpoint stays locked there
     * @param stampUrl a time-stamping authority; null: none
     * @param stampCa PEM file with its root certificate; null exactly if there is no authority
     * @param webhook a web hook; null: none
     * @param webhookToken its bearer token; null: none
     */
    public record Anchors(
            Duration interval,
            @Nullable String bucket,
            Duration bucketLock,
            @Nullable URI stampUrl,
            @Nullable Path stampCa,
            @Nullable URI webhook,
            @Nullable String webhookToken) {
        /** Leaves out the token and the addresses, which may contain one. */
        @Override
        public String toString() {
            return "Anchors[interval=" + interval + ", bucket=" + bucket + "]";
        }
    }

    /**
     * The PEM files with which a node proves that it belongs to the cluster.
     *
     * @param certificate its certificate
     * @param key its private key
     * @param ca the authorities that issue the certificates of all nodes
     */
    public record MemberFiles(Path certificate, Path key, Path ca) {}

    /**
     * This node and its peers.
     *
     * @param nodeId the name of this node
     * @param name the name of the cluster, and of a ledger that is created here
     * @param peers the other nodes, without this one; empty while {@code join} is null: no cluster
     * @param own this node's own entry in the list of peers, which says how the others reach it; null: there is none
     * @param join a member of the running cluster to join, as {@code host:port}; null: none
     * @param raftPort port for peers; 0: {@code server.port} + 1000
     * @param secret what all nodes share, which protects the port for peers; null: none, or there is a {@code secretFile}
     * @param secretFile file that contains the secret; null: none
     * @param certificate protects the port for peers in place of a secret; null: none
     * @param heartbeatInterval time between the leader's heartbeats; at most half of {@code electionTimeout}
     * @param electionTimeout minimum time that a node waits for its leader
     * @param maxClockSkew largest difference between the clocks of two nodes that is not reported
     * @param shards over how many ledgers the keys are spread. With more than one, a node without peers is a cluster of one
     * @param replicationFactor how many nodes hold each shard
     * @param moveBytesPerSecond how fast this node copies a shard; 0: without a limit
     * @param enableTransactions whether transactions that span several requests are available
     * @param transactionTimeout time after which an unfinished transaction is rolled back
     * @param watchdogTimeout how long a replica may make no progress before it repairs itself; zero: it never does
     * @param member whether the data directory is that of a member, whatever the settings say
     */
    public record Cluster(
            String nodeId,
            String name,
            List<Peer> peers,
            @Nullable Peer own,
            @Nullable String join,
            int raftPort,
            @Nullable String secret,
            @Nullable Path secretFile,
            @Nullable MemberFiles certificate,
            Duration heartbeatInterval,
            Duration electionTimeout,
            Duration maxClockSkew,
            int shards,
            int replicationFactor,
            long moveBytesPerSecond,
            boolean enableTransactions,
            Duration transactionTimeout,
            Duration watchdogTimeout,
            boolean member) {
        /** Whether this node is part of a cluster, or is about to join one. */
        public boolean clustered() {
            return !peers.isEmpty() || join != null || shards > 1 || member;
        }

        /** Whether the nodes share a secret. */
        public boolean hasSecret() {
            return secret != null || secretFile != null;
        }

        /** Leaves out the secret. */
        @Override
        public String toString() {
            return "Cluster[nodeId=" + nodeId + ", name=" + name + ", peers=" + peers + ", join=" + join + ", raftPort="
                    + raftPort + ", secretFile=" + secretFile + "]";
        }
    }

    /**
     * Authentication and lockout.
     *
     * @param enabled whether callers must authenticate
     * @param requireAuthForReads whether reads need authentication too
     * @param sessionDuration how long a login lasts
     * @param passwordRounds PBKDF2 iterations for passwords set from now on
     * @param lockoutFailures failed logins in a row after which a principal is locked out
     * @param lockoutTime length of the first lockout; each further failure doubles it
     * @param lockoutTimeMax length of the longest lockout
     * @param auditFile file for the audit trail of refused requests; null: the log
     */
    public record Auth(
            boolean enabled,
            boolean requireAuthForReads,
            Duration sessionDuration,
            int passwordRounds,
            int lockoutFailures,
            Duration lockoutTime,
            Duration lockoutTimeMax,
            @Nullable Path auditFile) {}

    /**
     * What is logged, and where.
     *
     * @param level log levels
     * @param file log file; null: standard error
     * @param format format of the lines
     * @param fileSize size at which the file is rotated
     * @param filesKept number of rotated files to keep
     * @param slowRequest requests that take longer are logged; zero: turned off
     */
    public record Logging(
            LogLevels level,
            @Nullable Path file,
            LogFormat format,
            long fileSize,
            int filesKept,
            Duration slowRequest) {}

    /**
     * The continuous backup.
     *
     * @param bucket where it is; null: there is none
     * @param interval time between two uploads
     * @param lock how long new objects are locked, or zero
     */
    public record Backup(@Nullable Bucket bucket, Duration interval, Duration lock) {}

    /**
     * The protocol of Redis.
     *
     * @param port port to listen on; 0: the protocol is off
     * @param maxConnections maximum number of open connections
     */
    public record Redis(int port, int maxConnections) {
        /** Whether the server speaks the protocol. */
        public boolean enabled() {
            return port != 0;
        }
    }

    /** The defaults of all settings. */
    public static ServerConfig defaults() {
        return of(Map.of());
    }

    /**
     * The defaults, except for some settings. For a server inside another program.
     *
     * @param settings values by the full name of the setting, such as {@code server.port}, written as in the
     *     environment
     * @throws IllegalArgumentException if a setting does not exist or does not accept its value
     */
    public static ServerConfig of(Map<String, String> settings) {
        ConfigErrors errors = new ConfigErrors();
        SettingValues values = new SettingValues();
        for (Map.Entry<String, String> entry : settings.entrySet()) {
            Setting<?> setting = Settings.named(entry.getKey());
            if (setting == null) {
                errors.unknown("", entry.getKey());
            } else {
                values.put(setting, entry.getValue(), SettingOrigin.given(entry.getKey()), errors);
            }
        }
        ConfigConstraints.check(values, errors);
        if (!errors.isEmpty()) {
            throw new IllegalArgumentException(String.join("\n", errors.list()));
        }
        return Settings.config(values, Map.of());
    }

    /** The same settings with {@code cluster.join} set to the address of a member. */
    public ServerConfig joining(String address) {
        return with(
                cluster.nodeId,
                cluster.own,
                address,
                cluster.raftPort,
                cluster.shards,
                cluster.replicationFactor,
                false);
    }

    /**
     * The same settings for the member that a data directory belongs to.
     *
     * @param own where the other members look for it; null if that is not known
     */
    public ServerConfig asMember(String nodeId, @Nullable Peer own, int shards, int replicationFactor) {
        int raftPort = cluster.raftPort == 0 && own != null ? own.raftPort() : cluster.raftPort;
        return with(nodeId, own, null, raftPort, shards, replicationFactor, true);
    }

    private ServerConfig with(
            String nodeId,
            @Nullable Peer own,
            @Nullable String join,
            int raftPort,
            int shards,
            int replicationFactor,
            boolean member) {
        Cluster changed = new Cluster(
                nodeId,
                cluster.name,
                cluster.peers,
                own,
                join,
                raftPort,
                cluster.secret,
                cluster.secretFile,
                cluster.certificate,
                cluster.heartbeatInterval,
                cluster.electionTimeout,
                cluster.maxClockSkew,
                shards,
                replicationFactor,
                cluster.moveBytesPerSecond,
                cluster.enableTransactions,
                cluster.transactionTimeout,
                cluster.watchdogTimeout,
                member);
        return new ServerConfig(
                database, backup, server, tls, limits, anchors, witnessing, changed, auth, logging, redis);
    }

    /** The engine's options for these settings. */
    public Options options() {
        return Options.defaults()
                .withMemtableSizeLimit(database.memtableSizeLimit)
                .withMemtablesMax(database.memtablesMax)
                .withWalSyncIntervalMillis(database.walSyncInterval.toMillis())
                .withCompactionThreshold(database.compactionThreshold)
                .withBlockchainBatchSize(database.blockchainBatchSize)
                .withSstableSize(database.sstableSize)
                .withOpenSstablesMax(database.openSstablesMax)
                .withPageCacheSize(database.pageCacheSize)
                .withSegmentSize(database.segmentSize)
                .withOpenSegmentsMax(database.openSegmentsMax)
                .withInlineValueLimit(database.inlineValueLimit)
                .withDiskReserve(database.diskReserve)
                .withSigningKey(database.signingKey)
                .withSigner(database.signer)
                .withPreviousSigner(database.previousSigner)
                .withAnchorPath(database.anchorPath)
                .withCheckpointIntervalMillis(database.checkpointInterval.toMillis())
                .withCheckpointAtClose(database.checkpointAtClose)
                .withScrubBytesPerSecond(database.scrubBytesPerSecond)
                .withBackgroundErasure(database.backgroundErasure)
                .withLedgerName(cluster.name)
                .withNodeName(cluster.nodeId);
    }
}
