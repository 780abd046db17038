package io.blockdb.raft;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
final class GroupTest {
    /** Holds up the start of its part of a group. */
    private static final class SlowStart extends BaseStateMachine {
        final CompletableFuture<Boolean> begun = new CompletableFuture<>();
        final CompletableFuture<Boolean> mayEnd = new CompletableFuture<>();

        @Override
        public void initialize(RaftServer server, RaftGroupId id, RaftStorage storage) throws IOException {
            super.initialize(server, id, storage);
            begun.complete(true);
            mayEnd.join();
        }
    }

    @Test
    void aMemberLeavesAGroupThatItIsStillEntering(@TempDir Path root) throws Exception {
        SlowStart start = new SlowStart();
        try (Members members = new Members(root, "a");
                RaftServer server = RaftServer.newBuilder()
                        .setServerId(RaftPeerId.valueOf("a~1"))
                        .setProperties(RaftSettings.of(members.config("a", List.of(), false), root))
                        .setStateMachine(start)
                        .build()) {
            server.start();
            Group group = new Group(0);
            group.use(server);
            FutureTask<Boolean> entering = task(() -> group.enter(RaftGroup.valueOf(RaftGroupId.randomId())));
            FutureTask<Boolean> leaving = task(group::leave);
            new Thread(entering).start();
            start.begun.join();
            Thread leaver = new Thread(leaving);
            leaver.start();
            Members.await("leaving waits or ends", () -> leaving.isDone() || leaver.getState() == Thread.State.BLOCKED);
            start.mayEnd.complete(true);

            entering.get();
            leaving.get();
            assertNull(group.id());
            assertFalse(group.isAway());
        }
    }

    private static FutureTask<Boolean> task(Group.Work work) {
        return new FutureTask<>(() -> {
            work.run();
            return true;
        });
    }
}
