package io.blockdb.bench.load;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;

/**
 * Requests as Protocol Buffers over gRPC, which is HTTP/2. As in any gRPC client, the header fields of a request
 * are sent in full once, and later as references to the first request.
 */
final class GrpcExchange implements Exchange {
    private static final byte[] PREFACE = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(StandardCharsets.US_ASCII);
    private static final int FRAME_HEAD = 9;
    private static final int MESSAGE_HEAD = 5;

    private static final int DATA = 0;
    private static final int HEADERS = 1;
    private static final int RESET = 3;
    private static final int SETTINGS = 4;
    private static final int PING = 6;
    private static final int GO_AWAY = 7;
    private static final int WINDOW_UPDATE = 8;

    private static final int END_STREAM = 1;
    private static final int ACK = 1;
    private static final int END_HEADERS = 4;

    /** How much the server may send before it needs a new permission, besides the 64 KiB of a new connection. */
    private static final int WINDOW = 1 << 30;

    private final RequestTemplate message;
    private final byte[] firstHeaders;
    /** POST, http, and the four fields that the first request added to the table, the oldest last. */
    private static final byte[] LATER_HEADERS = {
        (byte) 0x83, (byte) 0x86, (byte) 0xc1, (byte) 0xc0, (byte) 0xbf, (byte) 0xbe
    };

    private final int answerMin;
    private int stream = -1;
    private long unconfirmed;

    /** The bytes that have arrived for each open stream. */
    private final Map<Integer, Integer> answerBytes = new HashMap<>();

    private GrpcExchange(String path, RequestTemplate message, Work work) {
        this.message = message;
        // An answer to a get without its value means that the key was not found.
        this.answerMin = work.reads() ? Entries.VALUE_BYTES : 1;
        this.firstHeaders = headers(path);
    }

    static GrpcExchange blockdb(Work work) {
        RequestTemplate get =
                new RequestTemplate().bytes(0x12, Entries.KEY_BYTES).key();
        String service = "/blockdb.v1.BlockDbService/";
        return switch (work) {
            case PUT -> new GrpcExchange(service + "Put", operation(), work);
            case BATCH -> new GrpcExchange(service + "Batch", batch(work.entries()), work);
            case TRANSACTION -> {
                RequestTemplate batch = batch(work.entries());
                for (int i = 0; i < work.entries(); i++) {
                    batch.bytes(0x12, get.length() + 2).add(get).bytes(0x20, 1);
                }
                yield new GrpcExchange(service + "Batch", batch.repeatKeysAfter(work.entries()), work);
            }
            case GET_LINEARIZABLE -> new GrpcExchange(service + "Get", get, work);
            case GET_EVENTUAL -> new GrpcExchange(service + "Get", get.bytes(0x1a, 2, 0x08, 4), work);
            case MEGABYTE -> throw new IllegalArgumentException(work.toString());
        };
    }

    /** The fields of a put to BlockDB's default table. */
    static RequestTemplate operation() {
        return new RequestTemplate()
                .bytes(0x12, Entries.KEY_BYTES)
                .key()
                .bytes(0x1a, Entries.VALUE_BYTES)
                .value();
    }

    /** A batch of puts to BlockDB's default table. */
    static RequestTemplate batch(int count) {
        RequestTemplate batch = new RequestTemplate();
        for (int i = 0; i < count; i++) {
            batch.bytes(0x0a, operation().length()).add(operation());
        }
        return batch;
    }

    static GrpcExchange etcd(Work work) {
        RequestTemplate message;
        String method = "Range";
        RequestTemplate range = new RequestTemplate().bytes(0x0a, Entries.KEY_BYTES);
        switch (work) {
            case PUT -> {
                method = "Put";
                message = put();
            }
            case BATCH -> {
                method = "Txn";
                message = new RequestTemplate();
                puts(message, work.entries());
            }
            case TRANSACTION -> {
                method = "Txn";
                message = new RequestTemplate();
                int compare = Entries.KEY_BYTES + 4;
                for (int i = 0; i < work.entries(); i++) {
                    // The version of an absent key is 0.
                    message.bytes(0x0a, compare, 0x1a, Entries.KEY_BYTES).key().bytes(0x20, 0);
                }
                puts(message.repeatKeysAfter(work.entries()), work.entries());
            }
            case GET_LINEARIZABLE -> message = range.key();
            case GET_EVENTUAL -> message = range.key().bytes(0x38, 1);
            default -> throw new IllegalArgumentException(work.toString());
        }
        return new GrpcExchange("/etcdserverpb.KV/" + method, message, work);
    }

    private static void puts(RequestTemplate message, int count) {
        int length = put().length();
        for (int i = 0; i < count; i++) {
            message.bytes(0x12, length + 2, 0x12, length).add(put());
        }
    }

    /** The fields of a put to etcd. */
    static RequestTemplate put() {
        return new RequestTemplate()
                .bytes(0x0a, Entries.KEY_BYTES)
                .key()
                .bytes(0x12, Entries.VALUE_BYTES)
                .value();
    }

    /** A header block. Each field but the first two is added to the server's table. */
    private static byte[] headers(String path) {
        ByteBuffer block = ByteBuffer.allocate(200).put((byte) 0x83).put((byte) 0x86);
        string(block.put((byte) 0x44), path);
        string(block.put((byte) 0x41), "bench");
        string(block.put((byte) 0x5f), "application/grpc");
        string(block.put((byte) 0x40), "te");
        string(block, "trailers");
        byte[] bytes = new byte[block.flip().remaining()];
        block.get(bytes);
        return bytes;
    }

    private static void string(ByteBuffer block, String text) {
        block.put((byte) text.length()).put(text.getBytes(StandardCharsets.US_ASCII));
    }

    @Override
    public void request(ByteBuffer out, Entries entries) {
        byte[] headers = LATER_HEADERS;
        if (stream < 0) {
            out.put(PREFACE);
            frame(out, 0, SETTINGS, 0, 0);
            frame(out, 4, WINDOW_UPDATE, 0, 0).putInt(WINDOW);
            headers = firstHeaders;
        }
        stream += 2;

        frame(out, headers.length, HEADERS, END_HEADERS, stream).put(headers);
        frame(out, MESSAGE_HEAD + message.length(), DATA, END_STREAM, stream)
                .put((byte) 0)
                .putInt(message.length());
        message.write(out, entries);
    }

    private static ByteBuffer frame(ByteBuffer out, int length, int type, int flags, int stream) {
        return out.putInt(length << 8 | type).put((byte) flags).putInt(stream);
    }

    @Override
    public Answer take(ByteBuffer in, ByteBuffer out) throws IOException {
        Answer answer = Answer.INCOMPLETE;
        while (answer == Answer.INCOMPLETE && in.remaining() >= FRAME_HEAD) {
            int begin = in.position();
            int length = in.getInt(begin) >>> 8;
            if (in.remaining() < FRAME_HEAD + length) {
                break;
            }
            int flags = in.get(begin + 4);
            switch (in.get(begin + 3)) {
                case DATA -> {
                    answerBytes.merge(in.getInt(begin + 5), length, Integer::sum);
                    confirm(length, out);
                }
                case HEADERS -> {
                    if ((flags & END_STREAM) != 0) {
                        Integer bytes = answerBytes.remove(in.getInt(begin + 5));
                        answer = bytes != null && bytes >= MESSAGE_HEAD + answerMin ? Answer.OK : Answer.REFUSED;
                    }
                }
                case RESET -> answer = Answer.REFUSED;
                case SETTINGS -> {
                    if ((flags & ACK) == 0) {
                        frame(out, 0, SETTINGS, ACK, 0);
                    }
                }
                case PING -> {
                    if ((flags & ACK) == 0) {
                        frame(out, length, PING, ACK, 0).putLong(in.getLong(begin + FRAME_HEAD));
                    }
                }
                case GO_AWAY -> throw new IOException("the server ends the connection");
                default -> {
                    // The server's permissions to send are never used up, because only a few requests are open.
                }
            }
            in.position(begin + FRAME_HEAD + length);
        }
        return answer;
    }

    /** Permits the server to send as much again, long before it has to wait. */
    private void confirm(int length, ByteBuffer out) {
        unconfirmed += length;
        if (unconfirmed > WINDOW / 2) {
            frame(out, 4, WINDOW_UPDATE, 0, 0).putInt((int) unconfirmed);
            unconfirmed = 0;
        }
    }
}
