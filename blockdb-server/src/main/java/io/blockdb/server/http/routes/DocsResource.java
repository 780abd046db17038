package io.blockdb.server.http.routes;

import io.blockdb.server.http.Access;
import io.blockdb.server.http.QueryParameters;
import io.blockdb.server.http.Replies;
import io.blockdb.server.http.Route;
import io.blockdb.server.http.WebFile;
import io.javalin.http.Context;
import io.javalin.http.HandlerType;
import java.io.IOException;
import java.util.List;

/**
 * Serves the pages for people, the API's description in OpenAPI, and at the root a way to them. The pages
 * load nothing from other servers, and their policies make browsers enforce that.
 *
 * <p>Threading: any thread.
 */
final class DocsResource {
    private final WebFile description = WebFile.read("openapi.json", "application/json");
    private final WebFile docs = WebFile.read("docs/docs.html", WebFile.HTML);
    private final WebFolder parts = new WebFolder("docs");
    private final WebFolder console = new WebFolder("console");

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
                new Route(HandlerType.GET, "/console", Access.OPEN, console::index),
                new Route(HandlerType.GET, "/ledger", Access.OPEN, console::index),
                new Route(HandlerType.GET, "/check", Access.OPEN, CheckPage::answer),
                new Route(HandlerType.GET, "/docs/{file}", Access.OPEN, parts::answer),
                new Route(HandlerType.GET, "/console/<file>", Access.OPEN, console::answer));
    }

    /** The links are relative, so that they also work behind a proxy that adds a path prefix. */
    private static void start(Context ctx) {
        ctx.header("Cache-Control", "no-cache");
        ctx.res().addHeader("Vary", "Accept");
        String accept = ctx.header("Accept");
        if (accept != null && accept.contains("text/html")) {
            ctx.status(303).header("Location", "console");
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
}
