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
 * A JSON document of any length. Each part is written when the client has taken the one before. So a slow client holds
 * no thread, and no more memory than one part.
 *
 * <p>Threading: one thread at a time.
 */
public final class StreamingJsonResponse implements ChunkedResponseWriter.Source {
    /** Writes the items of a document in parts. */
    @FunctionalInterface
    public interface Items {
        /**
         * Writes items until the part is full. Returns whether there are more.
         *
         * @param full whether the part is full; the first item is written without asking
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

    /** Answers with an object. The items are its fields. */
    public static void object(Context ctx, Items fields) throws IOException {
        StreamingJsonResponse document = new StreamingJsonResponse(ctx, fields);
        document.json.writeStartObject();
        document.answer();
    }

    /** Answers with an array. */
    public static void array(Context ctx, Items elements) throws IOException {
        StreamingJsonResponse document = new StreamingJsonResponse(ctx, elements);
        document.json.writeStartArray();
        document.answer();
    }

    /** A document of one part is a response like any other. What fails before the second part gets a status. */
    private void answer() throws IOException {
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
            json.close(); // ends the object or array, too
        }
        unsent = part.stream();
    }

    @Override
    public ByteBuffer next(int most) throws IOException {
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
        return unsent.next(most);
    }

    /** Ends the document with the problem. That is not valid JSON, so no client takes the document for complete. */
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

    /** Writes to the current part. */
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
