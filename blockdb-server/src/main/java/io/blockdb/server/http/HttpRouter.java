package io.blockdb.server.http;

import io.blockdb.db.OutcomeUnknownException;
import io.blockdb.db.RefusedException;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.config.ServerSettings;
import io.blockdb.server.http.json.HttpProblem;
import io.blockdb.server.net.InputSanitizer;
import io.blockdb.server.net.SharedPortResources;
import io.blockdb.server.node.Node;
import io.blockdb.server.node.UnavailableException;
import io.blockdb.server.security.CallerAuthenticator;
import io.blockdb.server.security.ClientAddressGroups;
import io.blockdb.service.MemoryBudget;
import io.blockdb.service.Task;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import io.javalin.http.Handler;
import io.javalin.http.HandlerType;
import io.javalin.http.HttpResponseException;
import io.javalin.http.MethodNotAllowedResponse;
import io.javalin.http.NotFoundResponse;
import io.javalin.router.Endpoint;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.LoggerFactory;

/**
 * Holds all HTTP routes, and the steps that run around each handler: request limits, CORS, authorisation, parameter
 * validation, error mapping and sending the response.
 *
 * <p>Threading: thread-safe.
 */
public final class HttpRouter {

    private static final String RELEASE_ATTRIBUTE = "io.blockdb.taken";
    private static final String OPENINGS = "io.blockdb.openings";

    private static final String CORS_HEADERS =
            "Authorization, Content-Type, Idempotency-Key, If-Match, If-None-Match, Last-Event-ID, X-Request-Id";
    private static final String CORS_EXPOSED = "ETag, Retry-After, X-Request-Id, " + HttpForwarder.NODE + ", "
            + HttpForwarder.HEIGHT + ", " + HttpForwarder.LEADER + ", " + HttpForwarder.BREAKS;

    private final ServerConfig settings;
    private final List<Route> all = new ArrayList<>();
    private final SharedPortResources traffic;
    private final Node node;

    private final FeedConnectionLimiter feeds;
    private final CorsPolicy origins;
    private final HttpAuthorizer authorizer;
    private final QueryParameters parameters;
    private final HttpResponseSender responseSender;
    private final MemoryBudget memory;
    private final AtomicBoolean grpcRefused = new AtomicBoolean();

    HttpRouter(
            ServerConfig settings,
            SharedPortResources traffic,
            FeedConnectionLimiter feeds,
            Node node,
            CallerAuthenticator authenticator,
            MemoryBudget memory,
            HttpServer.Application application) {
        this.settings = settings;
        this.node = node;
        this.traffic = traffic;
        this.feeds = feeds;
        this.memory = memory;

        this.origins = new CorsPolicy(settings);
        this.authorizer = new HttpAuthorizer(authenticator, origins, new HostHeaderCheck(settings));
        this.responseSender = new HttpResponseSender(settings.get(ServerSettings.ENABLE_COMPRESSION));
        this.parameters = application.parameters();
        all.addAll(application.routes());
        if (!settings.get(ServerSettings.TABLE_ROUTES)) {
            all.removeIf(route -> TablePaths.isTemplate(route.template()));
        }
        all.sort(Comparator.comparing(Route::template)
                .thenComparing(route -> route.method().name()));
    }

    /** Returns all routes, ordered by path template and method. */
    public List<Route> all() {
        return List.copyOf(all);
    }

    void register(RoutesConfig config) {
        config.before(this::take);
        config.beforeMatched(this::admit);
        for (Route route : all) {
            boolean negotiated = route.template().startsWith("/api/") || TablePaths.isTemplate(route.template());
            Handler handler = negotiated ? route.negotiated() : route.handler();
            config.addHttpHandler(route.method(), route.template(), handler, route.access());
            if (route.method().equals(HandlerType.GET)) {
                config.addHttpHandler(HandlerType.HEAD, route.template(), handler, route.access());
            }
        }
        config.error(
                500,
                ctx -> ProblemMapper.answerLate(
                        ctx, settings.get(ServerSettings.REQUEST_TIMEOUT).toMillis()));
        config.exception(HttpResponseException.class, this::answer);
        config.exception(Exception.class, this::answer);
        config.after(this::finish);
        config.after(this::deliver);
    }

    /** Hands the response to {@link HttpResponseSender}. This is the last step of every request. */
    void deliver(Context ctx) throws IOException {
        responseSender.deliver(ctx);
    }

    /**
     * Runs the first step of every request: sets the common response headers, and counts the request against the
     * concurrency limits, rejecting it if they are reached. It also responds to OPTIONS requests and misdirected gRPC
     * calls.
     */
    void take(Context ctx) {
        ctx.header(RequestIds.HEADER, traffic.log().id(ctx.header(RequestIds.HEADER)));
        ctx.attribute(OPENINGS, node.openings());
        ctx.header("X-Content-Type-Options", "nosniff");
        ctx.header("Cache-Control", "no-store"); // Routes with responses that may be cached override this.
        if (settings.get(ServerSettings.ENABLE_COMPRESSION)) {
            ctx.header("Vary", "Accept-Encoding");
        }
        boolean corsAllowed = origins.announce(ctx);
        if (corsAllowed) {
            ctx.header("Access-Control-Expose-Headers", CORS_EXPOSED);
        }
        if (ctx.path().equals("/health") || ctx.path().startsWith("/health/")) {
            return; // Health checks bypass the limits, so that they work on an overloaded server.
        }
        // The forwarding member has already counted a forwarded request against its client's address. To avoid counting
        // it twice, use the request id in place of the address here.
        String address = HttpForwarder.principal(ctx) != null
                ? RequestIds.of(ctx)
                : ClientAddressGroups.of(ClientAddress.of(JettyAccess.request(ctx)));
        Runnable releasePermit = traffic.limits().begin(address);
        RequestMemory requestMemory = new RequestMemory(ctx, memory, traffic.limits());
        Runnable release = () -> {
            releasePermit.run();
            requestMemory.release();
        };
        ctx.attribute(RELEASE_ATTRIBUTE, release);
        feeds.offer(ctx);

        if (ctx.method().equals(HandlerType.OPTIONS)) {
            options(ctx, corsAllowed);
            ctx.skipRemainingHandlers();
            finish(ctx);
        } else if (isGrpc(ctx)) {
            refuseGrpc(ctx);
            ctx.skipRemainingHandlers();
            finish(ctx);
        }
    }

    /**
     * Returns whether a request is a gRPC call. Such a call reaches the HTTP routes only if a proxy has forwarded it
     * over HTTP/1.1.
     */
    private static boolean isGrpc(Context ctx) {
        return (ctx.path().startsWith("/blockdb.v1.") || ctx.path().startsWith("/grpc."))
                && String.valueOf(ctx.contentType()).startsWith("application/grpc");
    }

    /**
     * Rejects a gRPC call that arrived over HTTP/1.1. The cause goes in the {@code grpc-message} header, because gRPC
     * clients hide the body of an error. Some clients also hide the headers of a 404, so the first such call is logged
     * too.
     */
    private void refuseGrpc(Context ctx) {
        String cause =
                "gRPC needs HTTP/2, but a call has arrived over HTTP/1.1. With TLS, the server chooses HTTP/1.1 if a"
                        + " proxy offers both. Let the proxy pass TCP through, or offer only h2: see docs/operate/proxy.md";
        if (grpcRefused.compareAndSet(false, true)) {
            LoggerFactory.getLogger(HttpRouter.class).warn(cause);
        }
        ctx.status(404)
                .contentType("application/grpc")
                .header("grpc-status", "12") // UNIMPLEMENTED
                .header("grpc-message", cause);
    }

    private void finish(Context ctx) {
        release(ctx);
        FeedConnectionLimiter.release(ctx);
    }

    /**
     * Releases a request's concurrency permit and its memory reservations, except the reservation for the response.
     * Called when the response is ready, or when the request becomes a change stream, which has its own limits.
     * Idempotent.
     */
    public static void release(Context ctx) {
        Runnable release = ctx.attribute(RELEASE_ATTRIBUTE);
        if (release != null) {
            ctx.attribute(RELEASE_ATTRIBUTE, null);
            release.run();
        }
    }

    private void admit(Context ctx) throws IOException {
        Endpoint matched = ctx.endpoints().matchedHttpEndpoint();
        admit(ctx, matched == null ? "" : matched.path, HttpAuthorizer.access(ctx.routeRoles()));
    }

    /**
     * Authorises the caller, and validates the request's path, query parameters and conditional headers.
     *
     * @param route the path template of the matched route; empty if there is none
     */
    void admit(Context ctx, String route, RouteAccess access) throws IOException {
        JettyAccess.request(ctx).setAttribute(HttpRequestLogger.ROUTE, route);
        if (TablePaths.isTemplate(route) && TablePaths.isOfTheServer(ctx.pathParam("table"))) {
            throw new HttpProblem(
                            HttpProblem.Kind.NOT_FOUND,
                            "there is no such path: '" + InputSanitizer.text(ctx.pathParam("table"))
                                    + "' belongs to the" + " server. For a table of this name use /api/v1 with table=")
                    .with("reason", "NO_SUCH_PATH");
        }
        authorizer.admit(ctx, access, TablePaths.isFeed(route));
        PercentDecoder.check("the path", ctx.path());
        PercentDecoder.check("the query", ctx.queryString());
        parameters.check(ctx.method().name(), route, ctx.queryParamMap());
        Preconditions.check(ctx, route);
    }

    /**
     * Responds to an OPTIONS request with the methods that the path supports.
     *
     * @param corsAllowed whether the calling origin is allowed, so that CORS preflight headers are added (Fetch, 3.2)
     */
    private void options(Context ctx, boolean corsAllowed) {
        String methods = String.join(", ", allowed(ctx.path()));
        ctx.status(204).header("Allow", methods);
        if (corsAllowed) {
            ctx.header("Access-Control-Allow-Methods", methods)
                    .header("Access-Control-Allow-Headers", CORS_HEADERS)
                    .header("Access-Control-Max-Age", "600");
        }
    }

    /** Sets the error response for an exception. */
    void answer(Throwable thrown, Context ctx) {
        Throwable failure = Task.cause(thrown);
        if (failure instanceof MethodNotAllowedResponse) {
            ctx.header("Allow", String.join(", ", allowed(ctx.path())));
        }
        if (failure instanceof NotFoundResponse && redirectTrailingSlash(ctx)) {
            return;
        }
        HttpProblem refusal = authorizer.refusal(ctx, failure);
        if (refusal != null) {
            ProblemMapper.answer(ctx, refusal);
            return;
        }
        ProblemMapper.answer(
                ctx,
                isCausedByClose(failure, ctx)
                        ? new UnavailableException("the database was reopened during this request: repeat it")
                        : failure);
    }

    /** Returns whether the request failed because the database was closed for reopening while the request ran. */
    private boolean isCausedByClose(Throwable failure, Context ctx) {
        return (failure instanceof IOException || failure instanceof IllegalStateException)
                && !(failure instanceof OutcomeUnknownException || failure instanceof RefusedException)
                && !Long.valueOf(node.openings()).equals(ctx.attribute(OPENINGS));
    }

    /**
     * Redirects a path that ends with a superfluous slash. The location is relative, so that it also works behind a
     * proxy that adds a path prefix.
     */
    private boolean redirectTrailingSlash(Context ctx) {
        String path = ctx.path();
        String without = path.substring(0, Math.max(0, path.length() - 1));
        boolean reads = ctx.method().equals(HandlerType.GET) || ctx.method().equals(HandlerType.HEAD);
        if (!reads
                || !path.endsWith("/")
                || without.endsWith("/")
                || !allowed(without).contains("GET")) {
            return false;
        }
        String query = ctx.queryString() == null ? "" : "?" + ctx.queryString();
        ctx.status(308).header("Location", ".." + without.substring(without.lastIndexOf('/')) + query);
        return true;
    }

    /** Returns the HTTP methods that a path supports. */
    private TreeSet<String> allowed(String path) {
        TreeSet<String> methods = new TreeSet<>();
        methods.add("OPTIONS");
        for (Route route : all) {
            if (matches(route.template(), path)) {
                methods.add(route.method().name());
                if (route.method().equals(HandlerType.GET)) {
                    methods.add("HEAD");
                }
            }
        }
        return methods;
    }

    private static boolean matches(String template, String path) {
        String[] templateSegments = template.split("/", -1);
        String[] pathSegments = path.split("/", -1);
        if (TablePaths.isTemplate(template) && pathSegments.length > 1 && TablePaths.isOfTheServer(pathSegments[1])) {
            return false;
        }
        for (int i = 0; i < templateSegments.length; i++) {
            if (templateSegments[i].startsWith("<")) {
                return pathSegments.length > i;
            }
            if (i >= pathSegments.length
                    || (!templateSegments[i].startsWith("{") && !templateSegments[i].equals(pathSegments[i]))) {
                return false;
            }
        }
        return templateSegments.length == pathSegments.length;
    }
}
