package io.blockdb.server.http;

import io.javalin.http.Context;

/** Finds the id that a request has in its response and in the logs. */
public final class RequestIds {
    /** The header, in requests and responses. */
    static final String HEADER = "X-Request-Id";

    private RequestIds() {}

    /** The id in the response to a request. */
    public static String of(Context ctx) {
        String id = JettyAccess.responseHeader(ctx, HEADER);
        return id == null ? "-" : id;
    }
}
