package io.blockdb.raft;

import io.blockdb.db.BlockDb;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.grpc.GrpcTlsConfig;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.storage.RaftStorage.StartupOption;
import org.apache.ratis.thirdparty.io.grpc.ServerServiceDefinition;
import org.apache.ratis.util.ExitUtils;
import org.apache.ratis.util.FileUtils;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What all replicas of one server share: the Raft port, the server of Ratis, the id in Raft, and the connections to the
 * other members.
 *
 * <p>Threading: one thread until {@link #start} has returned, then any.
 */
final class RaftHost {
    private static final Logger LOG = LoggerFactory.getLogger(RaftHost.class);
    private static final long ANSWER_MILLIS = 1_000;

    final MemberConfig config;
    final ShardSettings settings;
    final Channels channels;
    final CommitPushRpc.Demands demands = new CommitPushRpc.Demands();

    /** {@code raft/} in the data directory. */
    final Path directory;

    private final @Nullable GrpcTlsConfig tls;
    private final Map<Integer, RaftMember> members = new ConcurrentHashMap<>();
    private final Map<Integer, ServerServiceDefinition> services = new ConcurrentHashMap<>();
    private volatile @Nullable RaftPeer self;
    private volatile @Nullable RaftServer server;
    private volatile boolean closing;

    RaftHost(MemberConfig config, ShardSettings settings) throws IOException {
        RaftPort.check(config);
        ExitUtils.disableSystemExit();
        this.config = config;
        this.settings = settings;
        MemberCredentials credentials = config.credentials();
        this.tls = credentials == null ? null : MemberTls.of(credentials);
        this.channels = new Channels(tls);
        this.directory = config.directory().resolve("raft");
    }

    /** Where a replica keeps its own files of Raft. */
    Path directoryOf(int shard) {
        return shard == 0 ? directory : directory.resolve("shard-" + shard);
    }

    /** This server in Raft. The database of shard 0 must be open, because its lock protects the file with the id. */
    RaftPeer self() throws IOException {
        RaftPeer known = self;
        if (known == null) {
            known = Group.peer(
                    PeerFile.id(config, directory, directory.resolve("groups"), this::clusterRuns),
                    config.raftAddress());
            self = known;
        }
        return known;
    }

    private boolean clusterRuns() {
        for (String peer : config.peers()) {
            try {
                MemberInfo info = MemberService.info(channels.to(peer), peer, ANSWER_MILLIS);
                if (info.group() != null && !info.leader().isEmpty()) {
                    return true;
                }
            } catch (IOException e) {
                LOG.debug("{} does not answer", peer, e);
            }
        }
        return false;
    }

    /** The replica of a shard, or null. */
    @Nullable
    RaftMember member(int shard) {
        return members.get(shard);
    }

    /** Takes a replica. It begins to work now, or with {@link #start}. */
    RaftMember add(int shard, RaftMember member) {
        members.put(shard, member);
        services.put(shard, member.service());
        RaftServer running = server;
        if (running != null) {
            member.group().use(running);
            member.begin();
        }
        return member;
    }

    /** Has a replica leave its group, and closes it. */
    void remove(int shard) throws IOException {
        RaftMember member = Objects.requireNonNull(members.get(shard));
        member.entrance().leave();
        member.stopServing();
        member.stopThreads();
        if (member.group().id() != null) {
            member.group().leave();
        }
        deleteLog(shard);
        services.remove(shard);
        members.remove(shard);
        member.openDatabase().close();
    }

    /** Deletes what Ratis has left of a group that has removed this server. It would refuse to enter the group again. */
    void deleteLog(int shard) throws IOException {
        try (DirectoryStream<Path> logs =
                Files.newDirectoryStream(directory.resolve("groups"), "????????-????-????-????-????????????")) {
            for (Path log : logs) {
                if (Group.shardOf(RaftGroupId.valueOf(UUID.fromString(String.valueOf(log.getFileName())))) == shard) {
                    FileUtils.deleteFully(log);
                }
            }
        }
    }

    /** Opens the port, and starts all replicas. */
    void start(List<ServerServiceDefinition> moreServices) throws IOException {
        Parameters parameters = demands.asParameters();
        GrpcConfigKeys.Server.setServicesCustomizer(
                parameters,
                (builder, types) -> builder.addService(ShardHeader.dispatching(services))
                        .addServices(moreServices)
                        .permitKeepAliveTime(Channels.SILENCE_SECONDS / 2, TimeUnit.SECONDS)
                        .keepAliveTime(Channels.SILENCE_SECONDS, TimeUnit.SECONDS)
                        .intercept(RaftPort.membersOnly(
                                () -> closing, () -> members.values().forEach(RaftMember::callBroke))));
        if (tls != null) {
            GrpcConfigKeys.TLS.setConf(parameters, tls);
        }
        RaftServer built = RaftServer.newBuilder()
                .setServerId(self().getId())
                .setProperties(RaftSettings.of(config, directory.resolve("groups")))
                .setParameters(parameters)
                .setOption(StartupOption.RECOVER)
                .setStateMachineRegistry(id -> Objects.requireNonNull(
                                members.get(Group.shardOf(id)),
                                "the ledger of shard " + Group.shardOf(id) + " is missing")
                        .newStateMachine())
                .build();
        server = built;
        List<RaftMember> first = List.copyOf(members.values());
        first.forEach(member -> member.group().use(built));
        try {
            built.start();
        } catch (IOException | RuntimeException e) {
            throw LogFiles.unusable(directory, e);
        }
        first.forEach(RaftMember::begin);
    }

    /** Closes everything because the start has failed. */
    void closeAfter(Exception failure) {
        try {
            close();
        } catch (IOException | RuntimeException e) {
            failure.addSuppressed(e);
        }
    }

    /** Hands over every lead, closes the port, and closes all databases. */
    void close() throws IOException {
        members.values().forEach(RaftMember::stopServing);
        closing = true;
        try {
            RaftServer running = server;
            if (running != null) {
                running.close();
            }
        } finally {
            channels.close();
            members.values().forEach(RaftMember::stopThreads);
            closeDatabases(members.values().iterator());
        }
    }

    private static void closeDatabases(Iterator<RaftMember> rest) throws IOException {
        if (rest.hasNext()) {
            BlockDb database = rest.next().openDatabase();
            try (database) {
                closeDatabases(rest);
            }
        }
    }
}
