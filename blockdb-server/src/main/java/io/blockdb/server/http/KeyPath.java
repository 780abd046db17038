package io.blockdb.server.http;

import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;

/**
 * Handles keys in paths. A key may contain slashes, dots, empty segments, zero bytes and any escape, all of which a
 * servlet container would resolve, merge or refuse. So the part of the path that holds the key is encoded as one
 * harmless segment before the container sees it, and the route decodes it.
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

    /** Marks the segment that holds a key, so that it is never empty. */
    private static final char MARK = '~';

    private KeyPath() {}

    /** Encodes the key in the target of a request (RFC 9112, 3.2: in origin or absolute form). */
    static String wrap(String target) {
        int path = target.startsWith("/") ? 0 : target.indexOf('/', target.indexOf("://") + 3);
        if (path < 0) {
            return target;
        }
        int from = keyAt(target, path);
        if (from < 0) {
            return target;
        }
        int query = target.indexOf('?', from);
        int to = query < 0 ? target.length() : query;
        // Jetty decodes the request line as UTF-8, and substitutes U+FFFD for invalid bytes. That would be a
        // different key, so it becomes a byte that is not valid UTF-8 either, which the route refuses.
        byte[] raw = target.substring(from, to).replace("\uFFFD", "%FF").getBytes(StandardCharsets.UTF_8);
        return target.substring(0, from)
                + MARK
                + Base64.getUrlEncoder().withoutPadding().encodeToString(raw)
                + target.substring(to);
    }

    /** Where the key begins in a target whose path begins at {@code path}; -1 if the path has no key. */
    private static int keyAt(String target, int path) {
        for (String prefix : PREFIXES) {
            if (target.startsWith(prefix, path)) {
                return path + prefix.length();
            }
        }
        return TablePaths.keyAt(target, path);
    }

    /**
     * The original text after the prefix, in UTF-8 and still percent-encoded. The path must be a result of
     * {@link #wrap}.
     */
    static byte[] raw(String path) {
        int mark = path.lastIndexOf(MARK);
        if (mark < 0) {
            throw new IllegalStateException("the path holds no encoded key: " + path);
        }
        return Base64.getUrlDecoder().decode(path.substring(mark + 1));
    }

    /** The path as the client sent it. */
    static String shown(String path) {
        int key = keyAt(path, 0);
        return key >= 0 && path.startsWith(String.valueOf(MARK), key)
                ? path.substring(0, key) + new String(raw(path), StandardCharsets.UTF_8)
                : path;
    }
}
