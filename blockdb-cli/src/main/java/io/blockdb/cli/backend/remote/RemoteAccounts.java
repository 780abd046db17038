package io.blockdb.cli.backend.remote;

import io.blockdb.access.Account;
import io.blockdb.access.ApiToken;
import io.blockdb.access.Grant;
import io.blockdb.access.Principal;
import io.blockdb.cli.backend.Accounts;
import io.blockdb.client.wire.AccountCalls;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Manages the principals of a database on a server. The server records the caller as the author of each change. */
record RemoteAccounts(RemoteStore server) implements Accounts {
    @Override
    public List<Principal> principals() throws IOException {
        return server.execute(AccountCalls.principals());
    }

    @Override
    public List<Account> accounts() throws IOException {
        return server.execute(AccountCalls.accounts());
    }

    @Override
    public List<ApiToken> tokens() throws IOException {
        return server.execute(AccountCalls.tokens());
    }

    /**
     * Adds a principal, with one request per role. After an interruption, the principal may have too few permissions,
     * but never too many.
     */
    @Override
    public Principal add(String name, List<Grant> grants) throws IOException {
        Principal added = server.execute(AccountCalls.add(name, grants.isEmpty() ? null : grants.get(0)));
        return grants.size() < 2 ? added : change(added.id(), grants.subList(1, grants.size()), List.of());
    }

    @Override
    public Principal addSignOn(String name, @Nullable String issuer, String subject, List<Grant> grants)
            throws IOException {
        Principal added = server.execute(AccountCalls.addSignOn(name, issuer, subject));
        return grants.isEmpty() ? added : change(added.id(), grants, List.of());
    }

    @Override
    public Principal addGroup(String name, @Nullable String issuer, String claim, String group, List<Grant> grants)
            throws IOException {
        Principal added = server.execute(AccountCalls.addGroup(name, issuer, claim, group));
        return grants.isEmpty() ? added : change(added.id(), grants, List.of());
    }

    @Override
    public Principal change(String id, List<Grant> granted, List<Grant> revoked) throws IOException {
        Principal after = null;
        for (Grant grant : granted) {
            after = server.execute(AccountCalls.grant(id, grant));
        }
        for (Grant grant : revoked) {
            after = server.execute(AccountCalls.revoke(id, grant));
        }
        if (after == null) {
            throw new IllegalArgumentException("no role is granted or revoked");
        }
        return after;
    }

    @Override
    public void remove(String id) throws IOException {
        server.execute(AccountCalls.remove(id));
    }

    @Override
    public void setPassword(String id, char[] password) throws IOException {
        server.execute(AccountCalls.setPassword(id, password));
    }

    @Override
    public IssuedToken createToken(String id, String label, long lifetimeSeconds) throws IOException {
        return server.execute(AccountCalls.createToken(id, label, lifetimeSeconds, IssuedToken::new));
    }

    @Override
    public void revokeToken(ApiToken token) throws IOException {
        server.execute(AccountCalls.revokeToken(token.id()));
    }
}
