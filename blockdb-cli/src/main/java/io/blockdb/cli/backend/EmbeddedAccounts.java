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

/** The principals of a database that is open in this process. No author is recorded. */
public final class EmbeddedAccounts implements Accounts {
    private static final String NOBODY = "";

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
        return principals.add(name, grants, NOBODY);
    }

    @Override
    public Principal addSignOn(String name, @Nullable String issuer, String subject, List<Grant> grants)
            throws IOException {
        return principals.addSignOn(new Identity(required(issuer, "--subject"), subject, name), grants, NOBODY);
    }

    @Override
    public Principal addGroup(String name, @Nullable String issuer, String claim, String group, List<Grant> grants)
            throws IOException {
        return principals.addGroup(name, new Group(required(issuer, "--group"), claim, group), grants, NOBODY);
    }

    private static String required(@Nullable String issuer, String option) {
        if (issuer == null) {
            throw new IllegalArgumentException(option + " needs --issuer, unless you name a server with --url");
        }
        return issuer;
    }

    @Override
    public Principal change(String id, List<Grant> granted, List<Grant> revoked) throws IOException {
        principals.changeGrants(id, granted, revoked, NOBODY);
        return Objects.requireNonNull(principals.find(id));
    }

    @Override
    public void remove(String id) throws IOException {
        principals.remove(id, NOBODY);
    }

    @Override
    public void setPassword(String id, char[] password) throws IOException {
        principals.setPassword(id, password, PasswordHash.ROUNDS, NOBODY);
    }

    @Override
    public IssuedToken createToken(String id, String label, long lifetimeSeconds) throws IOException {
        long now = ChronoUnit.MICROS.between(Instant.EPOCH, clock.instant());
        long expiresAt = lifetimeSeconds == 0 ? 0 : now + lifetimeSeconds * 1_000_000;
        Principals.Issued issued = principals.createToken(id, label, expiresAt, NOBODY);
        return new IssuedToken(issued.token(), issued.text().reveal());
    }

    @Override
    public void revokeToken(ApiToken token) throws IOException {
        principals.revokeToken(token.principal(), token.id(), NOBODY);
    }
}
