package io.blockdb.postgres.source;

import io.blockdb.postgres.sql.SqlSession;
import java.sql.SQLException;
import java.util.Collection;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Manages the connector's publication, which lists the tables whose changes PostgreSQL sends. */
public record Publication(Source source) {
    private static final String NOT_ALLOWED = "this user cannot change the publication";

    /**
     * Identifies a version of the publication's row in {@code pg_publication}.
     *
     * @param oid the publication's OID; 0 if it does not exist
     * @param version the row's {@code xmin}. It changes with the publication's options, owner or name, even if the
     *     change is undone
     */
    public record Version(long oid, long version, long owner) {

        public static final Version NONE = new Version(0, 0, 0);

        /**
         * Returns whether the connector may continue with a later version without an operator: the row is unchanged, or
         * has a new owner. A new owner explains a new version, but may hide other changes.
         */
        public boolean isContinuedBy(Version later) {
            return oid == later.oid && (version == later.version || (owner != 0 && owner != later.owner));
        }
    }

    private String name() {
        return source.name().inSource();
    }

    /** Returns the publication's OID, or 0 if it does not exist. */
    public long oid() throws SQLException {
        return Long.parseLong(
                source.sql().value("SELECT coalesce(max(oid), 0) FROM pg_publication WHERE pubname = ?", name()));
    }

    /**
     * Throws if the publication was dropped, even if it was created again. A slot cannot decode WAL that was written
     * while its publication did not exist.
     */
    public void requireSame(Version known) throws SQLException {
        if (oid() != known.oid()) {
            throw dropped();
        }
    }

    public FollowException dropped() {
        return FollowException.lostLog("the publication " + name() + " was dropped");
    }

    /**
     * Creates the publication, or adds tables to it.
     *
     * @param others the tables that are already captured
     * @param correct whether to correct a publication whose options or filters omit changes. Otherwise such a
     *     publication is rejected
     */
    public void publish(Collection<SourceTable> tables, Collection<SourceTable> others, boolean correct)
            throws SQLException {
        String all = list(Stream.concat(others.stream(), tables.stream()).toList());
        String create = creation(all);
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
            case "options" -> {
                correctOrReject(correct, subject + " leaves changes out", alter + " SET " + options());
                publish(tables, others, correct);
            }
            case "filters" ->
                correctOrReject(
                        correct, subject + " has a row filter or a list of columns", alter + " SET TABLE " + all + ";");
            default -> {
                String missing = list(
                        tables.stream().filter(table -> table.membership() == 0).toList());
                if (!missing.isEmpty()) {
                    execute(alter + " ADD TABLE " + missing + ";");
                }
            }
        }
    }

    private String options() {
        return "(publish = 'insert, update, delete, truncate', publish_via_partition_root = true"
                + (source.version() >= SourceCatalog.GENERATED_COLUMNS_VERSION
                        ? ", publish_generated_columns = stored);"
                        : ");");
    }

    private String creation(String tables) {
        return "CREATE PUBLICATION " + name() + (tables.isEmpty() ? "" : " FOR TABLE " + tables) + " WITH " + options();
    }

    /**
     * Throws if only an administrator can publish these tables. It changes nothing, so the tables need not have keys
     * yet.
     */
    public void requireRightToPublish(Collection<SourceTable> tables) throws SQLException {
        List<SourceTable> missing =
                tables.stream().filter(table -> table.membership() == 0).toList();
        String allowed = source.sql()
                .value("""
                SELECT 1 WHERE coalesce((SELECT pg_has_role(pubowner, 'USAGE') FROM pg_publication WHERE pubname = ?),
                    has_database_privilege(current_database(), 'CREATE'))
                  AND NOT EXISTS (SELECT FROM pg_class WHERE oid = ANY (?::oid[]) AND NOT pg_has_role(relowner, 'USAGE'))""", name(), missing.stream().mapToLong(SourceTable::oid).toArray());
        if (allowed.isEmpty() && !missing.isEmpty()) {
            throw FollowException.refusal(
                    NOT_ALLOWED,
                    "PostgreSQL refuses the updates of a published table without a key. Once each has one, let an admin run",
                    oid() == 0
                            ? creation(list(missing))
                            : "ALTER PUBLICATION " + name() + " ADD TABLE " + list(missing) + ";");
        }
    }

    private void correctOrReject(boolean correct, String problem, String statement) throws SQLException {
        if (!correct) {
            throw FollowException.refusal(problem, "Run", statement);
        }
        execute(statement);
    }

    private static String list(List<SourceTable> tables) {
        return tables.stream().map(SourceTable::sqlName).collect(Collectors.joining(", "));
    }

    /**
     * Removes a table from the publication. It is identified by the OID of its {@code pg_publication_rel} row, so its
     * current name does not matter.
     */
    public void remove(long membership) throws SQLException {
        String table =
                source.sql().value("SELECT prrelid::regclass FROM pg_publication_rel WHERE oid = ?::oid", membership);
        if (!table.isEmpty()) {
            execute("ALTER PUBLICATION " + name() + " DROP TABLE ONLY " + table + ";");
        }
    }

    public void drop() throws SQLException {
        execute("DROP PUBLICATION IF EXISTS " + name() + ";");
    }

    private void execute(String statement) throws SQLException {
        try {
            source.sql().execute(statement);
        } catch (SQLException e) {
            if (Source.NO_PRIVILEGE.equals(e.getSQLState()) || SqlSession.READ_ONLY.equals(e.getSQLState())) {
                throw FollowException.refusal(
                        NOT_ALLOWED + ": " + SqlSession.message(e), "Let an admin run", statement);
            }
            throw e;
        }
    }
}
