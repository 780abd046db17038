package io.blockdb.server.http.routes;

import io.blockdb.server.http.HttpReplies;
import io.blockdb.server.http.QueryParameters;
import io.blockdb.server.http.Route;
import io.blockdb.server.http.RouteAccess;
import io.blockdb.server.http.StaticFile;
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
    private final StaticFile description = StaticFile.read("openapi.json", "application/json");
    private final StaticFile docs = StaticFile.read("docs/docs.html", StaticFile.HTML);
    private final StaticFolder parts = new StaticFolder("docs");
    private final StaticFolder console = new StaticFolder("console");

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
                new Route(HandlerType.GET, "/", RouteAccess.OPEN, DocsResource::start),
                new Route(HandlerType.GET, "/openapi.json", RouteAccess.OPEN, description::answer),
                new Route(HandlerType.GET, "/docs", RouteAccess.OPEN, docs::answer),
                new Route(HandlerType.GET, "/console", RouteAccess.OPEN, console::index),
                new Route(HandlerType.GET, "/ledger", RouteAccess.OPEN, console::index),
                new Route(HandlerType.GET, "/check", RouteAccess.OPEN, CheckPage::answer),
                new Route(HandlerType.GET, "/docs/{file}", RouteAccess.OPEN, parts::answer),
                new Route(HandlerType.GET, "/console/<file>", RouteAccess.OPEN, console::answer));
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
        HttpReplies.success(ctx, json -> {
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
