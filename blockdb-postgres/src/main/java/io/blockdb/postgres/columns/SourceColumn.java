package io.blockdb.postgres.columns;

/**
 * A column of a PostgreSQL table, among those that logical replication sends.
 *
 * @param number the column's {@code attnum}. A rename keeps it, a new column gets a higher one, and none is reused
 */
public record SourceColumn(int number, String name) {

    /**
     * The number of a column that is known only by name, because the table's definition does not have it. It may belong
     * to a replacement table.
     */
    public static final int NO_NUMBER = 0;
}
