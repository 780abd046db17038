package io.blockdb.raft;

import static io.blockdb.raft.Members.bytes;
import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.ByteWriter;
import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.RefusedException;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.WriteBatch;
import io.blockdb.raft.group.MemberConfig;
import io.blockdb.raft.group.MemberConfigs;
import io.blockdb.raft.group.MemberService;
import io.blockdb.raft.group.MemberTimeouts;
import io.blockdb.raft.log.ProposalCodec;
import io.blockdb.raft.log.ProposalHeader;
import io.blockdb.raft.ratis.OpenLogFile;
import io.blockdb.testing.Cable;
import io.blockdb.testing.Ports;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.server.raftlog.RaftLog;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Faults after which member c answers and could stay behind for good. The watchdog is off unless a test turns it on. */
@Timeout(180)
@Tag("full")
class StuckMemberTest {
    private static final TableName USERS = TableName.of("users");
    private static final byte[] ADDRESS = bytes("{\"email\":\"ann@example.org\"}");

    private final HookedDisk disk = new HookedDisk();
    private final Random random = Seed.random();

    private Members members;
    private Cable cable;
    private int listening;

    @BeforeEach
    void form(@TempDir Path root) throws IOException {
        members = new Members(root, "a", "b", "c");
        listening = Ports.reserve();
        cable = new Cable(new InetSocketAddress(InetAddress.getLoopbackAddress(), members.ports.get("c")), listening);
        members.start("a");
        members.start("b");
        startC(Duration.ZERO);
        members.awaitSettled();
    }

    @AfterEach
    void stop() throws IOException {
        disk.release();
        cable.close();
        members.close();
    }

    private RaftMember startC(Duration watchdog) throws IOException {
        MemberTimeouts usual = MemberConfigs.timeouts(Duration.ofMillis(500));
        return members.start(new MemberConfig(
                "c",
                "127.0.0.1",
                listening,
                members.address("c"),
                "http-of-c",
                members.peersOf("c"),
                false,
                new MemberTimeouts(usual.heartbeat(), usual.election(), usual.maxClockSkew(), watchdog),
                members.directory("c"),
                disk.options(),
                null,
                false,
                "",
                null,
                MemberConfig.FounderCheck.NONE));
    }

    private void fill(int megabytes) throws IOException {
        byte[] value = new byte[1 << 20];
        for (int i = 0; i < megabytes; i++) {
            random.nextBytes(value);
            members.database("a").put(bytes("filler " + random.nextLong()), value);
        }
    }

    private void assertCatchesUp() throws IOException {
        members.database("a").put(bytes("last"), bytes("v"));
        await("c has the last write", () -> members.database("c").get(bytes("last")) != null);
        assertNull(members.member("c").failure());
        members.assertIdentical();
    }

    /** The transfer leaves the value out. An entry after its end needs that value for the unique index. */
    @Test
    void aValueIsErasedWhileBlocksAreFetched() throws IOException {
        BlockDb database = members.database("a");
        database.createTable(USERS, TablePolicy.VERSIONED, true);
        database.createUniqueIndex(USERS, "by_email", "email", "");
        members.stop("c");
        fill(32);
        long ann = database.put(USERS, bytes("ann"), ADDRESS).sequence();
        members.purgeLog("a");
        members.purgeLog("b");

        disk.hold();
        startC(Duration.ZERO);
        disk.awaitHeld();
        assertThrows(RefusedException.class, () -> database.put(USERS, bytes("bob"), ADDRESS));
        database.awaitErased(database.erase(USERS, bytes("ann"), ann, "request 17", ""));
        disk.release();

        assertCatchesUp();
        assertNull(members.database("c").get(USERS, bytes("bob")));
    }

    /** The new leader's log reaches back far enough, so it never asks for a transfer. */
    @Test
    void theLeaderChangesWhileBlocksAreFetched() throws IOException {
        members.stop("c");
        members.makeLeader("b");
        fill(6);
        members.purgeLog("b");

        disk.hold();
        startC(Duration.ZERO);
        disk.awaitHeld();
        members.makeLeader("a");
        disk.release();

        assertCatchesUp();
    }

    /** The member never applies the entry of its write. It must not conclude in the next term that the write was void. */
    @Test
    void aWriteThatComesBackAsAFetchedBlockIsNotRepeated() throws IOException {
        members.makeLeader("b");
        BlockDb atLeader = members.database("b");
        members.database("c").createTable(USERS, TablePolicy.VERSIONED, false);
        byte[] key = bytes("ann");
        cable.cut();
        CompletableFuture<?> write = members.database("c").writeAsync(new WriteBatch().put(USERS, key, ADDRESS));
        await("b has the write", () -> write.isDone() || atLeader.get(USERS, key) != null);
        members.database("a").put(USERS, key, bytes("newer"));
        members.makeLeader("a");
        members.purgeLog("a");
        members.purgeLog("b");
        cable.mend();

        await("the write is answered", () -> {
            members.database("a").put(USERS, bytes("bob"), ADDRESS);
            return write.isDone();
        });
        assertCatchesUp();
        assertArrayEquals(bytes("newer"), members.database("c").get(USERS, key));
    }

    @Test
    void aMemberCatchesUpIfTheLeadersLogStartsRightAfterItsOwnEnds() throws IOException {
        members.makeLeader("a");
        members.database("c").put(bytes("before"), bytes("v"));
        members.member("c").group().compactLog();
        members.stop("c");
        members.purgeLog("a");

        startC(Duration.ZERO);

        assertCatchesUp();
    }

    /** An erasure leaves an empty file of the log, which begins at an index that the others purge meanwhile. */
    @Test
    void aMemberCatchesUpIfItsEmptyLogSegmentPredatesTheFetchedBlocks() throws IOException {
        members.makeLeader("a");
        members.database("c").put(bytes("before"), bytes("v"));
        RaftLog log = members.division("c").getRaftLog();
        OpenLogFile.close(log, log.getLastCommittedIndex());
        members.stop("c");
        members.purgeLog("a");
        members.purgeLog("a");
        members.purgeLog("b");

        startC(Duration.ZERO);

        assertCatchesUp();
    }

    @Test
    void connectionsDieWithoutAReset() throws IOException {
        members.makeLeader("a");
        members.database("c").put(bytes("before"), bytes("v"));

        cable.strand();

        assertCatchesUp();
    }

    @Test
    void theWatchdogRestartsAMemberThatIsStuckForAnUnknownCause() throws IOException {
        members.stop("c");
        RaftMember stuck = startC(Duration.ofSeconds(1));
        members.awaitSettled();
        members.makeLeader("a");

        stuck.group().suspend();

        assertCatchesUp();
        assertTrue(stuck.reconnects() > 0 && stuck.restarts() > 0);
    }

    @Test
    void aMemberThatMakesNoProgressSaysSoToTheOthers() throws IOException {
        members.makeLeader("a");
        members.member("c").group().suspend();
        members.database("a").put(bytes("missed"), bytes("v"));

        await(
                "a knows it",
                () -> members.member("a").members().stream()
                        .anyMatch(member ->
                                member.nodeId().equals("c") && member.problem().contains("no progress")));
        assertTrue(members.member("c").notReadyReason().contains("no progress"));
        assertEquals(0, members.member("c").restarts());
    }

    @Test
    void aMajoritySignsWhileAMemberIsSilent() throws IOException {
        members.makeLeader("a");
        cable.cut();
        members.database("a").put(bytes("k"), bytes("v"));

        List<String> signatures = Members.signatures(members.member("a").cosignedCheckpoint());

        assertEquals(2, signatures.size(), signatures::toString);
    }

    @Test
    void aLeaderWithAFullDiskHandsOver() throws IOException {
        members.makeLeader("c");

        disk.free = 40 << 20;

        await(
                "another member leads",
                () -> List.of("a", "b").contains(members.member("b").leaderId()));
        members.database("b").put(bytes("k"), bytes("v"));
        assertArrayEquals(bytes("v"), members.database("b").get(bytes("k")));

        // A write that was on its way to c must go to the new leader, and not fail for the disk of c.
        RaftMember former = members.member("c");
        await("c has stepped down", () -> !former.group().isElected());
        ByteWriter late = ProposalHeader.begin(former.group().term(), 1, 1);
        ProposalCodec.write(late, List.of());
        assertEquals(MemberService.SubmitOutcome.NOT_APPENDED, former.submit(late.toBytes()));
    }

    @Test
    void aMemberStopsWhileItCannotApply() throws IOException {
        RaftMember full = fillLedgerOfC();
        await("c has no room", () -> {
            fill(1);
            return full.delay() != null;
        });

        members.stop("c");
        disk.free = HookedDisk.REAL;
        startC(Duration.ZERO);

        assertCatchesUp();
    }

    /** No write follows, so c applies no entry that would show that its disk has room again. */
    @Test
    void aMemberFetchesTheEntryThatItCouldNotApply() throws IOException {
        RaftMember full = fillLedgerOfC();
        disk.free = 0;
        await("c leaves its group", () -> {
            fill(1);
            return full.delay() != null && full.group().division() == null;
        });
        fill(1);
        members.purgeLog("a");

        disk.free = HookedDisk.REAL;

        await("c is ready", () -> full.notReadyReason().isEmpty());
        members.database("c").put(bytes("k"), bytes("v"));
    }

    /** Leaves room for its Raft log. */
    private RaftMember fillLedgerOfC() throws IOException {
        members.stop("c");
        disk.reserve = 64 << 20;
        RaftMember full = startC(Duration.ZERO);
        members.awaitSettled();
        members.makeLeader("a");
        disk.free = disk.reserve - 1;
        return full;
    }

    /** The entries that wait may take an eighth of the heap, and each is there three times. */
    @Test
    void aMemberThatCannotApplyTakesNoMoreEntriesThanItsHeapHolds() throws IOException {
        RaftMember full = fillLedgerOfC();

        await("c leaves its group", () -> {
            fill(4);
            return full.delay() != null && full.group().division() == null;
        });
        disk.free = HookedDisk.REAL;

        assertCatchesUp();
    }
}
