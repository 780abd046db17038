package io.blockdb.server.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.server.net.ChunkedBytes;
import java.lang.reflect.Proxy;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.thread.Scheduler;
import org.junit.jupiter.api.Test;

/** Tests that a slow client gets its response, and that a client that reads too slowly is disconnected. */
class ChunkedResponseWriterTest {
    private final Queue<Callback> parts = new ArrayDeque<>();
    private final Queue<Runnable> looks = new ArrayDeque<>();
    private final AtomicInteger cuts = new AtomicInteger();
    private final Scheduler scheduler = (Scheduler) Proxy.newProxyInstance(
            Scheduler.class.getClassLoader(), new Class<?>[] {Scheduler.class}, (self, method, arguments) -> {
                Runnable look = (Runnable) arguments[0];
                looks.add(look);
                return (Scheduler.Task) () -> looks.remove(look);
            });

    private CompletableFuture<?> send(int length) {
        return new ChunkedResponseWriter(
                        (last, bytes, callback) -> parts.add(callback),
                        ChunkedBytes.of(new byte[length]).stream()::next,
                        scheduler,
                        cuts::incrementAndGet)
                .begin();
    }

    @Test
    void slowProgressIsEnough() {
        CompletableFuture<?> over = send(3 * ChunkedResponseWriter.PART);
        for (int i = 0; i < 2; i++) {
            assertEquals(1, parts.size(), "one after the other");
            parts.remove().succeeded();
            looks.remove().run();
            assertEquals(0, cuts.get());
            assertFalse(over.isDone());
        }
        parts.remove().succeeded();
        assertTrue(over.isDone());
        assertTrue(looks.isEmpty());
    }

    @Test
    void answerWithoutProgressIsCut() {
        CompletableFuture<?> over = send(3 * ChunkedResponseWriter.PART);
        parts.remove().succeeded();
        looks.remove().run();
        looks.remove().run();
        assertEquals(1, cuts.get());
        parts.remove().failed(new java.io.IOException("cut"));
        assertTrue(over.isDone());
        assertTrue(looks.isEmpty());
    }
}
