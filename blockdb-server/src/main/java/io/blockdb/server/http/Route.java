package io.blockdb.server.http;

import io.javalin.http.Handler;
import io.javalin.http.HandlerType;
import java.util.List;

/**
 * A route of the HTTP API.
 *
 * @param method the HTTP method
 * @param template the path template; {@code {name}} matches one segment, and {@code <key>} at the end matches the
 *     remaining path
 * @param access the permissions that the caller needs
 * @param forms the media types in which the response is available, the default first
 * @param handler handles the requests
 */
public record Route(HandlerType method, String template, RouteAccess access, List<String> forms, Handler handler) {
    public Route {
        forms = List.copyOf(forms);
    }

    /** Creates a route that responds only with JSON. */
    public Route(HandlerType method, String template, RouteAccess access, Handler handler) {
        this(method, template, access, List.of(ContentNegotiation.JSON), handler);
    }

    /**
     * Returns the route's handler, preceded by content negotiation: a client that accepts none of the route's media
     * types gets 406.
     */
    Handler negotiated() {
        return ctx -> {
            if (forms.size() > 1) {
                ctx.addHeader("Vary", "Accept");
            }
            ContentNegotiation.check(ctx, forms);
            handler.handle(ctx);
        };
    }
}
