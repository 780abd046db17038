package io.blockdb.server.http.routes;

import io.blockdb.server.http.WebFile;
import io.blockdb.server.http.json.Problem;
import io.blockdb.server.net.Shown;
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
final class WebFolder {
    private static final Map<String, String> TYPES = Map.of(
            "css", "text/css; charset=utf-8",
            "js", "text/javascript; charset=utf-8",
            "svg", "image/svg+xml");

    /** No such name leaves the folder. Each file has only one name, so the cache is bounded. */
    private static final Pattern NAME = Pattern.compile("(?:[a-z0-9-]{1,64}/){0,4}[a-z0-9-]{1,64}\\.([a-z]+)");

    private final String folder;
    private final Map<String, WebFile> read = new ConcurrentHashMap<>();

    WebFolder(String folder) {
        this.folder = folder;
    }

    /** Answers with the file that the path parameter {@code file} names. */
    void answer(Context ctx) {
        String name = ctx.pathParam("file");
        Matcher parts = NAME.matcher(name);
        String type = parts.matches() ? TYPES.get(parts.group(1)) : null;
        if (type == null || !(read.containsKey(name) || WebFile.class.getResource(folder + "/" + name) != null)) {
            throw new Problem(Problem.Kind.NOT_FOUND, "the server's pages have no file '" + Shown.text(name) + "'");
        }
        file(name, type).answer(ctx);
    }

    /** Answers with the folder's page. Its links are relative to the root, so it has no address in the folder. */
    void index(Context ctx) {
        file("index.html", WebFile.HTML).answer(ctx);
    }

    private WebFile file(String name, String type) {
        return read.computeIfAbsent(name, unused -> WebFile.read(folder + "/" + name, type));
    }
}
