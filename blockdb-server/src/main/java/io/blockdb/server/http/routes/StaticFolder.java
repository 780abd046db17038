package io.blockdb.server.http.routes;

import io.blockdb.server.http.StaticFile;
import io.blockdb.server.http.json.HttpProblem;
import io.blockdb.server.net.InputSanitizer;
import io.javalin.http.Context;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Serves the scripts, styles and images in one classpath folder. Each file is loaded on its first request, and then
 * cached.
 *
 * <p>Threading: thread-safe.
 */
final class StaticFolder {
    private static final Map<String, String> TYPES = Map.of(
            "css", "text/css; charset=utf-8",
            "js", "text/javascript; charset=utf-8",
            "svg", "image/svg+xml");

    /**
     * Matches the permitted file names. It excludes path traversal. It also allows only one spelling of each file's
     * name, so that clients cannot fill the cache with duplicates.
     */
    private static final Pattern NAME = Pattern.compile("(?:[a-z0-9-]{1,64}/){0,4}[a-z0-9-]{1,64}\\.([a-z]+)");

    private final String folder;
    private final Map<String, StaticFile> cache = new ConcurrentHashMap<>();

    StaticFolder(String folder) {
        this.folder = folder;
    }

    /** Responds with the file that the path parameter {@code file} names. */
    void answer(Context ctx) {
        String name = ctx.pathParam("file");
        Matcher parts = NAME.matcher(name);
        String type = parts.matches() ? TYPES.get(parts.group(1)) : null;
        if (type == null || !(cache.containsKey(name) || StaticFile.class.getResource(folder + "/" + name) != null)) {
            throw new HttpProblem(
                    HttpProblem.Kind.NOT_FOUND, "the server's pages have no file '" + InputSanitizer.text(name) + "'");
        }
        file(name, type).answer(ctx);
    }

    /**
     * Responds with the folder's {@code index.html}. That page's links are relative to the server's root, so it is not
     * served under the folder's own path.
     */
    void index(Context ctx) {
        file("index.html", StaticFile.HTML).answer(ctx);
    }

    private StaticFile file(String name, String type) {
        return cache.computeIfAbsent(name, unused -> StaticFile.read(folder + "/" + name, type));
    }
}
