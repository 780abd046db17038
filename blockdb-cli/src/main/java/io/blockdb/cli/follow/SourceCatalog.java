package io.blockdb.cli.follow;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.Spelling;
import io.blockdb.base.TableName;
import io.blockdb.cli.postgres.SqlSession;
import io.blockdb.client.wire.ResponseFields;
import io.blockdb.proof.MalformedException;
import io.blockdb.text.TableNames;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Reads tables from PostgreSQL's catalog, and refuses those that cannot be followed. It locks no table. */
record SourceCatalog(Source source) {

    /** From this version on, the log can have stored generated columns. */
    static final int GENERATED_COLUMNS_VERSION = 18;

    /** One statement, so that it sees one state of the catalog. A row's xmin shows also a change that was undone. */
    private static final String DESCRIPTION = """
            WITH RECURSIVE root AS (
                SELECT c.* FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace WHERE nspname || '.' || relname = ?
            ), tree(oid, depth, link) AS (
                SELECT oid, 0, '' FROM root
                UNION ALL SELECT inhrelid, depth + 1, i.xmin::text FROM pg_inherits i JOIN tree ON inhparent = tree.oid
            ), types(oid) AS (
                SELECT reltype FROM root
                UNION SELECT unnest(ARRAY[typbasetype, typelem]
                    || ARRAY(SELECT atttypid FROM pg_attribute WHERE attrelid = typrelid AND attnum > 0)
                    || ARRAY(SELECT rngsubtype FROM pg_range WHERE oid IN (rngtypid, rngmultitypid)))
                FROM types JOIN pg_type USING (oid)
            ), publication AS (SELECT oid, xmin::text AS version FROM pg_publication WHERE pubname = ?)
            SELECT json_build_object(
                'user', quote_ident(current_user), 'schema', relnamespace::regnamespace,
                'readable', has_table_privilege(oid, 'SELECT') AND has_schema_privilege(relnamespace, 'USAGE'),
                'hidden', row_security_active(oid),
                'membership', coalesce((SELECT r.oid || '/' || version FROM pg_publication_rel r JOIN publication p ON p.oid = prpubid
                                        WHERE prrelid = root.oid), ''),
                'columns', ARRAY(SELECT json_build_object('name', attname, 'type', atttypid::int8, 'generated', attgenerated)
                                 FROM pg_attribute WHERE attrelid = root.oid AND attnum > 0 AND NOT attisdropped ORDER BY attnum),
                'members', ARRAY(
                    SELECT json_build_object('oid', oid::int8, 'name', oid::regclass, 'kind', relkind, 'logged', relpersistence = 'p',
                        'identity', relreplident, 'primary', indisprimary IS TRUE, 'deferrable', indimmediate IS FALSE,
                        'key', ARRAY(SELECT attname FROM unnest(indkey) WITH ORDINALITY k(attnum, n) JOIN pg_attribute USING (attnum)
                                     WHERE attrelid = indrelid AND n <= indnkeyatts ORDER BY n))
                    FROM tree JOIN pg_class USING (oid) LEFT JOIN pg_index ON indrelid = oid AND indisvalid
                        AND CASE relreplident WHEN 'i' THEN indisreplident ELSE indisprimary END
                    ORDER BY depth, oid),
                'fingerprint', left(encode(sha256(convert_to(concat(
                    ARRAY(SELECT (oid, relfilenode, link) FROM tree JOIN pg_class USING (oid) ORDER BY oid),
                    ARRAY(SELECT (attname, atttypid, a.xmin) FROM types JOIN pg_type USING (oid)
                          JOIN pg_attribute a ON attrelid = typrelid AND attnum > 0 ORDER BY attrelid, attnum),
                    ARRAY(SELECT (enumlabel, e.xmin) FROM pg_enum e JOIN types ON enumtypid = types.oid ORDER BY e.oid),
                    ARRAY(SELECT oid FROM pg_constraint WHERE conrelid = root.oid AND contype = 'p')), 'UTF8')), 'hex'), 32))
            FROM root""";

    /** The name of a table as a user gives it, perhaps with quotes or without its schema. */
    static TableName parseName(String given) {
        if (given.contains("://")) {
            throw new UsageException("expected SCHEMA.TABLE, found an address");
        }
        return TableNames.parseWritable((given.contains(".") ? "" : "public.") + given.replace("\"", ""));
    }

    List<SourceTable> read(Collection<TableName> names) throws SQLException, IOException {
        List<SourceTable> tables = new ArrayList<>();
        Map<Long, TableName> owners = new HashMap<>();
        List<FollowException> refusals = new ArrayList<>();
        for (TableName name : names) {
            try {
                tables.add(read(name));
            } catch (FollowException e) {
                refusals.add(e);
            }
        }
        if (!refusals.isEmpty()) {
            refusals.stream().skip(1).forEach(refusals.get(0)::addSuppressed);
            throw refusals.get(0);
        }
        for (SourceTable table : tables) {
            TableName name = table.name();
            for (long member : table.members()) {
                TableName other = owners.put(member, name);
                if (other != null) {
                    throw FollowException.refusal(
                            "one of " + other + " and " + name + " is a partition of the other",
                            "Follow only one of them");
                }
            }
        }
        return tables;
    }

    private SourceTable read(TableName name) throws SQLException, IOException {
        List<List<String>> found =
                source.sql().run(DESCRIPTION, name.toString(), source.name().inSource());
        if (found.isEmpty()) {
            throw missing(name);
        } else if (found.size() > 1) {
            throw FollowException.refusal("two tables have the name " + name, "Rename one of them");
        }
        ResponseFields table = ResponseFields.parse(found.get(0).get(0).getBytes(UTF_8));
        List<ResponseFields> members = objects(table, "members");
        ResponseFields root = members.get(0);
        String sqlName = root.text("name");
        boolean partitioned = root.text("kind").equals("p");
        if (!partitioned && members.size() > 1) {
            throw FollowException.refusal(
                    name + " is a parent by inheritance",
                    "Follow its children, or separate each of them",
                    "ALTER TABLE " + members.get(1).text("name") + " NO INHERIT " + sqlName + ";");
        }
        List<RowFormat.Column> columns = new ArrayList<>();
        List<String> omitted = new ArrayList<>();
        for (ResponseFields column : objects(table, "columns")) {
            String generated = column.text("generated");
            if (generated.isEmpty() || (generated.equals("s") && source.version() >= GENERATED_COLUMNS_VERSION)) {
                columns.add(new RowFormat.Column(column.text("name"), column.number("type")));
            } else {
                omitted.add(column.text("name"));
            }
        }
        String membership = table.text("membership");
        Set<Long> oids = new HashSet<>();
        for (ResponseFields member : members) {
            requireLogged(member);
            requireKey(
                    member,
                    partitioned,
                    omitted,
                    membership.isEmpty()
                            ? "Run"
                            : "PostgreSQL may refuse its updates and deletes until you run follow with --remove --table "
                                    + name + ", or");
            oids.add(member.number("oid"));
        }
        requireReadable(table, sqlName);
        return new SourceTable(
                name,
                sqlName,
                root.number("oid"),
                partitioned,
                oids,
                columns,
                omitted,
                KeyDefinition.of(root.items("key", String.class), columns),
                root.isTrue("deferrable"),
                membership,
                table.text("fingerprint"));
    }

    /** Whether the tables are still as they were read. */
    boolean isCurrent(List<SourceTable> tables) throws SQLException, IOException {
        return read(tables.stream().map(SourceTable::name).toList()).equals(tables);
    }

    private FollowException missing(TableName name) throws SQLException {
        String nearest = Spelling.nearest(
                name.toString(),
                source.sql().run("SELECT schemaname || '.' || tablename FROM pg_tables").stream()
                        .map(row -> row.get(0))
                        .toList());
        return FollowException.refusal(
                "PostgreSQL has no table " + name + (nearest == null ? "" : " (did you mean " + nearest + "?)"),
                "If a followed table was dropped or renamed, run follow with --remove --table " + name);
    }

    private static void requireLogged(ResponseFields member) throws IOException {
        String name = member.text("name");
        String kind = member.text("kind");
        if (!kind.matches("[rp]")) {
            throw FollowException.refusal(
                    name + " is "
                            + (kind.matches("[vm]") ? "a view" : kind.equals("f") ? "a foreign table" : "no table")
                            + ", so PostgreSQL's log does not have its rows",
                    "Follow the tables that hold them");
        }
        if (!member.isTrue("logged")) {
            throw FollowException.refusal(name + " is unlogged", "Run", "ALTER TABLE " + name + " SET LOGGED;");
        }
    }

    /** PostgreSQL refuses the updates of a published table whose old rows it cannot identify. */
    private void requireKey(ResponseFields member, boolean partitioned, List<String> omitted, String cure)
            throws IOException {
        String name = member.text("name");
        String alter = "ALTER TABLE " + name;
        String identity = member.text("identity");
        List<String> key = member.items("key", String.class);
        // A later partition inherits the primary key, but no replica identity.
        if (identity.equals("n")
                || (identity.equals("i") && (key.isEmpty() || (partitioned && !member.isTrue("primary"))))) {
            throw FollowException.refusal(
                    name + " needs a primary key as its replica identity", cure, alter + " REPLICA IDENTITY DEFAULT;");
        }
        if (key.isEmpty()) {
            throw FollowException.refusal(
                    name + " has no primary key",
                    cure + (partitioned ? "" : " one of these"),
                    Stream.of(
                                    alter + " ADD PRIMARY KEY (COLUMN, ...);",
                                    alter + " ADD row_id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY;")
                            .limit(partitioned ? 1 : 2)
                            .toArray(String[]::new));
        }
        boolean fullFails = source.version() >= GENERATED_COLUMNS_VERSION && !omitted.isEmpty();
        if (member.isTrue("deferrable") && (partitioned || fullFails)) {
            throw FollowException.refusal(
                    name + " has a deferrable key beside partitions or virtual columns",
                    cure,
                    alter + " DROP CONSTRAINT NAME, ADD PRIMARY KEY ("
                            + key.stream().map(SqlSession::identifier).collect(Collectors.joining(", ")) + ");");
        }
        if (member.isTrue("deferrable") && !identity.equals("f")) {
            throw FollowException.refusal(name + " has a deferrable key", cure, alter + " REPLICA IDENTITY FULL;");
        }
        if (identity.equals("f") && fullFails) {
            throw FollowException.refusal(
                    name + " has a virtual column in its replica identity", cure, alter + " REPLICA IDENTITY DEFAULT;");
        }
        for (String column : key) {
            if (omitted.contains(column)) {
                throw FollowException.refusal(
                        name + " has a generated key, which the log has only from PostgreSQL 18 on",
                        "Upgrade, or let the application fill the column after",
                        alter + " ALTER " + SqlSession.identifier(column) + " DROP EXPRESSION;");
            }
        }
    }

    private static void requireReadable(ResponseFields table, String name) throws IOException {
        String user = table.text("user");
        if (!table.isTrue("readable")) {
            throw FollowException.refusal(
                    "the user " + user + " may not read " + name,
                    "Let an admin run",
                    "GRANT USAGE ON SCHEMA " + table.text("schema") + " TO " + user + ";",
                    "GRANT SELECT ON " + name + " TO " + user + ";");
        }
        if (table.isTrue("hidden")) {
            throw FollowException.refusal(
                    "row security may hide rows of " + name, "Let an admin run", "ALTER ROLE " + user + " BYPASSRLS;");
        }
    }

    static List<ResponseFields> objects(ResponseFields parent, String name) throws IOException {
        try {
            return parent.objects(name, each -> each);
        } catch (MalformedException e) {
            throw new IOException(e.getMessage(), e);
        }
    }
}
