package io.blockdb.server.http.routes;

import io.blockdb.server.http.CheckPage;
import io.blockdb.server.http.HttpReplies;
import io.blockdb.server.http.QueryParameters;
import io.blockdb.server.http.Route;
import io.blockdb.server.http.RouteAccess;
import io.blockdb.server.http.StaticFile;
import io.blockdb.server.security.OidcProvider;
import io.javalin.http.Context;
import io.javalin.http.HandlerType;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Serves the pages for people, the API's description in OpenAPI, and at the root a way to them. The pages
 * load nothing from other servers, and their policies make browsers enforce that.
 *
 * <p>Threading: any thread.
 */
final class DocsResource {
    private final StaticFolder parts = new StaticFolder("docs");
    private final StaticFolder console = new StaticFolder("console");
    private final Supplier<@Nullable OidcProvider> signOn;

    DocsResource(Supplier<@Nullable OidcProvider> signOn) {
        this.signOn = signOn;
    }

    /** The query parameters that the description lists. */
    QueryParameters parameters() {
        try {
            return new QueryParameters(StaticFile.text("openapi.json").getBytes(StandardCharsets.UTF_8));
        } catch (IOException e) {
            throw new IllegalStateException("the API description in the server's package is broken", e);
        }
    }

    List<Route> routes() {
        return List.of(
                new Route(HandlerType.GET, "/", RouteAccess.OPEN, DocsResource::start),
                new Route(HandlerType.GET, "/openapi.json", RouteAccess.OPEN, ctx -> ApiPages.DESCRIPTION.answer(ctx)),
                new Route(HandlerType.GET, "/docs", RouteAccess.OPEN, ctx -> ApiPages.DOCS.answer(ctx)),
                new Route(HandlerType.GET, "/console", RouteAccess.OPEN, this::console),
                new Route(HandlerType.GET, "/ledger", RouteAccess.OPEN, console::index),
                new Route(HandlerType.GET, "/check", RouteAccess.OPEN, CheckPage::answer),
                new Route(HandlerType.GET, "/docs/{file}", RouteAccess.OPEN, parts::answer),
                new Route(HandlerType.GET, "/console/<file>", RouteAccess.OPEN, console::answer));
    }

    /** The console may also call the provider of single sign-on, to get its token. */
    private void console(Context ctx) {
        console.index(ctx);
        OidcProvider provider = signOn.get();
        if (provider != null && !provider.tokenEndpoint().isEmpty()) {
            URI endpoint = URI.create(provider.tokenEndpoint());
            ctx.header(
                    "Content-Security-Policy",
                    StaticFile.policyCalling(endpoint.getScheme() + "://" + endpoint.getRawAuthority()));
        }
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

    /** They are compressed and hashed at the first request, so that a server starts sooner. */
    private static final class ApiPages {
        static final StaticFile DESCRIPTION = StaticFile.read("openapi.json", "application/json");
        static final StaticFile DOCS = StaticFile.read("docs/docs.html", StaticFile.HTML);

        private ApiPages() {}
    }
}
