package io.blockdb.db.erasure.overwrite;

import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.testing.Seed;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;

/** What a member may publish while it copies blocks whose values are gone, and when a step waits for more erasures. */
class ErasureQueueTest {
    private static final long NOT_YET = Long.MAX_VALUE;

    private final Random random = Seed.random();

    /** The exact rule: a value is missing before this point, and its erasure is not before it. */
    private static boolean mustHoldBack(Map<Long, Long> erasureOfMissing, long entries) {
        return erasureOfMissing.entrySet().stream()
                .anyMatch(each -> each.getKey() < entries && each.getValue() >= entries);
    }

    @Test
    void blocksWithMissingValuesArePublishedOnlyAfterTheirErasuresArrive() {
        int published = 0;
        for (int history = 0; history < 300; history++) {
            published += publicationsInRandomHistory();
        }
        assertTrue(published > 1000, "the histories publish too rarely to show anything: " + published);
    }

    /** Values are erased oldest first. Those under a hold stay behind, and are erased in any order after its release. */
    private int publicationsInRandomHistory() {
        ErasureQueue queue = new ErasureQueue();
        Map<Long, Long> erasureOfMissing = new HashMap<>();
        List<Long> due = new ArrayList<>();
        List<Long> held = new ArrayList<>();
        int missingPercent = 5 + random.nextInt(35);
        long published = 0;
        int publications = 0;
        for (long sequence = 0; sequence < 200 || !due.isEmpty() || !held.isEmpty(); sequence++) {
            int choice = random.nextInt(100);
            if (sequence < 200 && choice < missingPercent) {
                queue.lacks(sequence);
                erasureOfMissing.put(sequence, NOT_YET);
                (random.nextInt(10) == 0 ? held : due).add(sequence);
            } else if (choice < 80 && !due.isEmpty()) {
                erasureOfMissing.put(due.get(0), sequence);
                queue.applied(sequence, due.remove(0));
            } else if (choice >= 95) {
                due.addAll(random.nextInt(due.size() + 1), held);
                held.clear();
            } else if (choice >= 85) {
                // A value that did come, or that is explained already; -1 stands for a malformed key.
                long other = random.nextLong(-1, sequence);
                if (erasureOfMissing.getOrDefault(other, 0L) != NOT_YET) {
                    queue.applied(sequence, other);
                }
            }
            long end = sequence + 1;
            long asked = random.nextBoolean() ? end : random.nextLong(published, end + 1);
            boolean heldBack = !queue.tryPublish(asked);
            if (asked == end || !heldBack) {
                assertEquals(mustHoldBack(erasureOfMissing, asked), heldBack, asked + " of " + end + " entries");
            }
            if (!heldBack) {
                published = asked;
                publications++;
            }
        }
        return publications;
    }

    @Test
    void aNewMemberDoesNotOverwriteWhatItNeverHad() {
        ErasureQueue queue = new ErasureQueue();
        queue.begins(() -> 100, (sequences, pause) -> {});
        List.of(0L, 1L, 3L).forEach(queue::lacks);
        for (long value = 0; value < 5; value++) {
            queue.applied(10 + value, value);
        }
        // The values 2 and 4 have come. The step for 3 records the others.
        assertArrayEquals(new long[] {12, 13, 14}, queue.due(10));
    }

    @Test
    void erasuresAreBatchedUntilTheBatchIsFullOrACallerWaits() throws Exception {
        ErasureQueue queue = new ErasureQueue();
        queue.applied(1, 0);
        assertFalse(queue.isGathering());
        queue.beginGathering();
        assertTrue(queue.isGathering());

        FutureTask<Boolean> waiter = new FutureTask<>(() -> isCarriedOut(queue, 1));
        new Thread(waiter).start();
        await("the waiting thread ends the gathering", () -> !queue.isGathering());
        queue.markCompleted(new long[] {1});
        assertTrue(waiter.get());

        for (long i = 0; i < ErasureQueue.STEP_MAX; i++) {
            assertTrue(queue.isGathering());
            queue.applied(2 * i + 3, 2 * i + 2);
        }
        assertFalse(queue.isGathering());
    }

    private static boolean isCarriedOut(ErasureQueue queue, long erasure) throws IOException {
        queue.await(erasure);
        return !queue.isPending(erasure);
    }
}
