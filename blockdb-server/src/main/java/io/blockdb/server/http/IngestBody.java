package io.blockdb.server.http;

import io.blockdb.server.config.LimitSettings;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.http.json.HttpProblem;
import io.blockdb.server.net.InputSanitizer;
import io.javalin.http.Context;
import io.javalin.http.Handler;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.zip.GZIPInputStream;

/**
 * Reads the body of an event ingestion request. Unlike other bodies, it can have one of many media types, and may be
 * compressed with gzip.
 */
public final class IngestBody {
    /**
     * The media types that log shippers send by default. They are accepted only without an {@code Origin} header,
     * because a web page can send some of them without a CORS preflight.
     */
    private static final Set<String> GENERIC_TYPES =
            Set.of("", "text/plain", "application/octet-stream", "application/x-www-form-urlencoded");

    private static final Set<String> GZIP = Set.of("gzip", "x-gzip");

    private IngestBody() {}

    /**
     * Wraps a handler so that it runs once the body has arrived. A body that arrives too slowly gets status 503,
     * because log shippers drop their events after a 400.
     */
    public static Handler first(ServerConfig config, Handler next) {
        Handler reading = RequestBodyReader.ofAnyType(
                config.get(LimitSettings.BODY_SIZE),
                config.get(LimitSettings.BODY_TIMEOUT),
                () -> new HttpProblem(HttpProblem.Kind.NOT_READY, "the body arrived too slowly: repeat the request")
                        .retryAfter(1),
                next);
        return ctx -> {
            checkType(ctx);
            reading.handle(ctx);
        };
    }

    private static void checkType(Context ctx) {
        String type = headerValue(ctx, "Content-Type");
        if (!type.contains("json") && (!GENERIC_TYPES.contains(type) || ctx.header("Origin") != null)) {
            throw new HttpProblem(
                    HttpProblem.Kind.UNSUPPORTED_MEDIA_TYPE,
                    "the body must be JSON, has the type '" + InputSanitizer.text(type)
                            + "': send the header Content-Type: application/x-ndjson");
        }
        String coding = headerValue(ctx, "Content-Encoding");
        if (!coding.isEmpty() && !coding.equals("identity") && !GZIP.contains(coding)) {
            ctx.header("Accept-Encoding", "gzip");
            throw new HttpProblem(
                    HttpProblem.Kind.UNSUPPORTED_MEDIA_TYPE,
                    "the body is compressed with " + InputSanitizer.text(coding)
                            + ", which is not supported: use gzip");
        }
    }

    /** Returns a header's value in lower case, without its parameters; empty if the header is absent. */
    private static String headerValue(Context ctx, String header) {
        return Objects.requireNonNullElse(ctx.header(header), "")
                .split(";", -1)[0]
                .strip()
                .toLowerCase(Locale.ROOT);
    }

    /**
     * Returns the body, decompressed if it is gzip data. It is decompressed twice: the first pass only measures the
     * length, so that memory is reserved before it is allocated.
     */
    public static byte[] text(Context ctx, int bytesMax) {
        byte[] body = RequestBodyReader.of(ctx);
        boolean hasGzipMagic = body.length > 1 && body[0] == 0x1f && body[1] == (byte) 0x8b;
        if (!hasGzipMagic && (body.length == 0 || !GZIP.contains(headerValue(ctx, "Content-Encoding")))) {
            return body;
        }
        try {
            int length = measure(body, bytesMax);
            RequestMemory.of(ctx).countBodyAs(length);
            byte[] text = new byte[length];
            try (StrictGzipInputStream members = new StrictGzipInputStream(new ByteArrayInputStream(body))) {
                int unused = members.readNBytes(text, 0, length);
            }
            return text;
        } catch (IOException e) {
            throw HttpProblem.invalid(
                    "the body is not valid gzip: " + Objects.requireNonNullElse(e.getMessage(), "it ends too early"));
        }
    }

    private static int measure(byte[] body, int bytesMax) throws IOException {
        try (StrictGzipInputStream members = new StrictGzipInputStream(new ByteArrayInputStream(body))) {
            byte[] part = new byte[StrictGzipInputStream.PART];
            int length = 0;
            for (int more; (more = members.read(part)) >= 0; ) {
                length += more;
                if (length > bytesMax) {
                    throw new HttpProblem(
                            HttpProblem.Kind.TOO_LARGE,
                            "the decompressed body is longer than " + bytesMax + " bytes: send fewer events at once");
                }
            }
            if (members.ignored() > 0) {
                throw new IOException("its last " + members.ignored() + " bytes are not gzip data");
            }
            return length;
        }
    }

    /**
     * A gzip stream that counts the bytes after its last valid member. The JDK's stream stops silently at a member with
     * a corrupt header, which would look like the end of the body.
     */
    private static final class StrictGzipInputStream extends GZIPInputStream {
        private static final int PART = 16 << 10;
        private static final int TRAILER = 8;

        /** The number of compressed bytes that have not yet been passed to the inflater. */
        private int unread;

        StrictGzipInputStream(ByteArrayInputStream body) throws IOException {
            super(body, PART);
        }

        @Override
        protected void fill() throws IOException {
            super.fill();
            unread = in.available();
        }

        /** Returns the number of bytes after the last gzip member. Valid only once the stream has ended. */
        int ignored() {
            return unread + inf.getRemaining() - TRAILER;
        }
    }
}
