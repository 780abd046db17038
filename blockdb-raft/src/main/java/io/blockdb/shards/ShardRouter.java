package io.blockdb.shards;

import io.blockdb.db.Commit;
import io.blockdb.proof.ShardLayout;
import io.blockdb.raft.ShardService.Call;
import io.blockdb.raft.calls.BlockingCalls;
import io.blockdb.service.Task;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.stream.IntStream;

/** Routes calls to a replica of a shard, on this member or another one. Calls block unless stated otherwise. */
interface ShardRouter {
    ShardLayout layout() throws IOException;

    /**
     * Calls a shard for a step of two-phase commit. The call is retried if its response is lost, so it must be
     * idempotent.
     */
    <R> R step(int shard, Call<Participant, R> call) throws IOException;

    /**
     * Makes a single attempt at {@link Participant#admit}, without blocking. Callbacks on the future must not block.
     */
    CompletableFuture<Void> admit(int shard, long bytes) throws IOException;

    /**
     * Makes a single attempt at {@link Participant#submitAll}. For a local replica, the replies may complete after this
     * method returns.
     */
    List<CompletableFuture<StepReply>> proposeSteps(int shard, List<ShardReadWriteSet> steps) throws IOException;

    /** Writes a single-shard batch, at most once: the call is not retried if its response is lost. */
    Commit write(int shard, ShardReadWriteSet readWriteSet) throws IOException;

    <R> R read(int shard, Call<ShardReader, R> call) throws IOException;

    /** Returns an executor for blocking tasks, which never queues one task behind another. */
    Executor workers();

    /** Returns the numbers of all shards, in ascending order. */
    default List<Integer> all() throws IOException {
        return IntStream.range(0, layout().count()).boxed().toList();
    }

    /** Runs a call for each of the shards in parallel, and returns the results in the same order. */
    default <R> List<R> each(List<Integer> shards, Call<Integer, R> call) throws IOException {
        List<R> results = new ArrayList<>();
        for (CompletableFuture<R> result : start(shards, call)) {
            results.add(Task.await(result));
        }
        return results;
    }

    /**
     * Starts a call for each of the shards in parallel, and returns their futures in the same order. The last call runs
     * in the calling thread.
     */
    default <R> List<CompletableFuture<R>> start(List<Integer> shards, Call<Integer, R> call) {
        List<CompletableFuture<R>> results = new ArrayList<>();
        for (int shard : shards) {
            results.add(BlockingCalls.start(
                    results.size() + 1 < shards.size() ? workers() : Runnable::run, () -> call.on(shard)));
        }
        return results;
    }
}
