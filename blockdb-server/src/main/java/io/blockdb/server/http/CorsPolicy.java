package io.blockdb.server.http;

import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.config.ServerSettings;
import io.blockdb.server.net.InputSanitizer;
import io.blockdb.server.security.Caller;
import io.blockdb.server.security.ForbiddenException;
import io.javalin.http.Context;
import java.util.Set;
import org.eclipse.jetty.io.EndPoint;
import org.jspecify.annotations.Nullable;

/**
 * Enforces the CORS policy and prevents cross-site request forgery. A web page whose origin is not listed in
 * {@code server.cors_origins} has only the permissions of an API token that the page itself sends. Without this rule,
 * any page could use the passwords and certificates that the browser adds to requests, and would have all permissions
 * if authentication is off.
 *
 * <p>A browser sends a preflight request before a non-simple request. But it sends a simple POST at once, and only
 * hides the response from the page. The server must therefore reject cross-origin writes itself. Reads are harmless as
 * long as the browser hides the response.
 *
 * <p>Threading: thread-safe.
 */
final class CorsPolicy {
    private static final String ALL = "*";
    private static final String ALLOWED = "Access-Control-Allow-Origin";
    private static final String BEARER = "Bearer ";
    private static final Set<String> SAFE_METHODS = Set.of("GET", "HEAD", "OPTIONS");

    /** The header in which a browser says where a request comes from. Pages cannot change it (W3C, Fetch Metadata). */
    private static final String SITE = "Sec-Fetch-Site";

    private final ServerConfig settings;

    CorsPolicy(ServerConfig settings) {
        this.settings = settings;
    }

    /**
     * Sets the CORS response headers, which determine whether the browser lets the calling page read the response.
     * Returns whether the settings allow the page's origin, by name or by wildcard.
     */
    boolean announce(Context ctx) {
        ctx.addHeader("Vary", "Origin"); // Set even without an Origin header, because caches may reuse the response.
        String origin = ctx.header("Origin");
        if (origin == null || !settings.get(ServerSettings.ENABLE_CORS)) {
            return false;
        }
        if (isListedOrigin(origin)) {
            ctx.header(ALLOWED, origin).header("Access-Control-Allow-Credentials", "true");
            return true;
        }
        if (settings.get(ServerSettings.CORS_ORIGINS).contains(ALL)) {
            ctx.header(ALLOWED, ALL);
            return true;
        }
        return false;
    }

    private boolean isListedOrigin(@Nullable String origin) {
        return origin != null
                && settings.get(ServerSettings.ENABLE_CORS)
                && !origin.equals(ALL)
                && settings.get(ServerSettings.CORS_ORIGINS).contains(origin);
    }

    /**
     * Rejects a cross-origin request that the sending web page is not allowed to make.
     *
     * @param stream whether the response is a change stream, which occupies a connection while it is open
     * @throws ForbiddenException if the page may not send the request
     */
    void check(Context ctx, Caller caller, boolean stream) {
        String page = foreignPage(ctx);
        if (page == null || isListedOrigin(ctx.header("Origin"))) {
            return;
        }
        boolean authenticated = caller.principal() != null;
        if (authenticated && showsToken(ctx)) {
            return;
        }
        if (authenticated || hasCertificate(ctx)) {
            throw new ForbiddenException("pages of " + page + " may not use a password or certificate stored in the"
                    + " browser: send an API token (Authorization: Bearer …), or add their origin to"
                    + " server.cors_origins");
        }
        if (stream || !SAFE_METHODS.contains(ctx.method().name())) {
            throw new ForbiddenException("pages of " + page + " may not call without an API token:"
                    + " add their origin to server.cors_origins to allow it (\"*\" does not)");
        }
        ctx.removeHeader(ALLOWED); // Without this header, the browser hides the response from the page.
    }

    private static boolean hasCertificate(Context ctx) {
        return JettyAccess.request(ctx).getAttribute(EndPoint.SslSessionData.ATTRIBUTE)
                        instanceof EndPoint.SslSessionData tls
                && tls.peerCertificates() != null;
    }

    /** Returns whether a request has a bearer token, valid or not. Browsers never add a token automatically. */
    static boolean showsToken(Context ctx) {
        String authorization = ctx.header("Authorization");
        return authorization != null && authorization.regionMatches(true, 0, BEARER, 0, BEARER.length());
    }

    /**
     * Returns whether a request may use a password stored in the browser. It may, unless it comes from a page of
     * another origin that the settings do not list.
     */
    boolean mayUsePassword(Context ctx) {
        return foreignPage(ctx) == null || isListedOrigin(ctx.header("Origin"));
    }

    /**
     * Returns the origin of the page that sent a cross-origin request, for error messages. Returns null for a
     * same-origin request, or one that no page has sent.
     */
    private static @Nullable String foreignPage(Context ctx) {
        String origin = ctx.header("Origin");
        String from = origin == null ? ctx.header("Referer") : origin;
        String site = ctx.header(SITE);
        boolean sameOrigin = site != null
                ? site.equals("same-origin") || site.equals("none")
                : from == null || authority(from).equalsIgnoreCase(ctx.header("Host"));
        return sameOrigin ? null : from == null ? "another site" : InputSanitizer.text(from);
    }

    /** Returns the host and port of a URL, or an empty string if it has no scheme. */
    private static String authority(String url) {
        int scheme = url.indexOf("://");
        if (scheme < 0) {
            return "";
        }
        int from = scheme + 3;
        int path = url.indexOf('/', from);
        return url.substring(from, path < 0 ? url.length() : path);
    }
}
