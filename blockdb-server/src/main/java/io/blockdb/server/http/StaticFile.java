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
 * A file that browsers load, with headers that make them enforce what it may do.
 *
 * @param gzip the compressed bytes, so that they are not compressed again for each request
 * @param policy its Content-Security-Policy
 * @param tag its entity tag, derived from its bytes
 */
public record StaticFile(byte[] bytes, byte[] gzip, String type, String policy, String tag) {
    public static final String HTML = "text/html; charset=utf-8";

    /** A page may load its own files and call this server, nothing else (Content Security Policy Level 3). */
    static final String POLICY = "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self';"
            + " img-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

    private static final int TAG_BYTES = 8;

    /** The policy of a page that may also call one other origin. */
    public static String policyCalling(String origin) {
        return POLICY.replace("connect-src 'self'", "connect-src 'self' " + origin);
    }

    /** Reads a resource of this package. */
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

    /** The text of a resource of this package. */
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
        // Browsers keep a copy, but check it each time: a newer version of the server may have replaced it.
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
