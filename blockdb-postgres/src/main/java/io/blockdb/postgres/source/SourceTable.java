package io.blockdb.postgres.source;

import io.blockdb.postgres.columns.ColumnChoice;
import io.blockdb.postgres.columns.SecretColumns;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A PostgreSQL table, as one catalog read describes it.
 *
 * @param name {@code SCHEMA.TABLE} without quotes
 * @param members the OIDs of the table and all its partitions
 * @param omitted the generated columns that logical replication does not send
 * @param fullIdentity whether the table and all its partitions have {@code REPLICA IDENTITY FULL}
 * @param primaryKey whether its key is the primary key, rather than another index
 * @param membership the OID of its row in {@code pg_publication_rel}, or 0 if it is not in the publication
 * @param estimate the planner's estimate of its row count
 * @param problem why the table can be neither added nor compared; null if it can
 */
public record SourceTable(
        String name,
        String sqlName,
        long oid,
        boolean partitioned,
        Set<Long> members,
        List<String> omitted,
        boolean deferrable,
        boolean fullIdentity,
        boolean primaryKey,
        long membership,
        long estimate,
        SourceDefinition definition,
        @Nullable FollowException problem) {

    /** The type OIDs of bigint, smallint and integer. */
    private static final Set<Long> INTEGER_TYPES = Set.of(20L, 21L, 23L);

    /** Returns the columns that a column selection would record although their names suggest a secret. */
    public List<String> suspiciousColumns(ColumnChoice choice) {
        boolean serial = definition.columns().stream()
                .allMatch(column -> !definition.key().contains(column.name()) || INTEGER_TYPES.contains(column.type()));
        return SecretColumns.in(name, definition.numberedColumns(), definition.key(), serial, choice);
    }
}
