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
 * The Raft group of one shard, once this process belongs to it. A cluster without shards has only shard 0.
 *
 * <p>A peer id is the member's name, a tilde and a random part: a member whose directory was emptied must not vote as
 * if it remembered, so it comes back under another id.
 *
 * <p>Threading: any thread. The simulation overrides the methods that call Ratis; {@code GroupContract} compares the
 * two.
 */
public class ReplicationGroup {
    private static final long CHANGE_TIMEOUT_MILLIS = 30_000;
    private static final long TRANSFER_TIMEOUT_MILLIS = 2_000;
    private static final long LOST_MILLIS = 2_000;

    /** Set once the server exists, which needs the database, which needs this. */
    private volatile @Nullable RaftServer started;

    private final ClientId client = ClientId.randomId();
    private final AtomicLong calls = new AtomicLong();

    private final int shard;

    /** The group while this process has left it for a time; else null. */
    private volatile @Nullable RaftGroup suspended;

    private volatile boolean halted;
    private volatile boolean entering;

    /** Work on the files of a group, while Ratis does not use them. */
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
        started = server;
    }

    private RaftServer server() throws IOException {
        RaftServer server = started;
        if (server == null) {
            throw new IOException("Raft is not started yet");
        }
        return server;
    }

    /** The group's id, or null if this process belongs to none. */
    public @Nullable RaftGroupId id() {
        RaftGroup away = suspended;
        RaftGroupId running = runningId();
        away = away == null ? suspended : away;
        return running != null || away == null ? running : away.getGroupId();
    }

    private @Nullable RaftGroupId runningId() {
        RaftServer server = started;
        for (RaftGroupId id : server == null ? List.<RaftGroupId>of() : server.getGroupIds()) {
            if (GroupIds.shardOf(id) == shard) {
                return id;
            }
        }
        return null;
    }

    /** This process's part of the group; null if it has none, or while Ratis opens its log. */
    public RaftServer.@Nullable Division division() {
        RaftGroupId id = runningId();
        try {
            RaftServer.Division division = id == null ? null : server().getDivision(id);
            // Ratis lists a part before it has started, and throws until that part has its log.
            return division == null || division.getRaftLog() == null ? null : division;
        } catch (IOException | IllegalStateException leavingOrStarting) {
            return null;
        }
    }

    /** As {@link #division}, for threads that must not wait. Ratis creates a part in a thread that also opens logs. */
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

    /** As {@link #leads}, also before the first entry of this member's term is committed. */
    public boolean isElected() {
        RaftServer.Division division = division();
        return division != null && division.getInfo().isLeader();
    }

    /** The leader, or null if none is known. */
    public @Nullable RaftPeer leader() {
        RaftServer.Division division = division();
        RaftPeerId leader = division == null ? null : division.getInfo().getLeaderId();
        return division == null || leader == null
                ? null
                : division.getRaftConf().getPeer(leader);
    }

    /** Name of the leader, or an empty text if none is known. */
    public String leaderId() {
        RaftServer.Division division = division();
        RaftPeerId leader = division == null ? null : division.getInfo().getLeaderId();
        return leader == null ? "" : Voter.nameOf(leader);
    }

    /** The members that vote. */
    public Collection<RaftPeer> peers() {
        RaftServer.Division division = division();
        if (division != null) {
            return division.getRaftConf().getCurrentPeers();
        }
        RaftGroup away = suspended;
        return away == null ? List.of() : away.getPeers();
    }

    /** As {@link #peers}, and while the members change also those from before. */
    public List<RaftPeer> currentAndFormerPeers() {
        RaftServer.Division division = division();
        return List.copyOf(division == null ? peers() : division.getRaftConf().getAllPeers());
    }

    /** Whether {@link #peers} has this process. */
    public boolean listsSelf() {
        return peers().stream().anyMatch(this::isSelf);
    }

    /** All voters but this process. */
    public List<RaftPeer> others() {
        return peers().stream().filter(peer -> !isSelf(peer)).toList();
    }

    /** The other members if this one leads, else none. */
    public List<RaftPeer> followers() {
        return leads() ? others() : List.of();
    }

    /** As {@link #peers}, with the members that are being replaced. */
    public GroupMembers members() {
        return GroupMembers.decode(peers());
    }

    /** As {@link #others}, with the members that are being replaced. */
    public List<RaftPeer> otherMembers() {
        return members().all().stream().filter(member -> !isSelf(member)).toList();
    }

    /** The names of all {@link #members}. */
    public Set<String> names() {
        return members().all().stream().map(peer -> Voter.nameOf(peer.getId())).collect(Collectors.toSet());
    }

    /** The voter of a name, or null. */
    public @Nullable RaftPeer find(String nodeId) {
        return peers().stream()
                .filter(peer -> Voter.nameOf(peer.getId()).equals(nodeId))
                .findAny()
                .orElse(null);
    }

    /** Appends a proposal to the log, if this member leads. */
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
                            .setCallId(calls.incrementAndGet())
                            .setMessage(submission)
                            .setType(RaftClientRequest.writeRequestType())
                            .build());
        } catch (IOException e) {
            reply = CompletableFuture.failedFuture(e);
        }

        return reply.isDone() && !submission.isTaken() ? SubmitOutcome.NOT_APPENDED : SubmitOutcome.UNKNOWN;
    }

    /** Creates a group of this process alone. Only shard 0 has a {@code Generation}. */
    public void form(RaftPeer self, long generation) throws IOException {
        enter(RaftGroup.valueOf(GroupIds.generate(shard, generation), self));
    }

    /** Stops taking part, and keeps the log, so that this process can go on later. */
    public synchronized void suspend() throws IOException {
        RaftServer.Division division = division();
        if (division != null) {
            suspended = division.getGroup();
            prepareClosing();
            check(server().groupManagement(GroupManagementRequest.newRemove(
                    client, server().getId(), calls.incrementAndGet(), require(), false, false)));
        }
    }

    /** Takes part again after {@link #suspend}, from what is on the disk. */
    public synchronized void resume() throws IOException {
        RaftGroup away = suspended;
        if (away != null && !halted) {
            check(server().groupManagement(GroupManagementRequest.newAdd(
                    client, server().getId(), calls.incrementAndGet(), away, false)));
            suspended = null;
        }
    }

    /** Suspends, does some work, and resumes. */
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

    /** Suspends until this process ends. */
    public void halt() throws IOException {
        halted = true;
        suspend();
    }

    public boolean isHalted() {
        return halted;
    }

    /** Whether Ratis has ended this process's part of the group by itself. */
    public synchronized boolean hasStopped() {
        RaftServer.Division division = division();
        return division != null && !division.getInfo().isAlive();
    }

    /** Has Ratis open new connections to a member. Takes seconds. */
    public void reconnect(RaftPeerId member) {
        RaftServer server = started;
        if (server != null) {
            Divisions.reconnect(server, member);
        }
    }

    /**
     * Takes part in a group, whose leader adds this process afterwards. {@link #suspend} waits meanwhile, because Ratis
     * cannot end a part that is still starting.
     */
    public synchronized void enter(RaftGroup group) throws IOException {
        entering = true;
        try {
            check(server().groupManagement(GroupManagementRequest.newAdd(
                    client, server().getId(), calls.incrementAndGet(), group, true)));
        } finally {
            entering = false;
        }
    }

    /** Must precede each end of this process's part of the group. */
    public void prepareClosing() {
        RaftServer.Division division = division();
        if (division != null && division.getInfo().getLifeCycleState() == LifeCycle.State.RUNNING) {
            OpenLogFile.prepareClosing(division.getRaftLog());
        }
    }

    /** Whether this process's part of the group is suspended, or has not finished starting. */
    public boolean isInactive() {
        return entering || suspended != null;
    }

    /** Leaves the group, which has removed this process. Its log stays on the disk. */
    public synchronized void leave() throws IOException {
        suspend();
        suspended = null;
    }

    /** Whether a change of the members is under way. */
    public boolean isChanging() {
        RaftServer.Division division = division();
        return division != null && !division.getRaftConf().getPreviousPeers().isEmpty();
    }

    public boolean isSelf(RaftPeer peer) {
        RaftServer server = started;
        return server != null && peer.getId().equals(server.getId());
    }

    /** How long ago a follower last answered this member, which leads. */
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

    /** Whether a follower has not answered this member, which leads, for a while. */
    public boolean isLost(RaftPeer follower) {
        return silenceMillis(follower) > LOST_MILLIS;
    }

    /**
     * The list that the next change starts from.
     *
     * @throws IOException unless this member leads, has committed an entry of its term, and has committed the last
     *     change
     */
    public GroupMembers committedMembers() throws IOException {
        return GroupMembers.decode(Divisions.committedMembers(requireDivision()));
    }

    /**
     * Changes the members; only on the leader. Returns when the change is committed.
     *
     * <p>At most one id may come or go. A new leader of Ratis uses the new list alone, even if the joint list was never
     * committed. So each majority of the new list must have a member in common with each majority of the old one.
     *
     * @param current the {@link #committedMembers} as they must be now
     */
    public void setMembers(GroupMembers current, GroupMembers next) throws IOException {
        if (current.changedVoters(next) > 1) {
            throw new IllegalArgumentException("more than one id changes from " + current + " to " + next);
        }
        check(Divisions.changeMembers(
                requireDivision(),
                peers -> Set.copyOf(GroupMembers.decode(peers).all()).equals(Set.copyOf(current.all())),
                new SetConfigurationRequest(
                        client, server().getId(), require(), calls.incrementAndGet(), next.encode())));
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
     * Makes this member a candidate now, unless a newer term has begun. A leader sends the same request to hand over.
     */
    public void campaign(RaftPeerId formerLeader) throws IOException {
        RaftServer.Division division = division();
        if (division == null || !division.getInfo().isFollower()) {
            return;
        }
        Divisions.campaign(division, formerLeader);
    }

    /** Asks a follower to become a candidate now. Returns false if it refuses, as it does while it lacks entries. */
    public boolean nominate(RaftPeerId follower) throws IOException {
        RaftServer.Division division = division();
        return division != null && Divisions.nominate(division, follower);
    }

    /** Hands the lead to a follower. */
    public void transferLeadership(RaftPeer follower) throws IOException {
        RaftClientReply reply = server().transferLeadership(new TransferLeadershipRequest(
                client,
                server().getId(),
                require(),
                calls.incrementAndGet(),
                follower.getId(),
                TRANSFER_TIMEOUT_MILLIS));
        RaftServer.Division division = division();
        if (!reply.isSuccess() && division != null) {
            Divisions.endTransfer(division);
        }
        check(reply);
    }

    /** Syncs the ledger as far as the log was applied, and lets Ratis delete what comes before. */
    public void compactLog() throws IOException {
        long end = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(CHANGE_TIMEOUT_MILLIS);
        while (true) {
            try {
                check(server().snapshotManagement(SnapshotManagementRequest.newCreate(
                        client, server().getId(), require(), calls.incrementAndGet(), CHANGE_TIMEOUT_MILLIS, 1)));
                return;
            } catch (TimeoutIOException timeout) {
                // Ratis never cancels the timer of a request. It ends whichever request is waiting then.
                if (System.nanoTime() - end >= 0) {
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
