package io.blockdb.server.http;

import io.blockdb.proof.Sha256;
import io.blockdb.server.net.ChunkedBytes;
import io.javalin.http.Context;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;

/**
 * A static file for browsers, which is served with an ETag and restrictive security headers.
 *
 * @param gzip the precompressed bytes, so that they are not compressed again for each request
 * @param policy the Content-Security-Policy
 * @param tag the ETag, derived from the bytes
 */
public record StaticFile(byte[] bytes, byte[] gzip, String type, String policy, String tag) {
    public static final String HTML = "text/html; charset=utf-8";

    /** The default Content-Security-Policy: a page may only load files from this server and call this server. */
    static final String POLICY = "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self';"
            + " img-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

    private static final int TAG_BYTES = 8;

    /** Returns the default Content-Security-Policy, extended to allow calls to one other origin. */
    public static String policyCalling(String origin) {
        return POLICY.replace("connect-src 'self'", "connect-src 'self' " + origin);
    }

    /**
     * Loads a classpath resource, named relative to this package, as a file with the default Content-Security-Policy.
     */
    public static StaticFile read(String name, String type) {
        return of(text(name).getBytes(StandardCharsets.UTF_8), type, POLICY);
    }

    public static StaticFile of(byte[] bytes, String type, String policy) {
        try {
            return new StaticFile(
                    bytes,
                    HttpResponseSender.gzip(bytes),
                    type,
                    policy,
                    "W/\"" + HexFormat.of().formatHex(sha256(bytes), 0, TAG_BYTES) + "\"");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    public static byte[] sha256(byte[] bytes) {
        return Sha256.create().digest(bytes);
    }

    /** Returns the contents of a UTF-8 classpath resource, named relative to this package. */
    public static String text(String name) {
        try (InputStream in = StaticFile.class.getResourceAsStream(name)) {
            if (in == null) {
                throw new IllegalStateException("the server's package lacks " + name);
            }
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    public void answer(Context ctx) {
        // Browsers may cache the file, but must revalidate it each time, because a server upgrade may replace it.
        ctx.header("Cache-Control", "no-cache");
        ctx.header("Content-Security-Policy", policy);
        ctx.header("Referrer-Policy", "no-referrer");
        ctx.header("X-Frame-Options", "DENY");
        ctx.header("Cross-Origin-Opener-Policy", "same-origin");
        if (EntityTags.isKnown(ctx, tag)) {
            ctx.status(304).contentType(type);
            return;
        }
        ctx.contentType(type).result(ChunkedBytes.of(bytes).stream());
        HttpResponseSender.compressed(ctx, gzip);
    }
}
