package io.blockdb.raft;

import io.blockdb.base.LedgerPoint;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Engine;
import io.blockdb.db.LedgerFork;
import io.blockdb.raft.calls.EventLoops;
import io.blockdb.raft.calls.MemberChannels;
import io.blockdb.raft.calls.RaftPort;
import io.blockdb.raft.calls.RecipientId;
import io.blockdb.raft.calls.ShardHeader;
import io.blockdb.raft.catchup.BlockTransfer;
import io.blockdb.raft.clock.AgreedClock;
import io.blockdb.raft.group.MemberCalls;
import io.blockdb.raft.group.MemberCondition;
import io.blockdb.raft.group.MemberConfig;
import io.blockdb.raft.group.MemberInfo;
import io.blockdb.raft.group.MemberThreads;
import io.blockdb.raft.group.ReplicaHost;
import io.blockdb.raft.group.ShardSettings;
import io.blockdb.raft.health.SyncProbe;
import io.blockdb.raft.locks.ClusterLocks;
import io.blockdb.raft.locks.LockStreams;
import io.blockdb.raft.log.GroupIds;
import io.blockdb.raft.log.LogFiles;
import io.blockdb.raft.log.LogMemory;
import io.blockdb.raft.membership.RaftDirectory;
import io.blockdb.raft.ratis.AwaitedCommits;
import io.blockdb.raft.ratis.ConfigurationFiles;
import io.blockdb.raft.ratis.PatchedRpc;
import io.blockdb.raft.ratis.PlainTermIndex;
import io.blockdb.raft.ratis.RaftCallFilter;
import io.blockdb.raft.ratis.RatisVersion;
import io.blockdb.raft.ratis.VoteFile;
import io.blockdb.raft.recovery.ForkRecords;
import io.blockdb.raft.tls.MemberCredentials;
import io.blockdb.raft.tls.MemberTls;
import io.blockdb.raft.upgrade.PeerVersions;
import io.blockdb.raft.upgrade.RulesVersionGate;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.grpc.GrpcTlsConfig;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.storage.RaftStorage.StartupOption;
import org.apache.ratis.statemachine.StateMachine;
import org.apache.ratis.thirdparty.io.grpc.ServerServiceDefinition;
import org.apache.ratis.util.ExitUtils;
import org.jspecify.annotations.Nullable;

/**
 * Holds what all replicas of one server share: the Raft port, the Ratis server, the Raft peer ID, and the connections
 * to the other members.
 *
 * <p>Threading: confined to one thread until {@link #start} returns, and thread-safe afterwards.
 */
final class RaftHost implements ReplicaHost, RaftCallFilter.Host {
    /**
     * Locks that other members' transactions hold on this member may use at most the maximum heap size divided by this
     * number.
     */
    private static final int FOREIGN_LOCKS_HEAP_DIVISOR = 16;

    final MemberConfig config;
    final ShardSettings settings;
    final MemberChannels channels;
    final PeerVersions releases;
    final SyncProbe probe;
    final GenerationMonitor generations = new GenerationMonitor(this);
    final MemberBreaks breaks = new MemberBreaks(this);
    final RaftDirectory files;
    final ForkRecords forks;
    final MemberCalls calls;
    final MemberThreads.SharedPools threads;
    final ClusterLocks locks;

    private final @Nullable GrpcTlsConfig tls;
    private final EventLoops loops;
    private final MemberThreads lockThreads;
    private final Map<Integer, RaftMember> members = new ConcurrentHashMap<>();
    private final Map<Integer, ServerServiceDefinition> services = new ConcurrentHashMap<>();
    private final Map<Integer, AwaitedCommits> awaitedCommits = new ConcurrentHashMap<>();

    private volatile @Nullable RaftServer server;
    private volatile boolean closing;
    private volatile Supplier<String> applicationFault = () -> "";
    private volatile Supplier<String> applicationWarning = () -> "";

    RaftHost(MemberConfig config, ShardSettings settings) throws IOException {
        RaftPort.check(config.host(), config.raftPort(), config.credentials() != null || config.open());
        RaftSettings.requireUsablePath(config.directory());
        RatisVersion.require(RaftServer.class.getClassLoader());
        PlainTermIndex.install();
        ExitUtils.disableSystemExit();
        this.config = config;
        this.settings = settings;
        this.forks = new ForkRecords(config.directory(), settings.shards());
        this.threads = new MemberThreads.SharedPools(settings);
        MemberCredentials credentials = config.credentials();
        this.tls = credentials == null ? null : MemberTls.of(credentials);
        this.channels = new MemberChannels(tls, this::identity);
        this.loops = new EventLoops("blockdb-net-in");
        this.calls = new MemberCalls(channels);
        this.files = new RaftDirectory(config, calls);
        this.releases = new PeerVersions(files.directory);
        this.probe = new SyncProbe(config.options().environment().fileSystem(), files.directory);
        this.lockThreads = new MemberThreads(threads);
        this.locks = new ClusterLocks(
                new RaftLockHost(this),
                task -> lockThreads.schedule(0, task),
                Runtime.getRuntime().maxMemory() / FOREIGN_LOCKS_HEAP_DIVISOR);
    }

    @Override
    public AwaitedCommits awaitedCommits(int shard) {
        return awaitedCommits.computeIfAbsent(shard, unused -> new AwaitedCommits());
    }

    @Override
    public MemberConfig config() {
        return config;
    }

    @Override
    public ShardSettings settings() {
        return settings;
    }

    @Override
    public boolean isInCluster() {
        return Objects.requireNonNull(members.get(0)).group().id() != null;
    }

    @Override
    public boolean hasProblem(int shard) {
        RaftMember member = members.get(shard);
        return member != null && !member.problem().isEmpty();
    }

    @Override
    public boolean isInactive(RaftGroupId id) {
        RaftMember member = members.get(GroupIds.shardOf(id));
        return member != null && member.group().isInactive();
    }

    @Override
    public RaftServer.@Nullable Division activeDivision(RaftGroupId id) {
        RaftMember member = members.get(GroupIds.shardOf(id));
        return member == null ? null : member.group().activeDivision();
    }

    @Override
    public String peerId() {
        RaftServer running = server;
        return running == null ? "" : running.getId().toString();
    }

    @Override
    public void onConnectionLost() {
        members.values().forEach(member -> member.failover.onConnectionLost());
    }

    @Override
    public boolean hangs(RaftGroupId id) {
        RaftMember member = members.get(GroupIds.shardOf(id));
        return member != null && member.disk.hangs();
    }

    /**
     * Sets the suppliers of the application's fault and warning texts, which {@link #state} includes in this server's
     * condition. Each supplies an empty string while all is well.
     */
    void reportCondition(Supplier<String> fault, Supplier<String> warning) {
        applicationFault = fault;
        applicationWarning = warning;
    }

    @Override
    public MemberInfo.ServerState state() {
        AgreedClock clock = config.clock();
        long newestBlock = members.values().stream()
                .map(member -> member.openDatabase().engine().head())
                .filter(Objects::nonNull)
                .mapToLong(LedgerPoint::timestamp)
                .max()
                .orElse(0);
        String fault = Stream.concat(
                        members.values().stream().map(member -> member.disk.fault()), Stream.of(applicationFault.get()))
                .filter(text -> !text.isEmpty())
                .findFirst()
                .orElse("");
        RaftMember first = members.get(0);
        String addresses = first == null || !first.peerDirectory.cutOffReason().isEmpty()
                ? ""
                : first.peerDirectory.wrongAddresses();
        // Many shards often have the same key warning, so only the first is reported.
        String keys = members.values().stream()
                .map(RaftMember::keyWarning)
                .filter(text -> !text.isEmpty())
                .findFirst()
                .orElse("");
        String warning = Stream.of(clock.warning(), generations.warning(), addresses, keys, applicationWarning.get())
                .filter(text -> !text.isEmpty())
                .collect(Collectors.joining("; "));
        return new MemberInfo.ServerState(
                clock.isSet() ? clock.micros() : null, newestBlock, new MemberCondition(fault, warning));
    }

    /**
     * Returns the cluster ID, ledger ID and Raft peer ID that identify this server's replica of a shard. A component
     * that is not known yet is empty.
     */
    private RecipientId identity(int shard) {
        RaftMember first = members.get(0);
        RaftMember member = members.get(shard);
        RaftGroupId cluster = first == null ? null : first.group().id();
        return new RecipientId(
                cluster == null ? "" : cluster.getUuid().toString(),
                member == null
                        ? ""
                        : Objects.toString(member.openDatabase().engine().ledgerId(), ""),
                peerId());
    }

    /** Records the release and the generation that another server has reported. */
    void recordPeer(MemberInfo server) {
        releases.recordPeer(server);
        generations.recordPeer(server);
    }

    @Override
    public void recordFork(int shard, MemberInfo other) throws IOException {
        Engine own = Objects.requireNonNull(members.get(shard)).openDatabase().engine();
        LedgerFork fork = BlockTransfer.findFork(other, new MemberChannels(channels, shard), own);
        breaks.prepareChoice(own, fork);
        forks.record(shard, fork);
    }

    /** Returns this server's replicas, one for each shard that it holds. */
    Collection<RaftMember> members() {
        return members.values();
    }

    /** Returns whether {@code server} is a voter in the local Raft configuration of shard 0. */
    boolean votesInCluster(RaftPeer server) {
        return Objects.requireNonNull(members.get(0)).group().peers().contains(server);
    }

    /** Returns the upgrade gate of shard 0, which covers all members of the cluster. */
    RulesVersionGate clusterGate() {
        return Objects.requireNonNull(members.get(0)).gate();
    }

    @Override
    public boolean isClosing() {
        return closing;
    }

    /** Returns this server's replica of a shard, or null if it holds none. */
    @Nullable
    RaftMember member(int shard) {
        return members.get(shard);
    }

    /**
     * Registers a replica and returns it. The replica starts immediately if the Ratis server is running, and otherwise
     * in {@link #start}.
     */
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

    /** Makes the replica of a shard leave its Raft group, deletes its Raft log, and closes its database. */
    void remove(int shard) throws IOException {
        RaftMember member = Objects.requireNonNull(members.get(shard));
        member.lifecycle.leave();
        member.stopServing();
        member.stopThreads();
        member.group().leave();
        files.deleteLog(shard);
        services.remove(shard);
        members.remove(shard);
        member.openDatabase().close();
    }

    /** Opens the Raft port, and starts the Ratis server and all registered replicas. */
    void start(List<ServerServiceDefinition> moreServices) throws IOException {
        generations.load();
        VoteFile.restoreAll(files.groups);
        Parameters parameters = PatchedRpc.parameters(channels, this::awaitedCommits, threads.workers);
        GrpcConfigKeys.Server.setServicesCustomizer(
                parameters,
                (builder, types) -> loops.serve(builder)
                        .addService(ShardHeader.dispatching(services))
                        .addService(LockStreams.service(locks::accept))
                        .addServices(moreServices)
                        .permitKeepAliveTime(MemberChannels.SILENCE_SECONDS / 2, TimeUnit.SECONDS)
                        .keepAliveTime(MemberChannels.SILENCE_SECONDS, TimeUnit.SECONDS)
                        .intercept(new RaftCallFilter(this, RaftPort.membersOnly(this::identity))));
        if (tls != null) {
            GrpcConfigKeys.TLS.setConf(parameters, tls);
        }
        RaftServer built = RaftServer.newBuilder()
                .setServerId(files.self().getId())
                .setProperties(RaftSettings.of(config, files.groups, LogMemory.ofShards(settings.shards())))
                .setParameters(parameters)
                .setOption(StartupOption.RECOVER)
                .setStateMachineRegistry(this::prepareDivision)
                .build();
        server = built;
        List<RaftMember> first = List.copyOf(members.values());
        first.forEach(member -> member.group().use(built));
        try {
            built.start();
        } catch (IOException | RuntimeException e) {
            throw LogFiles.unusable(files.directory, e);
        }
        first.forEach(RaftMember::begin);
        lockThreads.everyInWorker(ClusterLocks.TICK_MILLIS, locks::tick);
    }

    /** Ratis calls this at each start of a division, before it reads the division's files. */
    private StateMachine prepareDivision(RaftGroupId id) {
        int shard = GroupIds.shardOf(id);
        RaftMember member = Objects.requireNonNull(members.get(shard), "the ledger of shard " + shard + " is missing");
        try {
            ConfigurationFiles.deleteUnusable(files.groups.resolve(id.getUuid().toString()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return member.newStateMachine();
    }

    /** Closes this host after a failed start, and adds any further exception to {@code failure} as suppressed. */
    void closeAfter(Exception failure) {
        try {
            close();
        } catch (IOException | RuntimeException e) {
            failure.addSuppressed(e);
        }
    }

    /**
     * Transfers the leadership of every shard that this server leads, closes the Raft port, and closes all databases.
     */
    void close() throws IOException {
        members.values().forEach(RaftMember::stopServing);
        // Close the locks only now that writes are rejected. A write that was waiting for another member's lock then
        // fails, instead of bypassing the lock.
        lockThreads.stop();
        locks.close();
        closing = true;
        generations.duty.cancel();
        try {
            RaftServer running = server;
            if (running != null) {
                members.values().forEach(member -> member.group().prepareClosing());
                running.close();
            }
        } finally {
            channels.close();
            loops.close();
            members.values().forEach(RaftMember::stopThreads);
            threads.stop();
            generations.close();
            closeDatabases(members.values().iterator());
        }
    }

    private static void closeDatabases(Iterator<RaftMember> remaining) throws IOException {
        if (remaining.hasNext()) {
            BlockDb database = remaining.next().openDatabase();
            try (database) {
                closeDatabases(remaining);
            }
        }
    }
}
