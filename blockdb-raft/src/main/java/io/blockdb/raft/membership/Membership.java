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
import io.blockdb.raft.group.MemberService;
import io.blockdb.raft.group.MembershipChange;
import io.blockdb.raft.group.PeerDirectory;
import io.blockdb.raft.group.ReplicationGroup;
import io.blockdb.raft.log.GroupIds;
import java.io.IOException;
import java.util.ArrayList;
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
 * Changes who belongs to the cluster, and who leads it.
 *
 * <p>Threading: any thread.
 */
public final class Membership {
    private static final Logger LOG = LoggerFactory.getLogger(Membership.class);

    private static final long RETRY_MILLIS = 50;

    private final ReplicationGroup group;
    private final MemberCalls calls;
    private final PeerDirectory peerDirectory;
    private final Admission admission;
    private final MemberConfig config;
    private final Predicate<RaftPeer> inCluster;
    private final Supplier<CompletableFuture<Void>> catchUp;
    private final Consumer<String> onRemoved;

    /** Refuses a server whose release is too old for the cluster. */
    @FunctionalInterface
    public interface Admission {
        void admit(MemberInfo newcomer) throws MemberRefusedException;
    }

    /**
     * @param inCluster whether an id votes in shard 0, as far as this server knows
     * @param catchUp completes once this member knows everything that was committed before
     * @param onRemoved gets the name of each member that this one has removed as the leader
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

    // ---- Confirming

    /** As {@link MemberService.Handler#confirm}. */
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

    /** As {@code RaftMember.add}. */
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
        String there = peerDirectory.nodeAt(raftAddress);
        if (!there.isEmpty() && !there.equals(nodeId)) {
            throw new MemberRefusedException(raftAddress + " is the address of member '" + there + "'");
        }
        MemberInfo own = peerDirectory.self();
        MemberInfo newcomer = peerDirectory.infoAt(raftAddress);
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
        long end = config.clock().nanos() + TimeUnit.MILLISECONDS.toNanos(CHANGE_MILLIS);
        while (group.find(nodeId) == null || group.isChanging()) {
            if (config.clock().nanos() - end > 0) {
                MemberInfo now = peerDirectory.infoAt(raftAddress);
                throw new MemberRefusedException(
                        "'" + nodeId + "' did not join within " + CHANGE_MILLIS / 1000 + " seconds"
                                + (now == null
                                        ? ": it does not answer any more"
                                        : "; it may still be copying blocks. Its status: "
                                                + now.details().problem()));
            }
            calls.pause(RETRY_MILLIS);
        }
        awaitCurrent();
    }

    private static String unreachable(String nodeId, String raftAddress) {
        return "no server answers at " + raftAddress + ", the Raft address of '" + nodeId + "'. Start that server with"
                + " --cluster-id " + nodeId + " and --join HOST:PORT (any member); it then joins automatically."
                + " A stand-alone server has no Raft port and has already created its own ledger: restart it with"
                + " those options and a new, empty --data-dir";
    }

    /** As {@code RaftMember.remove}. */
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
        long end = config.clock().nanos() + TimeUnit.MILLISECONDS.toNanos(CHANGE_MILLIS);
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
                if (config.clock().nanos() - end > 0) {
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
     * Hands over a lead for which this member is not fit. Ratis refuses a transfer until the first entry of the term
     * and each change of the members are committed, which a disk that hangs prevents. Only stepping down would not do,
     * because the former leader usually wins again.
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

    /** This member cannot store a vote, so the others must be a majority without it. */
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
     * Hands the lead to another member, if this one has it and another one answers. Ratis would wait for seconds for a
     * member that has just stopped.
     *
     * @param toAny whether a member will do that cannot lead well, if there is no other
     */
    public void transferLeadership(boolean toAny) throws IOException {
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
        if (toAny && !unfit.isEmpty()) {
            group.transferLeadership(unfit.get(0));
        } else if (failure != null) {
            throw failure;
        }
    }

    /**
     * Adds or removes a member. Returns when the change is committed. Removing a member that is gone already succeeds,
     * because the request may be repeated.
     *
     * @throws MemberRefusedException if the change is not possible, and why
     * @throws IOException if it is to be asked for again, perhaps of another leader
     */
    public synchronized void change(MembershipChange change) throws IOException {
        GroupMembers members = group.committedMembers();
        if (change.removes()) {
            commitRemoval(members, change.nodeId());
        } else {
            commitAddition(members, change);
        }
    }

    /** As {@link MemberService.Handler#replace}. */
    public synchronized boolean replace(MembershipChange change) throws IOException {
        GroupMembers members = group.committedMembers();
        if (members.find(change.nodeId()) != null) {
            commitAddition(members, change);
            return true;
        }
        // The server deletes its log after this answer, so a former leader must not give it.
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

    /** A leader does not take its own vote away. The request is repeated at the next leader. */
    private void handOverIfSelf(RaftPeer leaving) throws IOException {
        if (group.isSelf(leaving)) {
            transferLeadership(true);
            throw new IOException("'" + Voter.nameOf(leaving.getId()) + "' has handed over the lead");
        }
    }

    /**
     * First each voter that has the newcomer's name or address becomes a vacancy. Then the newcomer is added. Each step
     * is a change of its own. The newcomer repeats its request, so the next leader goes on where this one has stopped.
     */
    private void commitAddition(GroupMembers before, MembershipChange change) throws IOException {
        assert Thread.holdsLock(this) : "one change at a time";
        RaftPeer newcomer = ReplicationGroup.peer(change.peerId(), change.raftAddress());
        if (before.voters().contains(newcomer)) {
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

    private static boolean sharesNameOrAddress(RaftPeer voter, MembershipChange change) {
        return Voter.nameOf(voter.getId()).equals(change.nodeId())
                || voter.getAddress().equals(change.raftAddress());
    }

    /**
     * A request may arrive after its sender has joined and was removed or replaced. A server that knows no members has
     * never joined. Any other must say that it still asks, unless its release says nothing.
     */
    private static void requireStillAsking(MemberInfo server) throws IOException {
        boolean asks = server.members().isEmpty()
                || server.intent() instanceof MemberIntent.AsksToBeAdded
                || server.details().equals(MemberInfo.Details.UNKNOWN);
        if (server.group() == null || !asks) {
            throw new IOException("'" + server.nodeId() + "' does not ask to be added now");
        }
    }

    /** The servers that form a cluster join one after the other, so any of them may run an older release. */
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
        int left = peers.size() - 1;
        int alive = left - lost.size();
        if (alive <= left / 2) {
            throw new MemberRefusedException("without '" + name + "' the cluster would have no majority: of the " + left
                    + " other members, " + String.join(", ", lost) + " cannot be reached. Remove those first");
        }
    }

    /**
     * A name is free if no other server answers to it. A shard follows the cluster, so there an id that the cluster has
     * given up is gone, even if its machine has returned.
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
     * Two members cannot have one address. Only the operator may remove a member from the cluster. A shard follows that
     * decision, so there the newcomer replaces the former owner of its address.
     */
    private void requireFreeAddress(MembershipChange change) throws MemberRefusedException {
        String owner = peerDirectory.nodeAt(change.raftAddress());
        if (group.shard() == 0 && !owner.isEmpty() && !owner.equals(change.nodeId())) {
            throw new MemberRefusedException(change.raftAddress() + " is the address of member '" + owner + "'. Run"
                    + " 'cluster remove " + owner + "', or start this server with --cluster-id " + owner
                    + " and an empty data directory");
        }
    }

    /** Tells a server that it is no member any more. Raft does not. */
    private void notifyRemoved(RaftPeer peer) {
        try {
            calls.notifyRemoved(peer);
        } catch (IOException e) {
            LOG.info("{} was removed, but could not be notified: {}", peer.getAddress(), e.getMessage());
        }
    }
}
