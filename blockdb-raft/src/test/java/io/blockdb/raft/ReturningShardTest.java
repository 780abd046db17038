package io.blockdb.raft;

import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.blockdb.raft.calls.Calls;
import io.blockdb.raft.group.ShardSettings;
import io.blockdb.service.NotServedException;
import io.blockdb.testing.Together;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Shard 1 moves away from server b while b is also asked to take it. The moves of two balancers overlap like this when the
 * leader of shard 0 changes. No balancer runs here: the tests make the moves.
 */
@Timeout(180)
@Tag("full")
final class ReturningShardTest {
    private final ExecutorService workers = Executors.newCachedThreadPool();
    private final List<AutoCloseable> running = new ArrayList<>();

    private RaftHost hostOfB;
    private LocalReplicas a;
    private LocalReplicas b;
    private String leader;

    @BeforeEach
    void copyTheShardToB(@TempDir Path root) throws IOException {
        Members members = new Members(root, "a", "b");
        ShardSettings settings = new ShardSettings(2, 2, 0);
        leader = members.address("a");
        a = start(new RaftHost(members.config("a", List.of(), false), settings));
        await("a serves", () -> a.serving(0) != null && a.serving(1) != null);
        hostOfB = new RaftHost(members.config("b", List.of(leader), true), settings);
        b = start(hostOfB);
        await("b has joined", () -> b.serving(0) != null);
        adopt();
    }

    private LocalReplicas start(RaftHost host) throws IOException {
        running.add(host::close);
        Calls calls = new Calls(host.channels, workers);
        LocalReplicas replicas = new LocalReplicas(host, calls, host.config.directory());
        replicas.openAll();
        host.start(List.of(calls.service()));
        return replicas;
    }

    private void adopt() throws IOException {
        b.adopt(1, leader);
        await("b serves the shard", () -> b.serving(1) != null);
    }

    private Set<String> voters() {
        return Objects.requireNonNull(a.serving(1)).group().names();
    }

    @AfterEach
    void stop() throws IOException {
        workers.shutdownNow();
        Together.close(running);
    }

    @Test
    void aShardReturnsOnlyAfterItsOldReplicaIsDeleted() throws Exception {
        Objects.requireNonNull(b.acquire(1)); // The replica waits for this request before it leaves.
        Future<?> retiring = workers.submit(() -> {
            b.retire(1);
            return true;
        });
        await("the replica is leaving", () -> b.isLeaving(1));
        assertThrows(NotServedException.class, () -> b.adopt(1, leader));
        b.release(1);
        retiring.get();
        assertNull(hostOfB.member(1));
        assertEquals(Set.of("a"), voters());

        adopt();
        assertEquals(Set.of("a", "b"), voters());
    }

    @Test
    void anInvitationFromBeforeTheRemovalBringsNoReplicaBack() throws IOException {
        b.adopt(1, leader);
        a.expel(1, "b");
        RaftMember replica = Objects.requireNonNull(hostOfB.member(1));
        await("b waits to be asked again", () -> replica.waitingFor().contains("to assign shard 1"));
        assertEquals(Set.of("a"), voters());

        adopt();
        assertEquals(Set.of("a", "b"), voters());
    }
}
