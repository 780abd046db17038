package io.blockdb.shards;

import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.db.Condition;
import io.blockdb.db.ConflictException;
import io.blockdb.db.Operation;
import io.blockdb.db.OutcomeUnknownException;
import io.blockdb.db.RefusedException.Reason;
import io.blockdb.db.TablePolicy;
import io.blockdb.raft.calls.CallFailure;
import io.blockdb.service.NotServedException;
import io.blockdb.service.Task;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Transactions that share their calls. The test runs the tasks of the workers, so it decides which steps meet. */
final class SharedStepsTest extends WithThreeShards {
    private final Deque<Runnable> tasks = new ArrayDeque<>();
    private final List<String> calls = new ArrayList<>();
    private ThreeShards.Network network = (call, delivery) -> delivery.call();
    private boolean stopping;
    private TwoPhaseCoordinator coordinator;

    @BeforeEach
    void connect() {
        coordinator = ThreeShards.coordinator(shards.router(this::send, this::execute));
    }

    private Object send(String call, Callable<Object> delivery) throws Exception {
        calls.add(call);
        return network.send(call, delivery);
    }

    private void execute(Runnable task) {
        if (stopping) {
            throw new RejectedExecutionException();
        }
        tasks.add(task);
    }

    private void runTasks() {
        while (!tasks.isEmpty()) {
            tasks.remove().run();
        }
    }

    private CompletableFuture<ShardCommit> start(PartitionedBatch batch) {
        return coordinator.writeAsync(batch, Runnable::run);
    }

    /** Starts transactions with their home in shard 0 and a part in shard 1. */
    private List<CompletableFuture<ShardCommit>> start(int count, String value) {
        return IntStream.range(0, count)
                .mapToObj(i -> start(shards.puts(value, "0k" + i, "1k" + i)))
                .toList();
    }

    private static ShardCommit answer(CompletableFuture<ShardCommit> write) throws IOException {
        assertTrue(write.isDone(), "the write has no answer");
        return Task.await(write);
    }

    private void assertWritten(List<CompletableFuture<ShardCommit>> writes, String value) throws Exception {
        for (CompletableFuture<ShardCommit> write : writes) {
            assertEquals(0, answer(write).home());
        }
        await("all parts have ended", () -> shards.openParts().isEmpty());
        for (int i = 0; i < writes.size(); i++) {
            assertEquals(
                    shards.ledger(0).snapshot().newestSequence(TABLE, shards.key("0k" + i)),
                    answer(writes.get(i)).commit().sequence());
            assertEquals(value + " " + value, shards.stored("0k" + i, "1k" + i));
        }
    }

    @Test
    void twentyTransactionsTakeThreeCalls() throws Exception {
        var writes = start(20, "new");
        runTasks();
        assertEquals(List.of("steps 1", "steps 0", "steps 1"), calls);
        assertWritten(writes, "new");
    }

    @Test
    @Tag("gate")
    void aRefusalFailsOnlyItsOwnTransaction() throws Exception {
        TableName ruled = TableName.of("ruled");
        shards.define(new Operation.CreateTable(ruled, TablePolicy.VERSIONED, false));
        shards.define(new Operation.SetRule(ruled, "amount > 0"));
        PartitionedBatch stale = shards.puts("new", "0a", "1a");
        stale.expect(new Condition.Unchanged(TABLE, shards.key("0a"), 1));
        PartitionedBatch violating = shards.puts("new", "0b", "2b");
        violating.write(new Operation.Put(ruled, shards.key(ruled, "1b"), bytes("{\"amount\":0}"), 0));
        PartitionedBatch reserved = shards.puts("new", "0c");
        reserved.write(1, new Operation.Put(TableName.of("_tx"), bytes("key"), bytes("new"), 0));

        var inHome = start(stale);
        var inPart = start(violating);
        var others = start(3, "new");
        var invalid = start(reserved);
        runTasks();

        assertThrows(ConflictException.class, () -> answer(inHome));
        assertEquals(
                List.of(2), refused(Reason.RULE_VIOLATED, () -> answer(inPart)).operations());
        assertThrows(IllegalArgumentException.class, () -> answer(invalid));
        assertWritten(others, "new");
        assertEquals("- - - - -", shards.stored("0a", "1a", "0b", "2b", "0c"));
        assertFalse(calls.contains("prepare 1") || calls.contains("decide 0"), calls::toString);
    }

    @Test
    void aTransactionThatMeetsALockHoldsUpNoOther() throws Exception {
        shards.prepare("younger", Long.MAX_VALUE, shards.puts("old", "2a", "1a"));
        var waiting = start(shards.puts("new", "0a", "1a"));
        var others = start(3, "new");
        tasks.remove().run();
        Runnable ownCall = tasks.remove();
        runTasks();
        assertTrue(others.stream().allMatch(CompletableFuture::isDone));
        assertFalse(waiting.isDone());

        shards.recover();
        ownCall.run();
        runTasks();
        assertWritten(others, "new");
        assertEquals(0, answer(waiting).home());
        assertEquals("new new", shards.stored("0a", "1a"));
    }

    @Test
    void aStepIsProposedAgainIfItsTableHasChanged() throws Exception {
        var write = start(shards.puts("new", "0a", "1a"));
        PartitionedBatch change = new PartitionedBatch(shards.layout, "", null);
        change.write(0, new Operation.AlterTable(TABLE, true));
        var changed = start(change);
        runTasks();
        assertTrue(answer(changed).commit().sequence() < answer(write).commit().sequence());
        assertEquals("new new", shards.read(null, "0a", "1a"));
    }

    @Test
    void aCommitDecisionIsNotQueuedBehindADelayedPrepare() throws Exception {
        var delayed = start(shards.puts("new", "2a", "0a"));
        Runnable slowCall = tasks.remove();
        var others = start(1, "new");
        runTasks();
        assertWritten(others, "new");
        slowCall.run();
        runTasks();
        assertEquals(2, answer(delayed).home());
    }

    @ParameterizedTest
    @ValueSource(strings = {"unknown call", "late call", "lost answer", "repeated call", "unknown outcomes"})
    @Tag("gate")
    void eachTransactionIsWrittenOnceDespiteANetworkFault(String fault) throws Exception {
        List<Callable<Object>> late = new ArrayList<>();
        network = (call, delivery) -> {
            if (!call.startsWith("steps")) {
                return delivery.call();
            }
            OutcomeUnknownException unknown = new OutcomeUnknownException("no answer", null);
            switch (fault) {
                case "unknown call" -> throw new NotServedException("the member does not serve " + call);
                case "late call" -> late.add(delivery);
                case "lost answer" -> delivery.call();
                case "repeated call" -> {
                    delivery.call();
                    return delivery.call();
                }
                default -> {
                    return Collections.nCopies(
                            ((List<?>) delivery.call()).size(), new StepReply.Failed(CallFailure.of(unknown)));
                }
            }
            throw unknown;
        };
        long before = shards.entries();
        var writes = start(3, "new");
        runTasks();
        for (Callable<Object> delivery : late) {
            delivery.call();
        }
        assertWritten(writes, "new");
        // Each has an intention, a head, two puts and two outcomes.
        assertEquals(before + 3 * 6, shards.entries());
    }

    @Test
    void aServerThatStopsDuringTheDecisionDoesNotDenyTheCommit() throws Exception {
        network = (call, delivery) -> {
            Object replies = delivery.call();
            if (call.equals("steps 0")) {
                stopping = true;
                throw new OutcomeUnknownException("no answer", null);
            }
            return replies;
        };
        var write = start(shards.puts("new", "0a", "1a"));
        runTasks();
        assertThrows(OutcomeUnknownException.class, () -> answer(write));
        assertThrows(NotServedException.class, () -> answer(start(shards.puts("new", "0b", "1b"))));
        shards.recover();
        assertEquals("new new - -", shards.stored("0a", "1a", "0b", "1b"));
    }

    @Test
    void answersInTheCallersExecutorUnlessThatIsShutDown() throws Exception {
        List<Runnable> answers = new ArrayList<>();
        var first = coordinator.writeAsync(shards.puts("new", "0k0", "1k0"), answers::add);
        var second = coordinator.writeAsync(shards.puts("new", "0k1", "1k1"), task -> {
            throw new RejectedExecutionException();
        });
        runTasks();
        assertFalse(first.isDone());
        answers.forEach(Runnable::run);
        assertWritten(List.of(first, second), "new");
    }

    @Test
    void aLargeStepHasItsOwnCall() throws Exception {
        String value = "x".repeat(StepBatcher.STEP_BYTES_MAX);
        var writes = start(1, value);
        runTasks();
        assertEquals(List.of("prepare 1", "decide 0", "steps 1"), calls);
        assertWritten(writes, value);
    }

    @Test
    @Tag("gate")
    void aFullQueueTakesNoMoreSteps() throws Exception {
        String value = "x".repeat(StepBatcher.STEP_BYTES_MAX - 1000);
        var writes = start(StepBatcher.QUEUE_BYTES_MAX / value.length() + 2, value);
        runTasks();
        assertEquals(2, Collections.frequency(calls, "prepare 1"));
        assertWritten(writes, value);
    }
}
