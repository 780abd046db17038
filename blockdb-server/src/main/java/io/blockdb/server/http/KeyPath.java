package io.blockdb.server.http;

import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;

/**
 * Lets a URL path end with an arbitrary record key. A key may contain slashes, dots, empty segments, zero bytes and any
 * percent escape, which a servlet container would resolve, merge or reject. The key is therefore encoded as a single
 * base64url segment before the container sees the path, and the route decodes it.
 */
final class KeyPath {
    /** Paths that end with a key. */
    private static final List<String> PREFIXES = List.of(
            "/api/v1/get/",
            "/api/v1/keys/",
            "/api/v1/history/",
            "/api/v1/receipt/",
            "/api/v1/state/key/",
            "/api/v1/state/history/");

    /** The prefix of the path segment that holds an encoded key. It keeps the segment from being empty. */
    private static final char MARK = '~';

    private KeyPath() {}

    /**
     * Returns a request target with its key, if it has one, replaced by a single encoded segment. The target may be in
     * origin or absolute form (RFC 9112, 3.2).
     */
    static String wrap(String target) {
        int pathStart = target.startsWith("/") ? 0 : target.indexOf('/', target.indexOf("://") + 3);
        if (pathStart < 0) {
            return target;
        }
        int from = keyAt(target, pathStart);
        if (from < 0) {
            return target;
        }
        int query = target.indexOf('?', from);
        int to = query < 0 ? target.length() : query;
        // Jetty decodes the request line as UTF-8, and substitutes U+FFFD for invalid bytes. The path would then name a
        // different key. So turn U+FFFD back into an invalid byte, which the route rejects.
        byte[] raw = target.substring(from, to).replace("\uFFFD", "%FF").getBytes(StandardCharsets.UTF_8);
        return target.substring(0, from)
                + MARK
                + Base64.getUrlEncoder().withoutPadding().encodeToString(raw)
                + target.substring(to);
    }

    /** Returns the index at which the key begins in a request target, or -1 if the path has no key. */
    private static int keyAt(String target, int pathStart) {
        for (String prefix : PREFIXES) {
            if (target.startsWith(prefix, pathStart)) {
                return pathStart + prefix.length();
            }
        }
        return TablePaths.keyAt(target, pathStart);
    }

    /**
     * Returns the key as the client sent it: in UTF-8, and still percent-encoded. The path must be a result of
     * {@link #wrap}.
     */
    static byte[] raw(String path) {
        int mark = path.lastIndexOf(MARK);
        if (mark < 0) {
            throw new IllegalStateException("the path holds no encoded key: " + path);
        }
        return Base64.getUrlDecoder().decode(path.substring(mark + 1));
    }

    /** Reverses {@link #wrap}, and returns the path as the client sent it, for messages and logs. */
    static String shown(String path) {
        int key = keyAt(path, 0);
        return key >= 0 && path.startsWith(String.valueOf(MARK), key)
                ? path.substring(0, key) + new String(raw(path), StandardCharsets.UTF_8)
                : path;
    }
}
