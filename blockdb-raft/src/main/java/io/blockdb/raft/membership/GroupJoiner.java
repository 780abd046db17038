package io.blockdb.raft.membership;

import io.blockdb.base.LedgerPoint;
import io.blockdb.db.Engine;
import io.blockdb.db.OutcomeUnknownException;
import io.blockdb.raft.calls.MemberChannels;
import io.blockdb.raft.calls.MemberRefusedException;
import io.blockdb.raft.catchup.BlockTransfer;
import io.blockdb.raft.catchup.SnapshotInstaller;
import io.blockdb.raft.group.MemberConfig;
import io.blockdb.raft.group.MemberInfo;
import io.blockdb.raft.group.MemberService;
import io.blockdb.raft.group.MembershipChange;
import io.blockdb.raft.group.PeerDirectory;
import io.blockdb.raft.group.ReplicaHost;
import io.blockdb.raft.group.ReplicationGroup;
import io.blockdb.raft.log.AppliedPoint;
import io.blockdb.raft.log.DurableFile;
import io.blockdb.raft.log.Generation;
import io.blockdb.raft.log.GroupIds;
import io.blockdb.raft.recovery.FormerLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Gets this server into a group, and out of it when the cluster has removed it. {@link BootstrapPlanner} decides what to do.
 *
 * <pre>
 *   REMOVED    the server was removed, and joins again only if it is asked to
 *   FORMING    the server forms the group. It does not serve until a majority of the servers has joined, because until
 *              then it would acknowledge writes that no other server has
 *   ENTERING   the server has entered a group whose leader may not have added it yet
 *   REPLACING  the server joins in place of the member of its name ({@link ReplacementMark})
 * </pre>
 *
 * <p>Threading: {@link #run} in one thread; the other methods in any.
 */
public final class GroupJoiner {
    private static final String REMOVED = "REMOVED";
    private static final String FORMING = "FORMING";
    private static final String ENTERING = "ENTERING";

    /** The files that say where a replica is with its group. */
    static final List<String> MARKS = List.of(REMOVED, FORMING, ENTERING, ReplacementMark.NAME, SnapshotInstaller.MARK);

    private static final Logger LOG = LoggerFactory.getLogger(GroupJoiner.class);
    private static final String BEHIND = "catching up with the cluster";
    private static final long RETRY_MILLIS = 200;
    private static final long JOIN_MILLIS = 30_000;

    /** After so long without a leader, a member asks whether it was removed. */
    private static final long LEADERLESS_MILLIS = 5_000;

    private static final int REQUESTS_MAX = 50;

    private final MemberConfig config;
    private final Host host;
    private final Replica replica;
    private final ReplicationGroup group;
    private final MemberChannels channels;
    private final PeerDirectory peerDirectory;
    private final Membership membership;
    private final Executor workers;
    private final int shard;
    private final RaftPeer self;
    private final Path directory;
    private final Path removed;
    private final Path forming;
    private final Path entering;
    private final ReplacementMark replacing;

    /** Null unless the cluster is being recovered. */
    private volatile @Nullable FormerLog formerLog;

    private volatile boolean ready;
    private volatile boolean stopped;
    private volatile @Nullable String stopReason;
    private volatile String waitingFor = "starting";

    /** Until this member serves for the first time, the program that starts it shows the reasons. */
    private volatile boolean served;

    /** Raft address of a member that has asked this server to join; null if none has. */
    private volatile @Nullable String invitation;

    private volatile long leaderSeen = System.nanoTime();

    /** What this class needs of the server. */
    public interface Host extends ReplicaHost {
        RaftDirectory files();

        /** Fails if a newer generation may have replaced this server's cluster. */
        void requireNotReplaced() throws IOException;

        /** Keeps asking the members of a former generation, also after a restart. */
        void watch(Collection<String> addresses) throws IOException;

        /** Writes the addresses of the members into the data directory. */
        void recordMembers();
    }

    /** What this class needs of the member. */
    public interface Replica {
        Engine ledger();

        /** As {@code RaftMember.LedgerInitializer.initializeLedger}. */
        void initializeLedger() throws IOException;

        /** As {@code RaftMember.LedgerInitializer.assist}. */
        void assist() throws IOException;

        /** The ledger has all blocks of a member, and this server enters that member's group next. */
        void copied(MemberInfo member) throws IOException;

        /** Returns once this member has applied everything that was committed, and a majority has the same ledger. */
        void catchUp() throws IOException, InterruptedException;

        /** This member serves from now on. */
        void entered();

        /** This member was removed. */
        void left();
    }

    public GroupJoiner(
            Host host,
            Replica replica,
            ReplicationGroup group,
            MemberChannels channels,
            PeerDirectory peerDirectory,
            Membership membership,
            Executor workers)
            throws IOException {
        this.config = host.config();
        this.host = host;
        this.replica = replica;
        this.group = group;
        this.channels = channels;
        this.peerDirectory = peerDirectory;
        this.membership = membership;
        this.workers = workers;
        this.shard = group.shard();
        this.self = host.files().self();
        this.directory = host.files().directoryOf(shard);
        this.removed = directory.resolve(REMOVED);
        this.forming = directory.resolve(FORMING);
        this.entering = directory.resolve(ENTERING);
        this.replacing = new ReplacementMark(directory, self, peerDirectory);
        for (Path log : host.files().hasLog(shard)
                ? List.<Path>of()
                : host.files().copiesOf(shard).former()) {
            formerLog = new FormerLog(log, directory, replica.ledger());
        }
    }

    public String peerId() {
        return self.getId().toString();
    }

    /** Where the log from before a recovery ends; null if there is none. */
    public FormerLog.@Nullable End formerEnd() {
        FormerLog log = formerLog;
        return log == null ? null : log.end();
    }

    /** Whether this member belongs to a group and has caught up. */
    public boolean isReady() {
        return ready;
    }

    /** What this member waits for; empty once it is ready. */
    public String waitingFor() {
        return stopReason != null ? stopReason : waitingFor;
    }

    /** Ends for good, for a reason. */
    public synchronized void stop(String reason) {
        stopReason = reason;
        stopped = true;
        ready = false;
    }

    /** Has this server join the cluster of a member. */
    public void invite(String raftAddress) throws IOException {
        if (shard == 0) {
            replacing.clear(); // Only an operator invites to shard 0, which overrules an earlier removal.
        }
        invitation = raftAddress;
    }

    // ---- In

    /** Returns once this member is ready. */
    public void run() {
        String said = "";
        while (!stopped && !ready) {
            try {
                if (group.id() == null) {
                    take(decide());
                }
                if (group.id() != null) {
                    leadIfAlone();
                    if (hasMajority()) {
                        catchUp();
                        return;
                    }
                }
            } catch (IOException e) {
                if (!stopped) {
                    waitingFor = e instanceof OutcomeUnknownException ? BEHIND : String.valueOf(e.getMessage());
                }
                leaveIfRemoved();
            } catch (InterruptedException e) {
                return;
            }
            if (!said.equals(waitingFor)) {
                said = waitingFor;
                LOG.atLevel(served && shard == 0 ? Level.INFO : Level.DEBUG).log("{}: {}", config.nodeId(), said);
            }
            pause();
        }
    }

    private static void pause() {
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(RETRY_MILLIS));
    }

    /** The only member of a group has nobody to hear from, so it need not wait for the election timeout. */
    private void leadIfAlone() throws IOException {
        if (group.peers().stream().map(RaftPeer::getId).toList().equals(List.of(self.getId()))) {
            group.campaign(self.getId());
        }
    }

    /** Whether a majority of the servers has joined the cluster that this one has formed. */
    private boolean hasMajority() throws IOException {
        int members = group.peers().size();
        int servers = host.config().peers().size() + 1;
        if (shard > 0) {
            servers = Math.min(servers, host.settings().replicas());
        }
        if (Files.exists(forming) && 2 * members <= servers) {
            waitingFor =
                    "waiting until a majority has joined the cluster: " + members + " of " + servers + " servers have";
            return false;
        }
        DurableFile.delete(forming);
        return true;
    }

    /** This member was in the group before, or has just joined: it serves once it has caught up with a leader. */
    private void catchUp() throws IOException, InterruptedException {
        if (group.peers().isEmpty() || Files.exists(entering)) {
            askToBeAdded("");
        }
        replacing.clear();
        waitingFor = group.leader() == null ? "waiting for a leader" : BEHIND;
        replica.catchUp();
        host.requireNotReplaced();
        host.files().forks.clear(shard);
        DurableFile.delete(removed);
        formerLog = null;
        host.files().copiesOf(shard).deleteLogs();
        if (shard == 0) {
            host.files().incarnation().endRecovery();
            host.recordMembers();
        }
        invitation = null;
        leaderSeen = System.nanoTime();
        synchronized (this) {
            if (stopped) {
                return;
            }
            if (group.id() == null) {
                throw new IOException("this server was removed from the cluster");
            }
            waitingFor = "";
            ready = true;
            served = true;
        }
        LOG.info("{} is a member of {}", config.nodeId(), GroupIds.name(shard));
        replica.entered();
    }

    private BootstrapPlanner.Step decide() throws IOException {
        String inviting = invitation;
        MemberInfo inviter = inviting == null ? null : peerDirectory.infoAt(inviting);
        if (inviter != null && inviter.group() != null) {
            return new BootstrapPlanner.Step.Join(inviter);
        }
        if (shard > 0) {
            return new BootstrapPlanner.Step.Wait(
                    "waiting for the cluster to assign shard " + shard + " to this member");
        }
        if (Files.exists(removed)) {
            return new BootstrapPlanner.Step.Wait(
                    "this server was removed from the cluster; 'cluster add' takes it back. If another server has"
                            + " replaced it, stop this one and delete its directory");
        }
        PeerIdLifecycle peerIdLifecycle = host.files().incarnation();
        if (config.peers().isEmpty() && !peerIdLifecycle.mayFormAlone() && !Files.exists(forming)) {
            return new BootstrapPlanner.Step.Wait(
                    "this data directory belongs to a member of a cluster, and the server does not"
                            + " know the other members: start it with --peers or --join");
        }
        List<@Nullable MemberInfo> answers = new ArrayList<>();
        for (String peer : config.peers()) {
            answers.add(peerDirectory.infoAt(peer));
        }
        BootstrapPlanner.Step step =
                BootstrapPlanner.decide(peerDirectory.self(), answers, config.peers(), peerIdLifecycle.onlyJoins());
        List<String> founders = new ArrayList<>(config.peers());
        founders.add(config.raftAddress());
        boolean forms = step instanceof BootstrapPlanner.Step.Replay || step instanceof BootstrapPlanner.Step.Form;
        if (forms) {
            requireFormerClusterStopped(founders);
        }
        if (forms || formerLog != null) {
            host.watch(FormerCluster.addresses(config.directory()).stream()
                    .filter(address -> !founders.contains(address))
                    .toList());
        }
        return step;
    }

    /** A refusal lasts. Otherwise this server would replace the cluster at its next outage. */
    private void requireFormerClusterStopped(List<String> founders) throws IOException {
        try {
            FormerCluster.requireStopped(channels, config.directory(), founders);
        } catch (MemberRefusedException e) {
            LOG.error("{}", e.getMessage());
            stop(String.valueOf(e.getMessage()));
            throw e;
        }
    }

    private void take(BootstrapPlanner.Step step) throws IOException {
        if (step instanceof BootstrapPlanner.Step.Wait wait) {
            waitingFor = wait.reason();
        } else if (step instanceof BootstrapPlanner.Step.Join join) {
            try {
                join(join.member());
            } catch (MemberRefusedException e) {
                recordFork(join.member());
                throw e;
            }
        } else if (step instanceof BootstrapPlanner.Step.Replay replay) {
            waitingFor = "waiting for " + replay.node().nodeId() + " to apply its log of the former cluster";
            if (replay.node().nodeId().equals(config.nodeId())) {
                replayFormerLog();
            }
        } else if (step instanceof BootstrapPlanner.Step.Form form) {
            if (form.node().nodeId().equals(config.nodeId())) {
                DurableFile.replace(forming, new byte[0]);
                replica.initializeLedger();
                form();
            } else {
                waitingFor = "waiting for " + form.node().nodeId() + " to form the cluster";
                replica.assist();
            }
        }
    }

    /** The cluster of a member has not taken this server's ledger. */
    private void recordFork(MemberInfo member) throws IOException {
        boolean forked = group.id() == null
                && member.ledgerId().equals(String.valueOf(replica.ledger().ledgerId()));
        MemberInfo leader =
                !forked || host.files().forks.has(shard) || member.leader().isEmpty()
                        ? null
                        : peerDirectory.infoAt(member.leader());
        if (leader != null) {
            host.recordFork(shard, leader);
        }
    }

    /** As {@link FormerLog#replay}. */
    public void replayFormerLog() throws IOException {
        FormerLog log = formerLog;
        if (log != null) {
            log.replay(replica.ledger());
        }
    }

    /** Forms the group alone. The others join it. */
    public void form() throws IOException {
        LOG.info("{} forms {}", config.nodeId(), GroupIds.name(shard));
        host.files().incarnation().record();
        DurableFile.replace(forming, new byte[0]);
        group.form(self, nextGeneration());
    }

    /** Later than the generation that made the newest block, and than the one that is recovered. */
    private long nextGeneration() {
        LedgerPoint head = replica.ledger().head();
        FormerLog.End former = formerEnd();
        long micros = Math.max(config.options().environment().clock().micros(), head == null ? 0 : head.timestamp());
        return 1
                + Math.max(
                        TimeUnit.MICROSECONDS.toMillis(micros), former == null ? 0 : Generation.of(former.groupId()));
    }

    private void join(MemberInfo member) throws IOException {
        waitingFor = "joining the cluster of " + member.nodeId();
        RaftGroupId id = RaftGroupId.valueOf(member.group());
        Engine ledger = replica.ledger();
        BlockTransfer.requireBeginningOf(member, channels, ledger);
        String leader = member.leader();
        if (leader.isEmpty()) {
            throw new IOException("waiting for the cluster of " + member.nodeId() + " to have a leader");
        }
        host.files().incarnation().record();
        replacing.update(leader);
        long speed = host.settings().moveBytesPerSecond();
        // A follower spares the leader most of the work. But only the leader surely has every block and every erasure.
        if (!member.leads() && BlockTransfer.blocks(ledger) < member.blocks()) {
            BlockTransfer.fetch(channels, member.raftAddress(), others(), ledger, speed);
        }
        AppliedPoint point = BlockTransfer.fetch(channels, leader, others(), ledger, speed);
        if (point.index() < 0) {
            throw new IOException("waiting for " + member.nodeId() + " to form the cluster");
        }
        replica.copied(member);
        enter(id, point);
        askToBeAdded(leader);
    }

    /** Never runs during {@link #leave}, which deletes the log, or after {@link #stop}. */
    private synchronized void enter(RaftGroupId id, AppliedPoint point) throws IOException {
        if (stopped) {
            throw new IOException(stopReason);
        }
        point.write(directory, id);
        host.files().deleteLog(shard);
        DurableFile.delete(forming);
        DurableFile.delete(directory.resolve(SnapshotInstaller.MARK));
        DurableFile.replace(entering, new byte[0]);
        // The leader may list this server from now on, and would refuse to invite it again.
        DurableFile.delete(removed);
        group.enter(RaftGroup.valueOf(id));
    }

    /**
     * Asks the leader until it has added this member; the leader may change meanwhile.
     *
     * @param first Raft address of the leader, empty if it is not known
     */
    private void askToBeAdded(String first) throws IOException {
        MembershipChange change =
                new MembershipChange(config.nodeId(), self.getId().toString(), config.raftAddress());
        String leader = first;
        for (int i = 0; ; i++) {
            try {
                if (leader.isEmpty()) {
                    throw new IOException("no member knows a leader that could add this server");
                }
                if (!replacing.update(leader)) {
                    MemberService.change(channels.to(leader), change, JOIN_MILLIS);
                } else if (!MemberService.replace(channels.to(leader), change, JOIN_MILLIS)) {
                    onRemoved();
                    throw new IOException("this server was removed from the cluster");
                }
                DurableFile.delete(entering);
                return;
            } catch (IOException e) {
                if (stopped || group.id() == null || i >= REQUESTS_MAX) {
                    throw e;
                }
                waitingFor = "waiting to be added to the cluster: " + e.getMessage();
            }
            pause();
            Set<String> asked = others();
            if (!leader.isEmpty()) {
                asked.add(leader); // That renews the connection if it leads to another server.
            }
            for (String address : asked) {
                MemberInfo info = peerDirectory.infoAt(address);
                if (info != null && isOfThisGroup(info) && !info.leader().isEmpty()) {
                    leader = info.leader();
                }
            }
        }
    }

    private boolean isOfThisGroup(MemberInfo server) {
        RaftGroupId id = group.id();
        return id != null && id.getUuid().equals(server.group());
    }

    /** Raft addresses of all other servers that this one knows. */
    public Set<String> others() {
        Set<String> others = new LinkedHashSet<>(config.peers());
        String inviting = invitation;
        if (inviting != null) {
            others.add(inviting);
        }
        group.peers().forEach(peer -> others.add(peer.getAddress()));
        others.addAll(replacing.addresses());
        others.remove(config.raftAddress());
        return others;
    }

    // ---- Out

    /**
     * Called now and then: a member that was cut off when it was removed finds out. One that has started during its removal has
     * no election timer, so it never misses the leader.
     */
    public void tick() {
        if (!ready || (group.leader() != null && group.listsSelf())) {
            leaderSeen = System.nanoTime();
        } else if (System.nanoTime() - leaderSeen > TimeUnit.MILLISECONDS.toNanos(LEADERLESS_MILLIS)) {
            leaderSeen = System.nanoTime();
            workers.execute(this::leaveIfRemoved);
        }
    }

    private void leaveIfRemoved() {
        if (stopped || group.id() == null) {
            return;
        }
        for (String address : others()) {
            MemberInfo info = peerDirectory.infoAt(address);
            try {
                if (info != null
                        && isOfThisGroup(info)
                        && info.leads()
                        && !info.lists(self.getId().toString())
                        && !group.peers().isEmpty()
                        && !Files.exists(entering)
                        && membership.isExcluded(address, self)) {
                    leave();
                    return;
                }
            } catch (IOException e) {
                LOG.debug("it is not certain yet that {} was removed", config.nodeId(), e);
            }
        }
    }

    /** The leader says that it has removed this member. An earlier invitation must not bring it back. */
    public void onRemoved() throws IOException {
        invitation = null;
        leave();
    }

    /** Leaves the group, because the cluster has removed this member. The database stays. */
    public synchronized void leave() throws IOException {
        if (stopped || group.id() == null) {
            return;
        }
        LOG.info("{} was removed from {}", config.nodeId(), GroupIds.name(shard));
        DurableFile.replace(removed, new byte[0]);
        boolean served = ready;
        waitingFor = "this server was removed from the cluster";
        ready = false;
        group.leave();
        host.files().deleteLog(shard);
        replacing.clear();
        replica.left();
        if (served) {
            workers.execute(this::run);
        }
    }
}
