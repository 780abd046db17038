package io.blockdb.raft;

import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.raft.ratis.RaftCallFilter;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.apache.ratis.grpc.server.GrpcServicesImpl;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Which messages the leader a sends to b and c, and what happens if one of them fails. */
@Timeout(120)
@Tag("gate")
class DirectAppenderTest {
    /** Where Ratis calls a test when a follower gets a request. */
    private static final String RECEIVED = "RaftServerImpl.appendEntries";

    private static final List<String> FOLLOWERS = List.of("b", "c");
    private static final AtomicInteger keys = new AtomicInteger();
    private static final AtomicInteger entriesSentByRatis = new AtomicInteger();

    /** What a member does with a request before Ratis handles it, by its id in Raft. */
    private static final Map<Object, Consumer<AppendEntriesRequestProto>> receivers = new ConcurrentHashMap<>();

    @TempDir
    private static Path root;

    private static Members members;

    @BeforeAll
    static void form() throws IOException {
        members = Members.formedWithStableLeader(root);
        members.awaitSettled();
        Object leader = members.division("a").getId();
        CodeInjectionForTesting.put(GrpcServicesImpl.GRPC_SEND_SERVER_REQUEST, (sender, unused, arguments) -> {
            if (sender.equals(leader) && arguments[0] instanceof AppendEntriesRequestProto request) {
                entriesSentByRatis.addAndGet(request.getEntriesCount());
            }
            return true;
        });
        CodeInjectionForTesting.put(RECEIVED, (receiver, sender, arguments) -> {
            receivers.getOrDefault(receiver, request -> {}).accept((AppendEntriesRequestProto) arguments[1]);
            return true;
        });
    }

    @AfterAll
    static void stop() throws IOException {
        CodeInjectionForTesting.remove(GrpcServicesImpl.GRPC_SEND_SERVER_REQUEST);
        CodeInjectionForTesting.remove(RECEIVED);
        members.close();
    }

    @BeforeEach
    void awaitDirectAppenders() {
        await("both followers get their entries directly", () -> {
            members.makeLeader("a");
            int before = entriesSentByRatis.get();
            awaitEverywhere(put("a", 1));
            return entriesSentByRatis.get() == before;
        });
    }

    @AfterEach
    void allHaveOneLedger() throws IOException {
        receivers.clear();
        members.assertIdentical();
    }

    private static void onRequest(String name, Consumer<AppendEntriesRequestProto> action) {
        receivers.put(members.division(name).getId(), action);
    }

    private static byte[] put(String name, int length) throws IOException {
        byte[] key = Members.bytes("key " + keys.incrementAndGet());
        members.database(name).put(key, new byte[length]);
        return key;
    }

    /** Asks nobody, so the leader has to send entry and commit by itself. */
    private static void awaitEverywhere(byte[] key) {
        FOLLOWERS.forEach(name ->
                await(name + " has the key", () -> members.database(name).get(key) != null));
    }

    @Test
    void aFollowerWithoutWaitingWritersGetsFewAppendRequests() throws IOException {
        Queue<Long> toWriter = new ConcurrentLinkedQueue<>();
        AtomicInteger toOther = new AtomicInteger();
        onRequest("b", request -> toWriter.add(request.getServerRequest().getCallId()));
        onRequest("c", request -> toOther.incrementAndGet());
        long term = members.member("a").group().term();
        long begin = System.nanoTime();
        for (int i = 0; i < 100; i++) {
            put("b", 1);
        }
        int messages = toOther.get();
        long millis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begin);

        if (members.member("a").group().term() == term) { // A busy machine may cause an election.
            assertTrue(messages <= millis / 10 + 20, messages + " messages in " + millis + " ms");
            assertTrue(toWriter.contains(RaftCallFilter.NO_ANSWER), "commits are announced without an answer");
        }
        awaitEverywhere(put("b", 1));
    }

    @Test
    void ratisSendsALargeEntry() throws IOException {
        int before = entriesSentByRatis.get();

        awaitEverywhere(put("a", 600 << 10));

        assertTrue(entriesSentByRatis.get() > before);
    }

    @Test
    void ratisSendsAgainWhatHasFailedInTheDirectAppender() throws IOException {
        AtomicInteger failures = new AtomicInteger();
        for (String name : FOLLOWERS) {
            AtomicBoolean failed = new AtomicBoolean();
            onRequest(name, request -> {
                if (request.getEntriesCount() > 0 && failed.compareAndSet(false, true)) {
                    failures.incrementAndGet();
                    throw new IllegalStateException("a failure that the test has made");
                }
            });
        }

        awaitEverywhere(put("a", 1));

        assertTrue(failures.get() > 0);
    }

    /** One of the two is the follower that gets entries and questions first. */
    @Test
    void writesAndReadsGoOnWhileEitherFollowerHangs() throws IOException {
        for (String name : FOLLOWERS) {
            members.member("a").awaitCurrent().join();
            CompletableFuture<Void> hang = new CompletableFuture<>();
            onRequest(name, request -> {
                if (request.getEntriesCount() > 0) {
                    hang.join();
                }
            });
            byte[] key;
            try {
                for (int i = 0; i < 5; i++) {
                    put("a", 1);
                }
                key = put("a", 1);
                members.member("a").awaitCurrent().join();
                assertArrayEquals(new byte[1], members.database("a").get(key));
            } finally {
                hang.complete(null);
            }
            awaitEverywhere(key);
        }
    }
}
