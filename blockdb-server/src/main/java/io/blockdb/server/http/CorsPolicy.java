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
 * Decides what web pages of other origins may do. Unless the settings name its origin, a page has only the rights of an
 * API token that it sends itself. A browser adds stored passwords and certificates to the requests of any page, and if
 * authentication is off, every page would have all rights.
 *
 * <p>A browser asks the server before it sends an unusual request, but it sends a plain POST at once and only withholds
 * the response from the page. So changes are refused here. Reads do no harm, as long as the browser withholds the
 * response.
 *
 * <p>Threading: any thread.
 */
final class CorsPolicy {
    private static final String ALL = "*";
    private static final String ALLOWED = "Access-Control-Allow-Origin";
    private static final String BEARER = "Bearer ";
    private static final Set<String> READING = Set.of("GET", "HEAD", "OPTIONS");

    /** The header in which a browser says where a request comes from. Pages cannot change it (W3C, Fetch Metadata). */
    private static final String SITE = "Sec-Fetch-Site";

    private final ServerConfig settings;

    CorsPolicy(ServerConfig settings) {
        this.settings = settings;
    }

    /**
     * Sets the headers that tell the browser whether the page may see the response. Returns whether a page of this
     * origin may call the server at all.
     */
    boolean announce(Context ctx) {
        ctx.addHeader("Vary", "Origin"); // also without an Origin header: caches may serve that response to others
        String origin = ctx.header("Origin");
        if (origin == null || !settings.get(ServerSettings.ENABLE_CORS)) {
            return false;
        }
        if (isNamed(origin)) {
            ctx.header(ALLOWED, origin).header("Access-Control-Allow-Credentials", "true");
            return true;
        }
        if (settings.get(ServerSettings.CORS_ORIGINS).contains(ALL)) {
            ctx.header(ALLOWED, ALL);
            return true;
        }
        return false;
    }

    private boolean isNamed(@Nullable String origin) {
        return origin != null
                && settings.get(ServerSettings.ENABLE_CORS)
                && !origin.equals(ALL)
                && settings.get(ServerSettings.CORS_ORIGINS).contains(origin);
    }

    /**
     * Checks a request against the rights of the page that sent it.
     *
     * @param stream whether the response is a stream, which occupies a place while it is open
     * @throws ForbiddenException if the page may not send it
     */
    void check(Context ctx, Caller caller, boolean stream) {
        String page = foreignPage(ctx);
        if (page == null || isNamed(ctx.header("Origin"))) {
            return;
        }
        boolean known = caller.principal() != null;
        if (known && showsToken(ctx)) {
            return;
        }
        if (known || hasCertificate(ctx)) {
            throw new ForbiddenException("pages of " + page + " may not use a password or certificate stored in the"
                    + " browser: send an API token (Authorization: Bearer …), or add their origin to"
                    + " server.cors_origins");
        }
        if (stream || !READING.contains(ctx.method().name())) {
            throw new ForbiddenException("pages of " + page + " may not call without an API token:"
                    + " add their origin to server.cors_origins to allow it (\"*\" does not)");
        }
        ctx.removeHeader(ALLOWED); // The browser then withholds the response.
    }

    private static boolean hasCertificate(Context ctx) {
        return JettyAccess.request(ctx).getAttribute(EndPoint.SslSessionData.ATTRIBUTE)
                        instanceof EndPoint.SslSessionData tls
                && tls.peerCertificates() != null;
    }

    /** Whether a request has a token, valid or not. Browsers never add one by themselves. */
    static boolean showsToken(Context ctx) {
        String authorization = ctx.header("Authorization");
        return authorization != null && authorization.regionMatches(true, 0, BEARER, 0, BEARER.length());
    }

    /** Whether a password stored by the browser is accepted from the page that sent the request. */
    boolean mayUsePassword(Context ctx) {
        return foreignPage(ctx) == null || isNamed(ctx.header("Origin"));
    }

    /**
     * The origin of the page that sent the request, as reported by the browser; null: it is this server's, or there is
     * no page.
     */
    private static @Nullable String foreignPage(Context ctx) {
        String origin = ctx.header("Origin");
        String from = origin == null ? ctx.header("Referer") : origin;
        String site = ctx.header(SITE);
        boolean own = site != null
                ? site.equals("same-origin") || site.equals("none")
                : from == null || authority(from).equalsIgnoreCase(ctx.header("Host"));
        return own ? null : from == null ? "another site" : InputSanitizer.text(from);
    }

    /** Host and port of a URL. */
    private static String authority(String address) {
        int scheme = address.indexOf("://");
        if (scheme < 0) {
            return "";
        }
        int from = scheme + 3;
        int path = address.indexOf('/', from);
        return address.substring(from, path < 0 ? address.length() : path);
    }
}
