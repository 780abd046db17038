package io.blockdb.cli.follow;

import io.blockdb.base.TableName;
import java.util.List;
import java.util.Set;

/**
 * A table that can be followed, as PostgreSQL's catalog describes it.
 *
 * @param name {@code SCHEMA.TABLE} without quotes, which is also its name in BlockDB
 * @param members the ids of the table and all of its partitions
 * @param omitted the generated columns that the log does not have
 * @param membership the id of its place in the publication, a slash and the publication's version; or empty. After any
 *     change of it, the log may lack changes
 * @param fingerprint differs after anything that can change rows without a message in the log
 */
record SourceTable(
        TableName name,
        String sqlName,
        long oid,
        boolean partitioned,
        Set<Long> members,
        List<RowFormat.Column> columns,
        List<String> omitted,
        KeyDefinition key,
        boolean deferrable,
        String membership,
        String fingerprint) {}
