package io.blockdb.postgres.columns;

/**
 * A column of a PostgreSQL table, among those that logical replication sends.
 *
 * @param number the column's {@code attnum}. A rename keeps it, a new column gets a higher one, and none is reused
 */
public record SourceColumn(int number, String name) {

    /**
     * A placeholder for the number of a column that is known only by name. An example is a column that exists only in a
     * new table that replaces the captured one.
     */
    public static final int NO_NUMBER = 0;
}
