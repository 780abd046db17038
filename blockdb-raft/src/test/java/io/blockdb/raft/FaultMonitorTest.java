package io.blockdb.raft;

import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.testing.Directories;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftServer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** One member has a fault; the others go on. */
@Timeout(180)
@Tag("full")
class FaultMonitorTest {
    @TempDir
    private Path root;

    private static void put(BlockDb db, String key) throws IOException {
        db.put(Members.bytes(key), Members.bytes("v"));
    }

    @Test
    void aTornLastEntryOfTheRaftLogIsCutOff() throws IOException {
        try (Members members = Members.formed(root)) {
            for (int i = 0; i < 10; i++) {
                put(members.database("a"), "before-" + i);
            }
            String torn = members.follower();
            members.stop(torn);
            tearLastEntry(members.directory(torn));
            members.start(torn);
            put(members.database(torn), "after");
            members.assertIdentical();
            assertArrayEquals(Members.bytes("v"), members.database(torn).get(Members.bytes("before-9")));
        }
    }

    @Test
    void anIdleLeaderThatLosesItsDirectoryLeavesTheGroup() throws IOException {
        try (Members members = Members.formed(root)) {
            members.awaitSettled();
            String lost = members.leader();
            String other = members.follower();
            Files.delete(members.directory(lost).resolve("OWNER"));
            await("its problem", () -> members.member(lost).problem().contains("has stopped writing"));
            await(
                    "another leader",
                    () -> !List.of("", lost).contains(members.member(other).leaderId()));
            put(members.database(other), "after");
            members.stop(lost);
            members.start(lost);
            members.assertIdentical();
        }
    }

    /** Adds the beginning of an entry, as if the machine had stopped while it was written. */
    private static void tearLastEntry(Path directory) throws IOException {
        Path segment;
        try (Stream<Path> files = Files.walk(directory.resolve("raft"))) {
            segment = files.filter(file -> file.getFileName().toString().startsWith("log_inprogress_"))
                    .findFirst()
                    .orElseThrow();
        }
        byte[] bytes = Files.readAllBytes(segment);
        int end = bytes.length;
        while (end > 0 && bytes[end - 1] == 0) {
            end--;
        }
        byte[] torn = {100, 8, 1, 16, 99, 34, 40, 7, 7, 7};
        byte[] longer = Arrays.copyOf(bytes, Math.max(bytes.length, end + 2 * torn.length));
        System.arraycopy(torn, 0, longer, end, torn.length);
        Files.write(segment, longer);
    }

    /** Starts three members. The third has the disk, and follows. */
    private static void start(Members members, HookedDisk disk) throws IOException {
        members.start("a");
        members.start("b");
        members.start(members.config("c", members.peersOf("c"), false, disk.options()));
        // Two members lose their majority with the first fault, so all three have to be there before.
        members.awaitSettled();
        members.makeLeader("a");
        put(members.database("c"), "before");
    }

    /** A failed write leaves the file empty. */
    @Test
    void purgingTheLogRewritesAnEmptiedRaftConfigurationFile() throws IOException {
        try (Members members = Members.formedWithStableLeader(root)) {
            members.awaitSettled();
            String name = members.follower();
            put(members.database(name), "before");
            RaftServer.Division division = members.division(name);
            Path file = configurationFile(members, name);
            Files.write(file, new byte[0]);

            members.purgeLog(name);

            LogEntryProto stored = LogEntryProto.parseFrom(Files.readAllBytes(file));
            assertEquals(3, stored.getConfigurationEntry().getPeersCount());
            assertEquals(division.getRaftConf().getLogEntryIndex(), stored.getIndex());
        }
    }

    /** Ratis reads the bootstrap file only if it has no applied configuration. */
    @Test
    void aMemberStartsAfterFailedWritesOfItsRaftConfigurationFiles() throws IOException {
        try (Members members = Members.formedWithStableLeader(root)) {
            members.awaitSettled();
            String name = members.follower();
            Path applied = configurationFile(members, name);
            byte[] whole = Files.readAllBytes(applied);

            members.member(name).group().restart(() -> Files.write(applied, Arrays.copyOf(whole, whole.length / 2)));
            put(members.database(name), "after a torn file");

            members.stop(name);
            Files.write(applied, new byte[0]);
            Files.write(applied.resolveSibling("raft-meta.bootstrap"), new byte[0]);
            members.start(name);
            put(members.database(name), "after empty files");

            assertEquals(
                    3, members.division(name).getRaftConf().getCurrentPeers().size());
            members.assertIdentical();
        }
    }

    /** The log no longer has a configuration entry, and the leader stays, so no election writes a new one. */
    @Test
    void aMemberServesAgainAfterItsConfigurationFileIsCorruptedBehindAPurgedLog() throws IOException {
        try (Members members = Members.formedWithStableLeader(root)) {
            members.awaitSettled();
            String leader = members.leader();
            String name = members.follower();
            long term = members.member(leader).group().term();
            for (String round : List.of("first", "second")) {
                stopWithoutConfiguration(members, name);
                put(members.database(leader), "during the " + round + " stop");
                members.start(name);

                put(members.database(name), "after the " + round + " start");
                assertEquals(3, members.member(name).group().peers().size());
            }
            assertEquals(term, members.member(leader).group().term(), "an election has hidden the fault");
            members.assertIdentical();
        }
    }

    /** The address with which a member has once joined may be long gone. */
    @Test
    void aMemberWithoutConfigurationAndPeersFindsTheLeader() throws IOException {
        try (Members members = Members.formedWithStableLeader(root)) {
            members.awaitSettled();
            String name = members.follower();
            stopWithoutConfiguration(members, name);
            members.start(members.config(name, List.of(), false, Options.defaults()));

            put(members.database(name), "after");
            members.assertIdentical();
        }
    }

    @Test
    void aMemberWithoutConfigurationAndLeaderSaysSoAtEachStart() throws IOException {
        try (Members members = Members.formedWithStableLeader(root)) {
            members.awaitSettled();
            String name = members.follower();
            stopWithoutConfiguration(members, name);
            List<String> others = Stream.of("a", "b", "c")
                    .filter(other -> !other.equals(name))
                    .toList();
            for (String other : others) {
                members.stop(other);
            }
            for (int start = 0; start < 2; start++) {
                members.start(name);
                await(members.member(name)::problem, problem -> problem.contains("has lost its Raft configuration"));
                members.stop(name);
            }

            for (String each : List.of("a", "b", "c")) {
                members.start(each);
            }
            put(members.database(name), "after");
            members.assertIdentical();
        }
    }

    /** Purges a member's log, stops it, and empties its configuration file. */
    private static void stopWithoutConfiguration(Members members, String name) throws IOException {
        members.purgeLog(name);
        Path file = configurationFile(members, name);
        members.stop(name);
        Files.write(file, new byte[0]);
    }

    private static Path configurationFile(Members members, String name) {
        return members.division(name)
                .getRaftStorage()
                .getStorageDir()
                .getCurrentDir()
                .toPath()
                .resolve("raft-meta.conf");
    }

    @Test
    void aMemberWithAFullDiskGoesOnWhenThereIsRoom() throws IOException {
        HookedDisk disk = new HookedDisk();
        try (Members members = new Members(root, "a", "b", "c")) {
            start(members, disk);
            RaftMember small = members.member("c");
            BlockDb database = members.database("c");
            disk.free = 0;
            put(members.database("a"), "while it is full");
            put(members.database("b"), "too");
            await("c has no room", () -> small.delay() != null);
            assertArrayEquals(Members.bytes("v"), database.get(Members.bytes("before")));
            assertNull(database.get(Members.bytes("too")));
            disk.free = HookedDisk.REAL;
            await("c goes on", () -> small.delay() == null);
            put(members.database("c"), "after");
            members.assertIdentical();
        }
    }

    /** While there is room for its Raft log, a member that cannot apply entries still counts for the majority. */
    @Test
    void aMemberWhoseLedgerHasNoRoomKeepsItsVote() throws IOException {
        long reserve = 64 << 20;
        HookedDisk disk = new HookedDisk();
        try (Members members = new Members(root, "a", "b", "c")) {
            disk.reserve = reserve;
            start(members, disk);
            RaftMember small = members.member("c");
            disk.free = reserve - 1;
            String leader = members.leader();
            Random random = new Random(1);
            byte[] large = new byte[1 << 20];
            // The free space is looked at once for many writes.
            await("c has no room", () -> {
                random.nextBytes(large);
                members.database(leader).put(Members.bytes("large " + random.nextLong()), large);
                return small.delay() != null;
            });
            members.stop(leader.equals("a") ? "b" : "a");
            put(members.database(leader), "with the vote of c");
            assertNull(small.failure());
            disk.free = HookedDisk.REAL;
            await("c goes on", () -> small.delay() == null);
            put(members.database("c"), "after");
            members.assertIdentical();
        }
    }

    /** A disk or a virtual machine can lose what it had confirmed. The leader sends it again. */
    @Test
    void aMemberWhoseLedgerAndLogLostTheirEndCatchesUp() throws IOException {
        try (Members members = Members.formed(root)) {
            put(members.database("a"), "before");
            String follower = members.follower();
            members.stop(follower);
            Path copy = root.resolve("copy");
            Directories.copy(members.directory(follower), copy);
            members.start(follower);
            for (int i = 0; i < 10; i++) {
                put(members.database(follower), "lost " + i);
            }
            members.stop(follower);
            members.wipe(follower);
            Directories.copy(copy, members.directory(follower));
            // Fails if the member does not get the entries before writes give up.
            members.start(follower).awaitCurrent().join();
            assertArrayEquals(Members.bytes("v"), members.database(follower).get(Members.bytes("lost 9")));
            put(members.database(follower), "after");
            members.assertIdentical();
        }
    }

    /** Neither member can serve without the vote of the other. */
    @Test
    void aDivisionThatRatisClosesBeforeItsMemberServesIsOpenedAgain() throws IOException {
        try (Members members = new Members(root, "a", "b")) {
            members.startAll();
            put(members.database("a"), "before");
            members.stop("a");
            members.stop("b");
            RaftMember waiting = members.start("b");
            await("b has its division", () -> waiting.group().division() != null);
            members.division("b").close();

            members.start("a");
            put(members.database("b"), "after");
            assertNull(waiting.failure());
            assertEquals(0, waiting.restarts(), "restarts by the watchdog");
            members.assertIdentical();
        }
    }

    @Test
    void aPortThatIsTakenIsNamed() throws IOException {
        try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                Members members = new Members(root, "a")) {
            members.ports.put("a", taken.getLocalPort());
            IOException refused = assertThrows(IOException.class, () -> members.start("a"));
            assertTrue(refused.getMessage().contains("127.0.0.1:" + taken.getLocalPort()), refused.getMessage());
            assertTrue(refused.getMessage().contains("--raft-port"), refused.getMessage());
            assertEquals(List.of(), List.copyOf(members.running.keySet()));
        }
    }
}
