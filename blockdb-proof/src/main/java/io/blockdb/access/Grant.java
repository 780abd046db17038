package io.blockdb.access;

import io.blockdb.base.TableName;
import java.util.Comparator;
import org.jspecify.annotations.Nullable;

/**
 * The assignment of a role to a principal, for one table or for all. Grants are ordered by role and then by table, with
 * the grant for all tables first, so a sorted set of them is canonical.
 *
 * @param role the granted role
 * @param table the table that the role applies to; null for all user tables, including future ones
 */
public record Grant(Role role, @Nullable TableName table) implements Comparable<Grant> {
    private static final Comparator<Grant> ORDER = Comparator.comparing(Grant::role)
            .thenComparing(Grant::table, Comparator.nullsFirst(Comparator.naturalOrder()));

    /**
     * Validates the grant.
     *
     * @throws IllegalArgumentException if a table is given for a role that applies to the whole database, or if the
     *     table is a system table
     */
    public Grant {
        if (table != null && !role.isPerTable()) {
            throw new IllegalArgumentException("the role " + role + " applies to the whole database, not to a table");
        }
        if (table != null && table.isSystem()) {
            throw new IllegalArgumentException("table '" + table
                    + "' is a system table: auditors and admins can read it, and nobody can write to it");
        }
    }

    /** Returns a grant of a role for all tables. */
    public static Grant of(Role role) {
        return new Grant(role, null);
    }

    /**
     * Returns a grant of a role for one table.
     *
     * @throws IllegalArgumentException if the role cannot be limited to a table, or the table is a system table
     */
    public static Grant of(Role role, TableName table) {
        return new Grant(role, table);
    }

    /** Returns whether this grant gives the requested role for the given table. */
    boolean covers(Role requestedRole, TableName requestedTable) {
        return role == requestedRole && (table == null || table.equals(requestedTable));
    }

    @Override
    public int compareTo(Grant other) {
        return ORDER.compare(this, other);
    }

    @Override
    public String toString() {
        return table == null ? role.toString() : role + " of " + table;
    }
}
