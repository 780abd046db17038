package io.blockdb.server.http;

import java.util.Set;

/**
 * The paths that begin with the name of a table. Some first segments belong to the server, whatever follows them, so
 * that no table can hide a route. A table with such a name is reached through {@code /api/v1} only.
 */
public final class TablePaths {
    public static final String KEY = "/{table}/key/<key>";
    public static final String STORE = "/{table}/store";
    public static final String KEYS = "/{table}/keys";
    public static final String SUBSCRIBE = "/{table}/subscribe/<key>";

    /** The live feed of the API. */
    public static final String WATCH = "/api/v1/watch";

    private static final String ANY = "/{table}/";
    private static final String KEY_SEGMENT = "key/";
    private static final String SUBSCRIBE_SEGMENT = "subscribe/";

    /**
     * First segments of the server's own paths, with some that have no route yet. Names with a dot are files, such as
     * {@code openapi.json}, and belong to the server too.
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

    /** Whether a route's template begins with the name of a table. */
    static boolean isTemplate(String template) {
        return template.startsWith(ANY);
    }

    /** Whether the first segment of a path belongs to the server, and not to a table of that name. */
    static boolean isOfTheServer(String segment) {
        return OF_THE_SERVER.contains(segment) || segment.indexOf('.') >= 0;
    }

    /** Whether a path, or the template of one, leads to a live feed. */
    static boolean isFeed(String path) {
        int key = keyAt(path, 0);
        return path.equals(WATCH) || (key >= 0 && path.startsWith(SUBSCRIBE_SEGMENT, key - SUBSCRIBE_SEGMENT.length()));
    }

    /**
     * Where the key begins in a target of a request whose path begins with a table; -1 if there is no key.
     *
     * @param path where the path begins
     */
    static int keyAt(String target, int path) {
        int end = target.indexOf('/', path + 1);
        if (end < 0) {
            return -1;
        }
        String segment = target.substring(path + 1, end);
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
