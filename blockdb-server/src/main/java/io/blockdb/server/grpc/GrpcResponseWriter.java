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
 * Writes the answer of one call: headers, messages and the status. It joins messages that are ready together into one
 * write.
 *
 * <p>Threading: the lane of the call.
 */
final class GrpcResponseWriter {
    private static final int JOINED_MAX = 32 << 10;
    private static final HttpField TYPE = new HttpField(HttpHeader.CONTENT_TYPE, "application/grpc");
    private static final HttpField ENCODINGS = new HttpField("grpc-accept-encoding", "gzip");

    private record Part(ByteBuffer bytes, CompletableFuture<Void> sent) {}

    private final HTTP2Stream stream;
    private final GrpcConnection connection;
    private final String id;
    private final Runnable closed;
    private final ArrayDeque<Part> parts = new ArrayDeque<>(1);
    private @Nullable GrpcStatus status;
    private String leader = "";
    private boolean begun;
    private boolean writing;
    private long writingSince;
    private boolean statusSent;
    private boolean over;
    private long bytes;

    /**
     * @param id the id of the request
     * @param closed runs once, when nothing more will be written
     */
    GrpcResponseWriter(HTTP2Stream stream, GrpcConnection connection, String id, Runnable closed) {
        this.stream = stream;
        this.connection = connection;
        this.id = id;
        this.closed = closed;
    }

    /** Adds bytes of messages. The future completes once the connection has taken them. */
    void add(ByteBuffer frames, CompletableFuture<Void> sent) {
        if (over || status != null) {
            sent.completeExceptionally(GrpcStatus.Failure.cancelled());
            return;
        }
        parts.add(new Part(frames, sent));
    }

    /** Names the leader in the trailers, unless the name is empty. Call it before {@link #end}. */
    void name(String otherLeader) {
        leader = otherLeader;
    }

    /** Sends the status after the messages. The first status counts. */
    void end(GrpcStatus how) {
        status = status == null ? how : status;
        flush();
    }

    /** Sends the status in place of the messages that are waiting. */
    void abort(GrpcStatus how) {
        if (status == null) {
            drop();
            end(how);
        } else if (writing) {
            giveUp(how);
        }
    }

    /** Writes what was added, unless a write is in progress. */
    void flush() {
        if (writing || over || statusSent || (parts.isEmpty() && status == null)) {
            return;
        }
        writing = true;
        writingSince = System.nanoTime();
        List<Part> taken = take();
        ByteBuffer data = joined(taken);
        int length = data.remaining();
        GrpcStatus last = parts.isEmpty() && (taken.isEmpty() || (!begun && fitsAtOnce(length))) ? status : null;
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
        boolean first = !begun;
        begun = true;
        connection.write(() -> write(first, frame, last, done));
    }

    /** Any thread may call this. */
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

    /** Jetty lets trailers overtake data that has to wait. So they share a write only if the data will not wait. */
    private boolean fitsAtOnce(int length) {
        return length <= Frame.DEFAULT_MAX_SIZE
                && length <= stream.getSendWindow()
                && length <= stream.getSession().getSendWindow() - connection.unsent;
    }

    private List<Part> take() {
        List<Part> taken = new ArrayList<>(1);
        int length = 0;
        while (!parts.isEmpty()
                && (taken.isEmpty() || length + parts.element().bytes.remaining() <= JOINED_MAX)) {
            length += parts.element().bytes.remaining();
            taken.add(parts.remove());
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

    /** Only a failure names its request. A header that is new each time is slow to encode. */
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
        for (Part part; (part = parts.poll()) != null; ) {
            part.sent.completeExceptionally(GrpcStatus.Failure.cancelled());
        }
    }

    /**
     * Gives up a client that does not read. The status overtakes the write in progress, which then fails. Jetty's
     * stream takes one write at a time, so the status goes to its session.
     */
    void giveUp(GrpcStatus how) {
        if (statusSent) {
            reset(org.eclipse.jetty.http2.ErrorCode.CANCEL_STREAM_ERROR);
            return;
        }
        status = how;
        statusSent = true;
        writingSince = System.nanoTime();
        Callback sent = Callback.from(() -> reset(org.eclipse.jetty.http2.ErrorCode.NO_ERROR));
        connection.write(() -> stream.getSession().frames(stream, List.of(trailers(how)), sent));
    }

    private void reset(org.eclipse.jetty.http2.ErrorCode why) {
        stream.reset(new ResetFrame(stream.getId(), why.code), Callback.NOOP);
    }

    /** A client that is still sending is asked to stop, without an error, so that it reads the status. */
    private void close() {
        over = true;
        drop();
        if (!stream.isClosed()) {
            reset(org.eclipse.jetty.http2.ErrorCode.NO_ERROR);
        }
        closed.run();
    }

    /** How long the client has not taken a write; 0 if none is in progress. */
    long stalledNanos(long now) {
        return writing ? now - writingSince : 0;
    }

    /** The length of all messages. */
    long bytes() {
        return bytes;
    }
}
