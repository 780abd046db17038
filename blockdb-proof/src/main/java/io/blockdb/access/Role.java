package io.blockdb.access;

import java.util.Arrays;
import java.util.Locale;

/** What a principal may do. Roles are independent: none includes another, except {@link #ADMIN}, which includes all. */
public enum Role {
    /** Reads values of one table or of all tables. */
    READER(true),
    /** Writes to one table or to all tables, but does not read. */
    WRITER(true),
    /** Reads checkpoints, headers, leaf data, proofs and system tables, but no values of clients' tables. */
    AUDITOR(false),
    /** Does everything, on all tables. */
    ADMIN(false);

    private final boolean perTable;

    Role(boolean perTable) {
        this.perTable = perTable;
    }

    /** Whether it can be granted for a single table. */
    public boolean isPerTable() {
        return perTable;
    }

    /**
     * Returns the role with this name.
     *
     * @throws IllegalArgumentException if there is none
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

    /** The name that users write and that the ledger stores. */
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
