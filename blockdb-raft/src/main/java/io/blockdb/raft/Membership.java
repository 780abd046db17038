package io.blockdb.raft;

import io.blockdb.io.Environment.Clock;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.apache.ratis.protocol.RaftPeer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Who belongs to the cluster. The Raft configuration is the only list of the members; what else is known of them, they say
 * themselves.
 *
 * <p>Threading: any thread.
 */
final class Membership {
    private static final Logger LOG = LoggerFactory.getLogger(Membership.class);

    /** How long the state of the members may take to gather. */
    private static final long STATUS_MILLIS = 800;

    /** Ratis takes about a second to leave a group. */
    private static final long DISMISS_MILLIS = 3_000;

    private static final long CHANGE_MILLIS = 30_000;
    private static final long RETRY_MILLIS = 50;

    private final Group group;
    private final Channels channels;
    private final Executor workers;
    private final Clock clock;
    private final Supplier<MemberInfo> self;
    private final Supplier<CompletableFuture<Void>> current;

    /** What the other members last answered, by their address. */
    private final Map<String, Answer> answers = new ConcurrentHashMap<>();

    private record Answer(MemberInfo info, long time, long clockOffsetMillis) {}

    /**
     * @param self what this member says of itself
     * @param current completes once this member knows everything that was committed before
     */
    Membership(
            Group group,
            Channels channels,
            Executor workers,
            Clock clock,
            Supplier<MemberInfo> self,
            Supplier<CompletableFuture<Void>> current) {
        this.group = group;
        this.channels = channels;
        this.workers = workers;
        this.clock = clock;
        this.self = self;
        this.current = current;
    }

    // ---- Asking

    /** What another member says of itself, or null if it does not answer in time. */
    @Nullable
    MemberInfo ask(String address, long timeoutMillis) {
        try {
            long before = clock.micros();
            MemberInfo info = MemberService.info(channels.to(address), address, timeoutMillis);
            long offset = offset(before, info.time(), clock.micros());
            answers.put(address, new Answer(info, System.nanoTime(), TimeUnit.MICROSECONDS.toMillis(offset)));
            return info;
        } catch (IOException e) {
            LOG.debug("{} does not say what it holds: {}", address, e.toString());
            return null;
        }
    }

    /** How far another clock is off at least, if it was read between two times of this one. */
    static long offset(long before, long other, long after) {
        return other > after ? other - after : Math.min(0, other - before);
    }

    /** What this member says of itself. */
    MemberInfo self() {
        return self.get();
    }

    /** All members, this one first. */
    List<MemberStatus> members() {
        MemberInfo own = self.get();
        List<RaftPeer> others = new ArrayList<>(group.peers());
        others.removeIf(peer -> peer.getAddress().equals(own.raftAddress()));
        List<CompletableFuture<@Nullable MemberInfo>> asked = new ArrayList<>();
        for (RaftPeer peer : others) {
            asked.add(CompletableFuture.supplyAsync(() -> ask(peer.getAddress(), STATUS_MILLIS), workers));
        }
        List<MemberStatus> members = new ArrayList<>();
        members.add(status(own, own, 0, 0, true, true));
        for (int i = 0; i < others.size(); i++) {
            RaftPeer peer = others.get(i);
            boolean reachable = asked.get(i).join() != null;
            Answer last = answers.get(peer.getAddress());
            members.add(
                    last == null
                            ? new MemberStatus(
                                    Group.nodeId(peer.getId()),
                                    peer.getAddress(),
                                    "",
                                    "",
                                    0,
                                    "",
                                    0,
                                    "",
                                    -1,
                                    0,
                                    own.erasedBlocks() > 0,
                                    false,
                                    false)
                            : status(
                                    own,
                                    last.info(),
                                    TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - last.time()),
                                    last.clockOffsetMillis(),
                                    reachable,
                                    false));
        }
        return members;
    }

    private MemberStatus status(
            MemberInfo own,
            MemberInfo info,
            long lastContactMillis,
            long clockOffsetMillis,
            boolean reachable,
            boolean self) {
        return new MemberStatus(
                info.nodeId(),
                info.raftAddress(),
                info.httpAddress(),
                reachable ? info.role() : "",
                info.term(),
                reachable ? nodeAt(info.leader()) : "",
                info.blocks(),
                info.lastHash(),
                lastContactMillis,
                clockOffsetMillis,
                info.holdsErased() || info.blocks() < own.erasedBlocks(),
                reachable,
                self);
    }

    /** Name of the member with a Raft address, empty if there is none. */
    private String nodeAt(String raftAddress) {
        for (RaftPeer peer : group.peers()) {
            if (peer.getAddress().equals(raftAddress)) {
                return Group.nodeId(peer.getId());
            }
        }
        return "";
    }

    private static @Nullable RaftPeer find(Iterable<RaftPeer> peers, String nodeId) {
        for (RaftPeer peer : peers) {
            if (Group.nodeId(peer.getId()).equals(nodeId)) {
                return peer;
            }
        }
        return null;
    }

    // ---- Changing, from any member

    /** As {@link RaftMember#add}. */
    void add(String nodeId, String raftAddress) throws IOException {
        awaitCurrent();
        RaftPeer known = find(group.peers(), nodeId);
        if (known != null && known.getAddress().equals(raftAddress)) {
            return;
        }
        if (known != null) {
            throw new MemberRefusedException("'" + nodeId + "' is a member already, at " + known.getAddress()
                    + "; remove it first, or give the new one another name");
        }
        String there = nodeAt(raftAddress);
        if (!there.isEmpty()) {
            throw new MemberRefusedException(raftAddress + " is the address of member '" + there + "'");
        }
        MemberInfo own = self.get();
        MemberInfo newcomer = ask(raftAddress, STATUS_MILLIS);
        if (newcomer == null) {
            throw new MemberRefusedException("no server answers at " + raftAddress
                    + "; start it there with --join, and it becomes a member by itself");
        }
        if (!newcomer.nodeId().equals(nodeId)) {
            throw new MemberRefusedException(
                    "the server at " + raftAddress + " is called '" + newcomer.nodeId() + "', not '" + nodeId + "'");
        }
        if (newcomer.group() != null && !newcomer.group().equals(own.group())) {
            throw new MemberRefusedException("'" + nodeId + "' belongs to another cluster");
        }
        MemberService.invite(channels.to(raftAddress), raftAddress, own.raftAddress(), STATUS_MILLIS);
        long end = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(CHANGE_MILLIS);
        while (find(group.peers(), nodeId) == null || group.isChanging()) {
            if (System.nanoTime() - end > 0) {
                MemberInfo now = ask(raftAddress, STATUS_MILLIS);
                throw new MemberRefusedException(
                        "'" + nodeId + "' did not join within " + CHANGE_MILLIS / 1000 + " seconds"
                                + (now == null ? ": it does not answer any more" : "; it may still be copying blocks"));
            }
            pause();
        }
        awaitCurrent();
    }

    /** As {@link RaftMember#remove}. */
    void remove(String nodeId) throws IOException {
        awaitCurrent();
        if (find(group.peers(), nodeId) == null) {
            throw new MemberRefusedException("there is no member '" + nodeId + "'");
        }
        MembershipChange change = MembershipChange.remove(nodeId);
        long end = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(CHANGE_MILLIS);
        for (; ; ) {
            String leader = group.leader();
            try {
                if (leader == null) {
                    throw new IOException("the cluster has no leader");
                }
                if (leader.equals(self.get().raftAddress())) {
                    change(change);
                } else {
                    MemberService.change(channels.to(leader), leader, change, CHANGE_MILLIS);
                }
                return;
            } catch (MemberRefusedException e) {
                throw e;
            } catch (IOException e) {
                if (System.nanoTime() - end > 0) {
                    throw e;
                }
                LOG.debug("'{}' is not removed yet: {}", nodeId, e.toString());
            }
            pause();
        }
    }

    private void awaitCurrent() throws IOException {
        try {
            current.get().get(CHANGE_MILLIS, TimeUnit.MILLISECONDS);
        } catch (ExecutionException | TimeoutException e) {
            Throwable cause = e.getCause() == null ? e : e.getCause();
            throw new MemberRefusedException("the members cannot be changed now: " + cause.getMessage());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted while the members were asked", e);
        }
    }

    private static void pause() {
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(RETRY_MILLIS));
    }

    // ---- Changing, on the leader

    /**
     * Hands the lead to another member, if this one has it and another one answers. Ratis would wait for seconds for a
     * member that has just stopped.
     */
    void handOver() throws IOException {
        IOException failure = null;
        for (RaftPeer follower : group.followers()) {
            try {
                MemberInfo info = group.isLost(follower) ? null : ask(follower.getAddress(), STATUS_MILLIS);
                if (info != null && info.group() != null && group.leads()) {
                    group.handOver(List.of(follower));
                    return;
                }
            } catch (IOException e) {
                failure = e;
            }
        }
        if (failure != null) {
            throw failure;
        }
    }

    /**
     * Adds or removes a member. Returns when the change is committed. Removing a member that is gone already succeeds, because the
     * request may be repeated.
     *
     * @throws MemberRefusedException if the change is not possible, and why
     * @throws IOException if it is to be asked for again, perhaps of another leader
     */
    synchronized void change(MembershipChange change) throws IOException {
        if (!group.leads()) {
            throw new IOException("the member that was asked does not lead the cluster yet");
        }
        List<RaftPeer> peers = new ArrayList<>(group.peers());
        List<RaftPeer> next = new ArrayList<>(peers);
        RaftPeer known = find(peers, change.nodeId());
        if (change.removes()) {
            if (known == null) {
                return;
            }
            requireMajorityWithout(peers, known);
            if (group.isSelf(known)) {
                handOver();
                throw new IOException("'" + change.nodeId() + "' has handed over the lead");
            }
            next.remove(known);
        } else {
            if (known != null && known.getId().toString().equals(change.peerId())) {
                return;
            }
            requireGone(known, change);
            next.remove(known);
            next.add(Group.peer(change.peerId(), change.raftAddress()));
        }
        group.setPeers(peers, next);
        if (known != null && change.removes()) {
            dismiss(known);
        }
    }

    private void requireMajorityWithout(List<RaftPeer> peers, RaftPeer removed) throws IOException {
        String name = Group.nodeId(removed.getId());
        if (peers.size() == 1) {
            throw new MemberRefusedException("'" + name + "' is the only member");
        }
        List<String> lost = new ArrayList<>();
        for (RaftPeer peer : peers) {
            if (!peer.equals(removed) && !group.isSelf(peer) && group.isLost(peer)) {
                lost.add(Group.nodeId(peer.getId()));
            }
        }
        int left = peers.size() - 1;
        int alive = left - lost.size();
        if (alive <= left / 2) {
            throw new MemberRefusedException("without '" + name + "' the cluster would have no majority: of the " + left
                    + " other members, " + String.join(", ", lost) + " cannot be reached. Remove those first");
        }
    }

    /** A name is free if no other server answers to it. */
    private void requireGone(@Nullable RaftPeer known, MembershipChange change) throws MemberRefusedException {
        if (known == null || known.getAddress().equals(change.raftAddress())) {
            return;
        }
        MemberInfo there = ask(known.getAddress(), STATUS_MILLIS);
        if (there != null && there.nodeId().equals(change.nodeId())) {
            throw new MemberRefusedException("'" + change.nodeId() + "' is a member already, at " + known.getAddress()
                    + "; give this server another --cluster-id");
        }
    }

    /** Tells a server that it is no member any more. Raft does not. */
    private void dismiss(RaftPeer peer) {
        try {
            MemberService.dismiss(channels.to(peer.getAddress()), peer.getAddress(), DISMISS_MILLIS);
        } catch (IOException e) {
            LOG.info("{} was removed, and does not know it yet: {}", peer.getAddress(), e.getMessage());
        }
    }
}
