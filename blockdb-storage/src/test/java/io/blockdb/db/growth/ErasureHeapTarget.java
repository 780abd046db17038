package io.blockdb.db.growth;

import io.blockdb.db.erasure.overwrite.ErasureQueue;
import java.util.Arrays;

/** Queues all erasures of a large ledger, as a restore does while it builds the index. {@link SmallHeapTest} runs it. */
final class ErasureHeapTarget {
    private ErasureHeapTarget() {}

    public static void main(String[] arguments) {
        ErasureQueue queue = new ErasureQueue();
        for (long value = 0; value < 4_000_000; value += 2) {
            queue.applied(value + 1, value);
        }
        queue.begins(() -> 6, (sequences, pause) -> {});
        System.out.println("found " + queue.pending() + " pending, and due " + Arrays.toString(queue.due(10)));
    }
}
