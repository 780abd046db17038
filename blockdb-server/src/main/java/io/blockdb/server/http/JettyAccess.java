package io.blockdb.server.http;

import io.javalin.http.Context;
import org.eclipse.jetty.ee10.servlet.ServletContextRequest;
import org.eclipse.jetty.ee10.servlet.ServletContextResponse;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.jspecify.annotations.Nullable;

/**
 * Gives access to the Jetty request and response behind a Javalin {@link Context}, both for servlet requests and for
 * those of {@link FastPathHandler}.
 */
final class JettyAccess {
    private JettyAccess() {}

    static Request request(Context ctx) {
        return ctx instanceof FastPathContext fastPath
                ? fastPath.request
                : ServletContextRequest.getServletContextRequest(ctx.req());
    }

    /** Returns Jetty's response, for writing the body. The status and headers must already be set. */
    static Response response(Context ctx) {
        return ctx instanceof FastPathContext fastPath
                ? fastPath.begin()
                : ServletContextResponse.getServletContextResponse(ctx.res());
    }

    static @Nullable String responseHeader(Context ctx, String name) {
        return ctx instanceof FastPathContext fastPath
                ? fastPath.headers.get(name)
                : ctx.res().getHeader(name);
    }

    /** Removes the request timeout from an asynchronous request. */
    static void liftTimeLimit(Context ctx) {
        if (ctx instanceof FastPathContext fastPath) {
            fastPath.limited = false;
        } else {
            ctx.req().getAsyncContext().setTimeout(0);
        }
    }

    /**
     * Clears the response's charset. A servlet would otherwise append the charset of an earlier {@code Content-Type} to
     * the next one.
     */
    static void forgetCharset(Context ctx) {
        if (!(ctx instanceof FastPathContext)) {
            ctx.res().setCharacterEncoding((String) null);
        }
    }
}
