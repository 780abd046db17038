package io.blockdb.server.security;

import org.jspecify.annotations.Nullable;

/**
 * The facts about a request that are known before authentication.
 *
 * @param id the id of the request, in its response and in the logs
 * @param method the HTTP method
 * @param path the path, without the query
 * @param source the client's address
 * @param authorization the {@code Authorization} header; null: there is none
 */
public record RequestMetadata(
        String id,
        String method,
        String path,
        String source,
        @Nullable String authorization) {
    /** Leaves out the credentials. */
    @Override
    public String toString() {
        return method + " " + path + " from " + source;
    }
}
