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
 * Serves the scripts, styles and images in a folder of the server's package. It reads each one at its first request.
 *
 * <p>Threading: any thread.
 */
final class StaticFolder {
    private static final Map<String, String> TYPES = Map.of(
            "css", "text/css; charset=utf-8",
            "js", "text/javascript; charset=utf-8",
            "svg", "image/svg+xml");

    /** No such name leaves the folder. Each file has only one name, so the cache is bounded. */
    private static final Pattern NAME = Pattern.compile("(?:[a-z0-9-]{1,64}/){0,4}[a-z0-9-]{1,64}\\.([a-z]+)");

    private final String folder;
    private final Map<String, StaticFile> read = new ConcurrentHashMap<>();

    StaticFolder(String folder) {
        this.folder = folder;
    }

    /** Answers with the file that the path parameter {@code file} names. */
    void answer(Context ctx) {
        String name = ctx.pathParam("file");
        Matcher parts = NAME.matcher(name);
        String type = parts.matches() ? TYPES.get(parts.group(1)) : null;
        if (type == null || !(read.containsKey(name) || StaticFile.class.getResource(folder + "/" + name) != null)) {
            throw new HttpProblem(
                    HttpProblem.Kind.NOT_FOUND, "the server's pages have no file '" + InputSanitizer.text(name) + "'");
        }
        file(name, type).answer(ctx);
    }

    /** Answers with the folder's page. Its links are relative to the root, so it has no address in the folder. */
    void index(Context ctx) {
        file("index.html", StaticFile.HTML).answer(ctx);
    }

    private StaticFile file(String name, String type) {
        return read.computeIfAbsent(name, unused -> StaticFile.read(folder + "/" + name, type));
    }
}
