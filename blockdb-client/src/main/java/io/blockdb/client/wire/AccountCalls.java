package io.blockdb.client.wire;

import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.access.Account;
import io.blockdb.access.ApiToken;
import io.blockdb.access.Grant;
import io.blockdb.access.Group;
import io.blockdb.access.Identity;
import io.blockdb.access.Principal;
import io.blockdb.access.Role;
import io.blockdb.proof.MalformedException;
import java.io.IOException;
import java.util.List;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * Builds the API calls that manage principals and tokens. The server records the caller as the author of each change.
 */
public final class AccountCalls {
    private static final String PRINCIPALS = "/api/v1/auth/principals";
    private static final String TOKENS = "/api/v1/auth/tokens";

    private AccountCalls() {}

    /** Requests the caller's principal id, which is empty if the server has not identified the caller. */
    public static ApiCall<String> caller() {
        return ApiRequest.get("/api/v1/auth/whoami").reading(caller -> caller.text("principal", ""));
    }

    /** Lists all principals, including removed ones. */
    public static ApiCall<List<Principal>> principals() {
        return ApiRequest.get(PRINCIPALS).reading(all -> all.objects("principals", AccountCalls::principal));
    }

    /** Lists all principals, including removed ones, with their single sign-on subjects and groups. */
    public static ApiCall<List<Account>> accounts() {
        return ApiRequest.get(PRINCIPALS).reading(all -> all.objects("principals", AccountCalls::account));
    }

    private static Account account(ResponseFields fields) throws IOException, MalformedException {
        String subject = fields.textOrNull("subject");
        String group = fields.textOrNull("group");
        return new Account(
                principal(fields),
                subject == null ? null : new Identity(fields.text("issuer"), subject, fields.text("name")),
                group == null ? null : new Group(fields.text("issuer"), fields.text("claim"), group));
    }

    private static Principal principal(ResponseFields fields) throws IOException, MalformedException {
        return new Principal(
                fields.text("id"),
                fields.text("name"),
                fields.text("state").equals("active"),
                fields.objects("grants", grant -> new Grant(Role.parse(grant.text("role")), grant.tableOrNull())));
    }

    private static ApiCall<Principal> changing(ApiRequest request) {
        return request.reading(done -> principal(done.object("principal")));
    }

    /** Adds a principal that logs in through single sign-on. It starts without grants. */
    public static ApiCall<Principal> addSignOn(String name, @Nullable String issuer, String subject) {
        return changing(ApiRequest.post(PRINCIPALS, ApiRequest.Idempotency.UNSAFE_WRITE, json -> {
            json.writeStringField("name", name);
            json.writeStringField("subject", subject);
            if (issuer != null) {
                json.writeStringField("issuer", issuer);
            }
        }));
    }

    /** Adds a principal that represents a single sign-on group. It starts without grants. */
    public static ApiCall<Principal> addGroup(String name, @Nullable String issuer, String claim, String group) {
        return changing(ApiRequest.post(PRINCIPALS, ApiRequest.Idempotency.UNSAFE_WRITE, json -> {
            json.writeStringField("name", name);
            json.writeStringField("claim", claim);
            json.writeStringField("group", group);
            if (issuer != null) {
                json.writeStringField("issuer", issuer);
            }
        }));
    }

    /** Adds a principal with an initial grant, or without grants if {@code first} is null. */
    public static ApiCall<Principal> add(String name, @Nullable Grant first) {
        return changing(ApiRequest.post(PRINCIPALS, ApiRequest.Idempotency.UNSAFE_WRITE, json -> {
            json.writeStringField("name", name);
            if (first != null) {
                write(json, first);
            }
        }));
    }

    /** Grants a role to the principal with the given id. */
    public static ApiCall<Principal> grant(String id, Grant grant) {
        return changing(ApiRequest.post(PRINCIPALS, ApiRequest.Idempotency.SAFE_WRITE, json -> write(json, grant))
                .segment(id)
                .segment("grants"));
    }

    private static void write(JsonGenerator json, Grant grant) throws IOException {
        json.writeStringField("role", grant.role().toString());
        if (grant.table() != null) {
            json.writeStringField("table", grant.table().toString());
        }
    }

    /** Revokes a role from the principal with the given id. */
    public static ApiCall<Principal> revoke(String id, Grant grant) {
        return changing(ApiRequest.delete(PRINCIPALS, ApiRequest.Idempotency.SAFE_WRITE)
                .segment(id)
                .segment("grants")
                .with("role", grant.role())
                .with("table", grant.table()));
    }

    /** Removes a principal, and erases its credentials. */
    public static ApiCall<ResponseFields> remove(String id) {
        return AdminCalls.done(
                ApiRequest.delete(PRINCIPALS, ApiRequest.Idempotency.SAFE_WRITE).segment(id));
    }

    /** Sets the password of the principal with the given id. */
    public static ApiCall<ResponseFields> setPassword(String id, char[] password) {
        JsonTree.Content body = json -> json.writeStringField("password", new String(password));
        return AdminCalls.done(ApiRequest.post(PRINCIPALS, ApiRequest.Idempotency.SAFE_WRITE, body)
                .segment(id)
                .segment("password"));
    }

    /** Lists the API tokens of all principals, including revoked ones. */
    public static ApiCall<List<ApiToken>> tokens() {
        return ApiRequest.get(TOKENS).reading(all -> all.objects("tokens", AccountCalls::token));
    }

    private static ApiToken token(ResponseFields fields) throws IOException {
        return new ApiToken(
                fields.text("principal"),
                fields.text("token_id"),
                fields.text("label"),
                fields.number("expires_at"),
                !fields.text("state").equals("revoked"));
    }

    /**
     * Creates an API token for the principal with the given id.
     *
     * @param seconds how long the token is valid; 0 means until it is revoked
     * @param issued builds the result from the token's metadata and its secret
     */
    public static <T> ApiCall<T> createToken(
            String id, String label, long seconds, BiFunction<ApiToken, String, T> issued) {
        return ApiRequest.post(TOKENS, ApiRequest.Idempotency.UNSAFE_WRITE, json -> {
                    json.writeStringField("principal", id);
                    json.writeStringField("label", label);
                    json.writeNumberField("expires_in_seconds", seconds);
                })
                .reading(made -> issued.apply(token(made), made.text("token")));
    }

    /** Revokes an API token, which also erases the stored hash of its secret. */
    public static ApiCall<ResponseFields> revokeToken(String id) {
        return AdminCalls.done(
                ApiRequest.delete(TOKENS, ApiRequest.Idempotency.SAFE_WRITE).segment(id));
    }
}
