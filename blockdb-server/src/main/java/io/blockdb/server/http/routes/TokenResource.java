package io.blockdb.server.http.routes;

import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.access.ApiToken;
import io.blockdb.db.Commit;
import io.blockdb.db.Principals;
import io.blockdb.server.http.HttpArguments;
import io.blockdb.server.http.HttpReplies;
import io.blockdb.server.http.RequestBodyReader;
import io.blockdb.server.http.Route;
import io.blockdb.server.http.RouteAccess;
import io.blockdb.server.http.json.EntryJson;
import io.blockdb.server.http.json.HttpProblem;
import io.blockdb.server.http.json.JsonBody;
import io.blockdb.server.net.InputSanitizer;
import io.blockdb.server.security.CallerAuthenticator;
import io.javalin.http.Context;
import io.javalin.http.HandlerType;
import java.io.IOException;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.List;

/**
 * The routes that create, list and revoke API tokens. A token's secret is shown only once, in the response that creates
 * it.
 *
 * <p>Threading: thread-safe.
 */
record TokenResource(CallerAuthenticator gate, InstantSource clock) {
    private static final long LIFETIME_SECONDS_MAX = 100L * 365 * 24 * 60 * 60;
    private static final String PATH = "/api/v1/auth/tokens";

    List<Route> routes() {
        return List.of(
                new Route(HandlerType.GET, PATH, RouteAccess.AUDIT, this::list),
                new Route(HandlerType.POST, PATH, RouteAccess.ADMIN, RequestBodyReader.small(this::create)),
                new Route(HandlerType.DELETE, PATH + "/{token_id}", RouteAccess.ADMIN, this::revoke));
    }

    private void list(Context ctx) throws IOException {
        List<ApiToken> tokens = HttpArguments.guard(ctx).principals().tokens();
        long now = ChronoUnit.MICROS.between(Instant.EPOCH, clock.instant());
        HttpReplies.success(ctx, json -> {
            json.writeArrayFieldStart("tokens");
            for (ApiToken token : tokens) {
                json.writeStartObject();
                token(json, token, now);
                json.writeEndObject();
            }
            json.writeEndArray();
        });
    }

    private static void token(JsonGenerator json, ApiToken token, long now) throws IOException {
        json.writeStringField("token_id", token.id());
        json.writeStringField("principal", token.principal());
        json.writeStringField("label", token.label());
        json.writeNumberField("expires_at", token.expiresAt());
        json.writeStringField("state", !token.active() ? "revoked" : token.isExpired(now) ? "expired" : "active");
    }

    private void create(Context ctx) throws IOException {
        AuthResource.checkEnabled(gate);
        JsonBody body = HttpArguments.body(ctx, "principal", "label", "expires_in_seconds");
        String principal = body.requiredText("principal");
        String label = body.text("label");
        long lifetime = body.number("expires_in_seconds", 0);
        if (lifetime > LIFETIME_SECONDS_MAX) {
            throw HttpProblem.invalid("expires_in_seconds must be at most " + LIFETIME_SECONDS_MAX + "; 0 means never");
        }
        long now = ChronoUnit.MICROS.between(Instant.EPOCH, clock.instant());
        long expiresAt = lifetime == 0 ? 0 : now + lifetime * 1_000_000;
        Principals.Issued issued =
                HttpArguments.guard(ctx).principals().createToken(principal, label == null ? "" : label, expiresAt);
        if (issued == null) {
            throw new HttpProblem(
                    HttpProblem.Kind.NOT_FOUND, "there is no principal '" + InputSanitizer.text(principal) + "'");
        }
        HttpReplies.success(ctx.status(201), json -> {
            json.writeStringField("token", issued.text().reveal());
            token(json, issued.token(), now);
        });
    }

    private void revoke(Context ctx) throws IOException {
        AuthResource.checkEnabled(gate);
        String id = ctx.pathParam("token_id");
        Commit commit = HttpArguments.guard(ctx).principals().revokeToken(id);
        if (commit == null) {
            throw new HttpProblem(HttpProblem.Kind.NOT_FOUND, "there is no token '" + InputSanitizer.text(id) + "'");
        }
        HttpReplies.success(ctx, json -> {
            json.writeStringField("token_id", id);
            EntryJson.commit(json, commit);
        });
    }
}
