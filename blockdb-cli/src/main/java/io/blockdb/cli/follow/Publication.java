package io.blockdb.cli.follow;

import io.blockdb.cli.postgres.SqlSession;
import java.sql.SQLException;
import java.util.List;
import java.util.stream.Collectors;

/** The publication of a follower: the list of the tables whose changes PostgreSQL sends. */
record Publication(Source source) {

    private String name() {
        return source.name().inSource();
    }

    /** Its id, or 0 if it does not exist. */
    long oid() throws SQLException {
        return Long.parseLong(
                source.sql().value("SELECT coalesce(max(oid), 0) FROM pg_publication WHERE pubname = ?", name()));
    }

    /** A slot cannot read the log of a time without its publication. */
    void requireSame(FollowState state) throws SQLException {
        if (oid() != state.publication()) {
            throw FollowException.lostLog("the publication " + name() + " was dropped");
        }
    }

    /** Creates it or adds tables, and refuses one that leaves changes out. */
    void publish(List<SourceTable> tables) throws SQLException {
        String options = "(publish = 'insert, update, delete, truncate', publish_via_partition_root = true"
                + (source.version() >= SourceCatalog.GENERATED_COLUMNS_VERSION
                        ? ", publish_generated_columns = stored);"
                        : ");");
        String create = "CREATE PUBLICATION " + name() + " FOR TABLE " + list(tables) + " WITH " + options;
        String alter = "ALTER PUBLICATION " + name();
        String subject = "the publication " + name();
        switch (source.sql().value("""
                SELECT CASE WHEN puballtables THEN 'all'
                    WHEN NOT (pubinsert AND pubupdate AND pubdelete AND pubtruncate AND pubviaroot)
                        OR to_jsonb(p) ->> 'pubgencols' = 'n' THEN 'options'
                    WHEN EXISTS (SELECT FROM pg_publication_rel r WHERE prpubid = p.oid
                        AND coalesce(to_jsonb(r) ->> 'prqual', to_jsonb(r) ->> 'prattrs') IS NOT NULL) THEN 'filters'
                    ELSE 'sound' END
                FROM pg_publication p WHERE pubname = ?""", name())) {
            case "" -> execute(create);
            case "all" ->
                throw FollowException.refusal(
                        subject + " must list its tables", "Run", "DROP PUBLICATION " + name() + ";", create);
            case "options" ->
                throw FollowException.refusal(subject + " leaves changes out", "Run", alter + " SET " + options);
            case "filters" ->
                throw FollowException.refusal(
                        subject + " has a row filter or a list of columns",
                        "Run",
                        alter + " SET TABLE " + list(tables) + ";");
            default -> {
                String missing = list(tables.stream()
                        .filter(table -> table.membership().isEmpty())
                        .toList());
                if (!missing.isEmpty()) {
                    execute(alter + " ADD TABLE " + missing + ";");
                }
            }
        }
        for (SourceTable table : tables) {
            String parent = source.sql().value("""
                    SELECT prrelid::regclass FROM pg_publication_rel JOIN pg_partition_ancestors(?::oid) ON relid = prrelid
                    WHERE prpubid = ?::oid AND prrelid <> ?::oid""", table.oid(), oid(), table.oid());
            if (!parent.isEmpty()) {
                throw FollowException.refusal(
                        subject + " sends the rows of " + table.name() + " as those of " + parent,
                        "Run",
                        alter + " DROP TABLE " + parent + ";");
            }
        }
    }

    private static String list(List<SourceTable> tables) {
        return tables.stream().map(SourceTable::sqlName).collect(Collectors.joining(", "));
    }

    /** Removes a table, whatever its name is now. */
    void remove(String membership) throws SQLException {
        String table = source.sql()
                .value(
                        "SELECT prrelid::regclass FROM pg_publication_rel WHERE oid::text = split_part(?, '/', 1)",
                        membership);
        if (!table.isEmpty()) {
            execute("ALTER PUBLICATION " + name() + " DROP TABLE ONLY " + table + ";");
        }
    }

    void drop() throws SQLException {
        execute("DROP PUBLICATION IF EXISTS " + name() + ";");
    }

    private void execute(String statement) throws SQLException {
        try {
            source.sql().execute(statement);
        } catch (SQLException e) {
            if (Source.NO_PRIVILEGE.equals(e.getSQLState()) || "25006".equals(e.getSQLState())) {
                throw FollowException.refusal(
                        "this user cannot change the publication: " + SqlSession.message(e),
                        "Let an admin run",
                        statement);
            }
            throw e;
        }
    }
}
