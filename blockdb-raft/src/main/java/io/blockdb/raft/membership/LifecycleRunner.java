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
 * Keeps the state of a replica, and carries out the actions of its {@link Lifecycle}.
 *
 * <p>Threading: {@link #round} in one thread at a time; the other methods in any.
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
     * Raft address of a member that has asked this server to join.
     * An invitation is no {@link Event}, because the caller must not wait for the present step.
     */
    private volatile @Nullable String invitation;

    /**
     * Raft address of the leader that this replica has last heard of; empty before that. Only {@link #round} uses it.
     */
    private String leader = "";

    /**
     * How {@link #round} logs a reason to wait. Until this member has served, the program that starts it shows the
     * reasons.
     */
    private Level waitLogLevel = Level.DEBUG;

    /** The actions on the ledger, and on the other parts of the server. */
    public interface Replica {
        /** Keeps asking the members of a former generation, also after a restart. */
        void watch(Collection<String> addresses) throws IOException;

        void replayFormerLog() throws IOException;

        /** This server forms the cluster next. */
        void initializeLedger() throws IOException;

        /** Another server is about to form it. */
        void assist() throws IOException;

        long nextGeneration();

        /**
         * Whether the ledger has the newest block of a server, which has at least one block and no more than this one.
         */
        boolean hasHeadOf(MemberInfo server) throws IOException;

        /** @throws MemberRefusedException unless the ledger is the beginning of a member's */
        void requireBeginningOf(MemberInfo member) throws IOException;

        /** Fetches all blocks of a member's leader, if need be from others. Returns the point that they reach. */
        AppliedPoint copy(MemberInfo member, Set<String> others) throws IOException;

        void recordPoint(RaftGroupId group, AppliedPoint point) throws IOException;

        /**
         * Returns once it has applied all that was committed, a majority has the same ledger, and no cluster replaces
         * it.
         */
        void catchUp() throws IOException;

        void beginServing();

        void forgetKeys();
    }

    /** @param replicas how many servers hold each shard but shard 0 */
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

    /** Raft addresses of all other servers that this one knows. */
    public Set<String> others() {
        Set<String> others = new LinkedHashSet<>(config.peers());
        String inviting = invitation;
        if (inviting != null) {
            others.add(inviting);
        }
        group.peers().forEach(peer -> others.add(peer.getAddress()));
        files.replacement(shard).stream().skip(1).forEach(others::add);
        others.remove(config.raftAddress());
        return others;
    }

    // ---- Events

    /** Goes on until the replica has to wait. The server repeats it, with short pauses. */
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
                last = result == null ? null : applyIn(from, result);
            } catch (IOException e) {
                LOG.trace("{} fails in {}", config.nodeId(), from, e);
                last = failed ? null : failIn(from, e);
                failed = true;
            }
        }
        if (!serves() && !(state instanceof MemberState.Stopped) && !state.equals(before)) {
            LOG.atLevel(waitLogLevel).log("{}: {}", config.nodeId(), state.waitingFor());
        }
    }

    /** The result of an action is void if another thread has changed the state meanwhile. */
    private synchronized @Nullable Transition applyIn(MemberState from, Event event) throws IOException {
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

    private synchronized @Nullable Transition failIn(MemberState from, IOException cause) {
        if (!state.equals(from)) {
            return null;
        }
        Transition next = lifecycle.step(state, new Event.Failed(cause));
        state = next.state();
        return next;
    }

    /** Ends for good, for a reason. */
    public synchronized void stop(String reason) {
        state = lifecycle.step(state, new Event.Stopped(reason)).state();
    }

    /** Forms the group of a shard alone, unless this replica has one. The others join it. */
    public synchronized void form() throws IOException {
        if (group.id() == null) {
            applyIn(state, new Event.Founded());
        }
    }

    /** Tells this server to join the cluster of a member. */
    public void invite(String raftAddress) throws IOException {
        if (shard == 0) {
            files.unmark(0, Marker.REPLACING); // Only an operator invites to shard 0, which overrules a removal.
        }
        invitation = raftAddress;
    }

    /**
     * Leaves the group, which has removed this member. The ledger stays. An earlier invitation must not bring it back.
     */
    public void leave() throws IOException {
        invitation = null;
        synchronized (this) {
            if (group.id() != null) {
                applyIn(state, new Event.Excluded());
                if (state instanceof MemberState.Leaving) {
                    applyIn(state, new Event.Excluded());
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
            files.mark(shard, mark.marker());
        } else if (action instanceof Action.Unmark unmark) {
            files.unmark(shard, unmark.marker());
        } else if (action instanceof Action.RecordPoint reached) {
            replica.recordPoint(reached.group(), reached.point());
        } else if (action instanceof Action.Enter enter) {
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
                // The only member has nobody to hear from, so it need not wait for the election timeout.
                if (List.copyOf(group.peers()).equals(List.of(files.self()))) {
                    group.campaign(files.self().getId());
                }
            }
            case FIND_LEADER -> leaders().forEach(named -> leader = named);
            case FORGET_INVITATION -> invitation = null;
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
        String inviting = invitation;
        MemberInfo inviter = inviting == null ? null : peers.infoAt(inviting);
        return inviter != null && inviter.group() != null
                ? new Event.Planned(new Step.Join(inviter))
                : new Event.NotInvited(!config.peers().isEmpty() || files.mayFormAlone());
    }

    private Event askPeers() throws IOException {
        List<@Nullable MemberInfo> answers = new ArrayList<>();
        config.peers().forEach(peer -> answers.add(peers.infoAt(peer)));
        MemberInfo own = peers.self();
        Step step = BootstrapPlanner.decide(own, answers, config.peers(), files.onlyJoins());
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
                // A refusal lasts. Otherwise this server would replace the cluster at its next outage.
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
            List<MemberInfo> others = answers.stream().filter(Objects::nonNull).toList();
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
        leader = member.leader();
        if (leader.isEmpty()) {
            throw new IOException("waiting for the cluster of " + member.nodeId() + " to have a leader");
        }
        MemberInfo ofLeader = askLeader();
        Event refusal = refusalOfNamesake(ofLeader);
        if (refusal != null) {
            return refusal;
        }
        files.recordId();
        markIfReplacing(ofLeader);
        return new Event.Copied(RaftGroupId.valueOf(member.group()), replica.copy(member, others()));
    }

    private MemberInfo askLeader() throws IOException {
        MemberInfo info = peers.infoAt(leader);
        if (info == null || !info.leads()) {
            // The list of any other server might have a member that was removed long ago.
            String found = info == null ? " does not answer" : " no longer leads";
            throw new IOException("the leader at " + leader + found + BootstrapPlanner.IF_MOVED);
        }
        return info;
    }

    /**
     * Null unless a running member has this server's name. The refusal lasts, or it would replace that member at its
     * next restart.
     */
    private @Nullable Event refusalOfNamesake(MemberInfo ofLeader) {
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

    /** Whether the leader lists this server's name under an id that does not answer, or has done so before. */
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
     * Raft addresses of the leaders that the members of this group name. They may have joined after this one was cut
     * off.
     */
    private List<String> leaders() {
        Set<String> asked = others();
        if (!leader.isEmpty()) {
            asked.add(leader); // That renews the connection if it leads to another server.
        }
        return Stream.concat(Stream.of(peers.self()), asked.stream().map(this::memberAt))
                .map(member -> member == null ? "" : member.leader())
                .filter(address -> !address.isEmpty())
                .distinct()
                .toList();
    }

    private Event askToBeAdded() throws IOException {
        if (leader.isEmpty()) {
            throw new IOException("no member knows a leader that could add this server" + BootstrapPlanner.IF_MOVED);
        }
        MemberInfo ofLeader = askLeader();
        Event refusal = refusalOfNamesake(ofLeader);
        if (refusal != null) {
            return refusal;
        }
        MembershipChange change = new MembershipChange(config.nodeId(), files.peerId(), config.raftAddress());
        if (!markIfReplacing(ofLeader)) {
            calls.add(leader, change);
        } else if (!calls.replace(leader, change)) {
            invitation = null;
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
     * Whether the group of this replica has committed that this server is no member of it.
     *
     * @throws IOException if the server at the address does not lead that group with a majority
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

    /** Null unless the server at an address answers, and is in the group of this replica. */
    private @Nullable MemberInfo memberAt(String address) {
        MemberInfo info = peers.infoAt(address);
        RaftGroupId id = group.id();
        return info != null && id != null && id.getUuid().equals(info.group()) ? info : null;
    }
}
