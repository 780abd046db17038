package io.blockdb.raft;

import static io.blockdb.raft.Members.bytes;
import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.db.BlockDb;
import io.blockdb.db.Clocks;
import io.blockdb.db.MemberFiles;
import io.blockdb.db.ReadOnlyException;
import io.blockdb.db.format.Break;
import io.blockdb.db.format.MemberList;
import io.blockdb.io.DiskFileSystem;
import io.blockdb.io.Environment;
import io.blockdb.raft.catchup.BlockTransfer;
import io.blockdb.raft.group.MemberCondition;
import io.blockdb.raft.membership.FormerCluster;
import io.blockdb.raft.recovery.DivergedHistoryException;
import io.blockdb.raft.recovery.PeerFile;
import io.blockdb.testing.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A ledger never gets a second history, and a member that has one anyway does not serve it. */
@Timeout(180)
@Tag("full")
class OneHistoryTest {
    private static final byte[] VALUE = bytes("v");

    private Members members;

    @BeforeEach
    void form(@TempDir Path root) throws IOException {
        members = Members.formed(root);
        members.awaitSettled();
        members.database("c").put(bytes("before"), VALUE);
    }

    @AfterEach
    void stop() throws IOException {
        members.close();
    }

    private BlockDb openOffline(String name) throws IOException {
        return BlockDb.open(members.directory(name), Members.OPTIONS.withCheckpointAtClose(false));
    }

    /** Writes to the directory of a stopped member, as an older release would. */
    private void fork(String name, int blocks) throws IOException {
        Path mark = PeerFile.path(members.directory(name));
        Path hidden = Files.move(mark, mark.resolveSibling("hidden"));
        try (BlockDb alone = openOffline(name)) {
            for (int i = 0; i < blocks; i++) {
                alone.put(bytes("fork " + i + " of " + name), VALUE);
            }
        }
        Files.move(hidden, mark);
    }

    private static void assertStopsBeforeItServes(RaftMember member) {
        await("it stops", () -> {
            assertThrows(IllegalStateException.class, member::database);
            return member.failure() instanceof DivergedHistoryException;
        });
        assertTrue(member.problem().contains("the ledgers of this cluster differ"), member.problem());
    }

    @Test
    void theDirectoryOfAStoppedMemberIsReadAndNotWritten() throws IOException {
        members.stop("c");

        try (BlockDb offline = openOffline("c")) {
            long blocks = BlockTransfer.blocks(offline.engine());
            ReadOnlyException refused = assertThrows(ReadOnlyException.class, () -> offline.put(bytes("k"), VALUE));
            assertTrue(refused.getMessage().contains("write with --url"), refused.getMessage());
            assertArrayEquals(VALUE, offline.get(bytes("before")));
            assertEquals(blocks, BlockTransfer.blocks(offline.engine()));
        }

        members.start(members.config("c", List.of(), false));
        members.database("c").put(bytes("after"), VALUE);
        members.assertIdentical();
    }

    @Test
    void aMemberWithoutItsLogFormsNoClusterAlone() throws IOException {
        members.stop("c");
        Directories.delete(members.directory("c").resolve("raft/groups"));

        RaftMember alone = members.start(members.config("c", List.of(), false));

        await("c waits", () -> alone.waitingFor().contains("start it with --peers or --join"));
    }

    private void awaitProblem(String name, String text) {
        await(name + " says: " + text, () -> members.member(name).problem().contains(text));
    }

    private void rejoin(String name) throws IOException {
        members.stop(name);
        Files.writeString(members.directory(name).resolve("admin.token"), "a file of the operator");
        MemberFiles.giveUpHistory(members.directory(name));
        members.start(name);
    }

    /** Has "c" form a generation of its own at another address, without a way to ask the others. */
    private void splitOff() throws IOException {
        members.stop("c");
        Files.deleteIfExists(members.directory("c").resolve(MemberList.FILE_NAME));
        recoverElsewhere();
    }

    private void recoverElsewhere() throws IOException {
        MemberFiles.request(members.directory("c"), MemberFiles.Recovery.ALONE);
        members.drawPort("c");
        startWithoutPeers("c");
        members.database("c");
    }

    private RaftMember startWithoutPeers(String name) throws IOException {
        return members.start(members.config(name, List.of(), false));
    }

    private void introduce() throws IOException {
        members.member("c").host().generations.watch(List.of(members.address("a")));
    }

    private void awaitChoice(String name) {
        await(
                name + " knows of the choice",
                () -> MemberBreaksTest.kinds(members, name).contains(Break.Kind.CHOSEN));
    }

    private void awaitListed() {
        await(
                "c lists all",
                () -> FormerCluster.addresses(new DiskFileSystem(), members.directory("c"))
                                .size()
                        == 3);
    }

    private void awaitDefeat(String name, String why) {
        await(name + " stops", () -> members.member(name).failure() != null);
        awaitProblem(name, why);
    }

    @Test
    void aRecoveredFollowerNeitherReplacesNorStopsAWorkingMajority() throws IOException {
        awaitListed();
        members.stop("c");
        MemberFiles.request(members.directory("c"), MemberFiles.Recovery.ALONE);
        startWithoutPeers("c");
        awaitProblem("c", "still works");
        members.database("a").put(bytes("refused"), VALUE);
        assertThrows(IOException.class, () -> FormerCluster.leave(new DiskFileSystem(), members.directory("c"), null));

        splitOff();
        members.database("c").rotateKey(); // No client's write.
        introduce();
        awaitDefeat("c", "this cluster has not taken its place");
        members.database("a").put(bytes("after"), VALUE);
        rejoin("c");
        members.assertIdentical();
        assertEquals(List.of(), MemberBreaksTest.kinds(members, "c"));
    }

    @Test
    void aRecoveryWithTwoHistoriesWaitsForTheChoice() throws IOException {
        for (String name : List.of("a", "b", "c")) {
            members.stop(name);
            Directories.delete(members.directory(name).resolve("raft/groups"));
            MemberFiles.request(members.directory(name), MemberFiles.Recovery.TOGETHER);
        }
        fork("a", 5);
        fork("c", 1);
        for (String name : List.of("a", "b", "c")) {
            members.start(name);
        }

        awaitProblem("a", "hold two histories");
        rejoin("a");

        assertArrayEquals(VALUE, members.database("a").get(bytes("fork 0 of c")));
        members.assertIdentical();
        awaitChoice("b");
    }

    /** The old cluster has proposed the write, and its majority lacks it. It may have been acknowledged or not. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aWriteInDoubtAtRecoveryWinsOnlyIfTheOldClusterHasNoNewWrites(boolean goesOn) throws IOException {
        leaveWriteOnlyOnC("in doubt", 0);
        splitOff();
        assertArrayEquals(VALUE, members.database("c").get(bytes("in doubt")));

        startWithoutPeers("a");
        startWithoutPeers("b");
        BlockDb old = members.database("a");
        if (goesOn) {
            old.put(bytes("after"), VALUE);
        }
        introduce();
        String loser = goesOn ? "c" : "a";
        await(loser + " gives way", () -> !members.member(loser).problem().isEmpty());
        assertFalse(members.member(loser).problem().contains("until you choose"));
        awaitDefeat(loser, "this member has stopped");
        members.database(goesOn ? "a" : "c").put(bytes("at last"), VALUE);
    }

    /** The old members do not know the new address, and the new one has been restarted since the recovery. */
    @Test
    void aRecoveredClusterIgnoresAnOldMinorityAndStopsAReturningOldMajority() throws IOException {
        awaitListed();
        members.stop("c");
        members.database("a").put(bytes("lost by the recovery"), VALUE);
        long written = members.head("a").timestamp();
        members.close();
        await("the write is clearly older", () -> Clocks.now(0).time() - written > 5_000_000);
        recoverElsewhere();
        members.database("c").put(bytes("only on c"), VALUE);
        members.stop("c");
        startWithoutPeers("c");

        RaftMember first = startWithoutPeers("a");
        await(
                "c names a",
                () -> members.member("c").host().state().condition().warning().contains(members.address("a")));
        members.database("c").put(bytes("beside a minority"), VALUE);
        assertEquals("", first.host().generations.pauseReason());

        startWithoutPeers("b");
        await("a stops", () -> {
            assertThrows(IllegalStateException.class, first::database);
            return first.failure() != null;
        });
        awaitDefeat("b", "has replaced this cluster");
        awaitProblem("a", "that the other history lacks");
        members.database("c").put(bytes("after"), VALUE);
        await("c is well", () -> members.member("c").host().state().condition().equals(MemberCondition.NONE));
    }

    @Test
    void afterLongDowntimeAMemberWaitsForNewerGenerationsBeforeServing() throws IOException {
        members.close();
        long begun = System.nanoTime();
        Environment nextWeek =
                Environment.system().withCalendar(InstantSource.offset(InstantSource.system(), Duration.ofDays(7)));
        for (String name : List.of("a", "b")) {
            members.start(members.config(name, List.of(), false, Members.OPTIONS.withEnvironment(nextWeek)));
        }
        await("a serves", () -> members.member("a").waitingFor().isEmpty());
        assertTrue(Duration.ofNanos(System.nanoTime() - begun).toSeconds() >= GenerationMonitor.LISTEN_TICKS);
    }

    /** With a clock that is behind, the old side's write has a time before the recovery. */
    @ParameterizedTest
    @ValueSource(ints = {0, 60})
    void twoGenerationsThatHaveBothWrittenWaitForTheChoice(int minutesBehind) throws IOException {
        members.close();
        Environment ahead = Environment.system()
                .withCalendar(InstantSource.offset(InstantSource.system(), Duration.ofMinutes(minutesBehind)));
        Files.deleteIfExists(members.directory("c").resolve(MemberList.FILE_NAME));
        MemberFiles.request(members.directory("c"), MemberFiles.Recovery.ALONE);
        members.drawPort("c");
        members.start(members.config("c", List.of(), false, Members.OPTIONS.withEnvironment(ahead)));
        members.database("c").put(bytes("only on c"), VALUE);
        startWithoutPeers("a");
        startWithoutPeers("b");
        members.database("a").put(bytes("only on a and b"), VALUE);
        introduce();
        for (String name : members.ports.keySet()) {
            awaitProblem(name, "until you choose. This server holds");
            assertThrows(IllegalStateException.class, members.member(name)::database);
        }

        members.stop("b");
        MemberFiles.request(members.directory("b"), MemberFiles.Recovery.CHOSEN);
        members.start("b");
        members.database("a").put(bytes("after"), VALUE);
        awaitProblem("c", "The operator has chosen that one");
        awaitChoice("a");
    }

    /** Stops all members, and sets the other two back to copies from before a write. */
    private void leaveWriteOnlyOnC(String key, int elections) throws IOException {
        List<String> majority = List.of("a", "b");
        members.close();
        for (String name : majority) {
            Directories.copy(members.directory(name), members.directory(name + ".copy"));
        }
        members.startAll();
        for (int i = 0; i < elections; i++) {
            members.makeLeader(majority.get(i % 2));
        }
        members.database("c").put(bytes(key), VALUE);
        members.close();
        for (String name : majority) {
            members.wipe(name);
            Files.move(members.directory(name + ".copy"), members.directory(name));
        }
    }

    /** With more elections behind it, the member has the higher term, and wins the next one. */
    @ParameterizedTest
    @ValueSource(ints = {0, 6})
    void aMemberWithWritesTheMajorityLostStopsAndItsHistoryCanBeChosen(int elections) throws IOException {
        List<String> majority = List.of("a", "b");
        leaveWriteOnlyOnC("forgotten", elections);
        for (String name : majority) {
            members.start(name);
        }
        majority.forEach(members::database);
        if (elections > 0) {
            members.database("a").put(bytes("instead"), VALUE);
        }
        assertStopsBeforeItServes(members.start("c"));
        awaitProblem("c", "that the other history lacks");

        members.close();
        assertTrue(members.start("c").problem().contains("that the other history lacks"));
        members.stop("c");
        MemberFiles.request(members.directory("c"), MemberFiles.Recovery.CHOSEN);
        members.start("c");
        for (String name : majority) {
            rejoin(name);
        }
        assertArrayEquals(VALUE, members.database("a").get(bytes("forgotten")));
    }

    /** The cluster writes three blocks meanwhile, or none. */
    @ParameterizedTest
    @ValueSource(ints = {0, 3})
    void aMemberWithAForkStops(int written) throws IOException {
        members.stop("c");
        fork("c", 2);
        for (int i = 0; i < written; i++) {
            members.database("a").put(bytes("meanwhile " + i), VALUE);
        }

        assertStopsBeforeItServes(members.start("c"));

        members.stop("c");
        members.database("a").put(bytes("after"), VALUE);
        assertNull(members.database("a").get(bytes("fork 0 of c")));
        members.assertIdentical();
    }

    @Test
    void noMemberServesIfNoLedgerHasAMajority() throws IOException {
        members.member("a").awaitCurrent().join();
        members.member("b").awaitCurrent().join();
        members.close();
        for (String name : members.ports.keySet()) {
            fork(name, 1);
        }
        for (String name : members.ports.keySet()) {
            members.start(name);
        }

        await("one says why", () -> {
            members.running.values().forEach(member -> assertThrows(IllegalStateException.class, member::database));
            return members.running.values().stream()
                    .anyMatch(member -> member.failure() instanceof DivergedHistoryException);
        });
    }
}
