package io.blockdb.server.http;

import io.javalin.http.Context;

/**
 * Implements ETags and {@code If-None-Match} for reads, so that a client need not download a representation that it has
 * cached.
 */
public final class EntityTags {
    private static final String HEADER = "ETag";

    private EntityTags() {}

    /**
     * Sets the response's ETag, and compares it with the request's {@code If-None-Match} header (RFC 9110, 13.1.2).
     *
     * @param tag a weak ETag
     * @return whether the client already has this representation; the caller must then respond with 304
     */
    public static boolean isKnown(Context ctx, String tag) {
        ctx.header(HEADER, tag);
        String clientTags = ctx.header("If-None-Match");
        if (clientTags == null) {
            return false;
        }
        String compressed = compressed(tag);
        for (String one : clientTags.split(",", -1)) {
            String stripped = one.strip();
            if (stripped.equals("*") || isSame(stripped, tag)) {
                return true;
            }
            if (isSame(stripped, compressed) && HttpResponseSender.takesGzip(ctx.header("Accept-Encoding"))) {
                ctx.header(HEADER, compressed);
                return true;
            }
        }
        return false;
    }

    /** Compares a client's ETag with a weak ETag of the server, ignoring the {@code W/} prefix (RFC 9110, 8.8.3.2). */
    private static boolean isSame(String clientTag, String tag) {
        return clientTag.equals(tag) || clientTag.equals(tag.substring(2));
    }

    /**
     * Appends {@code :gzip} to the response's ETag, if it has one, because a compressed response is a different
     * representation.
     */
    static void compress(Context ctx) {
        String tag = JettyAccess.responseHeader(ctx, HEADER);
        if (tag != null) {
            ctx.header(HEADER, compressed(tag));
        }
    }

    private static String compressed(String tag) {
        return tag.substring(0, tag.length() - 1) + ":gzip\"";
    }
}
