package io.blockdb.server.grpc;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.eclipse.jetty.http.HttpField;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpVersion;
import org.eclipse.jetty.http.MetaData;
import org.eclipse.jetty.http2.HTTP2Stream;
import org.eclipse.jetty.http2.frames.DataFrame;
import org.eclipse.jetty.http2.frames.Frame;
import org.eclipse.jetty.http2.frames.HeadersFrame;
import org.eclipse.jetty.http2.frames.ResetFrame;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.thread.Invocable;
import org.jspecify.annotations.Nullable;

/**
 * Writes the response of one gRPC call to its HTTP/2 stream: headers, messages, and trailers with the status. Messages
 * that are ready at the same time are coalesced into one write.
 *
 * <p>Threading: confined to the connection's event loop.
 */
final class GrpcResponseWriter {
    private static final int COALESCED_BYTES_MAX = 32 << 10;
    private static final HttpField TYPE = new HttpField(HttpHeader.CONTENT_TYPE, "application/grpc");
    private static final HttpField ENCODINGS = new HttpField("grpc-accept-encoding", "gzip");

    private record Part(ByteBuffer bytes, CompletableFuture<Void> sent) {}

    private final HTTP2Stream stream;
    private final GrpcConnection connection;
    private final String id;
    private final Runnable closed;
    private final ArrayDeque<Part> queued = new ArrayDeque<>(1);
    private @Nullable GrpcStatus status;
    private String leader = "";
    private boolean headersSent;
    private boolean writing;
    private long writingSince;
    private boolean statusSent;
    private boolean ended;
    private long bytes;

    /**
     * Creates the writer for a call's stream.
     *
     * @param id the request ID, which the trailers of a failed call report
     * @param closed runs once, when nothing more will be written
     */
    GrpcResponseWriter(HTTP2Stream stream, GrpcConnection connection, String id, Runnable closed) {
        this.stream = stream;
        this.connection = connection;
        this.id = id;
        this.closed = closed;
    }

    /**
     * Queues encoded messages for the next {@link #flush}. Completes {@code sent} once they have been written to the
     * connection, or fails it if the call ends first.
     */
    void add(ByteBuffer frames, CompletableFuture<Void> sent) {
        if (ended || status != null) {
            sent.completeExceptionally(GrpcStatus.Failure.cancelled());
            return;
        }
        queued.add(new Part(frames, sent));
    }

    /**
     * Sets the node ID for the {@code blockdb-leader} trailer, which is omitted if the ID is empty. Must be called
     * before {@link #end}.
     */
    void name(String otherLeader) {
        leader = otherLeader;
    }

    /** Sends the status after all queued messages. If a status is already set, that one is kept. */
    void end(GrpcStatus finalStatus) {
        status = status == null ? finalStatus : status;
        flush();
    }

    /**
     * Drops the queued messages, and sends the status. If a status is already set and a write is still in progress,
     * calls {@link #giveUp} instead.
     */
    void abort(GrpcStatus finalStatus) {
        if (status == null) {
            drop();
            end(finalStatus);
        } else if (writing) {
            giveUp(finalStatus);
        }
    }

    /**
     * Starts writing the queued messages and the status. Does nothing while a write is in progress, because that write
     * calls this method again when it completes.
     */
    void flush() {
        if (writing || ended || statusSent || (queued.isEmpty() && status == null)) {
            return;
        }
        writing = true;
        writingSince = System.nanoTime();
        List<Part> taken = takeBatch();
        ByteBuffer data = joined(taken);
        int length = data.remaining();
        GrpcStatus last = queued.isEmpty() && (taken.isEmpty() || (!headersSent && fitsAtOnce(length))) ? status : null;
        statusSent = last != null;
        bytes += length;
        connection.unsent += length;
        Callback done = Callback.from(
                Invocable.InvocationType.NON_BLOCKING,
                () -> {
                    connection.flush();
                    connection.lane.execute(() -> written(taken, length, true));
                },
                failure -> connection.lane.execute(() -> written(taken, length, false)));
        DataFrame frame = taken.isEmpty() ? null : new DataFrame(stream.getId(), data, false);
        boolean first = !headersSent;
        headersSent = true;
        connection.write(() -> write(first, frame, last, done));
    }

    /** Passes headers, data and trailers to Jetty. May be called from any thread. */
    private void write(boolean first, @Nullable DataFrame data, @Nullable GrpcStatus last, Callback done) {
        if (!first && data != null) {
            stream.data(data, done);
        } else if (data != null) {
            stream.send(
                    new HTTP2Stream.FrameList(headers(fields(), false), data, last == null ? null : trailers(last)),
                    done);
        } else if (last != null) {
            stream.headers(first ? headers(withStatus(fields(), last), true) : trailers(last), done);
        }
    }

    /**
     * Returns whether {@code length} bytes fit into one frame and both flow-control windows. Only then may data and
     * trailers share a write, because Jetty lets trailers overtake data that has to wait.
     */
    private boolean fitsAtOnce(int length) {
        return length <= Frame.DEFAULT_MAX_SIZE
                && length <= stream.getSendWindow()
                && length <= stream.getSession().getSendWindow() - connection.unsent;
    }

    private List<Part> takeBatch() {
        List<Part> taken = new ArrayList<>(1);
        int length = 0;
        while (!queued.isEmpty()
                && (taken.isEmpty() || length + queued.element().bytes.remaining() <= COALESCED_BYTES_MAX)) {
            length += queued.element().bytes.remaining();
            taken.add(queued.remove());
        }
        return taken;
    }

    private static ByteBuffer joined(List<Part> taken) {
        if (taken.size() == 1) {
            return taken.get(0).bytes;
        }
        ByteBuffer all = ByteBuffer.allocate(
                taken.stream().mapToInt(part -> part.bytes.remaining()).sum());
        taken.forEach(part -> all.put(part.bytes));
        return all.flip();
    }

    private HttpFields.Mutable fields() {
        return HttpFields.build(2).add(TYPE).add(ENCODINGS);
    }

    /**
     * Adds the status and the leader to the trailers. The request ID is added only for a failure, because a header
     * whose value is always new is slow to encode.
     */
    private HttpFields withStatus(HttpFields.Mutable fields, GrpcStatus last) {
        if (!leader.isEmpty()) {
            fields.add("blockdb-leader", leader);
        }
        return last.addTo(last.error() == null ? fields : fields.add("x-request-id", id));
    }

    private HeadersFrame headers(HttpFields fields, boolean last) {
        return new HeadersFrame(
                stream.getId(), new MetaData.Response(200, null, HttpVersion.HTTP_2, fields), null, last);
    }

    private HeadersFrame trailers(GrpcStatus last) {
        return new HeadersFrame(
                stream.getId(), new MetaData(HttpVersion.HTTP_2, withStatus(HttpFields.build(1), last)), null, true);
    }

    private void written(List<Part> taken, int length, boolean succeeded) {
        writing = false;
        connection.unsent -= length;
        if (statusSent || !succeeded) {
            close();
        }
        for (Part part : taken) {
            if (succeeded) {
                part.sent.complete(null);
            } else {
                part.sent.completeExceptionally(GrpcStatus.Failure.cancelled());
            }
        }
        flush();
    }

    private void drop() {
        for (Part part; (part = queued.poll()) != null; ) {
            part.sent.completeExceptionally(GrpcStatus.Failure.cancelled());
        }
    }

    /**
     * Abandons a client that does not read. Sends the status ahead of the stalled write, which then fails. The trailers
     * go directly to the HTTP/2 session, because Jetty's stream accepts only one write at a time.
     */
    void giveUp(GrpcStatus finalStatus) {
        if (statusSent) {
            reset(org.eclipse.jetty.http2.ErrorCode.CANCEL_STREAM_ERROR);
            return;
        }
        status = finalStatus;
        statusSent = true;
        writingSince = System.nanoTime();
        Callback sent = Callback.from(() -> reset(org.eclipse.jetty.http2.ErrorCode.NO_ERROR));
        connection.write(() -> stream.getSession().frames(stream, List.of(trailers(finalStatus)), sent));
    }

    private void reset(org.eclipse.jetty.http2.ErrorCode errorCode) {
        stream.reset(new ResetFrame(stream.getId(), errorCode.code), Callback.NOOP);
    }

    /**
     * Ends the response. If the client is still sending, the stream is reset with {@code NO_ERROR}, so that the client
     * stops and reads the status.
     */
    private void close() {
        ended = true;
        drop();
        if (!stream.isClosed()) {
            reset(org.eclipse.jetty.http2.ErrorCode.NO_ERROR);
        }
        closed.run();
    }

    /** Returns how long the current write has been waiting for the client, or 0 if no write is in progress. */
    long stalledNanos(long now) {
        return writing ? now - writingSince : 0;
    }

    /** Returns the total bytes of the messages that have been sent or are being sent. */
    long bytes() {
        return bytes;
    }
}
