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
 * Decides whether a request is admitted: authenticates the caller and checks the rights that the route requires.
 * Refusals are reported to the caller and written to the security log.
 *
 * <p>Threading: any thread.
 */
public final class HttpAuthorizer {
    private static final String FACTS = "io.blockdb.facts";

    private final CallerAuthenticator authenticator;
    private final CorsPolicy origins;
    private final HostHeaderCheck hosts;

    HttpAuthorizer(CallerAuthenticator authenticator, CorsPolicy origins, HostHeaderCheck hosts) {
        this.authenticator = authenticator;
        this.origins = origins;
        this.hosts = hosts;
    }

    /** The facts about a request that are known before authentication. */
    public static RequestMetadata facts(Context ctx) {
        RequestMetadata known = ctx.attribute(FACTS);
        if (known == null) {
            known = new RequestMetadata(
                    RequestIds.of(ctx),
                    ctx.method().name(),
                    KeyPath.shown(ctx.path()),
                    ClientAddress.of(JettyAccess.request(ctx)),
                    ctx.header("Authorization"));
            ctx.attribute(FACTS, known);
        }
        return known;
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
        String relayed = HttpForwarder.principal(ctx);
        Caller caller = relayed == null || relayed.isEmpty()
                ? authenticator.admit(facts(ctx), access == RouteAccess.READ)
                : Task.await(authenticator.forwardedCaller(
                        relayed, HttpForwarder.groups(ctx), RequestBodyReader.threads(ctx)));
        ctx.attribute(HttpArguments.GUARD, authenticator.guard(facts(ctx), caller, RequestBodyReader.threads(ctx)));
        hosts.check(ctx, caller);
        origins.check(ctx, caller, stream);
        if (access == RouteAccess.AUDIT) {
            caller.requireAudit();
        } else if (access == RouteAccess.ADMIN) {
            caller.requireAdmin();
        }
    }

    /** The rights that a route of Javalin requires. */
    static RouteAccess access(Set<RouteRole> roles) {
        for (RouteRole role : roles) {
            if (role instanceof RouteAccess access) {
                return access;
            }
        }
        return RouteAccess.ADMIN;
    }

    /**
     * The problem to answer with if the failure is a refusal, which is written to the security log; null if it is not.
     */
    @Nullable
    HttpProblem refusal(Context ctx, Throwable failure) {
        String why = String.valueOf(failure.getMessage());
        if (failure instanceof UnauthorizedException unknown) {
            challenge(ctx);
            return written(ctx, new HttpProblem(HttpProblem.Kind.UNAUTHORIZED, why), unknown.principal());
        }
        if (failure instanceof LockedOutException locked) {
            return written(
                    ctx,
                    new HttpProblem(HttpProblem.Kind.RATE_LIMITED, why).retryAfter(locked.retryAfterSeconds()),
                    "");
        }
        return failure instanceof ForbiddenException
                ? written(ctx, new HttpProblem(HttpProblem.Kind.FORBIDDEN, why), "")
                : null;
    }

    /**
     * Tells the client how to authenticate. A browser that sees {@code Basic} sends a stored password or asks for one.
     * Pages of other sites must not cause that, and neither must a request that already has a token. Chrome recognizes
     * it only in a header of its own.
     */
    private void challenge(Context ctx) {
        ctx.header("WWW-Authenticate", "Bearer realm=\"blockdb\"");
        if (authenticator.acceptsPasswords() && origins.mayUsePassword(ctx) && !CorsPolicy.showsToken(ctx)) {
            ctx.addHeader("WWW-Authenticate", "Basic realm=\"blockdb\", charset=\"UTF-8\"");
        }
    }

    /**
     * @param claimed id of the principal that the request claimed to be, in case the caller was not admitted
     */
    private HttpProblem written(Context ctx, HttpProblem problem, String claimed) {
        AccessGuard guard = ctx.attribute(HttpArguments.GUARD);
        String who = guard == null ? claimed : guard.caller().id();
        authenticator.trail().refused(facts(ctx), problem.kind().status(), who, problem.text());
        return problem;
    }
}
