package io.blockdb.server.http;

import io.javalin.http.Context;

/**
 * Handles entity tags. A tag identifies one representation of a resource, so that a client that already has it need not
 * load it again.
 */
public final class EntityTags {
    private static final String HEADER = "ETag";

    private EntityTags() {}

    /**
     * Sets the tag of the response, and compares it with the tags that the client sent (RFC 9110, 13.1.2).
     *
     * @param tag a weak tag
     * @return whether the client already has the representation; the response is then 304
     */
    public static boolean isKnown(Context ctx, String tag) {
        ctx.header(HEADER, tag);
        String asked = ctx.header("If-None-Match");
        if (asked == null) {
            return false;
        }
        String compressed = compressed(tag);
        for (String one : asked.split(",", -1)) {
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

    /** The weak comparison of RFC 9110, 8.8.3.2. */
    private static boolean isSame(String asked, String tag) {
        return asked.equals(tag) || asked.equals(tag.substring(2));
    }

    /** Changes the tag for a compressed response, which is a representation of its own. */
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
