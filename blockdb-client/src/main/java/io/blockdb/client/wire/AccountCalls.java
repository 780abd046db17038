package io.blockdb.client.wire;

import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.access.ApiToken;
import io.blockdb.access.Grant;
import io.blockdb.access.Principal;
import io.blockdb.access.Role;
import io.blockdb.proof.MalformedException;
import java.io.IOException;
import java.util.List;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/** The calls that manage principals and tokens. Changes are made in the name of the caller. */
public final class AccountCalls {
    private static final String PRINCIPALS = "/api/v1/auth/principals";
    private static final String TOKENS = "/api/v1/auth/tokens";

    private AccountCalls() {}

    /** The id of the caller; empty if the server knows none. */
    public static Call<String> caller() {
        return Request.get("/api/v1/auth/whoami").reading(caller -> caller.text("principal", ""));
    }

    /** All principals, including removed ones. */
    public static Call<List<Principal>> principals() {
        return Request.get(PRINCIPALS).reading(all -> all.objects("principals", AccountCalls::principal));
    }

    private static Principal principal(Fields fields) throws IOException, MalformedException {
        return new Principal(
                fields.text("id"),
                fields.text("name"),
                fields.text("state").equals("active"),
                fields.objects("grants", grant -> new Grant(Role.parse(grant.text("role")), grant.tableOrNull())));
    }

    private static Call<Principal> changing(Request request) {
        return request.reading(done -> principal(done.object("principal")));
    }

    /** Adds a principal with a first grant, or with none. */
    public static Call<Principal> add(String name, @Nullable Grant first) {
        return changing(Request.post(PRINCIPALS, Request.Repeat.UNSAFE_WRITE, json -> {
            json.writeStringField("name", name);
            if (first != null) {
                write(json, first);
            }
        }));
    }

    /** Grants a role. */
    public static Call<Principal> grant(String id, Grant grant) {
        return changing(Request.post(PRINCIPALS, Request.Repeat.SAFE_WRITE, json -> write(json, grant))
                .segment(id)
                .segment("grants"));
    }

    private static void write(JsonGenerator json, Grant grant) throws IOException {
        json.writeStringField("role", grant.role().toString());
        if (grant.table() != null) {
            json.writeStringField("table", grant.table().toString());
        }
    }

    /** Revokes a role. */
    public static Call<Principal> revoke(String id, Grant grant) {
        return changing(Request.delete(PRINCIPALS, Request.Repeat.SAFE_WRITE)
                .segment(id)
                .segment("grants")
                .with("role", grant.role())
                .with("table", grant.table()));
    }

    /** Removes a principal, and erases its credentials. */
    public static Call<Fields> remove(String id) {
        return AdminCalls.done(
                Request.delete(PRINCIPALS, Request.Repeat.SAFE_WRITE).segment(id));
    }

    /** Sets a password. */
    public static Call<Fields> setPassword(String id, char[] password) {
        JsonTree.Content body = json -> json.writeStringField("password", new String(password));
        return AdminCalls.done(Request.post(PRINCIPALS, Request.Repeat.SAFE_WRITE, body)
                .segment(id)
                .segment("password"));
    }

    /** The tokens of all principals, including revoked ones. */
    public static Call<List<ApiToken>> tokens() {
        return Request.get(TOKENS).reading(all -> all.objects("tokens", AccountCalls::token));
    }

    private static ApiToken token(Fields fields) throws IOException {
        return new ApiToken(
                fields.text("principal"),
                fields.text("token_id"),
                fields.text("label"),
                fields.number("expires_at"),
                !fields.text("state").equals("revoked"));
    }

    /**
     * Creates a token.
     *
     * @param seconds how long it is valid; 0 means until it is revoked
     * @param issued puts the token and its secret together
     */
    public static <T> Call<T> createToken(
            String id, String label, long seconds, BiFunction<ApiToken, String, T> issued) {
        return Request.post(TOKENS, Request.Repeat.UNSAFE_WRITE, json -> {
                    json.writeStringField("principal", id);
                    json.writeStringField("label", label);
                    json.writeNumberField("expires_in_seconds", seconds);
                })
                .reading(made -> issued.apply(token(made), made.text("token")));
    }

    /** Revokes a token, and erases its hash. */
    public static Call<Fields> revokeToken(String id) {
        return AdminCalls.done(Request.delete(TOKENS, Request.Repeat.SAFE_WRITE).segment(id));
    }
}
