package io.blockdb.raft;

import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.raft.ratis.OpenLogFile;
import io.blockdb.raft.ratis.RaftCallFilter;
import io.blockdb.testing.Together;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * What {@code FollowerAppender}, {@code DirectAppender} and {@link RaftCallFilter} assume about the inside of Ratis. If a test fails
 * after an update of Ratis, change the code that its comment names.
 */
@Timeout(120)
@Tag("gate")
class RatisAssumptionsTest {
    /** Each test has its own group. They end together, because that takes a second. */
    private static final List<RecordedRatis> GROUPS = new ArrayList<>();

    @TempDir
    private static Path root;

    private RecordedRatis ratis;

    @BeforeEach
    void start() throws IOException {
        ratis = new RecordedRatis(root.resolve("group-" + GROUPS.size()));
        GROUPS.add(ratis);
    }

    @AfterAll
    static void stop() throws IOException {
        Together.close(GROUPS);
    }

    /** Waits until one thread has made these calls, one directly after the other. */
    private void awaitCalls(String pattern) {
        await("a thread calls " + pattern, () -> ratis.callsOfEachThread().anyMatch(calls -> calls.contains(pattern)));
    }

    /** The appender sends directly in {@code getWaitTimeMs}, replaces the signal, and pauses in the question for a snapshot. */
    @Test
    void oneThreadAsksForTheWaitSleepsOnTheSignalAndMakesTheRequests() throws IOException {
        ratis.commit();
        awaitCalls("getWaitTimeMs await");
        awaitCalls("shouldNotifyToInstallSnapshot newAppendEntriesRequest");

        List<String> senders = ratis.callsOfEachThread()
                .filter(calls -> Stream.of("getWaitTimeMs", "await", "shouldNotify", "newAppendEntriesRequest ")
                        .anyMatch(calls::contains))
                .toList();
        assertEquals(1, senders.size());
        assertFalse(
                senders.get(0).replace("getWaitTimeMs await", "").contains("await"), "a sleep without the question");
    }

    /** The thread that proposes sends the entry in {@code notifyLogAppender}, and the one that commits announces that. */
    @Test
    void theAppenderIsNotifiedAfterEachAppendAndEachCommit() throws IOException {
        long index = ratis.commit();

        assertTrue(ratis.callsOfThisThread().contains("notify(last=" + index), ratis::callsOfThisThread);
        await(
                "the commit is reported",
                () -> ratis.callsOfEachThread()
                        .anyMatch(calls ->
                                !calls.contains("updateMatchIndex") && calls.contains("committed=" + index + ",")));
    }

    /** {@code DirectAppender.confirmed} repeats these calls, except those for the watches and reads of Ratis. */
    @Test
    void aSuccessChangesOnlyWhatTheDirectAppenderChangesToo() throws IOException {
        ratis.commit();

        awaitCalls(
                "updateLastRespondedAppendEntriesSendTime updateLastRpcResponseTime onFollowerCommitIndex updateMatchIndex"
                        + " updateNextIndex onFollowerSuccessAppendEntries onAppendEntriesReply notify(");
    }

    /** That is how the two appenders take turns: {@code hasConfirmedAll}, {@code fallBackToRatis}, {@code notifyLogAppender}. */
    @Test
    void anAppendRequestStaysPendingUntilItsReplyIsProcessed() throws IOException {
        ratis.holdSyncsOfFollower();
        long index = ratis.append();
        await("the entry arrives", () -> ratis.follower.getRaftLog().getNextIndex() > index);

        assertEquals(index + 1, ratis.appender().getFollower().getNextIndex());
        assertEquals(index - 1, ratis.appender().getFollower().getMatchIndex());
        awaitCalls("increaseNextIndex(pending)");
        ratis.releaseSyncs();
        await(
                "the answer is reported",
                () -> ratis.callsOfEachThread()
                        .anyMatch(calls ->
                                calls.matches(".*onFollowerSuccessAppendEntries onAppendEntriesReply notify\\(last="
                                        + index + ",committed=\\d+,pending=false.*")));
    }

    /** The whole way of {@code DirectAppender}, and the call id by which {@link RaftCallFilter} drops an answer. */
    @Test
    void anEntryThatIsSentBesideTheAppenderIsCommitted() throws IOException {
        ratis.mute();
        long index = ratis.append();
        assertFalse(
                ratis.appender().shouldSendAppendEntries(), "it goes by hasAppendEntries and getHeartbeatWaitTimeMs");

        AppendEntriesReplyProto reply = send(request(index, true)).join();
        assertEquals(index, reply.getMatchIndex());
        assertEquals(index - 1, ratis.appender().getFollower().getMatchIndex());
        ratis.appender().getFollower().updateMatchIndex(index);
        ratis.appender()
                .getLeaderState()
                .onFollowerSuccessAppendEntries(ratis.appender().getFollower());
        await("the leader commits", () -> ratis.leader.getRaftLog().getLastCommittedIndex() == index);

        AppendEntriesReplyProto announced = send(request(index + 1, false)).join();
        assertEquals(index, announced.getFollowerCommit());
        assertEquals(RaftLog.INVALID_LOG_INDEX, announced.getMatchIndex());
        assertEquals(RaftCallFilter.NO_ANSWER, announced.getServerReply().getCallId());
    }

    /** The thread of the connection makes this call. With the default of Ratis, the queue of the log is full at 64 MB. */
    @Test
    void aFollowerTakesEntriesWithoutWaitingForItsDiskAndAnswersAfterTheSync() throws IOException {
        ratis.mute();
        ratis.holdSyncsOfFollower();
        RaftLog log = ratis.follower.getRaftLog();
        long first = ratis.append();
        CompletableFuture<AppendEntriesReplyProto> answer = send(request(first, true));
        ratis.awaitHeldSync();
        AppendEntriesRequestProto.Builder more = request(first, true).toBuilder();
        more.getEntriesBuilder(0).getStateMachineLogEntryBuilder().setLogData(ByteString.copyFrom(new byte[1 << 20]));
        for (long index = first + 1; index < first + 70; index++) {
            more.getPreviousLogBuilder().setIndex(index - 1);
            more.getEntriesBuilder(0).setIndex(index);
            assertFalse(send(more.build()).isDone());
        }

        assertFalse(answer.isDone());
        assertEquals(first - 1, log.getFlushIndex());
        assertEquals(first + 70, log.getNextIndex());
        ratis.releaseSyncs();
        assertEquals(first, answer.join().getMatchIndex());
    }

    /** {@code DirectAppender.entriesFrom} must not read a file. */
    @Test
    void theEntriesOfTheOpenFileAreInMemory() throws IOException {
        RaftLog log = ratis.leader.getRaftLog();
        long closed = ratis.commit();
        OpenLogFile.close(log, closed);
        long open = ratis.commit();
        Files.delete(ratis.leader
                .getRaftStorage()
                .getStorageDir()
                .getCurrentDir()
                .toPath()
                .resolve("log_inprogress_" + open));

        assertFalse(OpenLogFile.covers(log, closed));
        assertTrue(OpenLogFile.covers(log, open));
        assertNotNull(log.get(open));
    }

    /** {@code RaftCallFilter.follows} is false during that sync. Here it fails, which shows the state before it. */
    @Test
    void aFollowerKnowsNoLeaderUntilANewTermIsSynced() throws IOException {
        ratis.mute();
        AppendEntriesRequestProto heartbeat = request(ratis.leader.getRaftLog().getNextIndex(), false);
        Path current =
                ratis.follower.getRaftStorage().getStorageDir().getCurrentDir().toPath();
        Files.createDirectories(current.resolve("raft-meta.tmp/occupied"));
        assertTrue(send(heartbeat).join().getServerReply().getSuccess(), "a known term is not written again");

        AppendEntriesRequestProto later = heartbeat.toBuilder()
                .setLeaderTerm(heartbeat.getLeaderTerm() + 1)
                .build();
        assertThrows(CompletionException.class, () -> send(later).join());
        assertNull(ratis.follower.getInfo().getLeaderId());
    }

    /** {@code DirectAppender.send} asks {@code isRunning} after it has read the log. */
    @Test
    void theAppenderStopsBeforeANewLeaderChangesTheLog() throws IOException {
        ratis.mute();
        AppendEntriesRequestProto.Builder replacing = request(ratis.append(), true).toBuilder();
        long term = replacing.getLeaderTerm() + 1;
        replacing.setLeaderTerm(term).getEntriesBuilder(0).setTerm(term);
        replacing
                .getServerRequestBuilder()
                .setRequestorId(ratis.follower.getId().toByteString())
                .setReplyId(ratis.leader.getId().toByteString());

        ratis.leader.getRaftServer().appendEntriesAsync(replacing.build()).join();

        assertTrue(ratis.callsOfThisThread().contains("truncate(running=false)"), ratis::callsOfThisThread);
    }

    /** The appender overrides that method for a follower that has lost entries. */
    @Test
    void aRefusalAsksTheAppenderForTheNextIndex() throws IOException {
        ratis.mute();
        ratis.appender().getFollower().updateNextIndex(ratis.append() + 1);
        ratis.unmute();
        ratis.commit();

        awaitCalls("getNextIndexForInconsistency setNextIndex");
    }

    private AppendEntriesRequestProto request(long index, boolean withEntry) throws IOException {
        List<LogEntryProto> entries =
                withEntry ? List.of(ratis.leader.getRaftLog().get(index)) : List.of();
        TermIndex previous = ratis.appender().getPrevious(index);
        return ratis.appender()
                .getLeaderState()
                .newAppendEntriesRequestProto(
                        ratis.appender().getFollower(),
                        entries,
                        previous,
                        withEntry ? index : RaftCallFilter.NO_ANSWER);
    }

    private CompletableFuture<AppendEntriesReplyProto> send(AppendEntriesRequestProto request) throws IOException {
        return ratis.follower.getRaftServer().appendEntriesAsync(request);
    }
}
