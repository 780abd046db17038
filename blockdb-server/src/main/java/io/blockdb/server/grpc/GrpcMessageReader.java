package io.blockdb.server.grpc;

import io.blockdb.service.ErrorCode;
import io.blockdb.service.StoreException;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.zip.GZIPInputStream;
import org.eclipse.jetty.http2.api.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads the messages of one call, each only when it is asked for. So a client that sends faster than the server works
 * waits for HTTP/2's flow control. A message is counted before it is held.
 *
 * <p>Threading: the lane of the call.
 */
final class GrpcMessageReader {
    /** A message is in memory as received, as parsed, and as keys and values. */
    private static final int COPIES = 3;

    private static final int UNPACKED_AT_ONCE = 16 << 10;

    private final Stream stream;
    private final int lengthMax;
    private final boolean gzip;
    private final CallMemory memory;
    private final ByteBuffer head = ByteBuffer.allocate(GrpcFrames.HEAD);
    private @Nullable ByteBuffer body;
    private Stream.@Nullable Data data;
    private @Nullable CompletableFuture<byte @Nullable []> waiting;
    private long waitingSince;
    private @Nullable Throwable failure;

    /** @param gzip whether the client may compress messages */
    GrpcMessageReader(Stream stream, int lengthMax, boolean gzip, CallMemory memory) {
        this.stream = stream;
        this.lengthMax = lengthMax;
        this.gzip = gzip;
        this.memory = memory;
    }

    /** How much memory a message has taken. */
    static long cost(byte[] message) {
        return (long) COPIES * message.length;
    }

    /** Completes a future with the next message, or with null after the last one. */
    void next(CompletableFuture<byte @Nullable []> message) {
        if (failure != null) {
            message.completeExceptionally(failure);
            return;
        }
        waiting = message;
        waitingSince = System.nanoTime();
        read();
    }

    /** Goes on with what has arrived. */
    void read() {
        try {
            for (CompletableFuture<byte @Nullable []> asked = waiting; asked != null; asked = waiting) {
                Stream.Data next = data != null ? data : stream.readData();
                data = next;
                if (next == null) {
                    stream.demand();
                    return;
                }
                byte[] message = take(next.frame().getByteBuffer());
                boolean last = message == null && next.frame().isEndStream();
                if (!next.frame().getByteBuffer().hasRemaining()) {
                    release(); // Jetty repeats the end of the stream for each later read.
                }
                if (last && head.position() > 0) {
                    throw new IllegalArgumentException("the call ended in the middle of a message");
                }
                if (message != null || last) {
                    waiting = null;
                    asked.complete(message);
                }
            }
        } catch (RuntimeException e) {
            fail(e);
        }
    }

    /** Takes bytes up to the end of a message. Returns the message once it is whole. */
    private byte @Nullable [] take(ByteBuffer bytes) {
        ByteBuffer begun = body;
        if (begun == null) {
            if (!fill(head, bytes)) {
                return null;
            }
            begun = ByteBuffer.allocate(admit(Integer.toUnsignedLong(head.getInt(1))));
            body = begun;
            waitingSince = System.nanoTime();
        }
        if (!fill(begun, bytes)) {
            return null;
        }
        body = null;
        return head.clear().get(0) == 0 ? begun.array() : unpacked(begun.array());
    }

    private static boolean fill(ByteBuffer to, ByteBuffer from) {
        int length = Math.min(to.remaining(), from.remaining());
        to.put(from.slice(from.position(), length));
        from.position(from.position() + length);
        return !to.hasRemaining();
    }

    private int admit(long length) {
        if (head.get(0) != 0 && !(head.get(0) == 1 && gzip)) {
            throw new IllegalArgumentException("a message is marked as compressed, but the call names no compression");
        }
        checkLength(length);
        memory.acquire(COPIES * length);
        return (int) length;
    }

    private void checkLength(long length) {
        if (length > lengthMax) {
            throw new StoreException(
                    ErrorCode.TOO_LARGE, "a message is longer than " + lengthMax + " bytes (limits.body_size)");
        }
    }

    private byte[] unpacked(byte[] packed) {
        ByteArrayOutputStream plain = new ByteArrayOutputStream();
        try (InputStream in = new GZIPInputStream(new ByteArrayInputStream(packed))) {
            for (byte[] part; (part = in.readNBytes(UNPACKED_AT_ONCE)).length > 0; ) {
                checkLength((long) plain.size() + part.length);
                memory.acquire(cost(part));
                plain.writeBytes(part);
            }
        } catch (IOException e) {
            throw new IllegalArgumentException("a message is not valid gzip: " + e.getMessage(), e);
        }
        memory.release(cost(packed));
        return plain.toByteArray();
    }

    /** How long the server has waited for the next message, or for the rest of one; 0 if it does not wait. */
    long waitingNanos(long now) {
        return waiting == null ? 0 : now - waitingSince;
    }

    boolean isInMessage() {
        return body != null;
    }

    /** Reads no more. Whoever asks for a message gets the failure. */
    void fail(Throwable cause) {
        failure = failure == null ? cause : failure;
        body = null;
        release();
        CompletableFuture<byte @Nullable []> asked = waiting;
        waiting = null;
        if (asked != null) {
            asked.completeExceptionally(cause);
        }
    }

    /** Gives back what has arrived and was not read. */
    void release() {
        if (data != null) {
            data.release();
            data = null;
        }
    }
}
