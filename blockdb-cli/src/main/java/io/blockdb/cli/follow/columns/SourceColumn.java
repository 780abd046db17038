package io.blockdb.cli.follow.columns;

/**
 * A column that PostgreSQL's log has.
 *
 * @param number its {@code attnum}. A rename keeps it, a new column gets a higher one, and none is used twice
 */
public record SourceColumn(int number, String name) {}
