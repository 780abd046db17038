package io.blockdb.client.rows;

import org.jspecify.annotations.Nullable;

/**
 * Some records of one ledger table, whose history is read together with that of other selections. The Hibernate library
 * describes an entity as one selection for each of its tables and collections.
 *
 * @param key the key of the only selected record; null to select by {@code where}
 * @param where the condition, in query syntax, that a selected value satisfies; empty for all records
 * @param keyPart a string that the key of each selected record contains, or an empty string. It only saves reading
 *     values
 */
public record RowSelection(String table, @Nullable String key, String where, String keyPart) {}
