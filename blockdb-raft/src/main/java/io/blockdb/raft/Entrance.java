package io.blockdb.raft;

import io.blockdb.base.LedgerPoint;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Engine;
import io.blockdb.db.OutcomeUnknownException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Gets this server into a group, and out of it when the cluster has removed it. {@link Formation} decides what to do.
 *
 * <p>The file {@code REMOVED} marks a server that was removed: it joins again only if it is asked to. The file {@code FORMING} marks
 * the server that formed the cluster: it does not serve until a majority of the servers has joined, because until then it would
 * acknowledge writes that no other server has.
 *
 * <p>Threading: {@link #run} in one thread; the other methods in any.
 */
final class Entrance {
    private static final Logger LOG = LoggerFactory.getLogger(Entrance.class);
    private static final String BEHIND = "catching up with the cluster";
    private static final long RETRY_MILLIS = 200;
    private static final long ANSWER_MILLIS = 1_000;
    private static final long JOIN_MILLIS = 30_000;

    /** After so long without a leader, a member asks whether it was removed. */
    private static final long LEADERLESS_MILLIS = 5_000;

    private static final int REQUESTS_MAX = 50;

    private final MemberConfig config;
    private final Path removed;
    private final Path forming;
    private final Path directory;
    private final RaftPeer self;
    private final Group group;
    private final Channels channels;
    private final Membership membership;
    private final CurrentReads reads;
    private final Executor workers;
    private final Supplier<BlockDb> database;
    private final RaftHost host;
    private final int shard;
    private final Founder founder;

    private volatile boolean ready;
    private volatile boolean stopped;
    private volatile String waitingFor = "starting";

    /** Until this member serves for the first time, the program that starts it shows the reasons. */
    private volatile boolean served;

    /** Raft address of a member that has asked this server to join; null if none has. */
    private volatile @Nullable String invitation;

    private volatile long leaderSeen = System.nanoTime();

    /** Creates the ledger of a new cluster. */
    @FunctionalInterface
    interface Founder {
        void found() throws IOException;
    }

    Entrance(
            MemberConfig config,
            RaftHost host,
            int shard,
            Group group,
            Channels channels,
            Membership membership,
            CurrentReads reads,
            Executor workers,
            Supplier<BlockDb> database,
            Founder founder)
            throws IOException {
        this.config = config;
        this.host = host;
        this.shard = shard;
        this.directory = host.directoryOf(shard);
        this.removed = directory.resolve("REMOVED");
        this.forming = directory.resolve("FORMING");
        this.self = host.self();
        this.group = group;
        this.channels = channels;
        this.membership = membership;
        this.reads = reads;
        this.workers = workers;
        this.database = database;
        this.founder = founder;
    }

    /** Whether this member belongs to a group and has caught up. */
    boolean isReady() {
        return ready;
    }

    /** What this member waits for; empty once it is ready. */
    String waitingFor() {
        return waitingFor;
    }

    /** Ends for good, for a reason. */
    void stop(String reason) {
        stopped = true;
        ready = false;
        waitingFor = reason;
    }

    /** Has this server join the cluster of a member. */
    void invite(String raftAddress) {
        invitation = raftAddress;
    }

    // ---- In

    /** Returns once this member is ready. */
    void run() {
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
            } catch (IOException | ExecutionException | TimeoutException e) {
                Throwable cause = e instanceof ExecutionException && e.getCause() != null ? e.getCause() : e;
                if (!stopped) {
                    waitingFor = cause instanceof OutcomeUnknownException ? BEHIND : String.valueOf(cause.getMessage());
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
            group.standForElection(self.getId());
        }
    }

    /** Whether a majority of the servers has joined the cluster that this one has formed. */
    private boolean hasMajority() throws IOException {
        int members = group.peers().size();
        int servers = host.config.peers().size() + 1;
        if (shard > 0) {
            servers = Math.min(servers, host.settings.replicas());
        }
        if (Files.exists(forming) && 2 * members <= servers) {
            waitingFor =
                    "waiting until a majority has joined the cluster: " + members + " of " + servers + " servers have";
            return false;
        }
        Files.deleteIfExists(forming);
        return true;
    }

    /** This member was in the group before, or has just joined: it serves once it has caught up with a leader. */
    private void catchUp() throws IOException, ExecutionException, TimeoutException, InterruptedException {
        if (group.peers().isEmpty()) {
            // It was stopped after it had entered the group and before the leader had added it.
            askToBeAdded("");
        }
        waitingFor = group.leader() == null ? "waiting for a leader" : BEHIND;
        reads.awaitCurrent().get(JOIN_MILLIS, TimeUnit.MILLISECONDS);
        Files.deleteIfExists(removed);
        invitation = null;
        leaderSeen = System.nanoTime();
        synchronized (this) {
            if (!stopped) {
                ready = true;
                served = true;
                waitingFor = "";
                LOG.info("{} is a member of {}", config.nodeId(), Group.name(shard));
            }
        }
    }

    private Formation.Step decide() throws IOException {
        String inviting = invitation;
        MemberInfo inviter = inviting == null ? null : membership.ask(inviting, ANSWER_MILLIS);
        if (inviter != null && inviter.group() != null) {
            return new Formation.Step.Join(inviter);
        }
        if (shard > 0) {
            return new Formation.Step.Wait("waiting for the cluster to assign shard " + shard + " to this member");
        }
        if (Files.exists(removed)) {
            return new Formation.Step.Wait("this server was removed from the cluster; 'cluster add' takes it back");
        }
        List<@Nullable MemberInfo> answers = new ArrayList<>();
        for (String peer : config.peers()) {
            answers.add(membership.ask(peer, ANSWER_MILLIS));
        }
        Formation.Step step = Formation.decide(membership.self(), answers, config.peers(), config.join());
        if (step instanceof Formation.Step.Form
                && host.settings.shards() > 1
                && answers.stream().anyMatch(other -> other != null && other.blocks() > 0)) {
            throw new IOException("several servers have data, and each may have the newest copy of another shard."
                    + " Restore a backup on one server, and start the others with empty data directories");
        }
        return step;
    }

    private void take(Formation.Step step) throws IOException {
        if (step instanceof Formation.Step.Wait wait) {
            waitingFor = wait.reason();
        } else if (step instanceof Formation.Step.Form) {
            founder.found();
            form();
        } else if (step instanceof Formation.Step.Join join) {
            join(join.member());
        }
    }

    /** Forms the group alone. The others join it. */
    void form() throws IOException {
        LOG.info("{} forms {}", config.nodeId(), Group.name(shard));
        DurableFile.replace(forming, new byte[0]);
        group.form(self);
    }

    private record Copy(Engine ledger, long bytesPerSecond) implements CatchUp.Target {
        @Override
        public void append(LedgerStateMachine.BlockAppender appender) throws IOException {
            appender.appendTo(ledger);
        }
    }

    private void join(MemberInfo member) throws IOException {
        waitingFor = "joining the cluster of " + member.nodeId();
        RaftGroupId id = RaftGroupId.valueOf(member.group());
        Engine ledger = database.get().engine();
        LedgerPoint head = ledger.head();
        String leader = member.leader().isEmpty() ? member.raftAddress() : member.leader();
        // A follower may not have all blocks yet that this server brings along; the leader has.
        String source = head != null && head.blocks() > member.blocks() ? leader : member.raftAddress();
        AppliedPoint point =
                CatchUp.fetch(channels, source, others(), ledger, new Copy(ledger, host.settings.moveBytesPerSecond()));
        host.settings.check(database.get().shard().layout());
        if (point.index() >= 0) {
            point.write(directory, id);
        }
        if (Files.exists(removed)) {
            host.deleteLog(shard);
        }
        group.enter(RaftGroup.valueOf(id));
        askToBeAdded(leader);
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
                MemberService.change(channels.to(leader), leader, change, JOIN_MILLIS);
                return;
            } catch (IOException e) {
                if (stopped || i >= REQUESTS_MAX) {
                    throw e;
                }
                waitingFor = "waiting to be added to the cluster: " + e.getMessage();
            }
            pause();
            for (String address : others()) {
                MemberInfo info = membership.ask(address, ANSWER_MILLIS);
                if (info != null && !info.leader().isEmpty()) {
                    leader = info.leader();
                }
            }
        }
    }

    /** Raft addresses of all other servers that this one knows. */
    Set<String> others() {
        Set<String> others = new LinkedHashSet<>(config.peers());
        String inviting = invitation;
        if (inviting != null) {
            others.add(inviting);
        }
        group.peers().forEach(peer -> others.add(peer.getAddress()));
        others.remove(config.raftAddress());
        return others;
    }

    // ---- Out

    /** Called now and then: a member that was cut off when it was removed finds out. */
    void upkeep() {
        if (!ready || group.leader() != null) {
            leaderSeen = System.nanoTime();
        } else if (System.nanoTime() - leaderSeen > TimeUnit.MILLISECONDS.toNanos(LEADERLESS_MILLIS)) {
            leaderSeen = System.nanoTime();
            workers.execute(this::leaveIfRemoved);
        }
    }

    private void leaveIfRemoved() {
        RaftGroupId id = group.id();
        if (stopped || id == null || group.peers().isEmpty()) {
            return;
        }
        for (String address : others()) {
            MemberInfo info = membership.ask(address, ANSWER_MILLIS);
            if (info != null
                    && id.getUuid().equals(info.group())
                    && info.leads()
                    && !info.lists(self.getId().toString())) {
                try {
                    leave();
                } catch (IOException e) {
                    LOG.warn("{} was removed and cannot leave its group yet: {}", config.nodeId(), e.toString());
                }
                return;
            }
        }
    }

    /** Leaves the group, because the cluster has removed this member. The database stays. */
    synchronized void leave() throws IOException {
        if (stopped || group.id() == null) {
            return;
        }
        LOG.info("{} was removed from {}", config.nodeId(), Group.name(shard));
        DurableFile.replace(removed, new byte[0]);
        boolean served = ready;
        ready = false;
        waitingFor = "this server was removed from the cluster";
        group.leave();
        if (served) {
            workers.execute(this::run);
        }
    }
}
