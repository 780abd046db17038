package io.blockdb.db;

/**
 * How many values of a table a period would erase at once. Values that a hold or the period to keep protects do not
 * count.
 *
 * @param values their number
 * @param complete false if counting took too long, so that more may be due
 */
public record DueCount(long values, boolean complete) {}
