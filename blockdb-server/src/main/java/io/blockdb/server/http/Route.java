package io.blockdb.server.http;

import io.javalin.http.Handler;
import io.javalin.http.HandlerType;
import java.util.List;

/**
 * A route of the API.
 *
 * @param method its HTTP method
 * @param template its path; {@code {name}} matches a segment, {@code <key>} at the end matches the rest
 * @param access the rights that it requires
 * @param forms the media types of its response, the default first
 * @param handler handles the requests
 */
public record Route(HandlerType method, String template, RouteAccess access, List<String> forms, Handler handler) {
    /** Copies the list. */
    public Route {
        forms = List.copyOf(forms);
    }

    /** A route that answers with JSON. */
    public Route(HandlerType method, String template, RouteAccess access, Handler handler) {
        this(method, template, access, List.of(ContentNegotiation.JSON), handler);
    }

    /** The handler, preceded by a check that the client accepts one of the media types. */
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
