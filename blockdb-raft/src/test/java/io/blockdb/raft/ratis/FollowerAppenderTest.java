package io.blockdb.raft.ratis;

import static io.blockdb.raft.ratis.PatchedGroup.disk;
import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.util.AwaitForSignal;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A leader and one follower. No heartbeat is due during a test, so none can hide a message that is missing. */
@Timeout(60)
@Tag("gate")
class FollowerAppenderTest {
    private PatchedGroup group;
    private RaftServer.Division leader;
    private RaftServer.Division follower;
    private FollowerAppender appender;

    @BeforeEach
    @Timeout(60)
    void start(@TempDir Path root) throws IOException {
        group = new PatchedGroup(root, "a", "b");
        leader = group.start("a");
        follower = group.start("b");
        PatchedGroup.elect(leader);
        appender = group.awaited.appenders.get(0);
    }

    @AfterEach
    void stop() throws IOException {
        group.close();
    }

    @Test
    void aFollowerLearnsOfACommitWithoutAHeartbeat() throws IOException {
        for (int i = 0; i < 3; i++) {
            long index = group.propose(leader, 1);

            await("the follower knows the commit", () -> follower.getRaftLog().getLastCommittedIndex() == index);
        }
    }

    /** A busy machine only makes the pauses longer. */
    @Test
    @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    @Tag("full")
    void aFollowerThatFetchesBlocksIsAskedWithPauses() throws IOException {
        long index = group.propose(leader, 1);
        OpenLogFile.close(leader.getRaftLog(), index);
        long next = group.propose(leader, 1);
        await("the leader has applied all entries", () -> leader.getInfo().getLastAppliedIndex() == next);
        leader.getRaftLog().purge(index).join();
        appender.stopAsync().join();
        long begin = System.nanoTime();

        for (int asked = 0; asked < 8; ) {
            appender.getFollower().setNextIndex(0); // The end of the appender's calls may set it back.
            asked += appender.shouldNotifyToInstallSnapshot() == null ? 0 : 1;
        }

        assertTrue(System.nanoTime() - begin > TimeUnit.MILLISECONDS.toNanos(100));
    }

    @Test
    @Tag("full")
    void aSignalBeforeTheSleepIsKept() throws InterruptedException {
        appender.stopAsync().join(); // Its thread would take the signal.
        AwaitForSignal signal = appender.getEventAwaitForSignal();

        signal.signal();

        assertTrue(signal.await(1, TimeUnit.MILLISECONDS));
    }

    /** Without a new entry, the follower refuses only heartbeats, and Ratis would keep its place for ever. */
    @Test
    void aFollowerThatHasLostConfirmedEntriesGetsThemAgain() throws IOException {
        long lost = group.propose(leader, 1);
        await("the follower confirms the entry", () -> appender.getFollower().getMatchIndex() == lost);

        assertEquals(lost, appender.getNextIndexForInconsistency(RaftLog.INVALID_LOG_INDEX, lost));
    }

    /** Ratis asks for a heartbeat whenever it wakes up while a request is under way. */
    @Test
    @Tag("full")
    void aBusyFollowerGetsNoHeartbeatThatIsNotDue() throws IOException {
        await("the follower knows the first commit", () -> follower.getRaftLog().getLastCommittedIndex() == 0);
        disk(follower).syncs = new CompletableFuture<>();
        long index = group.propose(leader, 1);
        await("the entry arrives", () -> follower.getRaftLog().getNextIndex() > index);

        assertNull(appender.newAppendEntriesRequest(0, true));
    }
}
