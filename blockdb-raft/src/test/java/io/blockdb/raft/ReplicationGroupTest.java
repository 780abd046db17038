package io.blockdb.raft;

import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.raft.calls.MemberChannels;
import io.blockdb.raft.calls.RecipientId;
import io.blockdb.raft.group.ReplicationGroup;
import io.blockdb.raft.log.LogMemory;
import io.blockdb.raft.ratis.AwaitedCommits;
import io.blockdb.raft.ratis.NoOpMetricRegistries;
import io.blockdb.raft.ratis.PatchedRpc;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.ratis.metrics.MetricRegistries;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.SnapshotManagementRequest;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A member whose part of a group Ratis is still starting. */
@Timeout(120)
@Tag("gate")
final class ReplicationGroupTest {
    /** Holds up the start of its part of a group. */
    private static final class SlowStart extends BaseStateMachine {
        volatile Thread appending;
        final CompletableFuture<Boolean> begun = new CompletableFuture<>();
        final CompletableFuture<Boolean> mayEnd = new CompletableFuture<>();
        volatile CompletableFuture<Boolean> mayTakeSnapshot = CompletableFuture.completedFuture(true);

        @Override
        public void initialize(RaftServer server, RaftGroupId id, RaftStorage storage) throws IOException {
            super.initialize(server, id, storage);
            begun.complete(true);
            mayEnd.join();
        }

        @Override
        public long takeSnapshot() {
            mayTakeSnapshot.join();
            return getLastAppliedTermIndex().getIndex();
        }

        @Override
        public TransactionContext startTransaction(RaftClientRequest request) throws IOException {
            appending = Thread.currentThread();
            return super.startTransaction(request);
        }
    }

    private final SlowStart start = new SlowStart();
    private final ReplicationGroup group = new ReplicationGroup(0);
    private final RaftGroupId id = RaftGroupId.randomId();
    private final FutureTask<Boolean> entering =
            task(() -> group.enter(RaftGroup.valueOf(id, ReplicationGroup.peer("a~1", "127.0.0.1:1"))));

    private final MemberChannels channels = new MemberChannels(null, shard -> RecipientId.UNKNOWN);

    private RaftServer server;

    @BeforeEach
    void beginToEnter(@TempDir Path root) throws IOException {
        server = RaftServer.newBuilder()
                .setServerId(RaftPeerId.valueOf("a~1"))
                .setProperties(RaftSettings.of(
                        new Members(root, "a").config("a", List.of(), false), root, LogMemory.ofShards(1)))
                .setParameters(PatchedRpc.parameters(channels, shard -> new AwaitedCommits(), Runnable::run))
                .setStateMachine(start)
                .build();
        server.start();
        group.use(server);
        new Thread(entering).start();
        start.begun.join();
    }

    @AfterEach
    void stop() throws Exception {
        start.mayEnd.complete(true);
        start.mayTakeSnapshot.complete(true);
        entering.get();
        server.close();
        channels.close();
    }

    @Test
    void aMemberLeavesAGroupThatItIsStillEntering() throws Exception {
        FutureTask<Boolean> leaving = task(group::leave);
        Thread leaver = new Thread(leaving);
        leaver.start();
        await("leaving waits or ends", () -> leaving.isDone() || leaver.getState() == Thread.State.BLOCKED);
        start.mayEnd.complete(true);

        leaving.get();
        assertNull(group.id());
        assertFalse(group.isInactive());
    }

    @Test
    void theRatisDivisionIsNotExposedUntilItHasStarted() throws Exception {
        assertEquals(id, group.id());
        assertNull(group.division());

        start.mayEnd.complete(true);
        entering.get();
        assertNotNull(group.division());
    }

    /** Ratis would wait for that thread while it holds a lock that the thread may need. */
    @Test
    void theThreadThatEvictsEntriesEndsBeforeTheLogIsClosed() throws Exception {
        start.mayEnd.complete(true);
        entering.get();
        String name = group.division().getMemberId() + "-cacheEviction";
        Thread evicting = Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> thread.getName().startsWith(name))
                .findAny()
                .orElseThrow();

        group.prepareClosing();

        assertFalse(evicting.isAlive());
    }

    @Test
    void theTimerOfAnEarlierPurgeDoesNotEndTheNextOne() throws Exception {
        start.mayEnd.complete(true);
        entering.get();
        await("the member leads", group::leads);
        applyAnEntry();
        long timeoutMillis = 1000;
        // A busy machine may let this request itself time out.
        server.snapshotManagementAsync(SnapshotManagementRequest.newCreate(
                        ClientId.randomId(), server.getId(), id, 0, timeoutMillis, 1))
                .exceptionally(timeout -> null)
                .join();
        start.mayTakeSnapshot = new CompletableFuture<>();
        applyAnEntry();

        FutureTask<Boolean> purge = task(group::compactLog);
        new Thread(purge).start();

        assertThrows(TimeoutException.class, () -> purge.get(2 * timeoutMillis, TimeUnit.MILLISECONDS));
        start.mayTakeSnapshot.complete(true);
        assertTrue(purge.get());
    }

    @Test
    @Tag("full")
    void theThreadThatProposesAppendsTheEntry() throws Exception {
        start.mayEnd.complete(true);
        entering.get();
        await("the member leads", group::leads);

        group.submit(new byte[1]);

        assertSame(Thread.currentThread(), start.appending);
    }

    @Test
    @Tag("full")
    void ratisKeepsNoMetrics() {
        assertInstanceOf(NoOpMetricRegistries.class, MetricRegistries.global());
    }

    /** Ratis takes no snapshot of a log that has nothing new. */
    private void applyAnEntry() {
        long before = Math.max(0, group.division().getInfo().getLastAppliedIndex());
        await("an entry is applied", () -> {
            group.submit(new byte[1]);
            return group.division().getInfo().getLastAppliedIndex() > before;
        });
    }

    private static FutureTask<Boolean> task(ReplicationGroup.Work work) {
        return new FutureTask<>(() -> {
            work.run();
            return true;
        });
    }
}
