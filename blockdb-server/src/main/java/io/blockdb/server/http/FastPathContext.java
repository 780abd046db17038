package io.blockdb.server.http;

import io.javalin.config.Key;
import io.javalin.config.MultipartConfig;
import io.javalin.http.Context;
import io.javalin.http.HandlerType;
import io.javalin.http.HttpStatus;
import io.javalin.json.JsonMapper;
import io.javalin.plugin.ContextPlugin;
import io.javalin.router.Endpoint;
import io.javalin.router.Endpoints;
import io.javalin.security.RouteRole;
import jakarta.servlet.ServletOutputStream;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.InputStream;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.jspecify.annotations.Nullable;

/**
 * Implements Javalin's {@link Context} directly on a Jetty request, for the routes that {@link FastPathHandler} serves.
 * It buffers the status, headers and body until they are sent, so that a handler that has timed out cannot modify the
 * connection's next response.
 *
 * <p>Threading: not thread-safe. Only one thread at a time may use an instance.
 */
final class FastPathContext implements Context {
    final Request request;
    final HttpFields.Mutable headers = HttpFields.build();

    /** Whether the request timeout ({@code server.request_timeout}) applies to this request. */
    volatile boolean limited = true;

    private final Response response;
    private final HandlerType method;
    private final Map<String, @Nullable Object> attributes = new HashMap<>();
    private @Nullable Map<String, List<String>> query;
    private int status = 200;
    private @Nullable InputStream result;
    private @Nullable Supplier<? extends CompletableFuture<?>> future;

    FastPathContext(HandlerType method, Request request, Response response) {
        this.method = method;
        this.request = request;
        this.response = response;
        headers.put(HttpHeader.CONTENT_TYPE, "text/plain"); // Javalin's default content type
    }

    /**
     * Copies the buffered status and headers to Jetty's response, unless it is already committed, and returns that
     * response.
     */
    Response begin() {
        if (!response.isCommitted()) {
            response.setStatus(status);
            response.getHeaders().add(headers);
        }
        return response;
    }

    /** Returns and clears the supplier that a handler has passed to {@link #future}; null if there is none. */
    @Nullable
    Supplier<? extends CompletableFuture<?>> takeFuture() {
        Supplier<? extends CompletableFuture<?>> taken = future;
        future = null;
        return taken;
    }

    // ---- The request.

    @Override
    public HandlerType method() {
        return method;
    }

    @Override
    public String path() {
        return request.getHttpURI().getPath();
    }

    /**
     * Returns an empty map. The only path parameter of a fast-path route is a record's key, which {@link KeyPath}
     * extracts.
     */
    @Override
    public Map<String, String> pathParamMap() {
        return Map.of();
    }

    @Override
    public @Nullable String queryString() {
        return request.getHttpURI().getQuery();
    }

    @Override
    public Map<String, List<String>> queryParamMap() {
        if (query == null) {
            query = Context.super.queryParamMap();
        }
        return query;
    }

    @Override
    public @Nullable String characterEncoding() {
        return null;
    }

    @Override
    public @Nullable String header(String name) {
        return request.getHeaders().get(name);
    }

    @Override
    public @Nullable String contentType() {
        return request.getHeaders().get(HttpHeader.CONTENT_TYPE);
    }

    @Override
    public @Nullable String userAgent() {
        return request.getHeaders().get(HttpHeader.USER_AGENT);
    }

    @Override
    public void attribute(String key, @Nullable Object value) {
        attributes.put(key, value);
    }

    @Override
    @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"}) // Javalin has chosen this signature.
    public <T> @Nullable T attribute(String key) {
        return (T) attributes.get(key);
    }

    // ---- The response.

    @Override
    public Charset responseCharset() {
        return StandardCharsets.UTF_8;
    }

    @Override
    public Context status(int code) {
        status = code;
        return this;
    }

    @Override
    public Context contentType(String type) {
        headers.put(HttpHeader.CONTENT_TYPE, type);
        return this;
    }

    @Override
    public Context header(String name, String value) {
        headers.put(name, value);
        return this;
    }

    @Override
    public Context addHeader(String name, String value) {
        headers.add(name, value);
        return this;
    }

    @Override
    public Context removeHeader(String name) {
        headers.remove(name);
        return this;
    }

    @Override
    public Context result(InputStream bytes) {
        result = bytes;
        return this;
    }

    @Override
    public @Nullable InputStream resultInputStream() {
        return result;
    }

    @Override
    public void future(Supplier<? extends CompletableFuture<?>> next) {
        future = next;
    }

    // ---- Unsupported: these methods need Javalin's router or the servlet layer.

    private UnsupportedOperationException unsupported() {
        return new UnsupportedOperationException(path() + " is served without Javalin: see FastPathHandler");
    }

    @Override
    public HttpServletRequest req() {
        throw unsupported();
    }

    @Override
    public HttpServletResponse res() {
        throw unsupported();
    }

    @Override
    public Endpoints endpoints() {
        throw unsupported();
    }

    @Override
    public Endpoint endpoint() {
        throw unsupported();
    }

    @Override
    public <T> T appData(Key<T> key) {
        throw unsupported();
    }

    @Override
    public JsonMapper jsonMapper() {
        throw unsupported();
    }

    @Override
    public <T> T with(Class<? extends ContextPlugin<?, T>> plugin) {
        throw unsupported();
    }

    @Override
    public MultipartConfig multipartConfig() {
        throw unsupported();
    }

    @Override
    public boolean strictContentTypes() {
        throw unsupported();
    }

    @Override
    public String pathParam(String name) {
        throw unsupported();
    }

    @Override
    public ServletOutputStream outputStream() {
        throw unsupported();
    }

    @Override
    public Context minSizeForCompression(int size) {
        throw unsupported();
    }

    @Override
    public void redirect(String location, HttpStatus code) {
        throw unsupported();
    }

    @Override
    public void writeJsonStream(Stream<?> values) {
        throw unsupported();
    }

    @Override
    public Context skipRemainingHandlers() {
        throw unsupported();
    }

    @Override
    public Set<RouteRole> routeRoles() {
        throw unsupported();
    }
}
