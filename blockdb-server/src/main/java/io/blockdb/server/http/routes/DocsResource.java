package io.blockdb.server.http.routes;

import io.blockdb.server.http.Access;
import io.blockdb.server.http.QueryParameters;
import io.blockdb.server.http.Replies;
import io.blockdb.server.http.Route;
import io.blockdb.server.http.WebFile;
import io.blockdb.server.http.json.Problem;
import io.blockdb.server.net.Shown;
import io.javalin.http.Context;
import io.javalin.http.HandlerType;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Serves the pages for people, the API's description in OpenAPI, and links to them at the root. The pages load nothing
 * from other servers, and their policies make browsers enforce that.
 *
 * <p>Threading: any thread.
 */
final class DocsResource {
    private static final String CSS = "text/css; charset=utf-8";
    private static final String SCRIPT = "text/javascript; charset=utf-8";

    private final WebFile description = WebFile.read("openapi.json", "application/json");
    private final WebFile docs = WebFile.read("docs/docs.html", WebFile.HTML);
    private final WebFile ledger = WebFile.read("docs/ledger.html", WebFile.HTML);
    private final WebFile check = CheckPage.build();
    private final Map<String, WebFile> parts = new HashMap<>();

    DocsResource() {
        for (String name : List.of("base", "docs", "ledger", "proof")) {
            parts.put(name + ".css", WebFile.read("docs/" + name + ".css", CSS));
        }
        for (String name : List.of("answer", "docs", "element", "ledger", "proof", "receipt", "request", "session")) {
            parts.put(name + ".js", WebFile.read("docs/" + name + ".js", SCRIPT));
        }
        parts.put("icon.svg", WebFile.read("docs/icon.svg", "image/svg+xml"));
    }

    /** The query parameters that the description lists. */
    QueryParameters parameters() {
        try {
            return new QueryParameters(description.bytes());
        } catch (IOException e) {
            throw new IllegalStateException("the API description in the server's package is broken", e);
        }
    }

    List<Route> routes() {
        return List.of(
                new Route(HandlerType.GET, "/", Access.OPEN, DocsResource::start),
                new Route(HandlerType.GET, "/openapi.json", Access.OPEN, description::answer),
                new Route(HandlerType.GET, "/docs", Access.OPEN, docs::answer),
                new Route(HandlerType.GET, "/ledger", Access.OPEN, ledger::answer),
                new Route(HandlerType.GET, "/check", Access.OPEN, check::answer),
                new Route(HandlerType.GET, "/docs/{file}", Access.OPEN, this::part));
    }

    /** The links are relative, so that they also work behind a proxy that adds a path prefix. */
    private static void start(Context ctx) {
        ctx.header("Cache-Control", "no-cache");
        ctx.res().addHeader("Vary", "Accept");
        String accept = ctx.header("Accept");
        if (accept != null && accept.contains("text/html")) {
            ctx.status(303).header("Location", "docs");
            return;
        }
        Replies.success(ctx, json -> {
            json.writeStringField("name", "BlockDB");
            json.writeObjectFieldStart("links");
            json.writeStringField("docs", "docs");
            json.writeStringField("openapi", "openapi.json");
            json.writeStringField("ledger", "ledger");
            json.writeStringField("check", "check");
            json.writeEndObject();
        });
    }

    private void part(Context ctx) {
        String name = ctx.pathParam("file");
        WebFile part = parts.get(name);
        if (part == null) {
            throw new Problem(Problem.Kind.NOT_FOUND, "the server's pages have no file '" + Shown.text(name) + "'");
        }
        part.answer(ctx);
    }
}
