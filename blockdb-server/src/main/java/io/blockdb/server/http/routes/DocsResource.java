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
 * Serves the web pages (documentation, console and check page), the OpenAPI description, and links to them at the root
 * path. The pages load nothing from other servers, and their Content-Security-Policy enforces that.
 *
 * <p>Threading: thread-safe.
 */
final class DocsResource {
    private final StaticFolder docs = new StaticFolder("docs");
    private final StaticFolder console = new StaticFolder("console");
    private final Supplier<@Nullable OidcProvider> oidcProvider;

    DocsResource(Supplier<@Nullable OidcProvider> oidcProvider) {
        this.oidcProvider = oidcProvider;
    }

    /** Returns the query parameters that the OpenAPI description lists for each route. */
    QueryParameters parameters() {
        try {
            return new QueryParameters(StaticFile.text("openapi.json").getBytes(StandardCharsets.UTF_8));
        } catch (IOException e) {
            throw new IllegalStateException("the API description in the server's package is broken", e);
        }
    }

    List<Route> routes() {
        return List.of(
                new Route(HandlerType.GET, "/", RouteAccess.OPEN, DocsResource::root),
                new Route(HandlerType.GET, "/openapi.json", RouteAccess.OPEN, ctx -> ApiPages.DESCRIPTION.answer(ctx)),
                new Route(HandlerType.GET, "/docs", RouteAccess.OPEN, ctx -> ApiPages.DOCS.answer(ctx)),
                new Route(HandlerType.GET, "/console", RouteAccess.OPEN, this::console),
                new Route(HandlerType.GET, "/ledger", RouteAccess.OPEN, console::index),
                new Route(HandlerType.GET, "/check", RouteAccess.OPEN, CheckPage::answer),
                new Route(HandlerType.GET, "/docs/{file}", RouteAccess.OPEN, docs::answer),
                new Route(HandlerType.GET, "/console/<file>", RouteAccess.OPEN, console::answer));
    }

    /**
     * Serves the console's page. With single sign-on, its Content-Security-Policy also allows calls to the identity
     * provider's token endpoint.
     */
    private void console(Context ctx) {
        console.index(ctx);
        OidcProvider provider = oidcProvider.get();
        if (provider != null && !provider.tokenEndpoint().isEmpty()) {
            URI endpoint = URI.create(provider.tokenEndpoint());
            ctx.header(
                    "Content-Security-Policy",
                    StaticFile.policyCalling(endpoint.getScheme() + "://" + endpoint.getRawAuthority()));
        }
    }

    /**
     * Serves the root path: redirects browsers to the console, and gives other clients links to the pages. The URLs are
     * relative, so that they work behind a proxy that adds a path prefix.
     */
    private static void root(Context ctx) {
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

    /**
     * A lazy holder for the API documentation. The files are compressed and hashed on first use, to shorten server
     * startup.
     */
    private static final class ApiPages {
        static final StaticFile DESCRIPTION = StaticFile.read("openapi.json", "application/json");
        static final StaticFile DOCS = StaticFile.read("docs/docs.html", StaticFile.HTML);

        private ApiPages() {}
    }
}
