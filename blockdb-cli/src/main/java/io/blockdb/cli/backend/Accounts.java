package io.blockdb.cli.backend;

import io.blockdb.access.Account;
import io.blockdb.access.ApiToken;
import io.blockdb.access.Grant;
import io.blockdb.access.Principal;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Manages the principals of a database, in a directory or on a server: their roles, passwords and tokens. Rejected
 * requests throw the engine's own exceptions in both cases.
 *
 * <p>Threading: not thread-safe.
 */
public interface Accounts {
    /**
     * A newly created API token.
     *
     * @param secret the token's secret text, which cannot be retrieved again
     */
    record IssuedToken(ApiToken token, String secret) {
        /** Returns the token's id, and omits the secret. */
        @Override
        public String toString() {
            return "token " + token.id();
        }
    }

    /** Returns all principals, including removed ones. */
    List<Principal> principals() throws IOException;

    /** Returns all principals, including removed ones, with their single sign-on subjects and groups. */
    List<Account> accounts() throws IOException;

    /** Returns the tokens of all principals, including revoked tokens. */
    List<ApiToken> tokens() throws IOException;

    /** Adds a principal with the given roles, and returns it. */
    Principal add(String name, List<Grant> grants) throws IOException;

    /**
     * Adds a principal that logs in by single sign-on.
     *
     * @param issuer the identity provider; null for the one in the server's settings. It is required for a data
     *     directory
     */
    Principal addSignOn(String name, @Nullable String issuer, String subject, List<Grant> grants) throws IOException;

    /**
     * Adds a principal that represents a group of single sign-on users.
     *
     * @param issuer the identity provider; null for the one in the server's settings. It is required for a data
     *     directory
     */
    Principal addGroup(String name, @Nullable String issuer, String claim, String group, List<Grant> grants)
            throws IOException;

    /** Grants and revokes roles, and returns the changed principal. */
    Principal change(String id, List<Grant> granted, List<Grant> revoked) throws IOException;

    /** Removes a principal and erases its credentials. */
    void remove(String id) throws IOException;

    /** Sets the password of a principal. No reference to the array is kept. */
    void setPassword(String id, char[] password) throws IOException;

    /**
     * Creates an API token for the principal with the given id.
     *
     * @param lifetimeSeconds how long the token is valid; 0 means until it is revoked
     */
    IssuedToken createToken(String id, String label, long lifetimeSeconds) throws IOException;

    /** Revokes a token and erases its hash. */
    void revokeToken(ApiToken token) throws IOException;
}
