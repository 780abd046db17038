package io.blockdb.raft.membership;

import io.blockdb.raft.calls.MemberIntent;
import io.blockdb.raft.calls.MemberRefusedException;
import io.blockdb.raft.calls.Voter;
import io.blockdb.raft.group.MemberCalls;
import io.blockdb.raft.group.MemberConfig;
import io.blockdb.raft.group.MemberInfo;
import io.blockdb.raft.group.MembershipChange;
import io.blockdb.raft.group.PeerDirectory;
import io.blockdb.raft.group.ReplicationGroup;
import io.blockdb.raft.log.AppliedPoint;
import io.blockdb.raft.log.GroupIds;
import io.blockdb.raft.membership.BootstrapPlanner.Step;
import io.blockdb.raft.membership.Lifecycle.Transition;
import io.blockdb.raft.membership.RaftDirectory.Marker;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Holds a replica's {@link MemberState}, feeds events to its {@link Lifecycle}, and executes the resulting actions.
 *
 * <p>Threading: only one thread at a time may call {@link #round}. The other methods are thread-safe.
 */
public final class LifecycleRunner {
    private static final Logger LOG = LoggerFactory.getLogger(LifecycleRunner.class);

    private final MemberConfig config;
    private final RaftDirectory files;
    private final Replica replica;
    private final ReplicationGroup group;
    private final MemberCalls calls;
    private final PeerDirectory peers;
    private final int shard;
    private final Lifecycle lifecycle;

    private volatile MemberState state = new MemberState.Searching("starting", new MemberIntent.None());

    /**
     * The Raft address of a member that has invited this server to join; null if there is no invitation. This is a
     * field and not an {@link Event}, because the inviter must not wait for the current transition.
     */
    private volatile @Nullable String inviterAddress;

    /**
     * The Raft address of the last leader that this replica has heard of; empty if there is none. Confined to
     * {@link #round}.
     */
    private String leaderAddress = "";

    /**
     * The level at which {@link #round} logs reasons for waiting. It is DEBUG until this member has served, because the
     * application shows those reasons during startup. It stays DEBUG for shards other than shard 0.
     */
    private Level waitLogLevel = Level.DEBUG;

    /**
     * The operations that the lifecycle needs from the ledger and the rest of the server. The simulation replaces them
     * with a model.
     */
    public interface Replica {
        /**
         * Persists the Raft addresses of a former generation's members, so that this server keeps polling them, even
         * after a restart.
         */
        void watch(Collection<String> addresses) throws IOException;

        void replayFormerLog() throws IOException;

        /** Prepares the ledger on the founding server, just before it forms the cluster. */
        void initializeLedger() throws IOException;

        /** Does this server's share of the preparation while another server is about to form the cluster. */
        void assist() throws IOException;

        long nextGeneration();

        /**
         * Returns whether the local ledger contains the newest block of {@code server}. That server must have at least
         * one block, and no more blocks than the local ledger.
         */
        boolean hasHeadOf(MemberInfo server) throws IOException;

        /**
         * Checks that the local ledger is empty, or agrees with the ledger of {@code member} on all blocks that both
         * have.
         *
         * @throws MemberRefusedException if the ledger IDs differ, or the histories have forked
         */
        void requireBeginningOf(MemberInfo member) throws IOException;

        /**
         * Fetches the missing blocks from the leader of {@code member}'s group, falling back to the addresses in
         * {@code others}. Returns the Raft log position that the ledger has then reached.
         */
        AppliedPoint copy(MemberInfo member, Set<String> others) throws IOException;

        void recordPoint(RaftGroupId group, AppliedPoint point) throws IOException;

        /**
         * Blocks until this replica has applied everything that was committed. Then checks that a majority has the same
         * ledger, and that no other generation has replaced the cluster.
         */
        void catchUp() throws IOException;

        void beginServing();

        void forgetKeys();
    }

    /**
     * Creates the runner for the replica in {@code group}.
     *
     * @param replicas the replication factor of the shards other than shard 0
     */
    public LifecycleRunner(
            RaftDirectory files, Replica replica, ReplicationGroup group, PeerDirectory peers, int replicas) {
        this.config = files.config;
        this.files = files;
        this.replica = replica;
        this.group = group;
        this.shard = group.shard();
        this.calls = files.calls.ofShard(shard);
        this.peers = peers;
        int servers = config.peers().size() + 1;
        this.lifecycle = new Lifecycle(config.nodeId(), shard, shard == 0 ? servers : Math.min(servers, replicas));
    }

    public MemberState state() {
        return state;
    }

    public boolean serves() {
        return state instanceof MemberState.Serving;
    }

    /**
     * Returns the Raft addresses of all other known servers: the configured peers, the inviter, the group's voters and
     * those in the replacement marker.
     */
    public Set<String> others() {
        Set<String> others = new LinkedHashSet<>(config.peers());
        String inviting = inviterAddress;
        if (inviting != null) {
            others.add(inviting);
        }
        group.peers().forEach(peer -> others.add(peer.getAddress()));
        files.replacement(shard).stream().skip(1).forEach(others::add);
        others.remove(config.raftAddress());
        return others;
    }

    // ---- Events

    /**
     * Observes the persistent state, and executes transitions until the replica has to wait. The server calls this
     * repeatedly, with short pauses.
     */
    public void round() {
        MemberState before = state;
        Transition last = new Transition(List.of(), before, List.of(Action.Request.OBSERVE));
        for (boolean failed = false; last != null && !(state instanceof MemberState.Stopped); ) {
            MemberState from = last.state();
            try {
                Event result = null;
                for (Action action : last.then()) {
                    result = state.equals(from) ? perform(action) : null;
                }
                last = result == null ? null : applyIfStillIn(from, result);
            } catch (IOException e) {
                LOG.trace("{} fails in {}", config.nodeId(), from, e);
                last = failed ? null : failIfStillIn(from, e);
                failed = true;
            }
        }
        if (!serves() && !(state instanceof MemberState.Stopped) && !state.equals(before)) {
            LOG.atLevel(waitLogLevel).log("{}: {}", config.nodeId(), state.waitingFor());
        }
    }

    /**
     * Applies an event, executes the transition's {@code before} actions, and returns the transition. Returns null and
     * drops the event if another thread has changed the state since {@code from}.
     */
    private synchronized @Nullable Transition applyIfStillIn(MemberState from, Event event) throws IOException {
        if (!state.equals(from)) {
            return null;
        }
        Transition next = lifecycle.step(state, event);
        for (Action action : next.before()) {
            perform(action);
        }
        state = next.state();
        return next;
    }

    private synchronized @Nullable Transition failIfStillIn(MemberState from, IOException cause) {
        if (!state.equals(from)) {
            return null;
        }
        Transition next = lifecycle.step(state, new Event.Failed(cause));
        state = next.state();
        return next;
    }

    /** Moves to the terminal state {@link MemberState.Stopped}, with a reason for status reports. */
    public synchronized void stop(String reason) {
        state = lifecycle.step(state, new Event.Stopped(reason)).state();
    }

    /**
     * Forms a single-member Raft group for this shard, unless the replica already has a group. The other replicas join
     * it later.
     */
    public synchronized void form() throws IOException {
        if (group.id() == null) {
            applyIfStillIn(state, new Event.Founded());
        }
    }

    /**
     * Invites this replica to join the group of the member at {@code raftAddress}. The next round acts on the
     * invitation.
     */
    public void invite(String raftAddress) throws IOException {
        if (shard == 0) {
            files.unmark(0, Marker.REPLACING); // An operator's invitation overrules a removal.
        }
        inviterAddress = raftAddress;
    }

    /**
     * Leaves the Raft group after the group has removed this member. Deletes the Raft log, keeps the ledger, and
     * cancels any earlier invitation so that the replica does not rejoin.
     */
    public void leave() throws IOException {
        inviterAddress = null;
        synchronized (this) {
            if (group.id() != null) {
                applyIfStillIn(state, new Event.Excluded());
                if (state instanceof MemberState.Leaving) {
                    applyIfStillIn(state, new Event.Excluded());
                }
            }
        }
    }

    // ---- Actions

    private @Nullable Event perform(Action action) throws IOException {
        if (action instanceof Action.Request request) {
            return request(request);
        } else if (action instanceof Action.Copy copy) {
            return copy(copy.member());
        } else if (action instanceof Action.Mark mark) {
            assert Thread.holdsLock(this) : "a marker is written together with its change of state";
            files.mark(shard, mark.marker());
        } else if (action instanceof Action.Unmark unmark) {
            files.unmark(shard, unmark.marker());
        } else if (action instanceof Action.RecordPoint reached) {
            replica.recordPoint(reached.group(), reached.point());
        } else if (action instanceof Action.Enter enter) {
            assert Thread.holdsLock(this) : "a group is entered together with its change of state";
            group.enter(RaftGroup.valueOf(enter.group()));
        } else {
            execute((Action.Command) action);
        }
        return null;
    }

    private void execute(Action.Command command) throws IOException {
        switch (command) {
            case REPLAY_FORMER_LOG -> replica.replayFormerLog();
            case ASSIST_FOUNDER -> replica.assist();
            case RECORD_ID -> files.recordId();
            case FORM_GROUP -> {
                LOG.info("{} is bootstrapping {}", config.nodeId(), GroupIds.name(shard));
                group.form(files.self(), replica.nextGeneration());
            }
            case LEAD_IF_ALONE -> {
                // The sole voter starts an election immediately, instead of waiting for the election timeout.
                if (List.copyOf(group.peers()).equals(List.of(files.self()))) {
                    group.campaign(files.self().getId());
                }
            }
            case FIND_LEADER -> leaders().forEach(named -> leaderAddress = named);
            case FORGET_INVITATION -> inviterAddress = null;
            case BEGIN_SERVING -> {
                LOG.info("{} is a member of {}", config.nodeId(), GroupIds.name(shard));
                waitLogLevel = shard == 0 ? Level.INFO : Level.DEBUG;
                replica.beginServing();
            }
            case LEAVE_GROUP -> {
                LOG.info("{} was removed from {}", config.nodeId(), GroupIds.name(shard));
                group.leave();
            }
            case DELETE_LOG -> files.deleteLog(shard);
            case FORGET_KEYS -> replica.forgetKeys();
        }
    }

    private @Nullable Event request(Action.Request request) throws IOException {
        return switch (request) {
            case OBSERVE -> observe();
            case ASK_INVITER -> askInviter();
            case ASK_PEERS -> askPeers();
            case INITIALIZE_LEDGER -> {
                replica.initializeLedger();
                yield new Event.Founded();
            }
            case ASK_TO_BE_ADDED -> askToBeAdded();
            case CATCH_UP -> {
                replica.catchUp();
                files.endRecovery(shard);
                yield new Event.CaughtUp(config.clock().nanos());
            }
            case ASK_IF_REMOVED -> leaders().stream().anyMatch(this::confirmsRemoval) ? new Event.Excluded() : null;
        };
    }

    private Event observe() throws IOException {
        boolean inGroup = group.id() != null;
        int voters = group.peers().size();
        MemberState stored = serves() ? state : files.state(shard, inGroup, voters > 0, state.waitingFor());
        long now = config.clock().nanos();
        return new Event.Observed(stored, voters, group.listsSelf(), group.leader() != null, now);
    }

    private Event askInviter() throws IOException {
        String inviting = inviterAddress;
        MemberInfo inviter = inviting == null ? null : peers.infoAt(inviting);
        return inviter != null && inviter.group() != null
                ? new Event.Planned(new Step.Join(inviter))
                : new Event.NotInvited(!config.peers().isEmpty() || files.mayFormAlone());
    }

    private Event askPeers() throws IOException {
        List<@Nullable MemberInfo> responses = new ArrayList<>();
        config.peers().forEach(peer -> responses.add(peers.infoAt(peer)));
        MemberInfo own = peers.self();
        Step step = BootstrapPlanner.decide(own, responses, config.peers(), files.onlyJoins());
        if (step instanceof Step.Form form) {
            BootstrapPlanner.requireLedger(config.ledgerId(), form.node());
        }
        List<String> founders = new ArrayList<>(config.peers());
        founders.add(config.raftAddress());
        boolean forms = step instanceof Step.Replay || step instanceof Step.Form;
        if (forms) {
            try {
                FormerCluster.requireStopped(calls, files.disk, config.directory(), founders);
            } catch (MemberRefusedException e) {
                // Stop permanently. Retrying would replace the running cluster at its next outage.
                LOG.error("{}", e.getMessage());
                return new Event.Stopped(String.valueOf(e.getMessage()));
            }
        }
        if (forms || own.details().former() != null) {
            replica.watch(FormerCluster.addresses(files.disk, config.directory()).stream()
                    .filter(address -> !founders.contains(address))
                    .toList());
        }
        if (step instanceof Step.Form form && form.node().equals(own)) {
            List<MemberInfo> others =
                    responses.stream().filter(Objects::nonNull).toList();
            BootstrapPlanner.requireOneHistory(own, replica, others);
            BootstrapPlanner.requireAwaited(own, others);
        }
        return new Event.Planned(step);
    }

    private Event copy(MemberInfo member) throws IOException {
        if (shard == 0) {
            BootstrapPlanner.requireLedger(config.ledgerId(), member);
        }
        replica.requireBeginningOf(member);
        leaderAddress = member.leader();
        if (leaderAddress.isEmpty()) {
            throw new IOException("waiting for the cluster of " + member.nodeId() + " to have a leader");
        }
        MemberInfo ofLeader = askLeader();
        Event refusal = stopIfNodeIdInUse(ofLeader);
        if (refusal != null) {
            return refusal;
        }
        files.recordId();
        markIfReplacing(ofLeader);
        return new Event.Copied(RaftGroupId.valueOf(member.group()), replica.copy(member, others()));
    }

    private MemberInfo askLeader() throws IOException {
        MemberInfo info = peers.infoAt(leaderAddress);
        if (info == null || !info.leads()) {
            // Only the leader's configuration is reliable: another server's may list a member that was removed long
            // ago.
            String found = info == null ? " does not answer" : " no longer leads";
            throw new IOException("the leader at " + leaderAddress + found + BootstrapPlanner.IF_MOVED);
        }
        return info;
    }

    /**
     * Returns a stop event if a running member at another address has this server's node ID, and otherwise null. The
     * stop is permanent, because this server would otherwise replace that member as soon as that member is down for a
     * restart.
     */
    private @Nullable Event stopIfNodeIdInUse(MemberInfo ofLeader) {
        for (Voter member : shard == 0 ? ofLeader.details().voters() : List.<Voter>of()) {
            MemberInfo running = member.nodeId().equals(config.nodeId())
                    ? peers.fetchInfo(ReplicationGroup.peer(member.peerId(), member.raftAddress()))
                    : null;
            if (running != null && !running.raftAddress().equals(config.raftAddress())) {
                String reason = "'" + config.nodeId() + "' is a member already, at " + member.raftAddress()
                        + "; stop this server, and give it another --cluster-id and an empty data directory."
                        + " To replace that member, stop it, and then start this server again";
                LOG.error("{}", reason);
                return new Event.Stopped(reason);
            }
        }
        return null;
    }

    /**
     * Returns whether this server joins as the replacement of a lost member, and if so persists the marker file for
     * that. It is a replacement if the leader lists this server's node ID under a lost Raft peer ID, or did so earlier.
     */
    private boolean markIfReplacing(MemberInfo info) throws IOException {
        if (!files.replacesIn(shard, info) && info.details().voters().stream().anyMatch(this::isLostPredecessor)) {
            files.markReplacement(shard, info);
        }
        return files.replacesIn(shard, info);
    }

    private boolean isLostPredecessor(Voter member) {
        return member.nodeId().equals(config.nodeId())
                && !member.peerId().equals(files.peerId())
                && (member.raftAddress().equals(config.raftAddress())
                        || peers.fetchInfo(ReplicationGroup.peer(member.peerId(), member.raftAddress())) == null);
    }

    /**
     * Returns the distinct Raft addresses that the reachable members of this group report as their leader. Such a
     * leader may have joined after this replica was partitioned.
     */
    private List<String> leaders() throws IOException {
        Set<String> addresses = others();
        if (hasLostConfiguration()) {
            addresses.addAll(FormerCluster.addresses(files.disk, config.directory()));
        }
        if (!leaderAddress.isEmpty()) {
            addresses.add(leaderAddress); // The query also repairs a misrouted connection.
        }
        return Stream.concat(Stream.of(peers.self()), addresses.stream().map(this::memberAt))
                .map(member -> member == null ? "" : member.leader())
                .filter(address -> !address.isEmpty())
                .distinct()
                .toList();
    }

    /**
     * Returns whether this replica was added to its group, but knows no members. That happens if Ratis's configuration
     * file is corrupted after the log was purged.
     */
    private boolean hasLostConfiguration() throws IOException {
        return group.peers().isEmpty() && !files.has(shard, Marker.ENTERING);
    }

    private Event askToBeAdded() throws IOException {
        if (leaderAddress.isEmpty() && hasLostConfiguration()) {
            throw new IOException("this member has lost its Raft configuration, and finds no leader that could send it."
                    + " Start all other members. If they cannot elect a leader, stop them, run 'cluster recover' on each"
                    + " data directory (with --alone if there is only one), and start them again");
        }
        if (leaderAddress.isEmpty()) {
            throw new IOException("no member knows a leader that could add this server" + BootstrapPlanner.IF_MOVED);
        }
        MemberInfo ofLeader = askLeader();
        Event refusal = stopIfNodeIdInUse(ofLeader);
        if (refusal != null) {
            return refusal;
        }
        MembershipChange change = new MembershipChange(config.nodeId(), files.peerId(), config.raftAddress());
        if (!markIfReplacing(ofLeader)) {
            calls.add(leaderAddress, change);
        } else if (!calls.replace(leaderAddress, change)) {
            inviterAddress = null;
            // An invitation during the call has deleted the marker, and overrules the removal that the leader reports.
            if (!files.replacesIn(shard, ofLeader)) {
                throw new IOException("this server was invited while it asked to replace a member");
            }
            return new Event.Excluded();
        }
        return new Event.Added();
    }

    private boolean confirmsRemoval(String address) {
        MemberInfo info = memberAt(address);
        try {
            return info != null
                    && info.leads()
                    && !info.lists(files.peerId())
                    && !group.peers().isEmpty()
                    && isExcluded(address);
        } catch (IOException e) {
            LOG.debug("it is not certain yet that {} was removed", config.nodeId(), e);
            return false;
        }
    }

    /**
     * Returns whether this replica's Raft group has committed a configuration without this server.
     *
     * @throws IOException if the server at the address is not that group's leader, or no quorum confirms it
     */
    public boolean isExcluded(String leaderAddress) throws IOException {
        MemberInfo confirmed = calls.confirm(leaderAddress);
        RaftGroupId id = group.id();
        String ledger = peers.self().ledgerId();
        if ((id != null && !id.getUuid().equals(confirmed.group()))
                || (!ledger.isEmpty() && !ledger.equals(confirmed.ledgerId()))) {
            throw new IOException(confirmed.nodeId() + " at " + leaderAddress + " leads another cluster");
        }
        return !confirmed.lists(files.peerId());
    }

    /**
     * Returns the status of the server at an address, or null if it does not respond or is not in this replica's Raft
     * group.
     */
    private @Nullable MemberInfo memberAt(String address) {
        MemberInfo info = peers.infoAt(address);
        RaftGroupId id = group.id();
        return info != null && id != null && id.getUuid().equals(info.group()) ? info : null;
    }
}
