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
 * A request that takes the {@link FastPathHandler}, as handlers see it. It keeps the response to itself until that is
 * sent, so a handler that has run out of time cannot change the next response of the connection.
 *
 * <p>Threading: one thread at a time.
 */
final class FastPathContext implements Context {
    final Request request;
    final HttpFields.Mutable headers = HttpFields.build();

    /** Whether the server's time limit applies. */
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
        headers.put(HttpHeader.CONTENT_TYPE, "text/plain"); // as in Javalin
    }

    /** The response with its status and headers. */
    Response begin() {
        if (!response.isCommitted()) {
            response.setStatus(status);
            response.getHeaders().add(headers);
        }
        return response;
    }

    /** What the last step wants to wait for, or null. */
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

    /** The only parameter is a key, which {@link KeyPath} takes from the path. */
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

    // ---- What only Javalin has.

    private UnsupportedOperationException missing() {
        return new UnsupportedOperationException(path() + " is served without Javalin: see FastPathHandler");
    }

    @Override
    public HttpServletRequest req() {
        throw missing();
    }

    @Override
    public HttpServletResponse res() {
        throw missing();
    }

    @Override
    public Endpoints endpoints() {
        throw missing();
    }

    @Override
    public Endpoint endpoint() {
        throw missing();
    }

    @Override
    public <T> T appData(Key<T> key) {
        throw missing();
    }

    @Override
    public JsonMapper jsonMapper() {
        throw missing();
    }

    @Override
    public <T> T with(Class<? extends ContextPlugin<?, T>> plugin) {
        throw missing();
    }

    @Override
    public MultipartConfig multipartConfig() {
        throw missing();
    }

    @Override
    public boolean strictContentTypes() {
        throw missing();
    }

    @Override
    public String pathParam(String name) {
        throw missing();
    }

    @Override
    public ServletOutputStream outputStream() {
        throw missing();
    }

    @Override
    public Context minSizeForCompression(int size) {
        throw missing();
    }

    @Override
    public void redirect(String location, HttpStatus code) {
        throw missing();
    }

    @Override
    public void writeJsonStream(Stream<?> values) {
        throw missing();
    }

    @Override
    public Context skipRemainingHandlers() {
        throw missing();
    }

    @Override
    public Set<RouteRole> routeRoles() {
        throw missing();
    }
}
