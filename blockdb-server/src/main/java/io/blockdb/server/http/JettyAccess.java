package io.blockdb.server.http;

import io.javalin.http.Context;
import org.eclipse.jetty.ee10.servlet.ServletContextRequest;
import org.eclipse.jetty.ee10.servlet.ServletContextResponse;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.jspecify.annotations.Nullable;

/**
 * What {@link Context} offers only through the servlet, for requests with a servlet and
 * {@linkplain FastPathHandler without}.
 */
final class JettyAccess {
    private JettyAccess() {}

    static Request request(Context ctx) {
        return ctx instanceof FastPathContext plain
                ? plain.request
                : ServletContextRequest.getServletContextRequest(ctx.req());
    }

    /** The response, for writing its body. Status and headers must be set before. */
    static Response response(Context ctx) {
        return ctx instanceof FastPathContext plain
                ? plain.begin()
                : ServletContextResponse.getServletContextResponse(ctx.res());
    }

    static @Nullable String responseHeader(Context ctx, String name) {
        return ctx instanceof FastPathContext plain
                ? plain.headers.get(name)
                : ctx.res().getHeader(name);
    }

    /** Frees a request that waits for a future from the server's time limit. */
    static void liftTimeLimit(Context ctx) {
        if (ctx instanceof FastPathContext plain) {
            plain.limited = false;
        } else {
            ctx.req().getAsyncContext().setTimeout(0);
        }
    }

    /** A servlet would add the charset of an earlier media type to the next one. */
    static void forgetCharset(Context ctx) {
        if (!(ctx instanceof FastPathContext)) {
            ctx.res().setCharacterEncoding((String) null);
        }
    }
}
