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
    public static final Caller ANYBODY = new Caller(null, AuthenticationBasis.NONE, true, true);

    /** An unauthenticated caller, while reads need no authentication. May read the clients' tables and nothing else. */
    static final Caller READER = new Caller(null, AuthenticationBasis.NONE, true, false);

    /** An unauthenticated caller who may only use what is open to all. */
    public static final Caller NOBODY = new Caller(null, AuthenticationBasis.NONE, false, false);

    private final @Nullable Principal principal;
    private final AuthenticationBasis proof;
    private final boolean reads;
    private final boolean everything;

    private Caller(@Nullable Principal principal, AuthenticationBasis proof, boolean reads, boolean everything) {
        this.principal = principal;
        this.proof = proof;
        this.reads = reads;
        this.everything = everything;
    }

    static Caller of(Principal principal, AuthenticationBasis proof) {
        return new Caller(principal, proof, false, false);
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
        Principal known = principal;
        return everything || (reads && !table.isSystem()) || (known != null && known.mayRead(table));
    }

    /** Whether the caller may write to a table. */
    public boolean mayWrite(TableName table) {
        Principal known = principal;
        return !table.isSystem() && (everything || (known != null && known.mayWrite(table)));
    }

    /** Whether the caller may write to some table. */
    public boolean mayWriteAny() {
        Principal known = principal;
        return isAdmin() || (known != null && known.grants().stream().anyMatch(grant -> grant.role() == Role.WRITER));
    }

    /** Whether the caller may read headers, leaf data and proofs of all tables. */
    public boolean mayAudit() {
        Principal known = principal;
        return everything || (known != null && known.mayAudit());
    }

    /** The entries whose receipts the caller may get. */
    public ReceiptRights receiptRights() {
        Principal known = principal;
        List<Grant> reading = known == null
                ? List.of()
                : known.grants().stream()
                        .filter(grant -> grant.role() == Role.READER)
                        .toList();
        return new ReceiptRights(
                id(),
                mayAudit(),
                reads || reading.contains(Grant.of(Role.READER)),
                reading.stream().map(Grant::table).filter(Objects::nonNull).toList());
    }

    /** Whether the caller may do everything. */
    public boolean isAdmin() {
        Principal known = principal;
        return everything || (known != null && known.isAdmin());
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
