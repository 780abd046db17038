package io.blockdb.server.http;

import io.blockdb.server.net.RequestLog;
import io.blockdb.server.security.RequestMetadata;
import java.util.Objects;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;

/**
 * Passes every completed request to the {@link RequestLog}, including those that Jetty itself has rejected.
 *
 * <p>Threading: thread-safe.
 */
record HttpRequestLogger(RequestLog requests) implements org.eclipse.jetty.server.RequestLog {
    /** The request attribute that holds the path template of the matched route. */
    static final String ROUTE = "io.blockdb.route";

    @Override
    public void log(Request request, Response response) {
        String type = response.getHeaders().get(HttpHeader.CONTENT_TYPE);
        requests.record(
                new RequestLog.CompletedRequest(
                        Objects.toString(request.getAttribute(ROUTE), ""),
                        Objects.toString(request.getMethod(), ""),
                        response.getStatus(),
                        System.nanoTime() - request.getBeginNanoTime(),
                        Response.getContentBytesWritten(response),
                        type != null && type.startsWith("text/event-stream")),
                () -> metadata(request, response));
    }

    private static RequestMetadata metadata(Request request, Response response) {
        String path = request.getHttpURI() == null ? null : request.getHttpURI().getPath();
        return new RequestMetadata(
                String.valueOf(response.getHeaders().get(RequestIds.HEADER)),
                String.valueOf(request.getMethod()),
                path == null ? "-" : KeyPath.shown(path),
                ClientAddress.of(request),
                null);
    }
}
