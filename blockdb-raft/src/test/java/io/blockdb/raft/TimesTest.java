package io.blockdb.raft;

import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.DutyStatus;
import io.blockdb.db.OutcomeUnknownException;
import io.blockdb.db.ReadOnlyException;
import io.blockdb.db.Revision;
import io.blockdb.db.TablePolicy;
import io.blockdb.io.Environment;
import io.blockdb.raft.group.MemberConfigs;
import io.blockdb.raft.group.MemberTimeouts;
import io.blockdb.raft.group.PeerDirectory;
import io.blockdb.raft.group.ReplicationGroup;
import io.blockdb.raft.log.LogMemory;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.retry.RetryPolicy;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Heartbeats, and clocks that differ. */
@Timeout(180)
@Tag("gate")
class TimesTest {
    private static final long HOUR_MICROS = TimeUnit.HOURS.toMicros(1);

    @TempDir
    private Path root;

    @Test
    void aMemberWithAWrongClockIsOutvotedAndNamedAndDoesNotLead() throws IOException {
        Environment system = Environment.system();
        Environment ahead =
                new Environment(system.fileSystem(), () -> system.clock().micros() + HOUR_MICROS, system.randomness());
        try (Members members = new Members(root, "a", "b", "c")) {
            // Of new members, the one with the smallest name leads first.
            RaftMember wrong = members.start(
                    members.config("a", members.peersOf("a"), false, Members.OPTIONS.withEnvironment(ahead)));
            members.start("b");
            members.start("c");
            await(
                    "the others report a",
                    () -> members.member("b").clockWarning().contains("a is 3")
                            && members.member("c").clockWarning().contains("ms ahead"));
            await("a knows", () -> wrong.clockWarning().contains("it does not lead"));
            await(
                    "another one leads",
                    () -> !wrong.isLeader() && !members.leader().equals("a"));
            // It may win a later election and hand over again, which leaves the outcome of a write unknown.
            await("a takes a write", () -> {
                try {
                    members.database("a").put(Members.bytes("key"), Members.bytes("v"));
                    return true;
                } catch (OutcomeUnknownException | ReadOnlyException e) {
                    return false;
                }
            });
            await(
                    "b lists the difference",
                    () -> members.member("b").members().stream()
                            .anyMatch(member -> member.nodeId().equals("a") && member.clockOffsetMillis() > 3_000_000));
            members.assertIdentical();
            assertTrue(
                    members.head("a").timestamp() < system.clock().micros() + HOUR_MICROS / 2, "no block has its time");
        }
    }

    /** The clock of a process that ignores a jump of its machine's clock until it accepts the jump. */
    private static final class JumpingClock implements Environment.Clock {
        private final AtomicLong ignored = new AtomicLong();
        private final AtomicLong offset = new AtomicLong();

        @Override
        public long micros() {
            return Environment.system().clock().micros() + offset.get();
        }

        @Override
        public long jumpMicros() {
            return ignored.get();
        }

        @Override
        public void acceptJump() {
            offset.addAndGet(ignored.getAndSet(0));
        }
    }

    @Test
    @Tag("full")
    void aJumpIsReportedUntilAnotherMemberHasTheNewTime() throws IOException {
        Environment system = Environment.system();
        Map<String, JumpingClock> clocks =
                Map.of("a", new JumpingClock(), "b", new JumpingClock(), "c", new JumpingClock());
        try (Members members = new Members(root, "a", "b", "c")) {
            for (String name : clocks.keySet()) {
                Environment own = new Environment(system.fileSystem(), clocks.get(name), system.randomness());
                members.start(members.config(name, members.peersOf(name), false, Members.OPTIONS.withEnvironment(own)));
            }
            members.awaitSettled();
            clocks.get("b").ignored.set(HOUR_MICROS);
            clocks.get("c").ignored.set(HOUR_MICROS);
            await(
                    "a reports both jumps",
                    () -> members.member("a").members().stream()
                                    .filter(member ->
                                            member.condition().warning().contains("jumped ahead"))
                                    .count()
                            == 2);

            clocks.get("a").offset.set(HOUR_MICROS); // It has run for the hour in which the others were paused.
            for (RaftMember member : members.running.values()) {
                await(
                        "it has the new time, and no warning",
                        () -> member.host().config.clock().micros()
                                        > system.clock().micros() + HOUR_MICROS / 2
                                && member.host().state().condition().warning().isEmpty());
            }
        }
    }

    @Test
    @Tag("full")
    void erasingByAgePausesWhileTwoClocksDisagree() throws IOException {
        Environment system = Environment.system();
        AtomicLong offset = new AtomicLong();
        Environment settable =
                new Environment(system.fileSystem(), () -> system.clock().micros() + offset.get(), system.randomness());
        TableName table = TableName.of("t");
        byte[] key = Members.bytes("key");
        try (Members members = new Members(root, "a", "b")) {
            RaftMember right = members.start("a");
            RaftMember wrong = members.start(
                    members.config("b", members.peersOf("b"), false, Members.OPTIONS.withEnvironment(settable)));
            members.awaitSettled();
            offset.set(HOUR_MICROS);
            await("both have voted", () -> right.host().config.clock().doubt() != null && !wrong.canLead());
            BlockDb db = right.database();
            db.createTable(table, TablePolicy.VERSIONED, true);
            db.put(table, key, key);
            db.retention().eraseAfter(table, Duration.ofSeconds(1), "");

            await(
                    "erasing pauses",
                    () -> db.duties().stream()
                            .anyMatch(duty ->
                                    duty.name().equals("retention") && duty.state() == DutyStatus.State.PAUSED));
            assertThrows(ReadOnlyException.class, () -> db.retention().eraseDue());
            offset.set(0);
            await("erasing goes on", () -> db.find(table, key).state() == Revision.State.ERASED);
        }
    }

    @Test
    void networkDelayDoesNotCountAsClockOffset() {
        assertEquals(0, PeerDirectory.offset(100, 105, 110));
        assertEquals(10, PeerDirectory.offset(100, 120, 110));
        assertEquals(-10, PeerDirectory.offset(100, 90, 110));
    }

    @Test
    void aHeartbeatIsAtMostHalfOfTheElectionTimeout() {
        Duration second = Duration.ofSeconds(1);
        assertEquals(Duration.ofMillis(500), MemberConfigs.timeouts(second).heartbeat());
        assertThrows(
                IllegalArgumentException.class,
                () -> new MemberTimeouts(Duration.ofMillis(501), second, second, second));
    }

    @Test
    void noPauseOfTheJvmClosesRaft() throws IOException {
        try (Members members = new Members(root, "a")) {
            RaftProperties settings =
                    RaftSettings.of(members.config("a", List.of(), false), root.resolve("raft"), LogMemory.ofShards(1));
            long days = RaftServerConfigKeys.closeThreshold(settings).toLong(TimeUnit.DAYS);
            assertTrue(days > 3653, "Raft closes after a pause of " + days + " days");
        }
    }

    @Test
    void theLeaderKeepsTryingToReachAnAbsentMember() throws IOException {
        try (Members members = new Members(root, "a")) {
            RaftProperties settings =
                    RaftSettings.of(members.config("a", List.of(), false), root.resolve("raft"), LogMemory.ofShards(1));
            RetryPolicy policy = RetryPolicy.parse(RaftServerConfigKeys.Log.Appender.retryPolicy(settings));
            for (int errors : List.of(1, 100, 1_000_000)) {
                RetryPolicy.Action next = policy.handleAttemptFailure(() -> errors);
                assertTrue(next.shouldRetry(), () -> "after " + errors + " errors");
                assertTrue(next.getSleepTime().toLong(TimeUnit.MILLISECONDS) <= 200, next::toString);
            }
        }
    }

    /**
     * Ratis itself sends a heartbeat after half of the election timeout, which is far beyond the limit of this test. The
     * cluster also forms without waiting for that timeout.
     */
    @Test
    void theLeaderSendsHeartbeatsAsOftenAsAsked() throws IOException {
        MemberTimeouts times =
                new MemberTimeouts(Duration.ofMillis(20), Duration.ofHours(1), Duration.ofSeconds(1), Duration.ZERO);
        try (Members members = new Members(root, "a", "b")) {
            for (String name : List.of("a", "b")) {
                members.start(MemberConfigs.withTimes(members.config(name, members.peersOf(name), false), times));
            }
            members.database("a");
            members.database("b");
            ReplicationGroup leader = members.member(members.leader()).group();
            RaftPeer follower = leader.followers().iterator().next();
            // Far more than the few entries that new members write.
            for (int beat = 0; beat < 40; beat++) {
                long begin = System.nanoTime();
                await("heartbeat " + beat, () -> {
                    long waited = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begin);
                    return leader.silenceMillis(follower) < waited;
                });
            }
        }
    }
}
