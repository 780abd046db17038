package io.blockdb.server.http;

import io.blockdb.server.http.json.HttpProblem;
import io.blockdb.server.security.AccessGuard;
import io.blockdb.server.security.Caller;
import io.blockdb.server.security.CallerAuthenticator;
import io.blockdb.server.security.ForbiddenException;
import io.blockdb.server.security.LockedOutException;
import io.blockdb.server.security.RequestMetadata;
import io.blockdb.server.security.UnauthorizedException;
import io.blockdb.service.Task;
import io.javalin.http.Context;
import io.javalin.security.RouteRole;
import java.io.IOException;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Authenticates the caller of an HTTP request, and checks the permissions that the route requires. Denied requests get
 * an error response, and are written to the security log.
 *
 * <p>Threading: thread-safe.
 */
public final class HttpAuthorizer {
    private static final String METADATA_ATTRIBUTE = "io.blockdb.facts";

    private final CallerAuthenticator authenticator;
    private final CorsPolicy origins;
    private final HostHeaderCheck hosts;

    HttpAuthorizer(CallerAuthenticator authenticator, CorsPolicy origins, HostHeaderCheck hosts) {
        this.authenticator = authenticator;
        this.origins = origins;
        this.hosts = hosts;
    }

    /**
     * Returns the request's id, method, path, client address and {@code Authorization} header, all of which are
     * available before authentication.
     */
    public static RequestMetadata facts(Context ctx) {
        RequestMetadata metadata = ctx.attribute(METADATA_ATTRIBUTE);
        if (metadata == null) {
            metadata = new RequestMetadata(
                    RequestIds.of(ctx),
                    ctx.method().name(),
                    KeyPath.shown(ctx.path()),
                    ClientAddress.of(JettyAccess.request(ctx)),
                    ctx.header("Authorization"));
            ctx.attribute(METADATA_ATTRIBUTE, metadata);
        }
        return metadata;
    }

    /**
     * Authenticates the caller, and fails if the caller may not call the route.
     *
     * @param stream whether the response is a stream that stays open until one side closes it
     */
    void admit(Context ctx, RouteAccess access, boolean stream) throws IOException {
        if (access == RouteAccess.OPEN) {
            return;
        }
        String forwardedPrincipal = HttpForwarder.principal(ctx);
        Caller caller = forwardedPrincipal == null || forwardedPrincipal.isEmpty()
                ? authenticator.admit(facts(ctx), access == RouteAccess.READ)
                : Task.await(authenticator.forwardedCaller(
                        forwardedPrincipal, HttpForwarder.groups(ctx), RequestBodyReader.threads(ctx)));
        ctx.attribute(HttpArguments.GUARD, authenticator.guard(facts(ctx), caller, RequestBodyReader.threads(ctx)));
        hosts.check(ctx, caller);
        origins.check(ctx, caller, stream);
        if (access == RouteAccess.AUDIT) {
            caller.requireAudit();
        } else if (access == RouteAccess.ADMIN) {
            caller.requireAdmin();
        }
    }

    /** Returns the access level among a Javalin route's roles. A route without one requires {@code ADMIN}. */
    static RouteAccess access(Set<RouteRole> roles) {
        for (RouteRole role : roles) {
            if (role instanceof RouteAccess access) {
                return access;
            }
        }
        return RouteAccess.ADMIN;
    }

    /**
     * Converts an authentication or authorisation failure to an error response, and writes it to the security log.
     * Returns null for any other failure.
     */
    @Nullable
    HttpProblem refusal(Context ctx, Throwable failure) {
        String why = String.valueOf(failure.getMessage());
        if (failure instanceof UnauthorizedException unknown) {
            challenge(ctx);
            return logDenial(ctx, new HttpProblem(HttpProblem.Kind.UNAUTHORIZED, why), unknown.principal());
        }
        if (failure instanceof LockedOutException locked) {
            return logDenial(
                    ctx,
                    new HttpProblem(HttpProblem.Kind.RATE_LIMITED, why).retryAfter(locked.retryAfterSeconds()),
                    "");
        }
        return failure instanceof ForbiddenException
                ? logDenial(ctx, new HttpProblem(HttpProblem.Kind.FORBIDDEN, why), "")
                : null;
    }

    /**
     * Sets the {@code WWW-Authenticate} headers of a 401 response. The {@code Basic} scheme makes a browser send a
     * stored password or prompt for one, so it is not offered to unlisted cross-origin pages or to requests that have a
     * token. Chrome recognises {@code Basic} only in a separate header.
     */
    private void challenge(Context ctx) {
        ctx.header("WWW-Authenticate", "Bearer realm=\"blockdb\"");
        if (authenticator.acceptsPasswords() && origins.mayUsePassword(ctx) && !CorsPolicy.showsToken(ctx)) {
            ctx.addHeader("WWW-Authenticate", "Basic realm=\"blockdb\", charset=\"UTF-8\"");
        }
    }

    /**
     * Writes a denied request to the security log, and returns {@code problem}.
     *
     * @param claimed the id of the principal that the request claimed to be, which is logged if authentication has
     *     failed
     */
    private HttpProblem logDenial(Context ctx, HttpProblem problem, String claimed) {
        AccessGuard guard = ctx.attribute(HttpArguments.GUARD);
        String principalId = guard == null ? claimed : guard.caller().id();
        authenticator.trail().refused(facts(ctx), problem.kind().status(), principalId, problem.text());
        return problem;
    }
}
