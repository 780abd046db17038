package io.blockdb.raft.group;

import io.blockdb.io.Environment.Clock;
import io.blockdb.raft.calls.MemberChannels;
import io.blockdb.raft.calls.Voter;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Requests the status of other servers, and caches the members' last responses. The Raft configuration is the only list
 * of members, and everything else about a member comes from its own response. The simulation overrides {@link #infoAt}.
 *
 * <p>Threading: thread-safe.
 */
public class PeerDirectory {
    private static final Logger LOG = LoggerFactory.getLogger(PeerDirectory.class);

    /** The timeout of a status request. */
    private static final long STATUS_TIMEOUT_MILLIS = 1_000;

    private static final String CHECK_NAMES = ". If that lasts, check the name service";

    private final ReplicationGroup group;
    private final MemberChannels channels;
    private final Executor workers;
    private final Clock clock;
    private final Supplier<MemberInfo> self;
    private final Consumer<MemberInfo> onResponse;

    private final Map<RaftPeerId, CachedInfo> lastResponses = new ConcurrentHashMap<>();
    private final Set<RaftPeerId> unreachable = ConcurrentHashMap.newKeySet();
    private volatile List<MemberStatus> newest = List.of();

    /** For each address at which a running server rejected the last call, the reason. */
    private final Map<String, String> rejections = new ConcurrentHashMap<>();

    /**
     * For each unreachable member, the problem that its replacement reports; empty if there is no replacement. A
     * replacement is a server with the member's node ID and address, but another peer ID.
     */
    private final Map<RaftPeerId, String> successorProblems = new ConcurrentHashMap<>();

    /**
     * Maps each address that reaches the wrong server to that server's node ID. A server is the wrong one if it
     * advertises a different address.
     */
    private final Map<String, String> misroutedAddresses = new ConcurrentHashMap<>();

    private record CachedInfo(MemberInfo info, long time, long clockOffsetMillis) {}

    /**
     * Creates the directory for the replica in {@code group}.
     *
     * @param self supplies this member's own status
     * @param onResponse receives every status response, including those from non-members
     */
    public PeerDirectory(
            ReplicationGroup group,
            MemberChannels channels,
            Executor workers,
            Clock clock,
            Supplier<MemberInfo> self,
            Consumer<MemberInfo> onResponse) {
        this.group = group;
        this.channels = channels;
        this.workers = workers;
        this.clock = clock;
        this.self = self;
        this.onResponse = onResponse;
    }

    /** Returns the status that this member reports to its peers. */
    public MemberInfo self() {
        return self.get();
    }

    /** Requests the status of whichever server is at an address. Returns null if the call fails or times out. */
    public @Nullable MemberInfo infoAt(String address) {
        try {
            MemberInfo info = MemberService.info(channels.to(address), STATUS_TIMEOUT_MILLIS);
            rejections.remove(address);
            checkAddress(address, info);
            onResponse.accept(info);
            return info;
        } catch (IOException e) {
            LOG.debug("{} does not say what it holds: {}", address, e.toString());
            misroutedAddresses.remove(address);
            String refusal = channels.refusal(e);
            if (refusal.isEmpty()) {
                rejections.remove(address);
            } else if (rejections.put(address, refusal) == null && group.shard() == 0) {
                LOG.warn("{}: {}", address, refusal);
            }
            return null;
        }
    }

    /**
     * Reconnects if an address has led to a server that advertises a different address. DNS is resolved only for new
     * connections, and a connection to the wrong server would otherwise stay open.
     */
    private void checkAddress(String address, MemberInfo response) {
        if (response.raftAddress().equals(address)) {
            misroutedAddresses.remove(address);
            return;
        }
        misroutedAddresses.put(address, response.nodeId());
        if (channels.reconnect(address)) {
            group.others().stream()
                    .filter(peer -> peer.getAddress().equals(address))
                    .forEach(peer -> workers.execute(() -> group.reconnect(peer.getId())));
        }
    }

    /**
     * Returns a warning that names the members whose addresses lead to other servers, or an empty string if there are
     * none.
     */
    public String wrongAddresses() {
        String wrong = misroutedAddresses.isEmpty()
                ? ""
                : group.others().stream()
                        .map(this::wrongAddress)
                        .filter(text -> !text.isEmpty())
                        .collect(Collectors.joining(", "));
        return wrong.isEmpty() ? "" : wrong + CHECK_NAMES;
    }

    private String wrongAddress(RaftPeer member) {
        String stranger = misroutedAddresses.get(member.getAddress());
        return stranger == null
                ? ""
                : "the address " + member.getAddress() + " of " + Voter.nameOf(member.getId()) + " answers as "
                        + stranger;
    }

    /**
     * Returns the {@link #wrongAddresses} warning if those addresses cut this member off from its leader or from a
     * quorum, and otherwise an empty string.
     */
    public String cutOffReason() {
        if (misroutedAddresses.isEmpty()) {
            return "";
        }
        RaftPeer leader = group.leader();
        List<RaftPeer> lost = group.others().stream()
                .filter(peer -> misroutedAddresses.containsKey(peer.getAddress()))
                .toList();
        return (leader != null && lost.contains(leader))
                        || 2 * lost.size() >= group.peers().size()
                ? wrongAddresses()
                : "";
    }

    /**
     * Returns a message suffix that lists the running servers that cannot be called, with the reasons, or an empty
     * string if there are none.
     */
    public String refusals() {
        String wrong = wrongAddresses();
        return rejections.entrySet().stream()
                .map(server -> "; " + server.getKey() + ": " + server.getValue())
                .collect(Collectors.joining("", "", wrong.isEmpty() ? "" : "; " + wrong));
    }

    /** Returns why a running server rejected the last call to an address, or null if there was no such rejection. */
    public @Nullable String refusalAt(String address) {
        return rejections.get(address);
    }

    private String whyUnreachable(RaftPeer member) {
        String wrong = wrongAddress(member);
        String problem = wrong.isEmpty() ? successorProblems.getOrDefault(member.getId(), "") : wrong + CHECK_NAMES;
        return problem.isEmpty() ? rejections.getOrDefault(member.getAddress(), MemberStatus.SILENT) : problem;
    }

    /**
     * Requests and caches a member's status. Returns null if the member does not respond in time, or another server has
     * its address.
     */
    public @Nullable MemberInfo fetchInfo(RaftPeer member) {
        long before = clock.micros();
        MemberInfo info = infoAt(member.getAddress());
        if (info == null || !info.is(member.getId())) {
            boolean sameName = info != null && info.nodeId().equals(Voter.nameOf(member.getId()));
            successorProblems.put(
                    member.getId(), info != null && sameName ? info.details().problem() : "");
            unreachable.add(member.getId());
            return null;
        }
        long offset = offset(before, info.time(), clock.micros());
        lastResponses.put(
                member.getId(), new CachedInfo(info, System.nanoTime(), TimeUnit.MICROSECONDS.toMillis(offset)));
        unreachable.remove(member.getId());
        return info;
    }

    /**
     * Requests the status of all other voters in parallel, and returns the responses that arrive. Blocks for up to a
     * second.
     */
    public List<MemberInfo> fetchAll() {
        List<MemberInfo> all = new ArrayList<>();
        group.others().stream()
                .map(member -> CompletableFuture.supplyAsync(() -> Optional.ofNullable(fetchInfo(member)), workers))
                .toList()
                .forEach(response -> response.join().ifPresent(all::add));
        return all;
    }

    /** Returns whether the last status request to a member failed. */
    public boolean wasUnreachable(RaftPeer member) {
        return unreachable.contains(member.getId());
    }

    /**
     * Returns the smallest clock offset that explains a remote reading {@code other}, taken between the local readings
     * {@code before} and {@code after}. A positive result means that the remote clock is ahead.
     */
    public static long offset(long before, long other, long after) {
        return other > after ? other - after : Math.min(0, other - before);
    }

    /** Queries all members and returns their status, with this member first. Blocks for up to a second. */
    public List<MemberStatus> members() {
        List<MemberInfo> answered = fetchAll();
        MemberInfo own = self.get();
        List<MemberStatus> members = new ArrayList<>();
        members.add(status(own, new CachedInfo(own, System.nanoTime(), 0), "", true));
        GroupMembers listed = group.members();
        for (RaftPeer peer : listed.all()) {
            if (group.isSelf(peer)) {
                continue;
            }
            CachedInfo last = lastResponses.get(peer.getId());
            if (last != null) {
                boolean reachable = answered.stream().anyMatch(info -> info.is(peer.getId()));
                members.add(status(own, last, reachable ? "" : whyUnreachable(peer), false));
            } else if (!Voter.nameOf(peer.getId()).equals(own.nodeId())) {
                String problem =
                        listed.vacancies().contains(peer) ? MemberStatus.beingReplaced(peer) : whyUnreachable(peer);
                members.add(MemberStatus.neverContacted(peer, own.erasedBlocks() > 0, problem));
            }
        }
        newest = List.copyOf(members);
        return members;
    }

    /** Returns the cached result of the last {@link #members} call. A serving member refreshes it every few seconds. */
    public List<MemberStatus> newest() {
        return newest;
    }

    /**
     * Builds a member's status from its last response.
     *
     * @param unreachableReason why the member does not respond now; empty if it does
     */
    private MemberStatus status(MemberInfo own, CachedInfo response, String unreachableReason, boolean self) {
        boolean reachable = unreachableReason.isEmpty();
        MemberInfo info = response.info();
        return new MemberStatus(
                info.nodeId(),
                info.raftAddress(),
                info.httpAddress(),
                reachable ? info.role() : "",
                info.term(),
                reachable ? nodeAt(info.leader()) : "",
                info.blocks(),
                info.lastHash(),
                self ? 0 : TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - response.time()),
                response.clockOffsetMillis(),
                info.holdsErased() || info.blocks() < own.erasedBlocks(),
                reachable,
                self,
                reachable ? info.details().problem() : unreachableReason,
                reachable ? info.server().condition() : MemberCondition.NONE,
                info.policy());
    }

    /** Returns the node ID of the member with a Raft address, or an empty string if there is none. */
    public String nodeAt(String raftAddress) {
        for (RaftPeer peer : group.members().all()) {
            if (peer.getAddress().equals(raftAddress)) {
                return Voter.nameOf(peer.getId());
            }
        }
        return "";
    }
}
