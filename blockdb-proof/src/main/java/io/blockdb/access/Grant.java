package io.blockdb.access;

import io.blockdb.base.TableName;
import java.util.Comparator;
import org.jspecify.annotations.Nullable;

/**
 * A role that a principal has. Grants are ordered by role and then table, with grants for all tables first, so a sorted
 * set has one form.
 *
 * @param table the table it applies to; null for all tables of clients, including future ones
 */
public record Grant(Role role, @Nullable TableName table) implements Comparable<Grant> {
    private static final Comparator<Grant> ORDER = Comparator.comparing(Grant::role)
            .thenComparing(Grant::table, Comparator.nullsFirst(Comparator.naturalOrder()));

    /**
     * @throws IllegalArgumentException if the role cannot be granted on a table alone, or the table is a system table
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

    /** Grants a role in all tables. */
    public static Grant of(Role role) {
        return new Grant(role, null);
    }

    /** Grants a role in one table. */
    public static Grant of(Role role, TableName table) {
        return new Grant(role, table);
    }

    /** Whether this grants the role in a table. */
    boolean covers(Role asked, TableName in) {
        return role == asked && (table == null || table.equals(in));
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
