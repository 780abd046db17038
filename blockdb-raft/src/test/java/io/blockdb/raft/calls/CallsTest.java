package io.blockdb.raft.calls;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.blockdb.service.NotServedException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.ratis.thirdparty.io.grpc.Server;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
final class CallsTest {

    private final List<Thread> workers = new CopyOnWriteArrayList<>();
    private final AtomicInteger begun = new AtomicInteger();
    private final CompletableFuture<Void> end = new CompletableFuture<>();

    interface Service {
        @Calls.LargeAnswer
        String large() throws IOException;

        default String small() throws IOException {
            return "small";
        }
    }

    private String waitAndFail() throws IOException {
        begun.incrementAndGet();
        end.join();
        throw new NotServedException("a failure that the test has made");
    }

    private void work(Runnable task) {
        Thread worker = new Thread(task);
        workers.add(worker);
        worker.start();
    }

    private long waitingWorkers() {
        return workers.stream()
                .filter(worker -> worker.getState() == Thread.State.WAITING)
                .count();
    }

    @Test
    void onlyLargeResponsesWaitForAPermitAndAFailureReleasesIt() throws Exception {
        try (MemberChannels channels = new MemberChannels(null, shard -> RecipientId.UNKNOWN)) {
            Calls calls = new Calls(channels, this::work);
            calls.serve(Service.class, 0, this::waitAndFail);
            Server server = NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                    .addService(calls.service())
                    .build()
                    .start();
            try {
                Voter member = new Voter("a", "", "127.0.0.1:" + server.getPort());
                Service service = calls.at(member, Service.class, 0, Duration.ofMinutes(1));
                List<Future<String>> answers = new ArrayList<>();
                for (int i = 0; i <= Calls.TURNS; i++) {
                    FutureTask<String> answer = new FutureTask<>(service::large);
                    answers.add(answer);
                    new Thread(answer).start();
                }
                while (begun.get() < Calls.TURNS || waitingWorkers() < answers.size()) {
                    Thread.sleep(5);
                }
                assertEquals("small", service.small());
                assertEquals(Calls.TURNS, begun.get());

                end.complete(null);
                for (Future<String> answer : answers) {
                    assertInstanceOf(
                            NotServedException.class,
                            assertThrows(ExecutionException.class, answer::get).getCause());
                }
                assertEquals(answers.size(), begun.get());
            } finally {
                end.complete(null);
                server.shutdownNow();
            }
        }
    }
}
