package io.blockdb.raft.health;

import io.blockdb.raft.clock.AgreedClock;
import io.blockdb.raft.clock.ClockReading;
import io.blockdb.raft.group.MemberInfo;
import io.blockdb.raft.group.PeerDirectory;
import io.blockdb.raft.group.ReplicaHost;
import io.blockdb.raft.group.ReplicationGroup;
import java.io.IOException;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Samples the members' clocks for the votes of the {@link AgreedClock}, and reports clock skew.
 *
 * <p>Threading: only one thread at a time may call {@link #tick}. The other methods are thread-safe. A vote blocks for
 * up to a second.
 */
public final class ClockSkewMonitor {
    private static final Logger LOG = LoggerFactory.getLogger(ClockSkewMonitor.class);
    private static final long VOTE_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** The maximum round-trip time of a usable clock sample. A slower response is too imprecise. */
    private static final long ROUND_TRIP_NANOS_MAX = TimeUnit.SECONDS.toNanos(2);

    private final ReplicaHost host;
    private final AgreedClock clock;
    private final long maxSkewMillis;
    private final ReplicationGroup group;
    private final PeerDirectory peerDirectory;
    private final Executor workers;
    private long lastReportNanos = System.nanoTime() - VOTE_INTERVAL_NANOS;
    private volatile String warning = "";

    /**
     * A clock sample from one member, with the local {@code System.nanoTime()} before the request and after the
     * response.
     */
    private record TimedAnswer(String member, long time, MemberInfo.ServerState server, long asked, long answered) {
        boolean isPrompt() {
            return answered - asked <= ROUND_TRIP_NANOS_MAX;
        }

        ClockReading at(long nanos) {
            long least = TimeUnit.NANOSECONDS.toMicros(nanos - answered);
            long most = TimeUnit.NANOSECONDS.toMicros(nanos - asked);
            Long agreed = server.agreedTime();
            return new ClockReading(
                    member, time + least, time + most, agreed == null ? null : agreed + least, server.newestBlock());
        }
    }

    public ClockSkewMonitor(ReplicaHost host, ReplicationGroup group, PeerDirectory peerDirectory, Executor workers) {
        this.host = host;
        this.clock = host.config().clock();
        this.maxSkewMillis = host.config().times().maxClockSkew().toMillis();
        this.group = group;
        this.peerDirectory = peerDirectory;
        this.workers = workers;
    }

    /**
     * Returns a warning that names the members whose clocks differ too much from this member's, or an empty string if
     * there are none.
     */
    public String warning() {
        return warning;
    }

    /**
     * Returns whether this member's clock is good enough for a leader. A member whose clock the others have outvoted
     * must not lead. A leader writes the continuous backup, and signs those requests with its machine's clock, not with
     * the agreed time.
     */
    public boolean canLead() {
        return clock.deviation().isEmpty() && (clock.refusal().isEmpty() || !clock.isSet());
    }

    /**
     * Holds a clock vote every five seconds, and on every call while the time is unset or in doubt. Called once a
     * second.
     *
     * @param serving whether this member belongs to its group and has caught up
     */
    public void tick(boolean serving) {
        boolean due = System.nanoTime() - lastReportNanos >= VOTE_INTERVAL_NANOS
                || !peerDirectory.wrongAddresses().isEmpty();
        if (serving && (due || !clock.isSet() || !clock.isOwn() || clock.doubt() != null || clock.jumpMicros() != 0)) {
            vote();
        }
        if (serving && due) {
            lastReportNanos = System.nanoTime();
            report();
        }
    }

    /**
     * Holds a clock vote among the group's voters. Shard 0 votes for the whole server, because every member holds it.
     * Another shard votes only while the server has no group for shard 0, and then also samples the configured peers.
     */
    public void vote() {
        Collection<RaftPeer> voters = group.peers();
        if (voters.stream().noneMatch(group::isSelf)) {
            return;
        }
        Stream<String> others =
                voters.stream().filter(peer -> !group.isSelf(peer)).map(RaftPeer::getAddress);
        if (group.shard() == 0) {
            voteWith(others.toList());
        } else if (!host.isInCluster()) {
            voteWith(Stream.concat(others, host.config().peers().stream())
                    .distinct()
                    .toList());
        }
    }

    /**
     * Holds a clock vote among the servers that are about to form a cluster, and throws unless they agree on the time.
     */
    public void requireTimeOfFounders() throws IOException {
        voteWith(host.config().peers());
        String refusal = clock.refusal();
        if (!refusal.isEmpty()) {
            throw new IOException(refusal);
        }
    }

    private void voteWith(List<String> addresses) {
        List<CompletableFuture<Optional<TimedAnswer>>> asked = addresses.stream()
                .map(address -> CompletableFuture.supplyAsync(() -> sampleClock(address), workers))
                .toList();
        List<TimedAnswer> answers = asked.stream()
                .flatMap(answer -> answer.join().stream())
                .filter(TimedAnswer::isPrompt)
                .toList();
        long skew = TimeUnit.MILLISECONDS.toMicros(maxSkewMillis);
        clock.confirmJump(
                answers.stream().map(answer -> answer.at(System.nanoTime())).toList(), skew);
        long before = System.nanoTime();
        TimedAnswer own =
                new TimedAnswer(host.config().nodeId(), clock.own().micros(), host.state(), before, System.nanoTime());
        // Each server has one vote, even if two addresses lead to it.
        Map<String, ClockReading> readings = new LinkedHashMap<>();
        Stream.concat(Stream.of(own), answers.stream())
                .forEach(answer -> readings.putIfAbsent(answer.member(), answer.at(own.answered())));
        if (own.isPrompt()) {
            clock.vote(List.copyOf(readings.values()), own.answered(), addresses.size() + 1, skew);
        }
    }

    private Optional<TimedAnswer> sampleClock(String address) {
        long asked = System.nanoTime();
        return Optional.ofNullable(peerDirectory.infoAt(address))
                .filter(info -> !isOfAnotherCluster(info))
                .map(info -> new TimedAnswer(info.nodeId(), info.time(), info.server(), asked, System.nanoTime()));
    }

    /**
     * Returns whether a server belongs to another Raft group, as a former peer may after a recovery. Such a server's
     * clock is ignored, because agreeing with it could hide that this server's machine was suspended.
     */
    private boolean isOfAnotherCluster(MemberInfo server) {
        RaftGroupId id = group.id();
        return id != null && server.group() != null && !id.getUuid().equals(server.group());
    }

    private void report() {
        String nodeId = host.config().nodeId();
        String different = peerDirectory.members().stream()
                .filter(member -> member.reachable() && Math.abs(member.clockOffsetMillis()) > maxSkewMillis)
                .map(member -> member.nodeId() + " is " + Math.abs(member.clockOffsetMillis()) + " ms "
                        + (member.clockOffsetMillis() > 0 ? "ahead" : "behind"))
                .collect(Collectors.joining(", "));
        String found = different.isEmpty()
                ? ""
                : "the clocks of the members differ; compared with " + nodeId + ", " + different
                        + (clock.deviation().isEmpty() ? "" : "; " + nodeId + " is outvoted, so it does not lead");
        if (warning.isEmpty() != found.isEmpty() && group.shard() == 0) {
            LOG.warn("{}", found.isEmpty() ? "the clocks of the members agree again" : found);
        }
        warning = found;
    }
}
