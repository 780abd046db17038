package io.blockdb.server.http;

import io.javalin.http.Context;

/** Gives access to a request's id, which appears in its response and in the logs. */
public final class RequestIds {
    /** The header that carries the request id, in both requests and responses. */
    static final String HEADER = "X-Request-Id";

    private RequestIds() {}

    /** Returns the request's id, or {@code -} if none has been assigned yet. */
    public static String of(Context ctx) {
        String id = JettyAccess.responseHeader(ctx, HEADER);
        return id == null ? "-" : id;
    }
}
