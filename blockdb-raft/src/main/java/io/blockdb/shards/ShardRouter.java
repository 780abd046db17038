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

/** The way to all shards, wherever they are. Calls block. */
interface ShardRouter {
    ShardLayout layout() throws IOException;

    /** Makes a step of two-phase commit. It may run twice. */
    <R> R step(int shard, Call<Participant, R> call) throws IOException;

    /**
     * Makes one attempt at {@link Participant#admit}, and returns at once. What depends on the future must not block.
     */
    CompletableFuture<Void> admit(int shard, long bytes) throws IOException;

    /** Makes one attempt at {@link Participant#submitAll}. A replica of this server may complete the replies later. */
    List<CompletableFuture<StepReply>> proposeSteps(int shard, List<ShardReadWriteSet> steps) throws IOException;

    /** Writes a batch of one shard at most once. */
    Commit write(int shard, ShardReadWriteSet readWriteSet) throws IOException;

    <R> R read(int shard, Call<ShardReader, R> call) throws IOException;

    /** Has a thread for each task. */
    Executor workers();

    /** The numbers of all shards. */
    default List<Integer> all() throws IOException {
        return IntStream.range(0, layout().count()).boxed().toList();
    }

    /** Does something for several shards at once, and returns the results in their order. */
    default <R> List<R> each(List<Integer> shards, Call<Integer, R> call) throws IOException {
        List<R> results = new ArrayList<>();
        for (CompletableFuture<R> result : start(shards, call)) {
            results.add(Task.await(result));
        }
        return results;
    }

    /** As {@link #each}, with a result or a failure for each shard. The caller's thread does the last one. */
    default <R> List<CompletableFuture<R>> start(List<Integer> shards, Call<Integer, R> call) {
        List<CompletableFuture<R>> results = new ArrayList<>();
        for (int shard : shards) {
            results.add(BlockingCalls.start(
                    results.size() + 1 < shards.size() ? workers() : Runnable::run, () -> call.on(shard)));
        }
        return results;
    }
}
