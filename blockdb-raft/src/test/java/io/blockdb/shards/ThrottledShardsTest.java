package io.blockdb.shards;

import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.blockdb.base.TableName;
import io.blockdb.db.Operation;
import io.blockdb.db.TablePolicy;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Transactions while the background work of a shard is stalled, so that its throttle lets no write pass. */
@Tag("gate")
final class ThrottledShardsTest extends WithThreeShards {
    private final StalledWork work = new StalledWork();

    @AfterEach
    void catchUp() {
        work.catchUp();
    }

    private void stall(int shard) {
        work.stall(shards.ledger(shard), shards.batch(TABLE, "x", shard + "other"));
    }

    /** Returns when a write has come as far as it can. */
    private static FutureTask<ShardCommit> start(Callable<ShardCommit> write) {
        FutureTask<ShardCommit> task = new FutureTask<>(write);
        Thread thread = new Thread(task);
        thread.start();
        await("the write waits or has ended", () -> thread.getState() == Thread.State.WAITING || task.isDone());
        return task;
    }

    @Test
    void aTransactionThatWaitsForAThrottleIsNotAborted() throws Exception {
        stall(2);
        var commit = start(() -> shards.coordinator.commit("t", 1, shards.puts("new", "0a", "1a", "2a")));
        shards.recover();
        assertFalse(commit.isDone());

        catchUp();
        assertEquals("t", commit.get().transaction());
        assertEquals("new new new", shards.read(null, "0a", "1a", "2a"));
    }

    @Test
    void aBatchThatWaitsForAThrottleLocksNothing() throws Exception {
        stall(2);
        var write = start(() -> shards.coordinator.write(shards.puts("new", "0a", "1a", "2a")));
        assertEquals(0, shards.openParts().size());
        shards.coordinator.write(shards.puts("meanwhile", "0a", "1a"));
        assertFalse(write.isDone());

        catchUp();
        write.get();
        assertEquals("new new new", shards.read(null, "0a", "1a", "2a"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"0a", "0a 1a", "1a 0a"})
    void aTransactionWaitsWhereverItWrites(String keys) throws Exception {
        stall(0);
        var commit = start(() -> shards.coordinator.commit("t", 1, shards.puts("new", keys.split(" ", -1))));
        assertEquals("-", shards.stored("0a"));
        assertFalse(commit.isDone());

        catchUp();
        commit.get();
        assertEquals("new", shards.read(null, "0a"));
    }

    @Test
    void aTransactionThatHasBegunToLockPassesAllThrottles() throws Exception {
        TwoPhaseCoordinator coordinator = shards.over((call, delivery) -> {
            if (call.equals("prepare 2")) {
                for (int shard = 0; shard < ThreeShards.COUNT; shard++) {
                    stall(shard);
                }
            }
            return delivery.call();
        });
        coordinator.commit("t", 1, shards.puts("new", "0a", "1a", "2a"));
        assertEquals("new new new", shards.stored("0a", "1a", "2a"));
    }

    @Test
    void readsDefinitionsAndAbortsPass() throws Exception {
        shards.prepare("abandoned", 1, shards.puts("old", "0b", "1b"));
        stall(1);
        shards.recover();
        shards.define(new Operation.CreateTable(TableName.of("more"), TablePolicy.VERSIONED, false));
        PartitionedBatch reading = shards.puts("new", "0a");
        reading.include(1);
        shards.coordinator.commit("t", 1, reading);
        assertEquals("new - -", shards.stored("0a", "0b", "1b"));
    }
}
