package io.blockdb.server.http;

import java.util.Set;

/**
 * Defines and recognises the paths that begin with a table name, such as {@code /{table}/key/{key}}. Some first
 * segments are reserved for the server, so that no table can shadow a route. A table with a reserved name is accessible
 * only through {@code /api/v1}.
 */
public final class TablePaths {
    public static final String KEY = "/{table}/key/<key>";
    public static final String STORE = "/{table}/store";
    public static final String KEYS = "/{table}/keys";
    public static final String SUBSCRIBE = "/{table}/subscribe/<key>";

    /** The path of the API's change stream. */
    public static final String WATCH = "/api/v1/watch";

    private static final String ANY = "/{table}/";
    private static final String KEY_SEGMENT = "key/";
    private static final String SUBSCRIBE_SEGMENT = "subscribe/";

    /**
     * The first path segments that are reserved for the server, including some that have no route yet. Segments with a
     * dot, such as {@code openapi.json}, are reserved too.
     */
    static final Set<String> OF_THE_SERVER = Set.of(
            "admin",
            "api",
            "assets",
            "auth",
            "backup",
            "check",
            "cluster",
            "console",
            "debug",
            "docs",
            "find",
            "health",
            "index",
            "ledger",
            "login",
            "logout",
            "membership",
            "metrics",
            "query",
            "ready",
            "static",
            "stats",
            "status",
            "tables",
            "verify",
            "version");

    private TablePaths() {}

    /** Returns whether a route's path template begins with a table name. */
    static boolean isTemplate(String template) {
        return template.startsWith(ANY);
    }

    /** Returns whether a first path segment is reserved for the server, and so cannot name a table. */
    static boolean isOfTheServer(String segment) {
        return OF_THE_SERVER.contains(segment) || segment.indexOf('.') >= 0;
    }

    /** Returns whether a path or path template is that of a change stream. */
    static boolean isFeed(String path) {
        int key = keyAt(path, 0);
        return path.equals(WATCH) || (key >= 0 && path.startsWith(SUBSCRIBE_SEGMENT, key - SUBSCRIBE_SEGMENT.length()));
    }

    /**
     * Returns the index at which the key begins in a request target of the form {@code /{table}/key/…} or {@code
     * /{table}/subscribe/…}; -1 for any other target.
     *
     * @param pathStart the index at which the path begins in the target
     */
    static int keyAt(String target, int pathStart) {
        int end = target.indexOf('/', pathStart + 1);
        if (end < 0) {
            return -1;
        }
        String segment = target.substring(pathStart + 1, end);
        if (segment.isEmpty() || segment.indexOf('?') >= 0 || isOfTheServer(segment)) {
            return -1;
        }
        for (String next : new String[] {KEY_SEGMENT, SUBSCRIBE_SEGMENT}) {
            if (target.startsWith(next, end + 1)) {
                return end + 1 + next.length();
            }
        }
        return -1;
    }
}
