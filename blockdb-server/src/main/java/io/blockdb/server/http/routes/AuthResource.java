package io.blockdb.server.http.routes;

import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.access.Account;
import io.blockdb.access.Grant;
import io.blockdb.access.Group;
import io.blockdb.access.Identity;
import io.blockdb.access.Principal;
import io.blockdb.access.Role;
import io.blockdb.db.Commit;
import io.blockdb.server.config.OidcSettings;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.http.HttpArguments;
import io.blockdb.server.http.HttpAuthorizer;
import io.blockdb.server.http.HttpReplies;
import io.blockdb.server.http.RequestBodyReader;
import io.blockdb.server.http.Route;
import io.blockdb.server.http.RouteAccess;
import io.blockdb.server.http.json.EntryJson;
import io.blockdb.server.http.json.HttpProblem;
import io.blockdb.server.http.json.JsonBody;
import io.blockdb.server.http.json.NameValidator;
import io.blockdb.server.security.Caller;
import io.blockdb.server.security.CallerAuthenticator;
import io.blockdb.server.security.GuardedPrincipals;
import io.blockdb.server.security.OidcProvider;
import io.javalin.http.Context;
import io.javalin.http.HandlerType;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The routes for login and logout, and for managing principals, their roles and their passwords. {@link TokenResource}
 * manages API tokens.
 *
 * <p>Changes are rejected while authentication is off. Otherwise anyone who can reach the server could create an admin
 * account, and use it once authentication is on.
 *
 * <p>Threading: thread-safe.
 */
record AuthResource(CallerAuthenticator gate, ServerConfig config) {

    List<Route> routes() {
        String principals = "/api/v1/auth/principals";
        return List.of(
                new Route(
                        HandlerType.POST, "/api/v1/auth/login", RouteAccess.OPEN, RequestBodyReader.small(this::login)),
                new Route(HandlerType.GET, "/api/v1/auth/methods", RouteAccess.OPEN, this::methods),
                new Route(
                        HandlerType.POST,
                        "/api/v1/auth/logout",
                        RouteAccess.WRITE,
                        RequestBodyReader.withoutFields(this::logout)),
                new Route(HandlerType.GET, "/api/v1/auth/whoami", RouteAccess.READ, this::whoami),
                new Route(HandlerType.GET, principals, RouteAccess.AUDIT, this::list),
                new Route(HandlerType.POST, principals, RouteAccess.ADMIN, RequestBodyReader.small(this::add)),
                new Route(HandlerType.DELETE, principals + "/{id}", RouteAccess.ADMIN, this::remove),
                new Route(
                        HandlerType.POST,
                        principals + "/{id}/grants",
                        RouteAccess.ADMIN,
                        RequestBodyReader.small(this::grant)),
                new Route(HandlerType.DELETE, principals + "/{id}/grants", RouteAccess.ADMIN, this::revoke),
                new Route(
                        HandlerType.POST,
                        principals + "/{id}/password",
                        RouteAccess.WRITE,
                        RequestBodyReader.small(this::setPassword)));
    }

    /** Rejects the request with status 409 if authentication is off. */
    static void checkEnabled(CallerAuthenticator authenticator) {
        if (!authenticator.enabled()) {
            throw new HttpProblem(
                    HttpProblem.Kind.CONFLICT,
                    "authentication is off on this server: set auth.enabled = true. To create principals before that,"
                            + " use 'blockdb-cli -d DIR auth' on the machine itself. For a cluster, see docs/operate/auth.md");
        }
    }

    private void methods(Context ctx) {
        OidcProvider provider = gate.provider();
        String issuer = config.get(OidcSettings.ISSUER).orElse(null);
        HttpReplies.success(ctx, json -> {
            json.writeBooleanField("passwords", gate.acceptsPasswords());
            if (issuer != null) {
                json.writeObjectFieldStart("oidc");
                json.writeStringField("issuer", issuer);
                json.writeStringField("client_id", config.get(OidcSettings.CLIENT_ID));
                json.writeStringField("login_parameters", config.get(OidcSettings.LOGIN_PARAMETERS));
                json.writeStringField(
                        "authorization_endpoint", provider == null ? "" : provider.authorizationEndpoint());
                json.writeStringField("token_endpoint", provider == null ? "" : provider.tokenEndpoint());
                json.writeEndObject();
            }
        });
    }

    private void login(Context ctx) throws IOException {
        JsonBody body = HttpArguments.body(ctx, "username", "password");
        String name = body.requiredText("username");
        String password = body.requiredText("password");
        checkEnabled(gate);
        CallerAuthenticator.Login login = gate.login(HttpAuthorizer.facts(ctx), name, password);
        HttpReplies.success(ctx, json -> {
            json.writeStringField("token", login.token());
            json.writeNumberField("expires_at", login.expiresAt());
            json.writeStringField("principal", login.principal().id());
            json.writeStringField("name", login.principal().name());
        });
    }

    private void logout(Context ctx) {
        checkEnabled(gate);
        if (!gate.logout(HttpAuthorizer.facts(ctx))) {
            throw new HttpProblem(
                    HttpProblem.Kind.CONFLICT,
                    "this request has no session to end: an API token can only be revoked by an admin,"
                            + " and a name and password need no logout");
        }
        HttpReplies.success(ctx, json -> {});
    }

    private void whoami(Context ctx) {
        Caller caller = HttpArguments.guard(ctx).caller();
        Principal principal = caller.principal();
        HttpReplies.success(ctx, json -> {
            json.writeBooleanField("auth_enabled", gate.enabled());
            json.writeBooleanField("authenticated", principal != null);
            json.writeStringField("principal", principal == null ? null : principal.id());
            json.writeStringField("name", principal == null ? null : principal.name());
            grants(json, caller.grants());
        });
    }

    private void list(Context ctx) throws IOException {
        List<Account> accounts = HttpArguments.guard(ctx).principals().list();
        HttpReplies.success(ctx, json -> {
            json.writeArrayFieldStart("principals");
            for (Account account : accounts) {
                principal(json, account);
            }
            json.writeEndArray();
        });
    }

    private static void principal(JsonGenerator json, Account account) throws IOException {
        Principal principal = account.principal();
        json.writeStartObject();
        json.writeStringField("id", principal.id());
        json.writeStringField("name", principal.name());
        json.writeStringField("state", principal.active() ? "active" : "removed");
        grants(json, principal.grants());
        if (account.identity() != null) {
            json.writeStringField("issuer", account.identity().issuer());
            json.writeStringField("subject", account.identity().subject());
        } else if (account.group() != null) {
            json.writeStringField("issuer", account.group().issuer());
            json.writeStringField("claim", account.group().claim());
            json.writeStringField("group", account.group().value());
        }
        json.writeEndObject();
    }

    private static void grants(JsonGenerator json, List<Grant> grants) throws IOException {
        json.writeArrayFieldStart("grants");
        for (Grant grant : grants) {
            json.writeStartObject();
            json.writeStringField("role", grant.role().toString());
            if (grant.table() != null) {
                json.writeStringField("table", grant.table().toString());
            }
            json.writeEndObject();
        }
        json.writeEndArray();
    }

    private void add(Context ctx) throws IOException {
        checkEnabled(gate);
        JsonBody body =
                HttpArguments.body(ctx, "name", "role", "table", "password", "subject", "issuer", "group", "claim");
        String name = body.requiredText("name");
        String role = body.text("role");
        List<Grant> grants = role == null ? List.of() : List.of(grant(role, body.text("table")));
        if (role == null && body.text("table") != null) {
            throw HttpProblem.invalid("table needs a role: it limits the role to that table");
        }
        if (Stream.of("password", "subject", "group")
                        .filter(field -> body.text(field) != null)
                        .count()
                > 1) {
            throw HttpProblem.invalid("give only one of a password, a subject and a group");
        }
        GuardedPrincipals principals = HttpArguments.guard(ctx).principals();
        Account added;
        if (body.text("group") != null || body.text("claim") != null) {
            Group group = new Group(
                    issuer(body),
                    Objects.requireNonNullElse(body.text("claim"), Group.USUAL_CLAIM),
                    body.requiredText("group"));
            added = new Account(principals.addGroup(name, group, grants), null, group);
        } else if (body.text("subject") != null || body.text("issuer") != null) {
            Identity identity = new Identity(issuer(body), body.requiredText("subject"), name);
            added = new Account(principals.addSignOn(identity, grants), identity, null);
        } else {
            added = new Account(principals.add(name, grants, body.text("password")), null, null);
        }
        HttpReplies.success(ctx.status(201), json -> {
            json.writeFieldName("principal");
            principal(json, added);
        });
    }

    private String issuer(JsonBody body) {
        return Optional.ofNullable(body.text("issuer"))
                .or(() -> config.get(OidcSettings.ISSUER))
                .orElseThrow(
                        () -> HttpProblem.invalid("this server has no auth.oidc.issuer: set it, or name the issuer"));
    }

    private static Grant grant(String role, @Nullable String table) {
        return new Grant(Role.parse(role), table == null ? null : NameValidator.table(table));
    }

    private void grant(Context ctx) throws IOException {
        JsonBody body = HttpArguments.body(ctx, "role", "table");
        change(ctx, List.of(grant(body.requiredText("role"), body.text("table"))), List.of());
    }

    private void revoke(Context ctx) throws IOException {
        String role = ctx.queryParam("role");
        if (role == null) {
            throw HttpProblem.invalid("the query parameter 'role' is missing: name the role to revoke");
        }
        change(ctx, List.of(), List.of(grant(role, ctx.queryParam("table"))));
    }

    private void change(Context ctx, List<Grant> granted, List<Grant> revoked) throws IOException {
        checkEnabled(gate);
        answer(ctx, HttpArguments.guard(ctx).principals().changeGrants(ctx.pathParam("id"), granted, revoked));
    }

    private void remove(Context ctx) throws IOException {
        checkEnabled(gate);
        answer(ctx, HttpArguments.guard(ctx).principals().remove(ctx.pathParam("id")));
    }

    private static void answer(Context ctx, GuardedPrincipals.ChangeResult changed) {
        HttpReplies.success(ctx, json -> {
            if (changed.after() != null) {
                json.writeFieldName("principal");
                principal(json, new Account(changed.after(), null, null));
            }
            EntryJson.commit(json, changed.commit());
        });
    }

    private void setPassword(Context ctx) throws IOException {
        checkEnabled(gate);
        JsonBody body = HttpArguments.body(ctx, "password", "current_password");
        Commit commit = HttpArguments.guard(ctx)
                .principals()
                .setPassword(
                        ctx.pathParam("id"),
                        body.requiredText("password"),
                        () -> body.requiredText("current_password"));
        HttpReplies.success(ctx, json -> EntryJson.commit(json, commit));
    }
}
