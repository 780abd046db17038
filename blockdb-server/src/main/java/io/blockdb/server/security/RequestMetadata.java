package io.blockdb.server.security;

import org.jspecify.annotations.Nullable;

/**
 * The attributes of a request that are available before authentication.
 *
 * @param id the request's id, which appears in its response and in the logs
 * @param method the HTTP method
 * @param path the URL path, without the query string
 * @param source the client's IP address
 * @param authorization the {@code Authorization} header; null if there is none
 */
public record RequestMetadata(
        String id,
        String method,
        String path,
        String source,
        @Nullable String authorization) {
    /** Returns a description without the credentials, so that it is safe to log. */
    @Override
    public String toString() {
        return method + " " + path + " from " + source;
    }
}
