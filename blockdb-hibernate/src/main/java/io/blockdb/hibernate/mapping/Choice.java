package io.blockdb.hibernate.mapping;

import java.util.Map;
import java.util.Set;

/**
 * The application's configuration of which entities and columns are recorded.
 *
 * @param entities the JPA entity names or class names of the entities to record
 * @param excluded the columns, as {@code table.column}, and the collection tables that are not recorded
 * @param included the columns, as {@code table.column}, that are recorded even if their names suggest a secret
 * @param tables maps SQL table names to ledger table names, where they differ
 */
public record Choice(Set<String> entities, Set<String> excluded, Set<String> included, Map<String, String> tables) {}
