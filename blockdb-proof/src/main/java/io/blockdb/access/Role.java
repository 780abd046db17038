package io.blockdb.access;

import java.util.Arrays;
import java.util.Locale;

/**
 * A set of permissions that can be granted to a principal. No role includes another, except that {@link #ADMIN}
 * includes all.
 */
public enum Role {
    /** May read the values of one table or of all tables. */
    READER(true),
    /** May write to one table or to all tables. This does not include reading. */
    WRITER(true),
    /**
     * May read checkpoints, block headers, entry metadata (leaf data), proofs and system tables, but not the values of
     * user tables.
     */
    AUDITOR(false),
    /** Has all permissions, for all tables. */
    ADMIN(false);

    private final boolean perTable;

    Role(boolean perTable) {
        this.perTable = perTable;
    }

    /** Returns whether this role can be granted for a single table. */
    public boolean isPerTable() {
        return perTable;
    }

    /**
     * Parses {@code reader}, {@code writer}, {@code auditor} or {@code admin}.
     *
     * @throws IllegalArgumentException if the name is anything else
     */
    public static Role parse(String name) {
        for (Role role : values()) {
            if (role.toString().equals(name)) {
                return role;
            }
        }
        throw new IllegalArgumentException(
                "'" + name + "' is not a role: expected one of " + Arrays.toString(values()));
    }

    /** Returns the role's name in lower case, as users write it and the ledger stores it. */
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
