package io.blockdb.client.trust;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Requests for bundles that hang delay a write by a bounded time, and none starts after the client is closed. */
@Timeout(60)
class TransactionLocatorTest {
    @Test
    void writesAreDelayedOnlyBehindALongQueue() throws Exception {
        TransactionLocator locator = new TransactionLocator();
        CompletableFuture<Boolean> available = new CompletableFuture<>();
        Runnable hanging = () -> assertTrue(available.join());
        try {
            for (int i = 0; i < TransactionLocator.THREADS + TransactionLocator.QUEUED_MAX; i++) {
                assertTrue(locator.submit(hanging).isDone());
            }
            long begin = System.nanoTime();
            locator.submit(hanging).get();
            assertTrue(System.nanoTime() - begin >= TimeUnit.MILLISECONDS.toNanos(100));
        } finally {
            available.complete(true);
            locator.close();
        }
    }

    @Test
    void closingAwaitsRunningRequestsAndDropsLaterOnes() {
        TransactionLocator locator = new TransactionLocator();
        AtomicInteger finished = new AtomicInteger();
        assertTrue(locator.submit(finished::incrementAndGet).isDone());
        locator.close();
        assertEquals(1, finished.get());

        assertTrue(locator.submit(finished::incrementAndGet).isDone());
        locator.close();
        assertEquals(1, finished.get());
    }
}
