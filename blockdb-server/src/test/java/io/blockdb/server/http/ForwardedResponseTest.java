package io.blockdb.server.http;

import static io.blockdb.testing.Await.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.db.OutcomeUnknownException;
import io.blockdb.server.admin.LedgerRequestForwarder.Reply;
import io.blockdb.server.net.ChunkedBytes;
import io.blockdb.service.ErrorCode;
import io.blockdb.service.MemoryBudget;
import io.blockdb.service.StoreException;
import java.io.IOException;
import java.util.Arrays;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.util.Callback;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A long response travels between members in parts. It arrives whole, or not at all. */
@Timeout(120)
final class ForwardedResponseTest {
    private static final int PART = ChunkedResponseWriter.PART;

    private final byte[] body = new byte[1 << 20];
    private final AtomicInteger sent = new AtomicInteger();
    private final MemoryBudget memory = new MemoryBudget(2L * body.length);
    private final Server server = new Server();
    private final ForwardedRequestConnector holder = new ForwardedRequestConnector(server, new HttpConfiguration());
    private volatile boolean breaksOff;

    /** Answers with as many bytes as the path says. */
    private final class BytesHandler extends Handler.Abstract {
        @Override
        public boolean handle(Request request, Response response, Callback callback) {
            int length = Integer.parseInt(request.getHttpURI().getPath().substring(1));
            ChunkedBytes.Stream bytes = ChunkedBytes.of(Arrays.copyOf(body, length)).stream();
            ChunkedResponseWriter.Source source = most -> {
                if (breaksOff && bytes.available() == 0) {
                    throw new IOException("the rest is missing");
                }
                sent.addAndGet(most);
                return bytes.next(most);
            };
            EndPoint connection =
                    request.getConnectionMetaData().getConnection().getEndPoint();
            CompletableFuture<?> unused = new ChunkedResponseWriter(
                            response, source, server.getScheduler(), connection::close)
                    .begin()
                    .thenRun(callback::succeeded);
            return true;
        }
    }

    @BeforeEach
    void start() throws Exception {
        new Random(1).nextBytes(body);
        server.addConnector(holder);
        server.setHandler(new BytesHandler());
        server.start();
    }

    @AfterEach
    void stop() throws Exception {
        try {
            assertEquals(0, memory.taken());
            await(
                    "all connections are closed",
                    () -> holder.getConnectedEndPoints().isEmpty());
        } finally {
            server.stop();
        }
    }

    private static byte[] request(int length, String header) {
        return ("GET /" + length + " HTTP/1.0\r\n" + header + "\r\n\r\n").getBytes(UTF_8);
    }

    private byte[] fetch(int length) throws IOException {
        return HttpForwarder.fetch(holder, request(length, ForwardedRequestConnector.IN_PARTS), memory)
                .body()
                .toByteArray();
    }

    @Test
    void responsesOfAllLengthsArriveWhole() throws IOException {
        for (int parts = 0; parts <= 6; parts++) {
            for (int length = Math.max(0, parts * PART - 1); length <= parts * PART + 1; length++) {
                assertArrayEquals(Arrays.copyOf(body, length), fetch(length));
            }
        }
    }

    @Test
    void theRestWaitsUntilItIsFetched() throws IOException {
        Reply first = holder.exchange(request(body.length, ForwardedRequestConnector.IN_PARTS));
        assertTrue(sent.get() <= 3 * PART, sent + " bytes were taken");

        String id = restOf(first);
        holder.discard(id);
        assertThrows(OutcomeUnknownException.class, () -> holder.more(id));
    }

    @Test
    void aRestThatNobodyFetchesIsDropped() throws Exception {
        Reply first = holder.exchange(request(body.length, ForwardedRequestConnector.IN_PARTS));
        for (EndPoint connection : holder.getConnectedEndPoints()) {
            assertTrue(connection.getIdleTimeout() > 0);
            connection.setIdleTimeout(1);
        }
        await("the rest is dropped", () -> holder.getConnectedEndPoints().isEmpty());
        assertThrows(OutcomeUnknownException.class, () -> holder.more(restOf(first)));
    }

    private static String restOf(Reply first) {
        return first.headers().get(first.headers().size() - 1).substring(ForwardedRequestConnector.REST.length());
    }

    @Test
    void anOlderMemberGetsAllAtOnce() throws IOException {
        assertArrayEquals(
                body, holder.exchange(request(body.length, "Accept: */*")).body());
    }

    @Test
    void aResponseThatBreaksOffIsNoAnswer() {
        breaksOff = true;
        assertThrows(OutcomeUnknownException.class, () -> fetch(PART));
        assertThrows(OutcomeUnknownException.class, () -> fetch(body.length));
    }

    @Test
    void withoutMemoryOnlyShortResponsesAreTaken() throws IOException {
        try (MemoryBudget.Account others = memory.forRequest()) {
            others.take(memory.max(), "others");
            assertEquals(100, fetch(100).length);
            // The thread that wrote the end of a response closes its connection, maybe after the caller has the answer.
            await(
                    "the short response is closed",
                    () -> holder.getConnectedEndPoints().isEmpty());
            assertEquals(
                    ErrorCode.BUSY,
                    assertThrows(StoreException.class, () -> fetch(body.length)).code());
            assertEquals(0, holder.getConnectedEndPoints().size(), "the holder has dropped the rest");
        }
    }
}
