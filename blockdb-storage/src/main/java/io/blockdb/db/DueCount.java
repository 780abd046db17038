package io.blockdb.db;

/**
 * The result of {@link Retention#countDue}: how many of a table's values a given erase-after period would erase
 * immediately. Values that a legal hold or the minimum retention period protects are not counted.
 *
 * @param values the number of values that would be erased
 * @param complete false if counting timed out, so that {@code values} is only a lower bound
 */
public record DueCount(long values, boolean complete) {}
