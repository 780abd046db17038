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
 * Reads the clocks of the members for the votes of the {@link AgreedClock}, and reports those that differ.
 *
 * <p>Threading: {@link #tick} in one thread at a time; the other methods in any. A vote takes up to a second.
 */
public final class ClockSkewMonitor {
    private static final Logger LOG = LoggerFactory.getLogger(ClockSkewMonitor.class);
    private static final long LOOK_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** An answer that took longer says too little about a clock. */
    private static final long ANSWER_NANOS_MAX = TimeUnit.SECONDS.toNanos(2);

    private final ReplicaHost host;
    private final AgreedClock clock;
    private final long maxMillis;
    private final ReplicationGroup group;
    private final PeerDirectory peerDirectory;
    private final Executor workers;
    private long looked = System.nanoTime() - LOOK_NANOS;
    private volatile String warning = "";

    /** An answer, with the monotonic times before and after it. */
    private record TimedAnswer(String member, long time, MemberInfo.ServerState server, long asked, long answered) {
        boolean isPrompt() {
            return answered - asked <= ANSWER_NANOS_MAX;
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
        this.maxMillis = host.config().times().maxClockSkew().toMillis();
        this.group = group;
        this.peerDirectory = peerDirectory;
        this.workers = workers;
    }

    /** Which clocks differ too much from this member's; empty if none do. */
    public String warning() {
        return warning;
    }

    /** A leader also signs requests to buckets with its machine's clock, so one that is outvoted hands over. */
    public boolean canLead() {
        return clock.deviation().isEmpty() && (clock.refusal().isEmpty() || !clock.isSet());
    }

    /**
     * Called once a second. Looks at the clocks now and then, and each time while something is wrong.
     *
     * @param entered whether this member belongs to its group and has caught up
     */
    public void tick(boolean entered) {
        boolean due = System.nanoTime() - looked >= LOOK_NANOS
                || !peerDirectory.wrongAddresses().isEmpty();
        if (entered && (due || !clock.isSet() || !clock.isOwn() || clock.doubt() != null || clock.jumpMicros() != 0)) {
            vote();
        }
        if (entered && due) {
            looked = System.nanoTime();
            report();
        }
    }

    /**
     * Shard 0 votes for the server, because every member holds it. A server that is not in it asks all that it knows.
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

    /** Fails unless the servers that are about to form a cluster agree on the time. */
    public void requireTimeOfFounders() throws IOException {
        voteWith(host.config().peers());
        String refusal = clock.refusal();
        if (!refusal.isEmpty()) {
            throw new IOException(refusal);
        }
    }

    private void voteWith(List<String> addresses) {
        List<CompletableFuture<Optional<TimedAnswer>>> asked = addresses.stream()
                .map(address -> CompletableFuture.supplyAsync(() -> ask(address), workers))
                .toList();
        List<TimedAnswer> answers = asked.stream()
                .flatMap(answer -> answer.join().stream())
                .filter(TimedAnswer::isPrompt)
                .toList();
        long skew = TimeUnit.MILLISECONDS.toMicros(maxMillis);
        clock.confirmJump(
                answers.stream().map(answer -> answer.at(System.nanoTime())).toList(), skew);
        long before = System.nanoTime();
        TimedAnswer own =
                new TimedAnswer(host.config().nodeId(), clock.own().micros(), host.state(), before, System.nanoTime());
        // A server has one vote, also if two addresses lead to it.
        Map<String, ClockReading> readings = new LinkedHashMap<>();
        Stream.concat(Stream.of(own), answers.stream())
                .forEach(answer -> readings.putIfAbsent(answer.member(), answer.at(own.answered())));
        if (own.isPrompt()) {
            clock.vote(List.copyOf(readings.values()), own.answered(), addresses.size() + 1, skew);
        }
    }

    private Optional<TimedAnswer> ask(String address) {
        long asked = System.nanoTime();
        return Optional.ofNullable(peerDirectory.infoAt(address))
                .filter(info -> !isOfAnotherCluster(info))
                .map(info -> new TimedAnswer(info.nodeId(), info.time(), info.server(), asked, System.nanoTime()));
    }

    /**
     * After a recovery, a member's address may lead to another generation. Its clock must not hide that this one has
     * slept.
     */
    private boolean isOfAnotherCluster(MemberInfo server) {
        RaftGroupId id = group.id();
        return id != null && server.group() != null && !id.getUuid().equals(server.group());
    }

    private void report() {
        String nodeId = host.config().nodeId();
        String different = peerDirectory.members().stream()
                .filter(member -> member.reachable() && Math.abs(member.clockOffsetMillis()) > maxMillis)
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
