package io.blockdb.cli.backend;

import io.blockdb.access.Account;
import io.blockdb.access.ApiToken;
import io.blockdb.access.Grant;
import io.blockdb.access.Group;
import io.blockdb.access.Identity;
import io.blockdb.access.PasswordHash;
import io.blockdb.access.Principal;
import io.blockdb.db.Principals;
import java.io.IOException;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Manages the principals of a database that is open in this process. Changes are recorded without an author. */
public final class EmbeddedAccounts implements Accounts {
    private static final String NO_AUTHOR = "";

    private final Principals principals;
    private final InstantSource clock;

    public EmbeddedAccounts(Principals principals, InstantSource clock) {
        this.principals = principals;
        this.clock = clock;
    }

    @Override
    public List<Principal> principals() throws IOException {
        return principals.list();
    }

    @Override
    public List<Account> accounts() throws IOException {
        return principals.accounts();
    }

    @Override
    public List<ApiToken> tokens() throws IOException {
        return principals.tokens();
    }

    @Override
    public Principal add(String name, List<Grant> grants) throws IOException {
        return principals.add(name, grants, NO_AUTHOR);
    }

    @Override
    public Principal addSignOn(String name, @Nullable String issuer, String subject, List<Grant> grants)
            throws IOException {
        return principals.addSignOn(new Identity(required(issuer, "--subject"), subject, name), grants, NO_AUTHOR);
    }

    @Override
    public Principal addGroup(String name, @Nullable String issuer, String claim, String group, List<Grant> grants)
            throws IOException {
        return principals.addGroup(name, new Group(required(issuer, "--group"), claim, group), grants, NO_AUTHOR);
    }

    private static String required(@Nullable String issuer, String option) {
        if (issuer == null) {
            throw new IllegalArgumentException(option + " needs --issuer, unless you name a server with --url");
        }
        return issuer;
    }

    @Override
    public Principal change(String id, List<Grant> granted, List<Grant> revoked) throws IOException {
        principals.changeGrants(id, granted, revoked, NO_AUTHOR);
        return Objects.requireNonNull(principals.find(id));
    }

    @Override
    public void remove(String id) throws IOException {
        principals.remove(id, NO_AUTHOR);
    }

    @Override
    public void setPassword(String id, char[] password) throws IOException {
        principals.setPassword(id, password, PasswordHash.ROUNDS, NO_AUTHOR);
    }

    @Override
    public IssuedToken createToken(String id, String label, long lifetimeSeconds) throws IOException {
        long now = ChronoUnit.MICROS.between(Instant.EPOCH, clock.instant());
        long expiresAt = lifetimeSeconds == 0 ? 0 : now + lifetimeSeconds * 1_000_000;
        Principals.Issued issued = principals.createToken(id, label, expiresAt, NO_AUTHOR);
        return new IssuedToken(issued.token(), issued.text().reveal());
    }

    @Override
    public void revokeToken(ApiToken token) throws IOException {
        principals.revokeToken(token.principal(), token.id(), NO_AUTHOR);
    }
}
