package io.blockdb.raft.ratis;

import static io.blockdb.raft.ratis.PatchedGroup.disk;
import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.testing.Seed;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.LogProtoUtils;
import org.apache.ratis.server.raftlog.RaftLog;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The test plays the leader of a follower whose log has the entries 0 to 3 of term 1. */
@Timeout(60)
@Tag("gate")
class AppendQueueTest {
    private final AtomicInteger handedOver = new AtomicInteger();
    private PatchedGroup group;
    private RaftServer.Division follower;

    @BeforeEach
    @Timeout(60)
    void start(@TempDir Path root) throws IOException {
        group = new PatchedGroup(root, "a", "b", "c");
        follower = group.start("a");
        assertEquals(3, send(1, 0, 3).join().getMatchIndex());
    }

    @AfterEach
    void stop() throws IOException {
        group.close();
    }

    private CompletableFuture<AppendEntriesReplyProto> send(long term, long first, long last) {
        return disk(follower).appends.add(follower, group.request(follower, term, first, last), task -> {
            handedOver.incrementAndGet();
            group.workers.execute(task);
        });
    }

    /** Lets a leader of term 2 replace the entries from index 1 on by one, and holds up the truncation. */
    private CompletableFuture<AppendEntriesReplyProto> beginTruncation() {
        disk(follower).truncations = new CompletableFuture<>();
        CompletableFuture<AppendEntriesReplyProto> answer = send(2, 1, 1);
        await(
                "the log is cut in memory",
                () -> follower.getRaftLog().getLastEntryTermIndex().getTerm() == 2);
        assertEquals(3, follower.getRaftLog().getFlushIndex(), "Ratis takes the cut entries for synced");
        return answer;
    }

    @Test
    void aRequestWaitsForTheTruncationBeforeIt() {
        CompletableFuture<AppendEntriesReplyProto> first = beginTruncation();

        CompletableFuture<AppendEntriesReplyProto> second = send(2, 1, 2);

        assertEquals(2, follower.getRaftLog().getNextIndex(), "Ratis has not got the second request");
        disk(follower).release();
        assertEquals(1, first.join().getMatchIndex());
        assertEquals(2, second.join().getMatchIndex());
        assertEquals(2, follower.getRaftLog().getFlushIndex());
    }

    /** Sends entries of which some are lists of members, and waits for the answer. */
    private void sendWithMembers(long term, long first, long last, int... lists) {
        AppendEntriesRequestProto.Builder request = group.request(follower, term, first, last).toBuilder();
        for (int index : lists) {
            request.setEntries(
                    (int) (index - first), LogProtoUtils.toLogEntryProto(follower.getRaftConf(), term, index));
        }
        assertEquals(
                last,
                disk(follower)
                        .appends
                        .add(follower, request.build(), group.workers)
                        .join()
                        .getMatchIndex());
    }

    @Test
    @Tag("full")
    void aResentAppendKeepsLaterConfigurationEntriesInEffect() {
        sendWithMembers(1, 4, 8, 5, 7);

        sendWithMembers(1, 4, 4);
        assertEquals(7, follower.getRaftConf().getLogEntryIndex());

        sendWithMembers(2, 6, 8);
        assertEquals(5, follower.getRaftConf().getLogEntryIndex(), "a truncation goes back to the list before it");
    }

    @Test
    @Tag("full")
    void aTruncatingAppendLeavesItsOwnLastConfigurationInEffect() {
        sendWithMembers(2, 2, 6, 2, 5);

        assertEquals(5, follower.getRaftConf().getLogEntryIndex());
    }

    /** Each leader begins anywhere in the log, and sends its entries in overlapping pieces, in any order. */
    @Test
    void theMembersAreAlwaysThoseOfTheLastListInTheLog() throws IOException {
        Random random = Seed.random();
        RaftLog log = follower.getRaftLog();
        sendWithMembers(1, 4, 4, 4);
        for (int term = 2; term < 12; term++) {
            int start = random.nextInt(5, (int) log.getNextIndex() + 1);
            BitSet lists = BitSet.valueOf(random.longs(8).toArray());
            for (int sent = 0; sent < 6; sent++) {
                int first = sent == 0 ? start : random.nextInt(start, (int) log.getNextIndex() + 1);
                int last = first + random.nextInt(5);
                sendWithMembers(
                        term,
                        first,
                        last,
                        IntStream.rangeClosed(first, last).filter(lists::get).toArray());

                long newest = log.getNextIndex() - 1;
                while (!log.get(newest).hasConfigurationEntry()) {
                    newest--;
                }
                assertEquals(newest, follower.getRaftConf().getLogEntryIndex());
            }
        }
    }

    /** A former leader has such entries. */
    @Test
    void anEntryThatTheLogAlreadyHasIsConfirmedAfterItsSync() throws IOException {
        disk(follower).syncs = new CompletableFuture<>();
        CompletableFuture<?> unused = follower.getRaftServer().appendEntriesAsync(group.request(follower, 1, 4, 4));
        handedOver.set(0);

        CompletableFuture<AppendEntriesReplyProto> answer = send(1, 4, 4);

        await("the queue waits or answers", () -> handedOver.get() > 1 || answer.isDone());
        assertFalse(answer.isDone());
        disk(follower).release();
        assertEquals(4, answer.join().getMatchIndex());
    }

    @Test
    void aMemberThatHasEnteredALaterTermConfirmsNothing() throws IOException {
        disk(follower).syncs = new CompletableFuture<>();
        CompletableFuture<AppendEntriesReplyProto> answer = send(1, 4, 4);

        follower.getRaftServer().appendEntries(group.request(follower, 2, 0, -1));
        disk(follower).release();

        assertEquals(AppendResult.NOT_LEADER, answer.join().getResult());
        assertEquals(2, answer.join().getTerm());
    }

    /** Ratis takes that lock for each vote. */
    @Test
    void theCallersThreadAppendsWithTheLockUnderWhichTheTermWasChecked() {
        CompletableFuture<Boolean> locked = new CompletableFuture<>();
        CompletableFuture<Thread> appending = new CompletableFuture<>();
        disk(follower).onAppend = () -> {
            locked.complete(Thread.holdsLock(follower));
            appending.complete(Thread.currentThread());
        };

        send(1, 4, 4).join();

        assertTrue(locked.join());
        assertSame(Thread.currentThread(), appending.join());
    }

    @Test
    void aNewLeaderCommitsNothingWhileItsOwnTruncationRuns() throws IOException {
        group.start("b");
        CompletableFuture<?> unused = beginTruncation();

        Divisions.campaign(follower, PatchedGroup.PLAYED);

        await(
                "the appenders wait, or the first entry is committed",
                () -> follower.getInfo().isLeaderReady() || anAppenderWaits());
        assertEquals(-1, follower.getRaftLog().getLastCommittedIndex());
        disk(follower).release();
        await("the first entry is committed", () -> follower.getInfo().isLeaderReady());
    }

    private static boolean anAppenderWaits() {
        return Thread.getAllStackTraces().values().stream()
                .flatMap(Arrays::stream)
                .anyMatch(frame -> frame.getMethodName().equals("awaitOwnLog"));
    }

    /** That is why {@code append-entries.compose} is off. A leader sends such a request if the first answer is late. */
    @Test
    @Tag("full")
    void theQueueOfRatisConfirmsEntriesThatItHasNotAppended() throws IOException {
        RaftServer.Division plain = group.start("b", true);
        disk(plain).syncs = new CompletableFuture<>();
        CompletableFuture<?> unused = plain.getRaftServer().appendEntriesAsync(group.request(plain, 1, 0, 0));
        AppendEntriesRequestProto longer = group.request(plain, 1, 0, 2);

        CompletableFuture<AppendEntriesReplyProto> answer =
                plain.getRaftServer().appendEntriesAsync(longer);
        disk(plain).release();

        assertEquals(2, answer.join().getMatchIndex());
        assertEquals(1, plain.getRaftLog().getNextIndex());
    }
}
