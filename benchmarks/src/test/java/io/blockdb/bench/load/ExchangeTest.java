package io.blockdb.bench.load;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.bench.load.Exchange.Answer;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** The protocols of the load client. */
class ExchangeTest {
    private static final int BUFFER = 64 << 10;

    private static String request(Exchange exchange, Entries entries) {
        ByteBuffer out = ByteBuffer.allocate(BUFFER);
        exchange.request(out, entries);
        return new String(out.array(), 0, out.position(), StandardCharsets.ISO_8859_1);
    }

    /** Gives an exchange the bytes one by one. Returns each complete answer, and what the exchange sent in return. */
    private static List<Answer> take(Exchange exchange, byte[] bytes, ByteBuffer out) throws IOException {
        List<Answer> answers = new ArrayList<>();
        ByteBuffer in = ByteBuffer.allocate(BUFFER);
        for (byte b : bytes) {
            in.put(b);
            Answer answer = exchange.take(in.flip(), out);
            in.compact();
            if (answer != Answer.INCOMPLETE) {
                answers.add(answer);
            }
        }
        assertEquals(0, in.position(), "bytes were left");
        return answers;
    }

    @Test
    void contentLengthIsThatOfTheBody() {
        for (Work work : List.of(Work.PUT, Work.BATCH)) {
            String request = request(new HttpExchange(work), Entries.fresh(1));
            String body = request.substring(request.indexOf("\r\n\r\n") + 4);
            assertTrue(request.contains("\r\nContent-Length: " + body.length() + "\r\n"), request);
            assertEquals(work.entries(), body.split("\"key\":\"[0-9a-f]{16}\",\"value\":", -1).length - 1, body);
        }
    }

    @Test
    void httpAnswersAreFoundInPieces() throws IOException {
        String answers = "HTTP/1.1 201 Created\r\nDate: today\r\ncontent-length: 12\r\n\r\n{\"a\":\r\n\r\n\"b\"}"
                + "HTTP/1.1 503 Service Unavailable\r\nContent-Length: 0\r\n\r\n"
                + "HTTP/1.1 200 OK\r\nContent-Length:2\r\nX: y\r\n\r\n{}";
        assertEquals(
                List.of(Answer.OK, Answer.REFUSED, Answer.OK),
                take(
                        new HttpExchange(Work.PUT),
                        answers.getBytes(StandardCharsets.US_ASCII),
                        ByteBuffer.allocate(BUFFER)));
    }

    @Test
    void anHttpAnswerWithoutLengthIsAnError() {
        byte[] answer = "HTTP/1.1 200 OK\r\n\r\n".getBytes(StandardCharsets.US_ASCII);
        assertThrows(IOException.class, () -> take(new HttpExchange(Work.PUT), answer, ByteBuffer.allocate(BUFFER)));
    }

    private static ByteBuffer frame(ByteBuffer to, int type, int flags, int stream, int length) {
        to.putInt(length << 8 | type).put((byte) flags).putInt(stream);
        return to.put(new byte[length]);
    }

    private static byte[] written(ByteBuffer buffer) {
        byte[] bytes = new byte[buffer.flip().remaining()];
        buffer.get(bytes);
        return bytes;
    }

    @Test
    void grpcAnswersAreFoundInPieces() throws IOException {
        ByteBuffer frames = ByteBuffer.allocate(BUFFER);
        frame(frames, 4, 0, 0, 6); // settings
        frame(frames, 6, 0, 0, 8); // ping
        frame(frames, 1, 4, 1, 3); // headers, data and trailers
        frame(frames, 0, 0, 1, 30);
        frame(frames, 1, 5, 1, 3);
        ByteBuffer out = ByteBuffer.allocate(BUFFER);
        assertEquals(List.of(Answer.OK), take(GrpcExchange.etcd(Work.PUT), written(frames), out));

        ByteBuffer confirmed = ByteBuffer.allocate(BUFFER);
        frame(confirmed, 4, 1, 0, 0);
        frame(confirmed, 6, 1, 0, 8);
        assertEquals(confirmed.flip(), out.flip());
    }

    @Test
    void aGrpcAnswerWithoutMessageIsARefusal() throws IOException {
        byte[] trailers = written(frame(ByteBuffer.allocate(BUFFER), 1, 5, 1, 20));
        assertEquals(List.of(Answer.REFUSED), take(GrpcExchange.etcd(Work.PUT), trailers, ByteBuffer.allocate(BUFFER)));
    }

    @Test
    void aGetThatFindsNothingIsARefusal() throws IOException {
        ByteBuffer frames = frame(ByteBuffer.allocate(BUFFER), 0, 0, 1, 40);
        byte[] answer = written(frame(frames, 1, 5, 1, 3));
        assertEquals(
                List.of(Answer.REFUSED),
                take(GrpcExchange.etcd(Work.GET_EVENTUAL), answer, ByteBuffer.allocate(BUFFER)));
    }

    @Test
    void redisAnswersAreFoundInPieces() throws IOException {
        String answers = "+OK\r\n$-1\r\n$100\r\n" + "\n".repeat(100) + "\r\n-ERR no\r\n";
        assertEquals(
                List.of(Answer.OK, Answer.REFUSED, Answer.OK, Answer.REFUSED),
                take(
                        new RespExchange(Work.GET_LINEARIZABLE),
                        answers.getBytes(StandardCharsets.US_ASCII),
                        ByteBuffer.allocate(BUFFER)));
    }

    @Test
    void aTransactionPutsTheKeysOfItsConditions() {
        for (Protocol protocol : List.of(Protocol.ETCD, Protocol.GRPC)) {
            String request = request(protocol.exchange(Work.TRANSACTION), Entries.fresh(1));
            Entries expected = Entries.fresh(1);
            assertEquals(3, request.split(key(expected), -1).length, request);
            assertEquals(3, request.split(key(expected), -1).length, request);
        }
    }

    @Test
    void getsAskForKeysThatWerePut() {
        Set<String> put = new HashSet<>();
        Entries fresh = Entries.fresh(7);
        Entries existing = Entries.existing(7, 500);
        for (int i = 0; i < 500; i++) {
            put.add(key(fresh));
        }
        assertEquals(500, put.size());
        for (int i = 0; i < 500; i++) {
            assertTrue(put.contains(key(existing)));
        }
        assertTrue(!put.contains(key(Entries.fresh(8))));
    }

    private static String key(Entries entries) {
        ByteBuffer key = ByteBuffer.allocate(Entries.KEY_BYTES);
        entries.key(key, 0);
        return new String(key.array(), StandardCharsets.US_ASCII);
    }
}
