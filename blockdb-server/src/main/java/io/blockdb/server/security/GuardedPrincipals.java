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
 * The operations on principals and API tokens, restricted to one caller's permissions. Listing requires the auditor
 * role, and changes require the admin role, except for setting one's own password. Each change is recorded in the
 * security log.
 *
 * <p>Threading: thread-safe. Calls block.
 */
public final class GuardedPrincipals {
    private final CallerAuthenticator authenticator;
    private final Node node;
    private final RequestMetadata request;
    private final AccessGuard guard;

    /**
     * The result of changing or removing a principal.
     *
     * @param commit the commit of the change
     * @param after the principal's state after the change
     */
    public record ChangeResult(Commit commit, @Nullable Principal after) {}

    GuardedPrincipals(CallerAuthenticator authenticator, Node node, RequestMetadata request, AccessGuard guard) {
        this.authenticator = authenticator;
        this.node = node;
        this.request = request;
        this.guard = guard;
    }

    /**
     * Returns all principals, as {@link Principals#accounts} does. Their single sign-on identities are included only
     * for an authenticated admin.
     */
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

    /** Returns the API tokens of all principals, including revoked ones. */
    public List<ApiToken> tokens() throws IOException {
        List<ApiToken> all = node.principals().tokens();
        guard.now().requireAudit();
        return all;
    }

    /**
     * Adds a principal.
     *
     * @param password the principal's password; null for none
     */
    public Principal add(String name, List<Grant> grants, @Nullable String password) throws IOException {
        String author = guard.confirmAdmin();
        Principal added = password == null
                ? node.principals().add(name, grants, author)
                : node.principals().add(name, grants, password.toCharArray(), authenticator.passwordRounds(), author);
        guard.done("added principal " + added.id() + " " + added.grants());
        return added;
    }

    /** Adds a principal that logs in through single sign-on. */
    public Principal addSignOn(Identity identity, List<Grant> grants) throws IOException {
        Principal added = node.principals().addSignOn(identity, grants, guard.confirmAdmin());
        guard.done("added principal " + added.id() + " " + added.grants() + " for single sign-on");
        return added;
    }

    /** Adds a principal that represents a single sign-on group, whose members receive its grants. */
    public Principal addGroup(String name, Group group, List<Grant> grants) throws IOException {
        Principal added = node.principals().addGroup(name, group, grants, guard.confirmAdmin());
        guard.done("added principal " + added.id() + " " + added.grants() + " for a group");
        return added;
    }

    /** Adds the grants in {@code granted} to a principal, and then removes those in {@code revoked}. */
    public ChangeResult changeGrants(String id, List<Grant> granted, List<Grant> revoked) throws IOException {
        Commit commit = node.principals().changeGrants(id, granted, revoked, guard.confirmAdmin());
        guard.done((granted.isEmpty() ? "revoked " + revoked + " from " : "granted " + granted + " to ") + id);
        return new ChangeResult(commit, node.principals().find(id));
    }

    /** Removes a principal permanently, and erases its credentials. */
    public ChangeResult remove(String id) throws IOException {
        Commit commit = node.principals().remove(id, guard.confirmAdmin());
        guard.done("removed principal " + id);
        return new ChangeResult(commit, node.principals().find(id));
    }

    /**
     * Sets a principal's password. An admin may set any password. Other callers may set only their own, and must supply
     * the current one.
     *
     * @param current supplies the current password; called only if the caller is not an admin
     */
    public Commit setPassword(String id, String password, Supplier<String> current) throws IOException {
        Caller caller = Task.await(guard.confirm(Consistency.LINEARIZABLE, 0));
        Principal own = caller.principal();
        if (own == null || !own.id().equals(id)) {
            caller.requireAdmin();
        } else if (!caller.isAdmin()) {
            authenticator.prove(request, own, current.get());
        }
        Commit commit =
                node.principals().setPassword(id, password.toCharArray(), authenticator.passwordRounds(), caller.id());
        guard.done("set the password of " + id);
        return commit;
    }

    /**
     * Creates an API token for the principal with a name or id. Returns null if {@code principal} is neither a known
     * name nor a well-formed id. See {@link Principals#createToken}.
     */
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

    /** Revokes an API token permanently. Returns null if no token has this id. */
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
