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
 * Sends a complete response, compressed if the client accepts that. No thread waits until the client has received it: a
 * client that does not read would otherwise occupy a thread.
 *
 * <p>Threading: any thread.
 */
final class HttpResponseSender {
    /** Size of the servlet's buffer. What fits in it is sent without a waiting thread when the request ends. */
    static final int AT_ONCE = 8 << 10;

    /** Shorter responses are not compressed, because that takes longer than sending them. A usual receipt is one. */
    private static final int COMPRESSED_MIN = 4 << 10;

    private static final String COMPRESSED = "io.blockdb.gzip";

    private final boolean compression;

    /**
     * @param compression whether responses are compressed for clients that accept it
     */
    HttpResponseSender(boolean compression) {
        this.compression = compression;
    }

    /** Sends the response of a request. Short ones are left to the servlet. */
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
        boolean atOnce = bytes.available() < AT_ONCE || ctx.method().equals(HandlerType.HEAD);
        if (!atOnce) {
            RequestMemory.countWhole(ctx, bytes.available());
        }
        if (compressed) {
            ctx.header("Content-Encoding", "gzip");
            EntityTags.compress(ctx);
        }
        if (atOnce) {
            ctx.result(bytes);
            return;
        }
        ctx.result(InputStream.nullInputStream());
        ProblemMapper.answered(ctx);
        ctx.future(() -> ChunkedResponseWriter.begin(ctx, bytes::next));
    }

    private static ChunkedBytes.Stream pieces(InputStream result) throws IOException {
        return result instanceof ChunkedBytes.Stream there ? there : ChunkedBytes.of(result.readAllBytes()).stream();
    }

    private static ChunkedBytes.Stream compressed(Context ctx, InputStream result) throws IOException {
        byte[] known = ctx.attribute(COMPRESSED);
        if (known != null) {
            return ChunkedBytes.of(known).stream();
        }
        ChunkedBytes pieces = new ChunkedBytes();
        gzip(result, pieces);
        return pieces.stream();
    }

    /** Whether a client accepts gzip (RFC 9110, 12.5.3). */
    static boolean takesGzip(@Nullable String accepted) {
        for (String one : accepted == null
                ? new String[0]
                : accepted.toLowerCase(Locale.ROOT).split(",", -1)) {
            String[] parts = one.split(";", -1);
            if (parts[0].strip().equals("gzip")) {
                return parts.length == 1 || !parts[1].strip().matches("q=0(\\.0*)?");
            }
        }
        return false;
    }

    /** Provides the compressed form of a response, if it is already known. */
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
