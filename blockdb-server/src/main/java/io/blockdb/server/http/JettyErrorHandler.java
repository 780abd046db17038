package io.blockdb.server.http;

import io.blockdb.server.http.json.HttpProblem;
import io.blockdb.server.net.InputSanitizer;
import java.nio.ByteBuffer;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.server.handler.ErrorHandler;
import org.eclipse.jetty.util.Callback;

/**
 * Reports errors that Jetty itself detects, such as malformed HTTP or headers that are too long, in the same form as
 * all other problems.
 */
final class JettyErrorHandler extends ErrorHandler {
    @Override
    public boolean handle(Request request, Response response, Callback callback) {
        int status = response.getStatus();
        Object message = request.getAttribute(ERROR_MESSAGE);
        String reasonPhrase = HttpStatus.getMessage(status);
        boolean stopping = status == HttpStatus.SERVICE_UNAVAILABLE_503
                && request.getConnectionMetaData().getConnector().getServer().isStopping();
        String text = stopping
                ? "the server is stopping, and accepts no more requests"
                : message == null || reasonPhrase.equals(message)
                        ? reasonPhrase
                        : reasonPhrase + ": " + InputSanitizer.text(message.toString());
        HttpProblem problem = new HttpProblem(kind(status), text);
        if (status == HttpStatus.SERVICE_UNAVAILABLE_503) {
            problem.retryAfter(1);
        }
        write(request, response, problem, status, callback);
        return true;
    }

    /** Sends an error response to a request that has not reached any route, and closes the connection afterwards. */
    static void answer(Request request, Response response, HttpProblem problem, Callback callback) {
        response.getHeaders().put(HttpHeader.CONNECTION, "close");
        response.setStatus(problem.kind().status());
        write(request, response, problem, problem.kind().status(), callback);
    }

    private static void write(Request request, Response response, HttpProblem problem, int status, Callback callback) {
        response.getHeaders().put(HttpHeader.CONTENT_TYPE, "application/problem+json");
        response.getHeaders().put("X-Content-Type-Options", "nosniff");
        response.getHeaders().put(HttpHeader.CACHE_CONTROL, "no-store");
        int retryAfterSeconds = problem.retryAfterSeconds();
        if (retryAfterSeconds > 0) {
            response.getHeaders().put(HttpHeader.RETRY_AFTER, Integer.toString(retryAfterSeconds));
        }
        String path = request.getHttpURI() == null
                ? ""
                : KeyPath.shown(String.valueOf(request.getHttpURI().getPath()));
        byte[] body = ProblemMapper.body(problem, status, path);
        HttpFields requestHeaders = request.getHeaders();
        if (retryAfterSeconds > 0
                && SseRetryResponse.isFor(
                        path, requestHeaders.get(HttpHeader.ACCEPT), requestHeaders.get(HttpHeader.USER_AGENT))) {
            response.setStatus(HttpStatus.OK_200);
            response.getHeaders().put(HttpHeader.CONTENT_TYPE, SseRetryResponse.TYPE);
            body = SseRetryResponse.stream(retryAfterSeconds, body);
        }
        response.write(true, ByteBuffer.wrap(body), callback);
    }

    private static HttpProblem.Kind kind(int status) {
        return switch (status) {
            case HttpStatus.REQUEST_HEADER_FIELDS_TOO_LARGE_431, HttpStatus.URI_TOO_LONG_414 ->
                HttpProblem.Kind.TOO_LARGE;
            case HttpStatus.HTTP_VERSION_NOT_SUPPORTED_505, HttpStatus.NOT_IMPLEMENTED_501 ->
                HttpProblem.Kind.INVALID_REQUEST;
            default -> HttpProblem.Kind.of(status);
        };
    }
}
