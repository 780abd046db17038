package io.blockdb.server.http;

import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.server.http.json.HttpProblem;
import io.blockdb.server.http.json.Json;
import io.blockdb.server.net.ChunkedBytes;
import io.javalin.http.Context;
import io.javalin.http.HandlerType;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.function.BooleanSupplier;

/**
 * Streams a JSON response of any length. Each chunk is generated only once the previous one has been sent, so a slow
 * client holds no thread, and only one chunk of memory.
 *
 * <p>Threading: not thread-safe. Only one thread at a time may use an instance.
 */
public final class StreamingJsonResponse implements ChunkedResponseWriter.Source {
    /** Generates the fields or elements of a streamed JSON document, one chunk per call. */
    @FunctionalInterface
    public interface Items {
        /**
         * Writes items until the current chunk is full, and returns whether more items remain.
         *
         * @param full tests whether the chunk is full. It is always false before the chunk's first item
         */
        boolean write(JsonGenerator json, BooleanSupplier full) throws IOException;
    }

    private final Context ctx;
    private final Items items;
    private final JsonGenerator json;
    private ChunkedBytes part = new ChunkedBytes();
    private ChunkedBytes.Stream unsent = part.stream();
    private boolean more = true;
    private boolean failed;

    private StreamingJsonResponse(Context ctx, Items items) throws IOException {
        this.ctx = ctx;
        this.items = items;
        this.json = Json.generator(new Part());
    }

    /** Responds with a streamed JSON object, whose fields {@code fields} writes. */
    public static void object(Context ctx, Items fields) throws IOException {
        StreamingJsonResponse document = new StreamingJsonResponse(ctx, fields);
        document.json.writeStartObject();
        document.respond();
    }

    /** Responds with a streamed JSON array, whose elements {@code elements} writes. */
    public static void array(Context ctx, Items elements) throws IOException {
        StreamingJsonResponse document = new StreamingJsonResponse(ctx, elements);
        document.json.writeStartArray();
        document.respond();
    }

    /**
     * Generates the first chunk, and starts the response. A document that fits in one chunk is sent as an ordinary
     * response. Only a failure in the first chunk can still get an error status.
     */
    private void respond() throws IOException {
        write();
        ctx.contentType(ContentNegotiation.JSON);
        if (!more) {
            ctx.result(unsent);
        } else if (!ctx.method().equals(HandlerType.HEAD)) {
            RequestMemory.of(ctx).countResponse(ChunkedResponseWriter.PART);
            ctx.future(() -> ChunkedResponseWriter.begin(ctx, this));
        }
    }

    private void write() throws IOException {
        RequestMemory.of(ctx).releaseValues();
        part = new ChunkedBytes();
        more = items.write(json, () -> part.length() >= ChunkedResponseWriter.PART);
        if (more) {
            json.flush();
        } else {
            json.close(); // also closes the enclosing object or array
        }
        unsent = part.stream();
    }

    @Override
    public ByteBuffer next(int maxBytes) throws IOException {
        if (failed && unsent.available() == 0) {
            throw new IOException("the document is incomplete");
        }
        if (more && unsent.available() == 0) {
            try {
                write();
            } catch (IOException | RuntimeException e) {
                fail(e);
            }
        }
        return unsent.next(maxBytes);
    }

    /**
     * Ends a partly sent document with an error object. The result is deliberately invalid JSON, so that no client
     * mistakes the document for complete.
     */
    private void fail(Exception failure) {
        HttpProblem problem = ProblemMapper.of(failure, RequestIds.of(ctx));
        byte[] body = ProblemMapper.body(problem, problem.kind().status(), KeyPath.shown(ctx.path()));
        part = new ChunkedBytes();
        part.write('\n');
        part.write(body, 0, body.length);
        part.write('\n');
        unsent = part.stream();
        more = false;
        failed = true;
    }

    /** An output stream that appends to the current chunk, and counts its bytes against the memory budget. */
    private final class Part extends OutputStream {
        @Override
        public void write(int next) {
            part.write(next);
        }

        @Override
        public void write(byte[] bytes, int offset, int count) {
            RequestMemory.of(ctx).countPartAs(part.length() + count);
            part.write(bytes, offset, count);
        }
    }
}
