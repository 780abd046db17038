package io.blockdb.server.http;

import io.blockdb.server.net.ChunkedBytes;
import io.javalin.http.Context;
import io.javalin.http.HandlerType;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Locale;
import java.util.zip.GZIPOutputStream;
import org.jspecify.annotations.Nullable;

/**
 * Sends a fully built response, compressed with gzip if the client accepts that. Long responses are written
 * asynchronously, so that a client that does not read cannot occupy a thread.
 *
 * <p>Threading: thread-safe.
 */
final class HttpResponseSender {
    /**
     * The size in bytes of the servlet's output buffer. A response that fits is sent when the request ends, without
     * blocking a thread.
     */
    static final int AT_ONCE = 8 << 10;

    /**
     * The minimum size in bytes of a response that is compressed. For shorter ones, such as a typical receipt,
     * compression takes longer than sending.
     */
    private static final int COMPRESSED_MIN = 4 << 10;

    private static final String COMPRESSED = "io.blockdb.gzip";

    private final boolean compression;

    /**
     * Creates a sender.
     *
     * @param compression whether responses are compressed for clients that accept gzip
     */
    HttpResponseSender(boolean compression) {
        this.compression = compression;
    }

    /**
     * Compresses the response if appropriate, and starts streaming it if it is long. A short response stays in the
     * context, and is written when the request ends.
     */
    void deliver(Context ctx) throws IOException {
        InputStream result = ctx.resultInputStream();
        int length = result == null ? 0 : result.available();
        if (result == null || length < COMPRESSED_MIN) {
            return;
        }
        boolean compressed = compression && takesGzip(ctx.header("Accept-Encoding"));
        if (!compressed && length < AT_ONCE) {
            return;
        }
        ChunkedBytes.Stream bytes = compressed ? compressed(ctx, result) : pieces(result);
        boolean fitsBuffer = bytes.available() < AT_ONCE || ctx.method().equals(HandlerType.HEAD);
        if (!fitsBuffer) {
            RequestMemory.countWhole(ctx, bytes.available());
        }
        if (compressed) {
            ctx.header("Content-Encoding", "gzip");
            EntityTags.compress(ctx);
        }
        if (fitsBuffer) {
            ctx.result(bytes);
            return;
        }
        ctx.result(InputStream.nullInputStream());
        ProblemMapper.answered(ctx);
        ChunkedBytes.Stream body = ctx instanceof FastPathContext && bytes.available() <= ChunkedResponseWriter.PART
                ? forOneWrite(ctx, bytes)
                : bytes;
        ctx.future(() -> ChunkedResponseWriter.begin(ctx, body::next));
    }

    /**
     * Joins the pieces of a body, and declares its length. Jetty then sends the headers and the body in one system
     * call, and no final chunk after them. Most proofs that exceed {@link #AT_ONCE} are sent this way. They still go
     * through {@link ChunkedResponseWriter}, which disconnects a client that does not read.
     */
    private static ChunkedBytes.Stream forOneWrite(Context ctx, ChunkedBytes.Stream bytes) {
        ctx.header("Content-Length", Integer.toString(bytes.available()));
        return ChunkedBytes.of(bytes.readAllBytes()).stream();
    }

    private static ChunkedBytes.Stream pieces(InputStream result) throws IOException {
        return result instanceof ChunkedBytes.Stream chunked
                ? chunked
                : ChunkedBytes.of(result.readAllBytes()).stream();
    }

    private static ChunkedBytes.Stream compressed(Context ctx, InputStream result) throws IOException {
        byte[] precompressed = ctx.attribute(COMPRESSED);
        if (precompressed != null) {
            return ChunkedBytes.of(precompressed).stream();
        }
        ChunkedBytes pieces = new ChunkedBytes();
        gzip(result, pieces);
        return pieces.stream();
    }

    /** Returns whether an {@code Accept-Encoding} header, which may be null, allows gzip (RFC 9110, 12.5.3). */
    static boolean takesGzip(@Nullable String acceptEncoding) {
        for (String coding : acceptEncoding == null
                ? new String[0]
                : acceptEncoding.toLowerCase(Locale.ROOT).split(",", -1)) {
            String[] parts = coding.split(";", -1);
            if (parts[0].strip().equals("gzip")) {
                return parts.length == 1 || !parts[1].strip().matches("q=0(\\.0*)?");
            }
        }
        return false;
    }

    /** Supplies a precompressed gzip body, which is sent instead of compressing the response again. */
    static void compressed(Context ctx, byte[] bytes) {
        ctx.attribute(COMPRESSED, bytes);
    }

    static byte[] gzip(byte[] plain) throws IOException {
        ChunkedBytes pieces = new ChunkedBytes();
        gzip(ChunkedBytes.of(plain).stream(), pieces);
        return pieces.toByteArray();
    }

    private static void gzip(InputStream plain, OutputStream to) throws IOException {
        try (OutputStream gzip = new GZIPOutputStream(to, AT_ONCE)) {
            plain.transferTo(gzip);
        }
    }
}
