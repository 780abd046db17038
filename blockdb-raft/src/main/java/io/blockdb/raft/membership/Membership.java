package io.blockdb.raft.membership;

import static io.blockdb.raft.group.MemberCalls.CHANGE_MILLIS;

import io.blockdb.raft.calls.MemberIntent;
import io.blockdb.raft.calls.MemberRefusedException;
import io.blockdb.raft.calls.Voter;
import io.blockdb.raft.group.GroupMembers;
import io.blockdb.raft.group.LogState;
import io.blockdb.raft.group.MemberCalls;
import io.blockdb.raft.group.MemberConfig;
import io.blockdb.raft.group.MemberInfo;
import io.blockdb.raft.group.MembershipChange;
import io.blockdb.raft.group.PeerDirectory;
import io.blockdb.raft.group.ReplicationGroup;
import io.blockdb.raft.log.GroupIds;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.apache.ratis.protocol.RaftPeer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Changes the Raft configuration of one group, one voter at a time, and transfers leadership. Any member may call
 * {@link #add} and {@link #remove}. The leader executes the resulting {@link #change} or {@link #replace} request.
 *
 * <p>Threading: thread-safe. The monitor of this object serialises configuration changes.
 */
public final class Membership {
    private static final Logger LOG = LoggerFactory.getLogger(Membership.class);

    private static final long RETRY_MILLIS = 50;
    private static final long CONNECT_MILLIS = 2_000;

    /** How long the shard balancer does not return leadership that this member has yielded. */
    private static final long YIELD_NANOS = TimeUnit.MINUTES.toNanos(10);

    private final ReplicationGroup group;
    private final MemberCalls calls;
    private final PeerDirectory peerDirectory;
    private final Admission admission;
    private final MemberConfig config;
    private final Predicate<RaftPeer> inCluster;
    private final Supplier<CompletableFuture<Void>> catchUp;
    private final Consumer<String> onRemoved;

    /** The monotonic time, in nanoseconds, of the last transfer by {@link #yieldLeadership}; null if there was none. */
    private volatile @Nullable Long yieldedAt;

    /** Rejects a joining server whose release is too old for the cluster. */
    @FunctionalInterface
    public interface Admission {
        void admit(MemberInfo newcomer) throws MemberRefusedException;
    }

    /**
     * Creates the membership manager of one Raft group.
     *
     * @param inCluster tests whether a peer is a voter in the local configuration of shard 0
     * @param catchUp starts a barrier that completes once this member has applied everything committed before it
     * @param onRemoved receives the node ID of each member that this member has removed as the leader
     */
    public Membership(
            ReplicationGroup group,
            MemberCalls calls,
            PeerDirectory peerDirectory,
            Admission admission,
            MemberConfig config,
            Predicate<RaftPeer> inCluster,
            Supplier<CompletableFuture<Void>> catchUp,
            Consumer<String> onRemoved) {
        this.group = group;
        this.calls = calls;
        this.peerDirectory = peerDirectory;
        this.admission = admission;
        this.config = config;
        this.inCluster = inCluster;
        this.catchUp = catchUp;
        this.onRemoved = onRemoved;
    }

    // ---- Confirming leadership

    /**
     * Returns this leader's status, after a quorum has confirmed its leadership. The configuration in the status is
     * committed.
     *
     * @throws IOException if this member is not the leader, or a configuration change is in progress
     */
    public MemberInfo confirm() throws IOException {
        if (group.leads()) {
            awaitCurrent();
            LogState before = group.logState();
            MemberInfo info = peerDirectory.self();
            boolean decided = before.configuration() <= before.committed() && !group.isChanging();
            if (decided && group.logState().configuration() == before.configuration()) {
                return info;
            }
        }
        throw new IOException("the member that was asked does not lead, or the members are being changed");
    }

    // ---- Changing, from any member

    /**
     * Invites a running server to join, and waits until a configuration that includes it is committed. The invited
     * server copies the ledger, and then itself asks the leader to add it.
     *
     * @throws MemberRefusedException if the server cannot be added, or has not joined within 30 seconds
     */
    public void add(String nodeId, String raftAddress) throws IOException {
        awaitCurrent();
        RaftPeer known = group.find(nodeId);
        if (known != null && known.getAddress().equals(raftAddress)) {
            LOG.info("'{}' is already a member at {}, so the request to add it changed nothing", nodeId, raftAddress);
            return;
        }
        if (known != null) {
            throw new MemberRefusedException("'" + nodeId + "' is a member already, at " + known.getAddress()
                    + "; remove it first, or give the new one another name");
        }
        String addressOwner = peerDirectory.nodeAt(raftAddress);
        if (!addressOwner.isEmpty() && !addressOwner.equals(nodeId)) {
            throw new MemberRefusedException(raftAddress + " is the address of member '" + addressOwner + "'");
        }
        MemberInfo own = peerDirectory.self();
        MemberInfo newcomer = awaitInfoAt(raftAddress);
        if (newcomer == null) {
            String refusal = peerDirectory.refusalAt(raftAddress);
            throw new MemberRefusedException(
                    refusal != null ? raftAddress + ": " + refusal : unreachable(nodeId, raftAddress));
        }
        if (!newcomer.nodeId().equals(nodeId)) {
            throw new MemberRefusedException(
                    "the server at " + raftAddress + " is called '" + newcomer.nodeId() + "', not '" + nodeId + "'");
        }
        if (newcomer.group() != null && !newcomer.group().equals(own.group())) {
            throw new MemberRefusedException("'" + nodeId + "' belongs to another cluster");
        }
        admit(newcomer);
        calls.invite(raftAddress, own.raftAddress());
        long deadline = config.clock().nanos() + TimeUnit.MILLISECONDS.toNanos(CHANGE_MILLIS);
        while (group.find(nodeId) == null || group.isChanging()) {
            if (config.clock().nanos() - deadline > 0) {
                MemberInfo now = peerDirectory.infoAt(raftAddress);
                throw new MemberRefusedException(
                        "'" + nodeId + "' did not join within " + CHANGE_MILLIS / 1000 + " seconds"
                                + (now == null
                                        ? ": it does not answer any more"
                                        : "; it may still be copying blocks. Its status: "
                                                + now.details().problem())
                                + ". It remains invited, and can still join without another request. Check 'cluster"
                                + " status', and use 'cluster remove' if it joins and you no longer want it");
            }
            calls.pause(RETRY_MILLIS);
        }
        awaitCurrent();
    }

    /**
     * Requests the status of the server at an address, and retries for two seconds. After an earlier connection to that
     * address has failed, calls fail at once until the channel has reconnected, even if the server is running by now.
     */
    private @Nullable MemberInfo awaitInfoAt(String raftAddress) throws IOException {
        long deadline = config.clock().nanos() + TimeUnit.MILLISECONDS.toNanos(CONNECT_MILLIS);
        MemberInfo info = peerDirectory.infoAt(raftAddress);
        while (info == null && config.clock().nanos() - deadline < 0) {
            calls.pause(RETRY_MILLIS);
            info = peerDirectory.infoAt(raftAddress);
        }
        return info;
    }

    private static String unreachable(String nodeId, String raftAddress) {
        return "no server answers at " + raftAddress + ", the Raft address of '" + nodeId + "'. Start that server with"
                + " --cluster-id " + nodeId + " and --join HOST:PORT (any member); it then joins automatically."
                + " A stand-alone server has no Raft port and has already created its own ledger: restart it with"
                + " those options and a new, empty --data-dir";
    }

    /**
     * Asks the leader to remove a member, and returns when the change is committed. Retries for up to 30 seconds,
     * across leader changes.
     *
     * @throws MemberRefusedException if the member does not exist or cannot be removed
     */
    public void remove(String nodeId) throws IOException {
        awaitCurrent();
        GroupMembers members = group.members();
        RaftPeer known = members.find(nodeId);
        if (known == null) {
            throw new MemberRefusedException("there is no member '" + nodeId + "'");
        }
        askToRemove(nodeId);
        if (members.vacancies().contains(known)) {
            awaitCurrent();
            if (group.members().vacancies().contains(known)) {
                throw new MemberRefusedException("'" + nodeId + "' is being replaced, and the leader's older release"
                        + " cannot remove it then. Upgrade the leader, and try again");
            }
        }
    }

    private void askToRemove(String nodeId) throws IOException {
        MembershipChange change = MembershipChange.remove(nodeId);
        long deadline = config.clock().nanos() + TimeUnit.MILLISECONDS.toNanos(CHANGE_MILLIS);
        for (; ; ) {
            RaftPeer leader = group.leader();
            try {
                if (leader == null) {
                    throw new IOException("the cluster has no leader");
                }
                if (group.isSelf(leader)) {
                    change(change);
                } else {
                    calls.remove(leader, change);
                }
                return;
            } catch (MemberRefusedException e) {
                throw e;
            } catch (IOException e) {
                if (config.clock().nanos() - deadline > 0) {
                    throw e;
                }
                LOG.debug("'{}' is not removed yet: {}", nodeId, e.toString());
            }
            calls.pause(RETRY_MILLIS);
        }
    }

    private void awaitCurrent() throws IOException {
        try {
            catchUp.get().get(CHANGE_MILLIS, TimeUnit.MILLISECONDS);
        } catch (ExecutionException | TimeoutException e) {
            Throwable cause = e.getCause() == null ? e : e.getCause();
            throw new MemberRefusedException("the members cannot be changed now: " + cause.getMessage());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted while the members were asked", e);
        }
    }

    // ---- Changing, on the leader

    /**
     * Transfers leadership because this member is unfit to be the leader. If the disk hangs, a successor is nominated
     * instead. Ratis rejects a transfer until the term's first entry and any configuration change are committed, and a
     * hung disk prevents that. Merely stepping down would not help, because the former leader usually wins again.
     */
    public void giveUpLead(boolean diskHangs) {
        try {
            if (diskHangs) {
                nominateSuccessor();
            } else {
                transferLeadership(false);
            }
        } catch (IOException e) {
            LOG.warn("this member is unfit to be the leader, but cannot transfer leadership yet: {}", e.getMessage());
        }
    }

    /**
     * Asks a healthy follower to start an election. This member's disk hangs, so it cannot persist a vote, and the
     * other members must form a quorum without it.
     */
    private void nominateSuccessor() throws IOException {
        List<MemberInfo> others = peerDirectory.fetchAll();
        if (2 * others.size() <= group.peers().size()) {
            return;
        }
        for (MemberInfo other : others) {
            RaftPeer follower = group.find(other.nodeId());
            if (follower != null
                    && other.details().canLead()
                    && group.isElected()
                    && group.nominate(follower.getId())) {
                return;
            }
        }
    }

    /**
     * Transfers leadership to a follower, if this member is the leader. Only followers that respond are tried, because
     * Ratis would wait for seconds for one that has just stopped.
     *
     * @param allowUnfit whether to fall back to a follower that is unfit to lead, if no fit one takes over
     */
    public void transferLeadership(boolean allowUnfit) throws IOException {
        List<RaftPeer> unfit = new ArrayList<>();
        IOException failure = null;
        for (RaftPeer follower : group.followers()) {
            MemberInfo info = group.isLost(follower) ? null : peerDirectory.fetchInfo(follower);
            if (info == null || info.role().isEmpty() || !group.leads()) {
                continue;
            }
            try {
                if (info.details().canLead()) {
                    group.transferLeadership(follower);
                    return;
                }
                unfit.add(follower);
            } catch (IOException e) {
                failure = e;
            }
        }
        if (allowUnfit && !unfit.isEmpty()) {
            group.transferLeadership(unfit.get(0));
        } else if (failure != null) {
            throw failure;
        }
    }

    /**
     * Transfers leadership at an operator's request, and returns when the follower has won its election. Writes pause
     * during a transfer, so only followers that are healthy and up to date are tried.
     *
     * @param nodeId the new leader; null for any follower
     * @throws MemberRefusedException if no such follower takes over; the message gives the reason
     * @throws IOException if this member is not the leader
     */
    public void yieldLeadership(@Nullable String nodeId) throws IOException {
        List<RaftPeer> candidates = new ArrayList<>(group.followers());
        requireLeading();
        if (nodeId != null) {
            candidates.removeIf(follower -> !Voter.nameOf(follower.getId()).equals(nodeId));
        }
        if (candidates.isEmpty()) {
            throw new MemberRefusedException(
                    nodeId == null
                            ? "'" + config.nodeId() + "' is the only voting member"
                            : "'" + nodeId + "' does not vote now, as while it is being replaced. Try again later");
        }
        Collections.rotate(candidates, group.shard()); // Spread one member's shards over its followers.
        List<String> obstacles = new ArrayList<>();
        for (RaftPeer follower : candidates) {
            String obstacle = obstacleToLeading(follower);
            if (obstacle.isEmpty()) {
                try {
                    yieldedAt = config.clock().nanos();
                    group.transferLeadership(follower);
                    return;
                } catch (IOException e) {
                    LOG.info("{} did not take over the leadership: {}", follower, e.toString());
                    requireLeading();
                    obstacle = "did not take over in time; it may be behind, or the members are being changed";
                }
            }
            obstacles.add("'" + Voter.nameOf(follower.getId()) + "' " + obstacle);
        }
        throw new MemberRefusedException("'" + config.nodeId() + "' remains the leader: " + String.join("; ", obstacles)
                + ". Try again when 'cluster health' reports no problem");
    }

    private void requireLeading() throws IOException {
        if (!group.leads()) {
            throw new IOException("'" + config.nodeId() + "' is not the leader now");
        }
    }

    /** Returns why a follower should not become the leader, or an empty string if it may. */
    private String obstacleToLeading(RaftPeer follower) {
        MemberInfo info = group.isLost(follower) ? null : peerDirectory.fetchInfo(follower);
        if (info == null) {
            return "does not respond";
        }
        if (!info.details().problem().isEmpty()) {
            return "is behind or does not serve (" + info.details().problem() + ")";
        }
        return info.details().canLead() ? "" : "is unfit to lead, for example because of its disk or its clock";
    }

    /**
     * Returns whether this member has yielded leadership in the last ten minutes, and has not restarted since. It then
     * reports to the shard balancer that it cannot lead, because the balancer would undo the transfer within seconds.
     * The member can still win an election.
     */
    public boolean hasYielded() {
        Long at = yieldedAt;
        return at != null && config.clock().nanos() - at < YIELD_NANOS;
    }

    /**
     * Adds or removes a member on the leader, and returns when the change is committed. Idempotent: removing an absent
     * member succeeds, because the request may be retried.
     *
     * @throws MemberRefusedException if the change is not possible; the message gives the reason
     * @throws IOException if the request should be retried, perhaps at another leader
     */
    public synchronized void change(MembershipChange change) throws IOException {
        GroupMembers members = group.committedMembers();
        if (change.removes()) {
            commitRemoval(members, change.nodeId());
        } else {
            commitAddition(members, change);
        }
    }

    /**
     * Adds a server in place of the member with the same node ID, on the leader. Returns false, without adding the
     * server, if that member has been removed meanwhile.
     */
    public synchronized boolean replace(MembershipChange change) throws IOException {
        GroupMembers members = group.committedMembers();
        if (members.find(change.nodeId()) != null) {
            commitAddition(members, change);
            return true;
        }
        // The caller deletes its Raft log if this returns false, so a quorum must first confirm that this leader is
        // current.
        if (confirm().details().voters().stream()
                .anyMatch(member -> member.nodeId().equals(change.nodeId()))) {
            throw new IOException("the members have changed meanwhile");
        }
        return false;
    }

    private void commitRemoval(GroupMembers members, String nodeId) throws IOException {
        assert Thread.holdsLock(this) : "one change at a time";
        RaftPeer known = members.find(nodeId);
        if (known == null) {
            return;
        }
        boolean votes = members.voters().contains(known);
        if (votes) {
            requireMajorityWithout(members.voters(), known);
        }
        handOverIfSelf(known);
        group.setMembers(members, members.without(nodeId));
        if (votes) {
            notifyRemoved(known);
        }
        onRemoved.accept(nodeId);
    }

    /**
     * Transfers leadership and throws if the voter to remove is this leader. The caller then retries at the next
     * leader.
     */
    private void handOverIfSelf(RaftPeer leaving) throws IOException {
        if (group.isSelf(leaving)) {
            transferLeadership(true);
            throw new IOException("'" + Voter.nameOf(leaving.getId()) + "' has handed over the lead");
        }
    }

    /**
     * Adds a voter. Any voter with the newcomer's node ID or address first loses its vote and becomes a vacancy, in a
     * separate configuration change. The newcomer retries its request, so a new leader resumes an interrupted
     * replacement.
     */
    private void commitAddition(GroupMembers before, MembershipChange change) throws IOException {
        assert Thread.holdsLock(this) : "one change at a time";
        RaftPeer newcomer = ReplicationGroup.peer(change.peerId(), change.raftAddress());
        if (before.voters().contains(newcomer)) {
            repeatConfigurationIfLost(before, newcomer);
            return;
        }
        RaftPeer known = before.find(change.nodeId());
        requireGone(known, change);
        requireFreeAddress(change);
        MemberInfo info = peerDirectory.fetchInfo(newcomer);
        if (info == null) {
            throw new IOException("the leader does not reach '" + change.nodeId() + "' at " + change.raftAddress()
                    + "; check that address, and open its Raft port to the other members");
        }
        requireStillAsking(info);
        admit(info);
        GroupMembers members = before;
        for (RaftPeer voter : before.voters()) {
            if (voter.equals(known) || voter.getAddress().equals(change.raftAddress())) {
                requireMajorityWithout(members.voters(), voter);
                handOverIfSelf(voter);
                GroupMembers next = members.withVacancy(voter, change.raftAddress());
                group.setMembers(members, next);
                members = next;
                LOG.info(
                        "{} no longer votes in {}, because {} replaces it",
                        voter,
                        GroupIds.name(group.shard()),
                        newcomer);
            }
        }
        assert members.voters().stream().noneMatch(voter -> sharesNameOrAddress(voter, change)) : members;
        group.setMembers(members, members.withVoter(newcomer));
    }

    /**
     * Commits the unchanged configuration again if a voter has none, although it has applied the newest configuration
     * entry. That voter has lost its configuration file after the entry was purged from its log. It asks to be added
     * like a joining server, and would otherwise not learn the members before the next election.
     */
    private void repeatConfigurationIfLost(GroupMembers members, RaftPeer voter) throws IOException {
        MemberInfo info = peerDirectory.fetchInfo(voter);
        if (info != null
                && info.members().isEmpty()
                && info.details().appliedIndex() >= group.logState().configuration()) {
            LOG.info(
                    "{} has lost the configuration of {}, which is committed again",
                    voter,
                    GroupIds.name(group.shard()));
            group.setMembers(members, members);
        }
    }

    private static boolean sharesNameOrAddress(RaftPeer voter, MembershipChange change) {
        return Voter.nameOf(voter.getId()).equals(change.nodeId())
                || voter.getAddress().equals(change.raftAddress());
    }

    /**
     * Rejects a delayed request from a server that has since joined and been removed or replaced. A server with an
     * empty configuration has never joined. Any other server must still report the intent to be added, unless its
     * release reports no intent.
     */
    private static void requireStillAsking(MemberInfo server) throws IOException {
        boolean asks = server.members().isEmpty()
                || server.intent() instanceof MemberIntent.AsksToBeAdded
                || server.details().equals(MemberInfo.Details.UNKNOWN);
        if (server.group() == null || !asks) {
            throw new IOException("'" + server.nodeId() + "' does not ask to be added now");
        }
    }

    /**
     * Rejects a newcomer whose release is too old. Configured peers are exempt: the founders of a cluster join one
     * after another, so any of them may run an older release.
     */
    private void admit(MemberInfo newcomer) throws MemberRefusedException {
        if (!config.peers().contains(newcomer.raftAddress())) {
            admission.admit(newcomer);
        }
    }

    private void requireMajorityWithout(List<RaftPeer> peers, RaftPeer removed) throws IOException {
        String name = Voter.nameOf(removed.getId());
        if (peers.size() == 1) {
            throw new MemberRefusedException("'" + name + "' is the only member");
        }
        List<String> lost = new ArrayList<>();
        for (RaftPeer peer : peers) {
            if (!peer.equals(removed) && !group.isSelf(peer) && group.isLost(peer)) {
                lost.add(Voter.nameOf(peer.getId()));
            }
        }
        int remaining = peers.size() - 1;
        int alive = remaining - lost.size();
        if (alive <= remaining / 2) {
            throw new MemberRefusedException(
                    "without '" + name + "' the cluster would have no majority: of the " + remaining
                            + " other members, " + String.join(", ", lost) + " cannot be reached. Remove those first");
        }
    }

    /**
     * Checks that the member with the newcomer's node ID, if any, is lost and may be replaced. That member must not be
     * this leader, and must not respond at another address. In shards other than shard 0, a peer ID that shard 0 has
     * dropped always counts as lost, even if its machine has returned.
     */
    private void requireGone(@Nullable RaftPeer known, MembershipChange change) throws MemberRefusedException {
        if (known == null || (group.shard() > 0 && !inCluster.test(known))) {
            return;
        }
        boolean elsewhere = !known.getAddress().equals(change.raftAddress());
        if (group.isSelf(known) || (elsewhere && peerDirectory.fetchInfo(known) != null)) {
            throw new MemberRefusedException("'" + change.nodeId() + "' is a member already, at " + known.getAddress()
                    + "; stop this server, and give it another --cluster-id and an empty data directory."
                    + " Otherwise it replaces that member as soon as that one is down");
        }
    }

    /**
     * Checks that no member with another node ID has the newcomer's address. The check applies only to shard 0, because
     * only an operator may remove a member from the cluster. Other shards follow the membership of shard 0, so there
     * the newcomer replaces the address's former owner.
     */
    private void requireFreeAddress(MembershipChange change) throws MemberRefusedException {
        String owner = peerDirectory.nodeAt(change.raftAddress());
        if (group.shard() == 0 && !owner.isEmpty() && !owner.equals(change.nodeId())) {
            throw new MemberRefusedException(change.raftAddress() + " is the address of member '" + owner + "'. Run"
                    + " 'cluster remove " + owner + "', or start this server with --cluster-id " + owner
                    + " and an empty data directory");
        }
    }

    /** Notifies a server of its removal, which Raft itself does not do. A failure is only logged. */
    private void notifyRemoved(RaftPeer peer) {
        try {
            calls.notifyRemoved(peer);
        } catch (IOException e) {
            LOG.info("{} was removed, but could not be notified: {}", peer.getAddress(), e.getMessage());
        }
    }
}
