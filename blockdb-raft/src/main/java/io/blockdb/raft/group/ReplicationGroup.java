package io.blockdb.raft.group;

import io.blockdb.raft.calls.Voter;
import io.blockdb.raft.group.MemberService.SubmitOutcome;
import io.blockdb.raft.log.GroupIds;
import io.blockdb.raft.ratis.Divisions;
import io.blockdb.raft.ratis.OpenLogFile;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import org.apache.ratis.proto.RaftProtos.ServerRpcProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.GroupManagementRequest;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.SetConfigurationRequest;
import org.apache.ratis.protocol.SnapshotManagementRequest;
import org.apache.ratis.protocol.TransferLeadershipRequest;
import org.apache.ratis.protocol.exceptions.TimeoutIOException;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.LifeCycle;
import org.jspecify.annotations.Nullable;

/**
 * This server's handle on the Raft group of one shard, as a facade over Ratis. An unsharded cluster has only shard 0.
 * Ratis calls a server's instance of a group a <i>division</i>.
 *
 * <p>A Raft peer ID consists of the node ID, a tilde and a random suffix. A member whose directory was wiped has
 * forgotten its votes, so it must return under a new peer ID.
 *
 * <p>Threading: thread-safe. The simulation overrides the methods that call Ratis, and {@code GroupContract} tests both
 * implementations.
 */
public class ReplicationGroup {
    private static final long CHANGE_TIMEOUT_MILLIS = 30_000;
    private static final long TRANSFER_TIMEOUT_MILLIS = 2_000;
    private static final long LOST_MILLIS = 2_000;

    /**
     * The Ratis server; null until {@link #use} sets it. It is set late because the server needs the database, which in
     * turn needs this object.
     */
    private volatile @Nullable RaftServer ratisServer;

    private final ClientId client = ClientId.randomId();
    private final AtomicLong callIds = new AtomicLong();

    private final int shard;

    /** The group while this server's division is suspended, and otherwise null. */
    private volatile @Nullable RaftGroup suspended;

    private volatile boolean halted;
    private volatile boolean entering;

    /** An operation on a group's files that runs while Ratis has them closed. */
    @FunctionalInterface
    public interface Work {
        void run() throws IOException;
    }

    public ReplicationGroup(int shard) {
        this.shard = shard;
    }

    public int shard() {
        return shard;
    }

    public void use(RaftServer server) {
        ratisServer = server;
    }

    private RaftServer server() throws IOException {
        RaftServer server = ratisServer;
        if (server == null) {
            throw new IOException("Raft is not started yet");
        }
        return server;
    }

    /** Returns the group's ID, even while it is suspended, or null if this server belongs to no group of the shard. */
    public @Nullable RaftGroupId id() {
        RaftGroup suspendedGroup = suspended;
        RaftGroupId running = runningId();
        suspendedGroup = suspendedGroup == null ? suspended : suspendedGroup;
        return running != null || suspendedGroup == null ? running : suspendedGroup.getGroupId();
    }

    private @Nullable RaftGroupId runningId() {
        RaftServer server = ratisServer;
        for (RaftGroupId id : server == null ? List.<RaftGroupId>of() : server.getGroupIds()) {
            if (GroupIds.shardOf(id) == shard) {
                return id;
            }
        }
        return null;
    }

    /** Returns this server's Ratis division of the group, or null if it has none or Ratis is still opening the log. */
    public RaftServer.@Nullable Division division() {
        RaftGroupId id = runningId();
        try {
            RaftServer.Division division = id == null ? null : server().getDivision(id);
            // Ratis lists a division before it has started, and throws until the division has its log.
            return division == null || division.getRaftLog() == null ? null : division;
        } catch (IOException | IllegalStateException leavingOrStarting) {
            return null;
        }
    }

    /**
     * Returns the division without blocking, or null if it is absent, starting or suspended. {@link #division} may
     * block, because Ratis creates divisions on a thread that also opens logs.
     */
    public RaftServer.@Nullable Division activeDivision() {
        return isInactive() ? null : division();
    }

    private RaftGroupId require() throws IOException {
        RaftGroupId id = id();
        if (id == null) {
            throw new IOException("this server does not belong to a cluster yet");
        }
        return id;
    }

    public long term() {
        RaftServer.Division division = division();
        return division == null ? 0 : division.getInfo().getCurrentTerm();
    }

    public LogState logState() {
        return LogState.of(division());
    }

    public boolean leads() {
        RaftServer.Division division = division();
        return division != null && division.getInfo().isLeaderReady();
    }

    /**
     * Returns whether this member is the leader. Unlike {@link #leads}, this is true even before the first entry of its
     * term is committed.
     */
    public boolean isElected() {
        RaftServer.Division division = division();
        return division != null && division.getInfo().isLeader();
    }

    /** Returns the leader, or null if none is known. */
    public @Nullable RaftPeer leader() {
        RaftServer.Division division = division();
        RaftPeerId leader = division == null ? null : division.getInfo().getLeaderId();
        return division == null || leader == null
                ? null
                : division.getRaftConf().getPeer(leader);
    }

    /** Returns the leader's node ID, or an empty string if no leader is known. */
    public String leaderId() {
        RaftServer.Division division = division();
        RaftPeerId leader = division == null ? null : division.getInfo().getLeaderId();
        return leader == null ? "" : Voter.nameOf(leader);
    }

    /** Returns the voters in the local configuration. During a configuration change, these are the new voters. */
    public Collection<RaftPeer> peers() {
        RaftServer.Division division = division();
        if (division != null) {
            return division.getRaftConf().getCurrentPeers();
        }
        RaftGroup suspendedGroup = suspended;
        return suspendedGroup == null ? List.of() : suspendedGroup.getPeers();
    }

    /** Returns the voters, including those of the old configuration while a change is in progress. */
    public List<RaftPeer> currentAndFormerPeers() {
        RaftServer.Division division = division();
        return List.copyOf(division == null ? peers() : division.getRaftConf().getAllPeers());
    }

    /** Returns whether this server is a voter in the local configuration. */
    public boolean listsSelf() {
        return peers().stream().anyMatch(this::isSelf);
    }

    /** Returns all voters except this server. */
    public List<RaftPeer> others() {
        return peers().stream().filter(peer -> !isSelf(peer)).toList();
    }

    /** Returns the other voters if this member is the leader, and otherwise an empty list. */
    public List<RaftPeer> followers() {
        return leads() ? others() : List.of();
    }

    /** Returns the voters together with the vacancies, which are the members being replaced. */
    public GroupMembers members() {
        return GroupMembers.decode(peers());
    }

    /** Returns all voters and vacancies except this server. */
    public List<RaftPeer> otherMembers() {
        return members().all().stream().filter(member -> !isSelf(member)).toList();
    }

    /** Returns the node IDs of all voters and vacancies. */
    public Set<String> names() {
        return members().all().stream().map(peer -> Voter.nameOf(peer.getId())).collect(Collectors.toSet());
    }

    /** Returns the voter with a node ID, or null if there is none. */
    public @Nullable RaftPeer find(String nodeId) {
        return peers().stream()
                .filter(peer -> Voter.nameOf(peer.getId()).equals(nodeId))
                .findAny()
                .orElse(null);
    }

    /** Appends a proposal to the Raft log if this member is the leader, without waiting for the commit. */
    public SubmitOutcome submit(byte[] proposal) {
        RaftServer.Division division = activeDivision();
        if (division == null) {
            return SubmitOutcome.NOT_APPENDED;
        }
        ProposalMessage submission = new ProposalMessage(proposal);
        CompletableFuture<RaftClientReply> reply;
        try {
            reply = Divisions.submit(
                    division,
                    RaftClientRequest.newBuilder()
                            .setClientId(client)
                            .setServerId(server().getId())
                            .setGroupId(division.getMemberId().getGroupId())
                            .setCallId(callIds.incrementAndGet())
                            .setMessage(submission)
                            .setType(RaftClientRequest.writeRequestType())
                            .build());
        } catch (IOException e) {
            reply = CompletableFuture.failedFuture(e);
        }

        return reply.isDone() && !submission.isTaken() ? SubmitOutcome.NOT_APPENDED : SubmitOutcome.UNKNOWN;
    }

    /** Creates a new Raft group with this server as its only voter. The {@code generation} is used only for shard 0. */
    public void form(RaftPeer self, long generation) throws IOException {
        enter(RaftGroup.valueOf(GroupIds.generate(shard, generation), self));
    }

    /** Stops this server's division, and keeps its log so that {@link #resume} can restart it. */
    public synchronized void suspend() throws IOException {
        RaftServer.Division division = division();
        if (division != null) {
            suspended = division.getGroup();
            prepareClosing();
            check(server().groupManagement(GroupManagementRequest.newRemove(
                    client, server().getId(), callIds.incrementAndGet(), require(), false, false)));
        }
    }

    /** Restarts a suspended division from its files on disk, unless the group was {@linkplain #halt halted}. */
    public synchronized void resume() throws IOException {
        RaftGroup suspendedGroup = suspended;
        if (suspendedGroup != null && !halted) {
            check(server().groupManagement(GroupManagementRequest.newAdd(
                    client, server().getId(), callIds.incrementAndGet(), suspendedGroup, false)));
            suspended = null;
        }
    }

    /**
     * Suspends the division, runs {@code meanwhile}, and resumes the division. Does nothing if there is no group, or it
     * was halted.
     */
    public synchronized void restart(Work meanwhile) throws IOException {
        if (id() == null || halted) {
            return;
        }
        suspend();
        try {
            meanwhile.run();
        } finally {
            resume();
        }
    }

    /** Suspends the division until this process ends. */
    public void halt() throws IOException {
        halted = true;
        suspend();
    }

    public boolean isHalted() {
        return halted;
    }

    /** Returns whether Ratis has closed this server's division by itself. */
    public synchronized boolean hasStopped() {
        RaftServer.Division division = division();
        return division != null && !division.getInfo().isAlive();
    }

    /** Makes Ratis open new connections to a member. May block for seconds. */
    public void reconnect(RaftPeerId member) {
        RaftServer server = ratisServer;
        if (server != null) {
            Divisions.reconnect(server, member);
        }
    }

    /**
     * Creates and starts this server's division of a group. A joining server must then be added by the leader.
     * {@link #suspend} blocks meanwhile, because Ratis cannot close a division that is still starting.
     */
    public synchronized void enter(RaftGroup group) throws IOException {
        entering = true;
        try {
            check(server().groupManagement(GroupManagementRequest.newAdd(
                    client, server().getId(), callIds.incrementAndGet(), group, true)));
        } finally {
            entering = false;
        }
    }

    /**
     * Stops the log's cache eviction thread, which could deadlock with closing. Must be called before the division is
     * closed.
     */
    public void prepareClosing() {
        RaftServer.Division division = division();
        if (division != null && division.getInfo().getLifeCycleState() == LifeCycle.State.RUNNING) {
            OpenLogFile.prepareClosing(division.getRaftLog());
        }
    }

    /** Returns whether this server's division is suspended, or has not finished starting. */
    public boolean isInactive() {
        return entering || suspended != null;
    }

    /** Stops the division and forgets the group, which has removed this server. The log stays on disk. */
    public synchronized void leave() throws IOException {
        suspend();
        suspended = null;
    }

    /** Returns whether the local configuration is a joint one, which means that a change is in progress. */
    public boolean isChanging() {
        RaftServer.Division division = division();
        return division != null && !division.getRaftConf().getPreviousPeers().isEmpty();
    }

    public boolean isSelf(RaftPeer peer) {
        RaftServer server = ratisServer;
        return server != null && peer.getId().equals(server.getId());
    }

    /**
     * Returns the milliseconds since a follower last responded to this leader, or {@link Long#MAX_VALUE} if this member
     * does not lead that follower.
     */
    public long silenceMillis(RaftPeer follower) {
        RaftServer.Division division = division();
        if (division != null) {
            for (ServerRpcProto known :
                    division.getInfo().getRoleInfoProto().getLeaderInfo().getFollowerInfoList()) {
                if (known.getId().getId().equals(follower.getId().toByteString())) {
                    return known.getLastRpcElapsedTimeMs();
                }
            }
        }
        return Long.MAX_VALUE;
    }

    /** Returns whether a follower has not responded to this leader for more than two seconds. */
    public boolean isLost(RaftPeer follower) {
        return silenceMillis(follower) > LOST_MILLIS;
    }

    /**
     * Returns the committed configuration, on which the next change must be based.
     *
     * @throws IOException unless this member is the leader, has committed an entry of its term, and has committed the
     *     last change
     */
    public GroupMembers committedMembers() throws IOException {
        return GroupMembers.decode(Divisions.committedMembers(requireDivision()));
    }

    /**
     * Changes the Raft configuration on the leader, and returns when the change is committed.
     *
     * <p>At most one voter may be added or removed. A new Ratis leader uses the new configuration alone, even if the
     * joint configuration was never committed. Every quorum of the new configuration must therefore overlap every
     * quorum of the old one.
     *
     * @param current the expected {@link #committedMembers}; the change fails if they differ
     */
    public void setMembers(GroupMembers current, GroupMembers next) throws IOException {
        if (current.changedVoters(next) > 1) {
            throw new IllegalArgumentException("more than one id changes from " + current + " to " + next);
        }
        check(Divisions.changeMembers(
                requireDivision(),
                peers -> Set.copyOf(GroupMembers.decode(peers).all()).equals(Set.copyOf(current.all())),
                new SetConfigurationRequest(
                        client, server().getId(), require(), callIds.incrementAndGet(), next.encode())));
    }

    private RaftServer.Division requireDivision() throws IOException {
        RaftServer.Division division = division();
        if (division == null) {
            throw new IOException("this server does not take part in the cluster now");
        }
        return division;
    }

    public static RaftPeer peer(String peerId, String raftAddress) {
        return RaftPeer.newBuilder()
                .setId(peerId)
                .setAddress(raftAddress)
                .setClientAddress(raftAddress)
                .build();
    }

    /**
     * Makes this follower a candidate immediately, unless a newer term has begun. This uses the same request as a
     * leadership transfer.
     */
    public void campaign(RaftPeerId formerLeader) throws IOException {
        RaftServer.Division division = division();
        if (division == null || !division.getInfo().isFollower()) {
            return;
        }
        Divisions.campaign(division, formerLeader);
    }

    /**
     * Asks a follower to start an election immediately. Returns false if the follower rejects the request, as it does
     * while it lacks entries.
     */
    public boolean nominate(RaftPeerId follower) throws IOException {
        RaftServer.Division division = division();
        return division != null && Divisions.nominate(division, follower);
    }

    /** Transfers leadership to a follower, and waits up to two seconds for the result. */
    public void transferLeadership(RaftPeer follower) throws IOException {
        RaftClientReply reply = server().transferLeadership(new TransferLeadershipRequest(
                client,
                server().getId(),
                require(),
                callIds.incrementAndGet(),
                follower.getId(),
                TRANSFER_TIMEOUT_MILLIS));
        RaftServer.Division division = division();
        if (!reply.isSuccess() && division != null) {
            Divisions.endTransfer(division);
        }
        check(reply);
    }

    /** Takes a Ratis snapshot: syncs the ledger up to the applied index, and lets Ratis purge the log up to there. */
    public void compactLog() throws IOException {
        long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(CHANGE_TIMEOUT_MILLIS);
        while (true) {
            try {
                check(server().snapshotManagement(SnapshotManagementRequest.newCreate(
                        client, server().getId(), require(), callIds.incrementAndGet(), CHANGE_TIMEOUT_MILLIS, 1)));
                return;
            } catch (TimeoutIOException timeout) {
                // Ratis patch "purge after an earlier timer": retry until the real deadline. Ratis never cancels the
                // timer of an earlier snapshot request, which then fails whichever request is pending.
                if (System.nanoTime() - deadline >= 0) {
                    throw timeout;
                }
            }
        }
    }

    private static void check(RaftClientReply reply) throws IOException {
        if (!reply.isSuccess()) {
            throw reply.getException() == null ? new IOException(reply.toString()) : reply.getException();
        }
    }
}
