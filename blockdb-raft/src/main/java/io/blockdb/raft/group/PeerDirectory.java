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
 * Asks other servers what they hold, and remembers what the members have said. The Raft configuration is the only list
 * of the members; what else is known of them, they say themselves. The simulation overrides {@link #infoAt}.
 *
 * <p>Threading: any thread.
 */
public class PeerDirectory {
    private static final Logger LOG = LoggerFactory.getLogger(PeerDirectory.class);

    /** How long a server has to answer. */
    private static final long ANSWER_MILLIS = 1_000;

    private static final String CHECK_NAMES = ". If that lasts, check the name service";

    private final ReplicationGroup group;
    private final MemberChannels channels;
    private final Executor workers;
    private final Clock clock;
    private final Supplier<MemberInfo> self;
    private final Consumer<MemberInfo> met;

    private final Map<RaftPeerId, CachedInfo> answers = new ConcurrentHashMap<>();
    private final Set<RaftPeerId> silent = ConcurrentHashMap.newKeySet();
    private volatile List<MemberStatus> newest = List.of();

    /** Why the last call to an address has failed, if a server runs there. */
    private final Map<String, String> refusals = new ConcurrentHashMap<>();

    /** The problem of a server that has a member's name and address, but another id. */
    private final Map<RaftPeerId, String> successors = new ConcurrentHashMap<>();

    /** Who has last answered at an address, if that server has another address. */
    private final Map<String, String> strangers = new ConcurrentHashMap<>();

    private record CachedInfo(MemberInfo info, long time, long clockOffsetMillis) {}

    /**
     * @param self what this member says of itself
     * @param met gets every answer, also that of a stranger
     */
    public PeerDirectory(
            ReplicationGroup group,
            MemberChannels channels,
            Executor workers,
            Clock clock,
            Supplier<MemberInfo> self,
            Consumer<MemberInfo> met) {
        this.group = group;
        this.channels = channels;
        this.workers = workers;
        this.clock = clock;
        this.self = self;
        this.met = met;
    }

    /** What this member says of itself. */
    public MemberInfo self() {
        return self.get();
    }

    /** What the server at an address says of itself, whoever it is. Null if it does not answer in time. */
    public @Nullable MemberInfo infoAt(String address) {
        try {
            MemberInfo info = MemberService.info(channels.to(address), ANSWER_MILLIS);
            refusals.remove(address);
            checkAddress(address, info);
            met.accept(info);
            return info;
        } catch (IOException e) {
            LOG.debug("{} does not say what it holds: {}", address, e.toString());
            strangers.remove(address);
            String refusal = channels.refusal(e);
            if (refusal.isEmpty()) {
                refusals.remove(address);
            } else if (refusals.put(address, refusal) == null && group.shard() == 0) {
                LOG.warn("{}: {}", address, refusal);
            }
            return null;
        }
    }

    /** A name is resolved only for a new connection, and one that leads to the wrong server does not end by itself. */
    private void checkAddress(String address, MemberInfo answer) {
        if (answer.raftAddress().equals(address)) {
            strangers.remove(address);
            return;
        }
        strangers.put(address, answer.nodeId());
        if (channels.reconnect(address)) {
            group.others().stream()
                    .filter(peer -> peer.getAddress().equals(address))
                    .forEach(peer -> workers.execute(() -> group.reconnect(peer.getId())));
        }
    }

    /** Which members' addresses lead to other servers, and what to do; empty if none do. */
    public String wrongAddresses() {
        String wrong = strangers.isEmpty()
                ? ""
                : group.others().stream()
                        .map(this::wrongAddress)
                        .filter(text -> !text.isEmpty())
                        .collect(Collectors.joining(", "));
        return wrong.isEmpty() ? "" : wrong + CHECK_NAMES;
    }

    private String wrongAddress(RaftPeer member) {
        String stranger = strangers.get(member.getAddress());
        return stranger == null
                ? ""
                : "the address " + member.getAddress() + " of " + Voter.nameOf(member.getId()) + " answers as "
                        + stranger;
    }

    /** As {@link #wrongAddresses}, if they keep this member from its leader or from a majority. */
    public String cutOffReason() {
        if (strangers.isEmpty()) {
            return "";
        }
        RaftPeer leader = group.leader();
        List<RaftPeer> lost = group.others().stream()
                .filter(peer -> strangers.containsKey(peer.getAddress()))
                .toList();
        return (leader != null && lost.contains(leader))
                        || 2 * lost.size() >= group.peers().size()
                ? wrongAddresses()
                : "";
    }

    /** Which running servers cannot be called, and why, as the end of a message. Empty if there are none. */
    public String refusals() {
        String wrong = wrongAddresses();
        return refusals.entrySet().stream()
                .map(server -> "; " + server.getKey() + ": " + server.getValue())
                .collect(Collectors.joining("", "", wrong.isEmpty() ? "" : "; " + wrong));
    }

    /** Why the last call to an address has failed although a server runs there; else null. */
    public @Nullable String refusalAt(String address) {
        return refusals.get(address);
    }

    private String whySilent(RaftPeer member) {
        String wrong = wrongAddress(member);
        String problem = wrong.isEmpty() ? successors.getOrDefault(member.getId(), "") : wrong + CHECK_NAMES;
        return problem.isEmpty() ? refusals.getOrDefault(member.getAddress(), MemberStatus.SILENT) : problem;
    }

    /** What a member says of itself. Null if it does not answer in time, or if another server has its address. */
    public @Nullable MemberInfo fetchInfo(RaftPeer member) {
        long before = clock.micros();
        MemberInfo info = infoAt(member.getAddress());
        if (info == null || !info.is(member.getId())) {
            boolean sameName = info != null && info.nodeId().equals(Voter.nameOf(member.getId()));
            successors.put(
                    member.getId(), info != null && sameName ? info.details().problem() : "");
            silent.add(member.getId());
            return null;
        }
        long offset = offset(before, info.time(), clock.micros());
        answers.put(member.getId(), new CachedInfo(info, System.nanoTime(), TimeUnit.MICROSECONDS.toMillis(offset)));
        silent.remove(member.getId());
        return info;
    }

    /** What those of the other members say that answer. Takes up to a second. */
    public List<MemberInfo> fetchAll() {
        List<MemberInfo> all = new ArrayList<>();
        group.others().stream()
                .map(member -> CompletableFuture.supplyAsync(() -> Optional.ofNullable(fetchInfo(member)), workers))
                .toList()
                .forEach(answer -> answer.join().ifPresent(all::add));
        return all;
    }

    /** Whether a member did not answer when it was last asked. */
    public boolean wasUnreachable(RaftPeer member) {
        return silent.contains(member.getId());
    }

    /** How far another clock is off at least, if it was read between two times of this one. */
    public static long offset(long before, long other, long after) {
        return other > after ? other - after : Math.min(0, other - before);
    }

    /** All members, this one first. Takes up to a second. */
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
            CachedInfo last = answers.get(peer.getId());
            if (last != null) {
                boolean reachable = answered.stream().anyMatch(info -> info.is(peer.getId()));
                members.add(status(own, last, reachable ? "" : whySilent(peer), false));
            } else if (!Voter.nameOf(peer.getId()).equals(own.nodeId())) {
                String problem = listed.vacancies().contains(peer) ? MemberStatus.beingReplaced(peer) : whySilent(peer);
                members.add(MemberStatus.neverContacted(peer, own.erasedBlocks() > 0, problem));
            }
        }
        newest = List.copyOf(members);
        return members;
    }

    /** The result of the last {@link #members}. A member that serves asks every few seconds. */
    public List<MemberStatus> newest() {
        return newest;
    }

    /** @param silence why the member does not answer now; empty if it does */
    private MemberStatus status(MemberInfo own, CachedInfo answer, String silence, boolean self) {
        boolean reachable = silence.isEmpty();
        MemberInfo info = answer.info();
        return new MemberStatus(
                info.nodeId(),
                info.raftAddress(),
                info.httpAddress(),
                reachable ? info.role() : "",
                info.term(),
                reachable ? nodeAt(info.leader()) : "",
                info.blocks(),
                info.lastHash(),
                self ? 0 : TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - answer.time()),
                answer.clockOffsetMillis(),
                info.holdsErased() || info.blocks() < own.erasedBlocks(),
                reachable,
                self,
                reachable ? info.details().problem() : silence,
                reachable ? info.server().condition() : MemberCondition.NONE,
                info.policy());
    }

    /** Name of the member with a Raft address, empty if there is none. */
    public String nodeAt(String raftAddress) {
        for (RaftPeer peer : group.members().all()) {
            if (peer.getAddress().equals(raftAddress)) {
                return Voter.nameOf(peer.getId());
            }
        }
        return "";
    }
}
