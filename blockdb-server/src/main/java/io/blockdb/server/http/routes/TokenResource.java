package io.blockdb.server.http.routes;

import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.access.ApiToken;
import io.blockdb.db.Commit;
import io.blockdb.db.Principals;
import io.blockdb.server.http.Access;
import io.blockdb.server.http.Asked;
import io.blockdb.server.http.Body;
import io.blockdb.server.http.Replies;
import io.blockdb.server.http.Route;
import io.blockdb.server.http.json.EntryJson;
import io.blockdb.server.http.json.JsonBody;
import io.blockdb.server.http.json.Problem;
import io.blockdb.server.net.Shown;
import io.blockdb.server.security.Gate;
import io.javalin.http.Context;
import io.javalin.http.HandlerType;
import java.io.IOException;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.List;

/**
 * Creates, lists and revokes API tokens. A token is shown only once, in the response that creates it.
 *
 * <p>Threading: any thread.
 */
record TokenResource(Gate gate, InstantSource clock) {
    private static final long LIFETIME_SECONDS_MAX = 100L * 365 * 24 * 60 * 60;
    private static final String PATH = "/api/v1/auth/tokens";

    List<Route> routes() {
        return List.of(
                new Route(HandlerType.GET, PATH, Access.AUDIT, this::list),
                new Route(HandlerType.POST, PATH, Access.ADMIN, Body.small(this::create)),
                new Route(HandlerType.DELETE, PATH + "/{token_id}", Access.ADMIN, this::revoke));
    }

    private void list(Context ctx) throws IOException {
        List<ApiToken> tokens = Asked.guard(ctx).principals().tokens();
        long now = ChronoUnit.MICROS.between(Instant.EPOCH, clock.instant());
        Replies.success(ctx, json -> {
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
        JsonBody body = Asked.body(ctx, "principal", "label", "expires_in_seconds");
        String principal = body.needed("principal");
        String label = body.text("label");
        long lifetime = body.number("expires_in_seconds", 0);
        if (lifetime > LIFETIME_SECONDS_MAX) {
            throw Problem.invalid("expires_in_seconds must be at most " + LIFETIME_SECONDS_MAX + "; 0 means never");
        }
        long now = ChronoUnit.MICROS.between(Instant.EPOCH, clock.instant());
        long expiresAt = lifetime == 0 ? 0 : now + lifetime * 1_000_000;
        Principals.Issued issued =
                Asked.guard(ctx).principals().createToken(principal, label == null ? "" : label, expiresAt);
        if (issued == null) {
            throw new Problem(Problem.Kind.NOT_FOUND, "there is no principal '" + Shown.text(principal) + "'");
        }
        Replies.success(ctx.status(201), json -> {
            json.writeStringField("token", issued.text().reveal());
            token(json, issued.token(), now);
        });
    }

    private void revoke(Context ctx) throws IOException {
        AuthResource.checkEnabled(gate);
        String id = ctx.pathParam("token_id");
        Commit commit = Asked.guard(ctx).principals().revokeToken(id);
        if (commit == null) {
            throw new Problem(Problem.Kind.NOT_FOUND, "there is no token '" + Shown.text(id) + "'");
        }
        Replies.success(ctx, json -> {
            json.writeStringField("token_id", id);
            EntryJson.commit(json, commit);
        });
    }
}
