package io.blockdb.hibernate.sql;

/** A database whose SQL is known. */
public enum Product {
    H2(" FOR UPDATE"),
    /** Also MariaDB. */
    MYSQL(" FOR UPDATE"),
    /**
     * An update takes this lock too. Unlike {@code FOR UPDATE}, it lets others insert rows that refer to the locked
     * one.
     */
    POSTGRESQL(" FOR NO KEY UPDATE");

    /** How a query locks its rows. */
    public enum Lock {
        NONE,
        /** The transaction has the locks already, and needs the newest state of the rows. */
        HELD,
        WAIT,
        /** Leaves out the rows that others have locked. */
        SKIP
    }

    private final String forUpdate;

    Product(String forUpdate) {
        this.forUpdate = forUpdate;
    }

    /** What ends a query. Without a lock, InnoDB would answer from the transaction's snapshot. */
    String clause(Lock lock) {
        return switch (lock) {
            case NONE -> "";
            case HELD -> this == MYSQL ? forUpdate : "";
            case WAIT -> forUpdate;
            case SKIP -> forUpdate + " SKIP LOCKED";
        };
    }
}
