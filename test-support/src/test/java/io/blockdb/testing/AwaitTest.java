package io.blockdb.testing;

import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class AwaitTest {
    private final AtomicInteger calls = new AtomicInteger();

    @Test
    void returnsTheFirstExpectedValue() {
        int value = await(calls::incrementAndGet, each -> each >= 3);
        assertEquals(3, value);
        assertEquals(3, calls.get());
    }

    @Test
    void failureShowsTheLastValue() {
        AssertionError failure = assertThrows(
                AssertionError.class, () -> await("health", Duration.ofMillis(5), () -> "down", "up"::equals));
        assertTrue(failure.getMessage().endsWith("health. The last value was: down"), failure.getMessage());
    }

    @Test
    void conditionThatThrowsIsNotAskedAgain() {
        IOException refused = new IOException("refused");
        Callable<Boolean> condition = () -> {
            if (calls.incrementAndGet() == 1) {
                throw refused;
            }
            return true;
        };
        assertSame(
                refused,
                assertThrows(AssertionError.class, () -> await("an answer", condition))
                        .getCause());
    }

    @Test
    void interruptEndsTheWait() {
        Thread.currentThread().interrupt();
        assertThrows(AssertionError.class, () -> await("a second call", () -> calls.incrementAndGet() == 2));
    }
}
