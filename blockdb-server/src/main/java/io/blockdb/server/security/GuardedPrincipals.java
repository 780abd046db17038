package io.blockdb.server.security;

import io.blockdb.access.Account;
import io.blockdb.access.ApiToken;
import io.blockdb.access.Grant;
import io.blockdb.access.Group;
import io.blockdb.access.Identity;
import io.blockdb.access.Principal;
import io.blockdb.db.Commit;
import io.blockdb.db.Principals;
import io.blockdb.server.node.Node;
import io.blockdb.service.Consistency;
import io.blockdb.service.Task;
import java.io.IOException;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The principals as one caller may see and change them. Each change is recorded in the security log.
 *
 * <p>Threading: any thread. Calls block.
 */
public final class GuardedPrincipals {
    private final CallerAuthenticator authenticator;
    private final Node node;
    private final RequestMetadata facts;
    private final AccessGuard guard;

    /**
     * A change of a principal.
     *
     * @param commit its entry
     * @param after the principal as it is now
     */
    public record ChangeResult(Commit commit, @Nullable Principal after) {}

    GuardedPrincipals(CallerAuthenticator authenticator, Node node, RequestMetadata facts, AccessGuard guard) {
        this.authenticator = authenticator;
        this.node = node;
        this.facts = facts;
        this.guard = guard;
    }

    /** As {@link Principals#accounts}. Only an admin who has logged in sees the subjects. */
    public List<Account> list() throws IOException {
        List<Account> all = node.principals().accounts();
        Caller caller = guard.now();
        caller.requireAudit();
        return caller.isAdmin() && caller.principal() != null
                ? all
                : all.stream()
                        .map(account -> new Account(account.principal(), null, account.group()))
                        .toList();
    }

    /** As {@link Principals#tokens}. */
    public List<ApiToken> tokens() throws IOException {
        List<ApiToken> all = node.principals().tokens();
        guard.now().requireAudit();
        return all;
    }

    /** Adds a principal, with a password unless that is null. */
    public Principal add(String name, List<Grant> grants, @Nullable String password) throws IOException {
        String author = guard.confirmAdmin();
        Principal added = password == null
                ? node.principals().add(name, grants, author)
                : node.principals().add(name, grants, password.toCharArray(), authenticator.passwordRounds(), author);
        guard.done("added principal " + added.id() + " " + added.grants());
        return added;
    }

    /** As {@link Principals#addSignOn}. */
    public Principal addSignOn(Identity identity, List<Grant> grants) throws IOException {
        Principal added = node.principals().addSignOn(identity, grants, guard.confirmAdmin());
        guard.done("added principal " + added.id() + " " + added.grants() + " for single sign-on");
        return added;
    }

    /** As {@link Principals#addGroup}. */
    public Principal addGroup(String name, Group group, List<Grant> grants) throws IOException {
        Principal added = node.principals().addGroup(name, group, grants, guard.confirmAdmin());
        guard.done("added principal " + added.id() + " " + added.grants() + " for a group");
        return added;
    }

    /** As {@link Principals#changeGrants}. */
    public ChangeResult changeGrants(String id, List<Grant> granted, List<Grant> revoked) throws IOException {
        Commit commit = node.principals().changeGrants(id, granted, revoked, guard.confirmAdmin());
        guard.done((granted.isEmpty() ? "revoked " + revoked + " from " : "granted " + granted + " to ") + id);
        return new ChangeResult(commit, node.principals().find(id));
    }

    /** As {@link Principals#remove}. */
    public ChangeResult remove(String id) throws IOException {
        Commit commit = node.principals().remove(id, guard.confirmAdmin());
        guard.done("removed principal " + id);
        return new ChangeResult(commit, node.principals().find(id));
    }

    /**
     * An admin can set any password. Others can set their own.
     *
     * @param current gives the present password, which only those others need
     */
    public Commit setPassword(String id, String password, Supplier<String> current) throws IOException {
        Caller caller = Task.await(guard.confirm(Consistency.LINEARIZABLE, 0));
        Principal own = caller.principal();
        if (own == null || !own.id().equals(id)) {
            caller.requireAdmin();
        } else if (!caller.isAdmin()) {
            authenticator.prove(facts, own, current.get());
        }
        Commit commit =
                node.principals().setPassword(id, password.toCharArray(), authenticator.passwordRounds(), caller.id());
        guard.done("set the password of " + id);
        return commit;
    }

    /** As {@link Principals#createToken}, for the principal with a name or an id. Null if there is none. */
    public Principals.@Nullable Issued createToken(String principal, String label, long expiresAt) throws IOException {
        String author = guard.confirmAdmin();
        Principal named = Principals.only(node.principals().list(), principal);
        if (named == null && !Principal.isId(principal)) {
            return null;
        }
        String id = named == null ? principal : named.id();
        Principals.Issued issued = node.principals().createToken(id, label, expiresAt, author);
        guard.done("created token " + issued.token().id() + " of " + id);
        return issued;
    }

    /** As {@link Principals#revokeToken}. Null if no token has this id. */
    public @Nullable Commit revokeToken(String id) throws IOException {
        String author = guard.confirmAdmin();
        for (ApiToken token : node.principals().tokens()) {
            if (token.id().equals(id)) {
                Commit commit = node.principals().revokeToken(token.principal(), id, author);
                guard.done("revoked token " + id + " of " + token.principal());
                return commit;
            }
        }
        return null;
    }
}
