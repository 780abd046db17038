package io.blockdb.raft.group;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.raft.calls.BlockingCalls;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.RejectedExecutionException;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Replicas that share the threads of one server. */
@Timeout(60)
class MemberThreadsTest {
    private final CountDownLatch end = new CountDownLatch(1);

    private CompletableFuture<String> waitIn(MemberThreads replica) {
        return BlockingCalls.start(replica.workers, () -> {
            try {
                end.await();
                return "ended";
            } catch (InterruptedException e) {
                return "interrupted";
            }
        });
    }

    @Test
    void periodicTasksStartApartAndWithinTheirInterval() {
        long[] delays = IntStream.range(0, 16)
                .mapToLong(number -> MemberThreads.firstDelayMillis(1_000, number))
                .sorted()
                .toArray();

        long previous = 0;
        for (long delay : delays) {
            assertTrue(delay - previous >= 30 && delay <= 1_000, Arrays.toString(delays));
            previous = delay;
        }
    }

    @Test
    void aReplicaStopsOnlyItsOwnWork() {
        MemberThreads.SharedPools shared = new MemberThreads.SharedPools(new ShardSettings(2, 3, 0));
        MemberThreads leaving = new MemberThreads(shared);
        MemberThreads staying = new MemberThreads(shared);
        CompletableFuture<String> stopped = waitIn(leaving);
        CompletableFuture<String> kept = waitIn(staying);

        leaving.stop();
        leaving.awaitWorkers();

        assertEquals("interrupted", stopped.getNow("running"));
        assertThrows(RejectedExecutionException.class, () -> leaving.workers.execute(() -> {}));
        assertFalse(kept.isDone());
        end.countDown();
        assertEquals("ended", kept.join());
        shared.stop();
    }
}
