package io.blockdb.hibernate.sql;

/** The supported SQL database products, each with its syntax for locking rows. */
public enum Product {
    H2(" FOR UPDATE"),
    /** MySQL or MariaDB. */
    MYSQL(" FOR UPDATE"),
    /**
     * PostgreSQL. Rows are locked in the same mode that an ordinary UPDATE takes. Unlike {@code FOR UPDATE}, it lets
     * other transactions insert rows that refer to the locked row.
     */
    POSTGRESQL(" FOR NO KEY UPDATE");

    /** The locking mode of a query. */
    public enum Lock {
        NONE,
        /** The transaction already holds the row locks, and the query must return the latest state of the rows. */
        HELD,
        WAIT,
        /** Locks the rows without waiting, and omits those that other transactions have locked (SKIP LOCKED). */
        SKIP
    }

    private final String forUpdate;

    Product(String forUpdate) {
        this.forUpdate = forUpdate;
    }

    /** Returns a query whose only value says whether the connection reaches a replica or a read-only database. */
    String readOnlyQuery() {
        return switch (this) {
            case H2 -> "SELECT READONLY()";
            case MYSQL -> "SELECT CAST(@@read_only AS CHAR) NOT IN ('0', 'OFF')";
            case POSTGRESQL -> "SELECT CAST(current_setting('transaction_read_only') AS boolean)";
        };
    }

    /**
     * Returns the locking clause to append to a SELECT, which may be empty. MySQL needs one even for {@link Lock#HELD},
     * because InnoDB serves non-locking reads from the transaction's snapshot.
     */
    String clause(Lock lock) {
        return switch (lock) {
            case NONE -> "";
            case HELD -> this == MYSQL ? forUpdate : "";
            case WAIT -> forUpdate;
            case SKIP -> forUpdate + " SKIP LOCKED";
        };
    }
}
