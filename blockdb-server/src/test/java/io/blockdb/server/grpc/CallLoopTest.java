package io.blockdb.server.grpc;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A lane and its writer share a thread only while neither has to wait for the other. */
@Timeout(180)
class CallLoopTest {
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final CallLoop loop = new CallLoop(threads);
    private final CompletableFuture<Thread> writing = new CompletableFuture<>();

    @AfterEach
    void stop() {
        threads.shutdown();
    }

    @Test
    void theLoopContinuesWhileItsFormerThreadBlocksAsTheWriter() throws Exception {
        CompletableFuture<Thread> first = new CompletableFuture<>();
        CompletableFuture<Boolean> room = new CompletableFuture<>();
        loop.execute(() -> {
            first.complete(Thread.currentThread());
            loop.writer.execute(() -> {
                writing.complete(Thread.currentThread());
                room.join();
            });
        });
        assertEquals(first.get(), writing.get());
        loop.execute(() -> room.complete(true));
        room.get();
    }

    @Test
    void theWriterStartsEvenIfTheLoopIsNeverIdle() throws Exception {
        loop.execute(() -> {
            loop.writer.execute(() -> writing.complete(Thread.currentThread()));
            stayBusy();
        });
        writing.get();
    }

    @Test
    void anIdleWriterCommitsAndTakesFurtherWritesMeanwhile() throws Exception {
        CompletableFuture<Thread> committing = new CompletableFuture<>();
        CompletableFuture<Boolean> synced = new CompletableFuture<>();
        loop.writer.execute(() -> {
            writing.complete(Thread.currentThread());
            loop.followUp(
                    () -> {
                        committing.complete(Thread.currentThread());
                        synced.join();
                    },
                    () -> committing.cancel(false));
        });
        assertEquals(writing.get(), committing.get());
        loop.writer.execute(() -> synced.complete(true));
        synced.get();
    }

    @Test
    void aCommitDoesNotWaitForTheNextWrite() throws Exception {
        CompletableFuture<String> commit = new CompletableFuture<>();
        CompletableFuture<String> seen = new CompletableFuture<>();
        loop.writer.execute(() -> {
            loop.writer.execute(() -> seen.complete(commit.getNow("not begun")));
            loop.followUp(() -> commit.complete("here"), () -> commit.complete("elsewhere"));
        });
        assertEquals("elsewhere", seen.get());
    }

    @Test
    void aCommitNeverRunsOnTheLoopThread() throws Exception {
        CompletableFuture<String> commit = new CompletableFuture<>();
        loop.execute(() -> loop.followUp(() -> commit.complete("here"), () -> commit.complete("elsewhere")));
        assertEquals("elsewhere", commit.get());
    }

    private void stayBusy() {
        if (!writing.isDone()) {
            loop.execute(this::stayBusy);
        }
    }
}
