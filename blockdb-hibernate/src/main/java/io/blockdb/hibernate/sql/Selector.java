package io.blockdb.hibernate.sql;

import java.util.Map;

/**
 * A WHERE condition that selects the rows with the given values in some columns.
 *
 * @param values maps each column's field name in a ledger record to the required value
 */
public record Selector(Map<String, Parameter> values) {}
