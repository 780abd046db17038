package io.blockdb.server.security;

import io.blockdb.access.Grant;
import io.blockdb.access.Principal;
import io.blockdb.access.Role;
import io.blockdb.base.Author;
import io.blockdb.base.TableName;
import io.blockdb.db.Principals;
import io.blockdb.service.ReceiptRights;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The identity and permissions of a request's caller.
 *
 * <p>Threading: immutable.
 */
public final class Caller {
    /**
     * The credential with which a principal authenticated, kept for detecting a later revocation.
     *
     * @param token the id of the API token; empty for a password or a login session; null for single sign-on or a
     *     forwarded request. See {@link Principals#basis}
     * @param password the sequence of the entry of the password that came with the request; -1 if none did
     * @param entries the ledger's entry count before the credential was checked
     */
    record AuthenticationBasis(@Nullable String token, long password, long entries) {
        static final AuthenticationBasis NONE = new AuthenticationBasis(null, -1, 0);
    }

    /**
     * The caller of every request while authentication is disabled. It may do everything, and has no principal to
     * record as the author.
     */
    public static final Caller ANYBODY = new Caller(null, List.of(), AuthenticationBasis.NONE, true, true);

    /**
     * An unauthenticated caller, when the settings allow anonymous reads. It may read all user tables, and nothing
     * else.
     */
    static final Caller READER = new Caller(null, List.of(), AuthenticationBasis.NONE, true, false);

    /** An unauthenticated caller with no permissions, who can use only the public endpoints. */
    public static final Caller NOBODY = new Caller(null, List.of(), AuthenticationBasis.NONE, false, false);

    private final @Nullable Principal principal;
    private final List<Principal> groups;
    private final AuthenticationBasis proof;
    private final boolean readsAllTables;
    private final boolean unrestricted;

    private Caller(
            @Nullable Principal principal,
            List<Principal> groups,
            AuthenticationBasis proof,
            boolean readsAllTables,
            boolean unrestricted) {
        this.principal = principal;
        this.groups = groups;
        this.proof = proof;
        this.readsAllTables = readsAllTables;
        this.unrestricted = unrestricted;
    }

    static Caller of(Principal principal, AuthenticationBasis proof) {
        return of(principal, List.of(), proof);
    }

    /**
     * Returns a caller who has the grants of a principal and of its groups.
     *
     * @param groups the group principals that match the claims of the caller's single sign-on token
     */
    static Caller of(Principal principal, List<Principal> groups, AuthenticationBasis proof) {
        return new Caller(principal, groups, proof, false, false);
    }

    /** Returns the principal ids of the single sign-on groups whose grants the caller inherits. */
    public List<String> groups() {
        return groups.stream().map(Principal::id).toList();
    }

    /** Returns the grants of the caller's principal and groups, sorted and without duplicates. */
    public List<Grant> grants() {
        return Stream.concat(Stream.ofNullable(principal), groups.stream())
                .flatMap(each -> each.grants().stream())
                .distinct()
                .sorted()
                .toList();
    }

    /** Returns whether the caller's principal or one of its groups passes a permission test. */
    private boolean has(Predicate<Principal> permission) {
        return principal != null
                && (permission.test(principal)
                        || (!groups.isEmpty() && groups.stream().anyMatch(permission)));
    }

    AuthenticationBasis proof() {
        return proof;
    }

    /** Returns the caller's principal; null if the caller is not authenticated. */
    public @Nullable Principal principal() {
        return principal;
    }

    /**
     * Returns the principal's opaque id, which is recorded as the author of its writes; empty if the caller is not
     * authenticated.
     */
    public String id() {
        Principal known = principal;
        return known == null ? "" : known.id();
    }

    /** Returns whether an author string from the ledger names this caller's principal, with or without an end user. */
    public boolean wrote(String author) {
        return Author.parse(author).principal().equals(id());
    }

    /**
     * Returns whether the caller may read a table's values. Nobody may read a withheld system table, such as the one
     * with the credentials.
     */
    public boolean mayRead(TableName table) {
        if (table.isWithheld()) {
            return false;
        }
        return unrestricted || (readsAllTables && !table.isSystem()) || has(each -> each.mayRead(table));
    }

    /** Returns whether the caller may write to a table. Nobody may write to a system table. */
    public boolean mayWrite(TableName table) {
        return !table.isSystem() && (unrestricted || has(each -> each.mayWrite(table)));
    }

    /** Returns whether the caller may write to at least one table. */
    public boolean mayWriteAny() {
        return isAdmin() || has(each -> each.grants().stream().anyMatch(grant -> grant.role() == Role.WRITER));
    }

    /** Returns whether the caller may read the block headers, leaf data and proofs of all tables. */
    public boolean mayAudit() {
        return unrestricted || has(Principal::mayAudit);
    }

    /** Returns the caller's permissions for receipts, in a form that can be sent to other members. */
    public ReceiptRights receiptRights() {
        List<Grant> reading =
                grants().stream().filter(grant -> grant.role() == Role.READER).toList();
        return new ReceiptRights(
                id(),
                mayAudit(),
                readsAllTables || reading.contains(Grant.of(Role.READER)),
                reading.stream().map(Grant::table).filter(Objects::nonNull).toList());
    }

    /** Returns whether the caller has all permissions, as an admin or because authentication is disabled. */
    public boolean isAdmin() {
        return unrestricted || has(Principal::isAdmin);
    }

    /**
     * Checks that the caller may read a table's values.
     *
     * @throws ForbiddenException if the permission is missing
     */
    public void requireRead(TableName table) {
        if (table.isWithheld()) {
            throw new ForbiddenException("nobody may read table '" + table + "'");
        }
        require(
                mayRead(table),
                "read table '" + table + "'",
                table.isSystem() ? "auditor or admin" : "reader, for this table or for all");
    }

    /**
     * Checks that the caller may write to a table.
     *
     * @throws ForbiddenException if the permission is missing
     */
    public void requireWrite(TableName table) {
        if (table.isSystem()) {
            throw new ForbiddenException("table '" + table + "' belongs to BlockDB: clients cannot write to it");
        }
        require(mayWrite(table), "write to table '" + table + "'", "writer, for this table or for all");
    }

    /**
     * Checks that the caller is an auditor or an admin.
     *
     * @throws ForbiddenException if the caller is neither
     */
    public void requireAudit() {
        require(mayAudit(), "read the ledger itself", "auditor or admin");
    }

    /**
     * Checks that the caller is an admin.
     *
     * @throws ForbiddenException if the caller is not
     */
    public void requireAdmin() {
        require(isAdmin(), "do this", "admin");
    }

    private void require(boolean permitted, String what, String role) {
        if (!permitted) {
            Principal known = principal;
            throw new ForbiddenException((known == null ? "an unauthenticated caller" : "'" + known.name() + "'")
                    + " may not " + what + ": this requires the role " + role);
        }
    }

    @Override
    public String toString() {
        return unrestricted ? "anybody" : principal == null ? "nobody" : id();
    }
}
