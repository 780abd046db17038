package io.blockdb.postgres.columns;

/**
 * A column that PostgreSQL's log has.
 *
 * @param number its {@code attnum}. A rename keeps it, a new column gets a higher one, and none is used twice
 */
public record SourceColumn(int number, String name) {

    /** For a column that only another table has. It is known by its name alone. */
    public static final int NO_NUMBER = 0;
}
