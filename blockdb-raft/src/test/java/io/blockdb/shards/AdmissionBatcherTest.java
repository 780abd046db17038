package io.blockdb.shards;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.service.NotServedException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class AdmissionBatcherTest {
    private final Deque<Runnable> tasks = new ArrayDeque<>();
    private final List<Long> calls = new ArrayList<>();

    @Test
    void requestsArrivingDuringACallAreBatchedIntoTheNextEvenIfItFails() {
        AdmissionBatcher batcher = new AdmissionBatcher(tasks::add, bytes -> {
            calls.add(bytes);
            if (calls.size() == 1) {
                throw new NotServedException("expected by the test");
            }
            return true;
        });
        CompletableFuture<Void> first = batcher.admit(1);
        CompletableFuture<Void> second = batcher.admit(20);
        CompletableFuture<Void> third = batcher.admit(300);

        tasks.remove().run();
        assertTrue(first.isCompletedExceptionally());
        assertFalse(second.isDone() || third.isDone());

        tasks.remove().run();
        assertTrue(second.isDone() && third.isDone() && !third.isCompletedExceptionally());
        assertTrue(tasks.isEmpty());

        CompletableFuture<Void> later = batcher.admit(4000);
        tasks.remove().run();
        assertTrue(later.isDone());
        assertEquals(List.of(1L, 320L, 4000L), calls);
    }
}
