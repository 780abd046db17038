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
 * Reads the request messages of one gRPC call from its HTTP/2 stream. It reads only on demand, so HTTP/2 flow control
 * applies backpressure to a client that sends too fast. Memory for a message is reserved before its buffer is
 * allocated.
 *
 * <p>Threading: confined to the connection's event loop.
 */
final class GrpcMessageReader {
    /** How many copies of a message are in memory at once: as received, as parsed, and as keys and values. */
    private static final int COPIES = 3;

    private static final int DECOMPRESS_CHUNK_BYTES = 16 << 10;

    private final Stream stream;
    private final int lengthMax;
    private final boolean gzip;
    private final CallMemory memory;
    private final ByteBuffer head = ByteBuffer.allocate(GrpcFrames.HEAD);
    private @Nullable ByteBuffer body;
    private Stream.@Nullable Data data;
    private @Nullable CompletableFuture<byte @Nullable []> pending;
    private long waitingSince;
    private @Nullable Throwable failure;

    /**
     * Creates a reader that accepts messages of up to {@code lengthMax} bytes.
     *
     * @param gzip whether the call's headers declare gzip, so that messages may be compressed
     */
    GrpcMessageReader(Stream stream, int lengthMax, boolean gzip, CallMemory memory) {
        this.stream = stream;
        this.lengthMax = lengthMax;
        this.gzip = gzip;
        this.memory = memory;
    }

    /** Returns the bytes of memory that the reader reserves for a message. */
    static long cost(byte[] message) {
        return (long) COPIES * message.length;
    }

    /** Requests the next message. Completes the given future with its bytes, or with null at the end of the stream. */
    void next(CompletableFuture<byte @Nullable []> message) {
        if (failure != null) {
            message.completeExceptionally(failure);
            return;
        }
        pending = message;
        waitingSince = System.nanoTime();
        read();
    }

    /**
     * Consumes the data that has arrived, as long as the handler is waiting for a message. Asks Jetty for a callback if
     * the message is still incomplete.
     */
    void read() {
        try {
            for (CompletableFuture<byte @Nullable []> requested = pending; requested != null; requested = pending) {
                Stream.Data next = data != null ? data : stream.readData();
                data = next;
                if (next == null) {
                    stream.demand();
                    return;
                }
                byte[] message = consume(next.frame().getByteBuffer());
                boolean last = message == null && next.frame().isEndStream();
                if (!next.frame().getByteBuffer().hasRemaining()) {
                    release(); // Jetty reports the end of the stream again on each later read.
                }
                if (last && head.position() > 0) {
                    throw new IllegalArgumentException("the call ended in the middle of a message");
                }
                if (message != null || last) {
                    pending = null;
                    requested.complete(message);
                }
            }
        } catch (RuntimeException e) {
            fail(e);
        }
    }

    /**
     * Consumes bytes up to the end of the current message. Returns the decompressed message, or null if it is still
     * incomplete.
     */
    private byte @Nullable [] consume(ByteBuffer bytes) {
        ByteBuffer buffer = body;
        if (buffer == null) {
            if (!fill(head, bytes)) {
                return null;
            }
            buffer = ByteBuffer.allocate(reserve(Integer.toUnsignedLong(head.getInt(1))));
            body = buffer;
            waitingSince = System.nanoTime();
        }
        if (!fill(buffer, bytes)) {
            return null;
        }
        body = null;
        return head.clear().get(0) == 0 ? buffer.array() : decompress(buffer.array());
    }

    private static boolean fill(ByteBuffer to, ByteBuffer from) {
        int length = Math.min(to.remaining(), from.remaining());
        to.put(from.slice(from.position(), length));
        from.position(from.position() + length);
        return !to.hasRemaining();
    }

    private int reserve(long length) {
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

    private byte[] decompress(byte[] compressed) {
        ByteArrayOutputStream plain = new ByteArrayOutputStream();
        try (InputStream in = new GZIPInputStream(new ByteArrayInputStream(compressed))) {
            for (byte[] part; (part = in.readNBytes(DECOMPRESS_CHUNK_BYTES)).length > 0; ) {
                checkLength((long) plain.size() + part.length);
                memory.acquire(cost(part));
                plain.writeBytes(part);
            }
        } catch (IOException e) {
            throw new IllegalArgumentException("a message is not valid gzip: " + e.getMessage(), e);
        }
        memory.release(cost(compressed));
        return plain.toByteArray();
    }

    /**
     * Returns how long the reader has waited for the next message, or for the body of the current message. Returns 0 if
     * the handler is not waiting for a message.
     */
    long waitingNanos(long now) {
        return pending == null ? 0 : now - waitingSince;
    }

    boolean isInMessage() {
        return body != null;
    }

    /** Stops reading. The pending future of {@link #next}, and those of all later calls, fail. */
    void fail(Throwable cause) {
        failure = failure == null ? cause : failure;
        body = null;
        release();
        CompletableFuture<byte @Nullable []> requested = pending;
        pending = null;
        if (requested != null) {
            requested.completeExceptionally(cause);
        }
    }

    /** Returns the current data buffer to Jetty, and discards its unread bytes. */
    void release() {
        if (data != null) {
            data.release();
            data = null;
        }
    }
}
