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
 * The caller of a request, and the caller's rights.
 *
 * <p>Threading: immutable.
 */
public final class Caller {
    /**
     * How a principal was authenticated.
     *
     * @param token as in {@link Principals#basis}
     * @param password sequence of the password that came with the request, or -1
     * @param entries how many entries the ledger had before the check
     */
    record AuthenticationBasis(@Nullable String token, long password, long entries) {
        static final AuthenticationBasis NONE = new AuthenticationBasis(null, -1, 0);
    }

    /** Any caller, while authentication is off. May do everything, and has no name to record. */
    public static final Caller ANYBODY = new Caller(null, List.of(), AuthenticationBasis.NONE, true, true);

    /** An unauthenticated caller, while reads need no authentication. May read the clients' tables and nothing else. */
    static final Caller READER = new Caller(null, List.of(), AuthenticationBasis.NONE, true, false);

    /** An unauthenticated caller who may only use what is open to all. */
    public static final Caller NOBODY = new Caller(null, List.of(), AuthenticationBasis.NONE, false, false);

    private final @Nullable Principal principal;
    private final List<Principal> groups;
    private final AuthenticationBasis proof;
    private final boolean reads;
    private final boolean everything;

    private Caller(
            @Nullable Principal principal,
            List<Principal> groups,
            AuthenticationBasis proof,
            boolean reads,
            boolean everything) {
        this.principal = principal;
        this.groups = groups;
        this.proof = proof;
        this.reads = reads;
        this.everything = everything;
    }

    static Caller of(Principal principal, AuthenticationBasis proof) {
        return of(principal, List.of(), proof);
    }

    /** @param groups those that its token of single sign-on names */
    static Caller of(Principal principal, List<Principal> groups, AuthenticationBasis proof) {
        return new Caller(principal, groups, proof, false, false);
    }

    /** The ids of the groups whose grants the caller has too. */
    public List<String> groups() {
        return groups.stream().map(Principal::id).toList();
    }

    /** The grants of the principal and of its groups. */
    public List<Grant> grants() {
        return Stream.concat(Stream.ofNullable(principal), groups.stream())
                .flatMap(each -> each.grants().stream())
                .distinct()
                .sorted()
                .toList();
    }

    /** Whether the principal or one of its groups has a right. */
    private boolean has(Predicate<Principal> right) {
        return principal != null
                && (right.test(principal)
                        || (!groups.isEmpty() && groups.stream().anyMatch(right)));
    }

    AuthenticationBasis proof() {
        return proof;
    }

    /** The principal; null if the caller is not authenticated. */
    public @Nullable Principal principal() {
        return principal;
    }

    /** The principal's opaque id, recorded as the author of its writes; empty if the caller is not authenticated. */
    public String id() {
        Principal known = principal;
        return known == null ? "" : known.id();
    }

    /** Whether an author of the ledger is this caller, for itself or for any end user. */
    public boolean wrote(String author) {
        return Author.parse(author).principal().equals(id());
    }

    /** Whether the caller may read the values of a table. Nobody may read tables with credentials. */
    public boolean mayRead(TableName table) {
        if (table.isWithheld()) {
            return false;
        }
        return everything || (reads && !table.isSystem()) || has(each -> each.mayRead(table));
    }

    /** Whether the caller may write to a table. */
    public boolean mayWrite(TableName table) {
        return !table.isSystem() && (everything || has(each -> each.mayWrite(table)));
    }

    /** Whether the caller may write to some table. */
    public boolean mayWriteAny() {
        return isAdmin() || has(each -> each.grants().stream().anyMatch(grant -> grant.role() == Role.WRITER));
    }

    /** Whether the caller may read headers, leaf data and proofs of all tables. */
    public boolean mayAudit() {
        return everything || has(Principal::mayAudit);
    }

    /** The entries whose receipts the caller may get. */
    public ReceiptRights receiptRights() {
        List<Grant> reading =
                grants().stream().filter(grant -> grant.role() == Role.READER).toList();
        return new ReceiptRights(
                id(),
                mayAudit(),
                reads || reading.contains(Grant.of(Role.READER)),
                reading.stream().map(Grant::table).filter(Objects::nonNull).toList());
    }

    /** Whether the caller may do everything. */
    public boolean isAdmin() {
        return everything || has(Principal::isAdmin);
    }

    /**
     * Fails if the caller may not read the values of a table.
     *
     * @throws ForbiddenException if the right is missing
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
     * Fails if the caller may not write to a table.
     *
     * @throws ForbiddenException if the right is missing
     */
    public void requireWrite(TableName table) {
        if (table.isSystem()) {
            throw new ForbiddenException("table '" + table + "' belongs to BlockDB: clients cannot write to it");
        }
        require(mayWrite(table), "write to table '" + table + "'", "writer, for this table or for all");
    }

    /**
     * Fails if the caller may not audit.
     *
     * @throws ForbiddenException if the right is missing
     */
    public void requireAudit() {
        require(mayAudit(), "read the ledger itself", "auditor or admin");
    }

    /**
     * Fails if the caller may not administrate.
     *
     * @throws ForbiddenException if the right is missing
     */
    public void requireAdmin() {
        require(isAdmin(), "do this", "admin");
    }

    private void require(boolean may, String what, String role) {
        if (!may) {
            Principal known = principal;
            throw new ForbiddenException((known == null ? "an unauthenticated caller" : "'" + known.name() + "'")
                    + " may not " + what + ": this requires the role " + role);
        }
    }

    @Override
    public String toString() {
        return everything ? "anybody" : principal == null ? "nobody" : id();
    }
}
