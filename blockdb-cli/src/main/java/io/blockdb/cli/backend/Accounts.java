package io.blockdb.cli.backend;

import io.blockdb.access.Account;
import io.blockdb.access.ApiToken;
import io.blockdb.access.Grant;
import io.blockdb.access.Principal;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The principals of a database, in a directory or on a server: their roles, passwords and tokens. Refusals are reported
 * with the engine's own exceptions.
 *
 * <p>Threading: one thread at a time.
 */
public interface Accounts {
    /**
     * A token that was just created.
     *
     * @param secret the token itself, which cannot be shown again
     */
    record IssuedToken(ApiToken token, String secret) {
        /** Leaves out the secret. */
        @Override
        public String toString() {
            return "token " + token.id();
        }
    }

    /** All principals, including removed ones. */
    List<Principal> principals() throws IOException;

    /** As {@link #principals}, with their subjects and groups. */
    List<Account> accounts() throws IOException;

    /** The tokens of all principals, including revoked ones. */
    List<ApiToken> tokens() throws IOException;

    /** Adds a principal. */
    Principal add(String name, List<Grant> grants) throws IOException;

    /**
     * Adds a principal that logs in by single sign-on.
     *
     * @param issuer null for that of the server's settings
     */
    Principal addSignOn(String name, @Nullable String issuer, String subject, List<Grant> grants) throws IOException;

    /** Adds a principal that stands for a group. The issuer is as in {@link #addSignOn}. */
    Principal addGroup(String name, @Nullable String issuer, String claim, String group, List<Grant> grants)
            throws IOException;

    /** Grants and revokes roles, and returns the changed principal. */
    Principal change(String id, List<Grant> granted, List<Grant> revoked) throws IOException;

    /** Removes a principal and erases its credentials. */
    void remove(String id) throws IOException;

    /** Sets the password of a principal. The array is not kept. */
    void setPassword(String id, char[] password) throws IOException;

    /**
     * Creates a token.
     *
     * @param lifetimeSeconds how long the token is valid; 0 means until it is revoked
     */
    IssuedToken createToken(String id, String label, long lifetimeSeconds) throws IOException;

    /** Revokes a token and erases its hash. */
    void revokeToken(ApiToken token) throws IOException;
}
