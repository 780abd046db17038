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
