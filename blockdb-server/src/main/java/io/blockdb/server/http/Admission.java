package io.blockdb.server.http;

import io.blockdb.server.http.json.Problem;
import io.blockdb.server.security.Caller;
import io.blockdb.server.security.ForbiddenException;
import io.blockdb.server.security.Gate;
import io.blockdb.server.security.Guard;
import io.blockdb.server.security.LockedOutException;
import io.blockdb.server.security.RequestFacts;
import io.blockdb.server.security.UnauthorizedException;
import io.javalin.http.Context;
import io.javalin.security.RouteRole;
import java.io.IOException;
import java.util.Set;
import org.eclipse.jetty.server.Request;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a request is admitted: authenticates the caller and checks the rights that the route requires.
 * Refusals are reported to the caller and written to the audit trail.
 *
 * <p>Threading: any thread.
 */
public final class Admission {
    private static final String FACTS = "io.blockdb.facts";

    private final Gate gate;
    private final Origins origins;
    private final Hosts hosts;

    Admission(Gate gate, Origins origins, Hosts hosts) {
        this.gate = gate;
        this.origins = origins;
        this.hosts = hosts;
    }

    /** The facts about a request that are known before authentication. */
    public static RequestFacts facts(Context ctx) {
        RequestFacts known = ctx.attribute(FACTS);
        if (known == null) {
            known = new RequestFacts(
                    RequestIds.of(ctx),
                    ctx.method().name(),
                    KeyPath.shown(ctx.path()),
                    Request.getRemoteAddr(Jetty.request(ctx)),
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
    void admit(Context ctx, Access access, boolean stream) throws IOException {
        if (access == Access.OPEN) {

            return;
        }
        String relayed = Relay.principal(ctx);
        Caller caller = relayed == null || relayed.isEmpty()
                ? gate.admit(facts(ctx), access == Access.READ)
                : gate.passedOn(relayed);
        ctx.attribute(Asked.GUARD, gate.guard(facts(ctx), caller, Body.threads(ctx)));
        hosts.check(ctx, caller);
        origins.check(ctx, caller, stream);
        if (access == Access.AUDIT) {
            caller.requireAudit();
        } else if (access == Access.ADMIN) {
            caller.requireAdmin();
        }
    }

    /** The rights that a route of Javalin requires. */
    static Access access(Set<RouteRole> roles) {
        for (RouteRole role : roles) {
            if (role instanceof Access access) {
                return access;
            }
        }
        return Access.ADMIN;
    }

    /**
     * The problem to answer with if the failure is a refusal, which is written to the audit trail; null if it is not.
     */
    @Nullable
    Problem refusal(Context ctx, Throwable failure) {
        String why = String.valueOf(failure.getMessage());
        if (failure instanceof UnauthorizedException unknown) {
            challenge(ctx);
            return written(ctx, new Problem(Problem.Kind.UNAUTHORIZED, why), unknown.principal());
        }
        if (failure instanceof LockedOutException locked) {
            return written(ctx, new Problem(Problem.Kind.RATE_LIMITED, why).retryAfter(locked.retryAfterSeconds()), "");
        }
        return failure instanceof ForbiddenException
                ? written(ctx, new Problem(Problem.Kind.FORBIDDEN, why), "")
                : null;
    }

    /**
     * Tells the client how to authenticate. A browser that sees {@code Basic} sends a stored password or asks for one.
     * Pages of other sites must not cause that, and neither must a request that already has a token. Chrome recognizes
     * it only in a header of its own.
     */
    private void challenge(Context ctx) {
        ctx.header("WWW-Authenticate", "Bearer realm=\"blockdb\"");
        if (origins.mayUsePassword(ctx) && !Origins.showsToken(ctx)) {
            ctx.addHeader("WWW-Authenticate", "Basic realm=\"blockdb\", charset=\"UTF-8\"");
        }
    }

    /**
     * @param claimed id of the principal that the request claimed to be, in case the caller was not admitted
     */
    private Problem written(Context ctx, Problem problem, String claimed) {
        Guard guard = ctx.attribute(Asked.GUARD);
        String who = guard == null ? claimed : guard.caller().id();
        gate.trail().refused(facts(ctx), problem.kind().status(), who, problem.text());
        return problem;
    }
}
