package io.blockdb.postgres.source;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.Spelling;
import io.blockdb.base.TableName;
import io.blockdb.client.wire.ResponseFields;
import io.blockdb.postgres.sql.SqlSession;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.Sha256;
import io.blockdb.text.TableNames;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads table definitions from PostgreSQL's catalog by OID, and determines why a table cannot be captured. It locks no
 * user table, so a running migration does not block it.
 */
public record SourceCatalog(Source source) {

    /** The first major version of PostgreSQL that can publish stored generated columns. */
    public static final int GENERATED_COLUMNS_VERSION = 18;

    /**
     * The query that describes the publication and the requested tables as JSON. It is one statement, so that the
     * definitions match the reported snapshot. It includes the {@code xmin} of catalog rows, which reveals even a
     * change that was undone.
     *
     * <p>It runs before most groups of changes, so its cost must be proportional to the number of requested tables.
     * Each {@code OFFSET 0} keeps the planner from turning an index lookup into a join with a whole catalog. The
     * subquery around the OIDs hides their number, so that PostgreSQL keeps one generic plan.
     */
    private static final String DESCRIPTION = """
            WITH publication AS MATERIALIZED (
                SELECT oid, xmin::text::int8 AS version, pubowner, pubinsert AND pubupdate AND pubdelete AND pubtruncate
                    AND pubviaroot AND coalesce(to_jsonb(p) ->> 'pubgencols', '') <> 'n' AS sound
                FROM pg_publication p WHERE pubname = ?)
            SELECT json_build_object(
                'snapshot', pg_current_snapshot()::text, 'micros', (extract(epoch FROM now()) * 1000000)::int8,
                'user', quote_ident(current_user), 'publication', (SELECT oid::int8 FROM publication),
                'version', (SELECT version FROM publication), 'owner', (SELECT pubowner::int8 FROM publication),
                'sound', (SELECT sound FROM publication),
                'tables', ARRAY(SELECT json_build_object(
                    'name', (SELECT nspname FROM pg_namespace WHERE oid = relnamespace) || '.' || relname,
                    'schema', relnamespace::regnamespace, 'last_number', relnatts,
                    'readable', has_table_privilege(oid, 'SELECT') AND has_schema_privilege(relnamespace, 'USAGE'),
                    'hidden', row_security_active(oid),
                    'membership', (SELECT oid::int8 FROM pg_publication_rel
                                   WHERE prrelid = root.oid AND prpubid = (SELECT oid FROM publication)),
                    'within', CASE WHEN relispartition THEN (
                        SELECT relid FROM pg_partition_ancestors(root.oid) WHERE relid <> root.oid AND (SELECT true
                            FROM pg_publication_rel WHERE prrelid = relid AND prpubid = (SELECT oid FROM publication)) LIMIT 1) END,
                    'constraint', (SELECT max(oid::int8) FROM pg_constraint WHERE conrelid = root.oid AND contype = 'p'),
                    'columns', ARRAY(
                        SELECT json_build_object('number', attnum, 'name', attname, 'type', atttypid::int8, 'generated', attgenerated)
                        FROM pg_attribute WHERE attrelid = root.oid AND attnum > 0 AND NOT attisdropped ORDER BY attnum),
                    'members', ARRAY(
                        WITH RECURSIVE tree(member, depth, link) AS (
                            SELECT root.oid, 0, ''
                            UNION ALL SELECT inhrelid, depth + 1, linked FROM tree, LATERAL (
                                SELECT inhrelid, xmin::text AS linked FROM pg_inherits WHERE inhparent = member OFFSET 0) i)
                        SELECT json_build_object('oid', member::int8, 'name', member::regclass, 'kind', c.relkind,
                            'logged', c.relpersistence = 'p', 'identity', c.relreplident, 'rows', c.reltuples::int8,
                            'unique', CASE WHEN x.indexrelid IS NULL THEN (
                      SELECT json_build_object('index', (SELECT quote_ident(relname) FROM pg_class WHERE oid = u.indexrelid),
                        'columns', string_agg(quote_ident(attname), ', ' ORDER BY n), 'filled', bool_and(attnotnull))
                      FROM pg_index u, generate_series(0, u.indnkeyatts - 1) n,
                        LATERAL (SELECT * FROM pg_attribute WHERE attrelid = member AND attnum = u.indkey[n] OFFSET 0) a
                      WHERE u.indrelid = member AND u.indisunique AND u.indisvalid AND u.indimmediate
                        AND u.indpred IS NULL AND u.indexprs IS NULL
                      GROUP BY u.indexrelid ORDER BY bool_and(attnotnull) DESC, count(*), u.indexrelid LIMIT 1) END,
                    'primary', indisprimary, 'deferrable', NOT indimmediate,
                            'files', concat_ws(' ', member, c.relfilenode, link, ARRAY(
                                SELECT attnum FROM pg_attribute WHERE attrelid = member AND attnum > 0 AND atthasmissing ORDER BY 1)),
                            'key', ARRAY(SELECT (SELECT attname FROM pg_attribute WHERE attrelid = member AND attnum = indkey[n])
                                         FROM generate_series(0, indnkeyatts - 1) n))
                        FROM tree CROSS JOIN LATERAL (SELECT * FROM pg_class WHERE oid = member OFFSET 0) c
                        LEFT JOIN LATERAL (SELECT * FROM pg_index WHERE indrelid = member AND indisvalid
                            AND CASE c.relreplident WHEN 'i' THEN indisreplident ELSE indisprimary END OFFSET 0) x ON true
                        ORDER BY depth, member),
                    'types', (
                        WITH RECURSIVE types(type) AS (
                            SELECT atttypid FROM pg_attribute WHERE attrelid = root.oid AND attnum > 0 AND atttypid >= 16384
                            UNION SELECT part FROM types, LATERAL (
                                SELECT unnest(ARRAY[typbasetype, typelem]
                                    || ARRAY(SELECT atttypid FROM pg_attribute WHERE attrelid = typrelid AND attnum > 0)
                                    || ARRAY(SELECT rngsubtype FROM pg_range WHERE rngtypid = type OR rngmultitypid = type)) AS part
                                FROM pg_type WHERE oid = type OFFSET 0) parts WHERE part >= 16384)
                        SELECT json_build_object(
                            'labels', ARRAY(SELECT unnest(ARRAY(
                                SELECT oid || '/' || xmin::text FROM pg_enum WHERE enumtypid = type)) FROM types ORDER BY 1),
                            'attributes', ARRAY(SELECT unnest(ARRAY(
                                SELECT concat_ws(' ', type, attnum, attname, atttypid, xmin) FROM pg_attribute
                                WHERE attrelid = (SELECT typrelid FROM pg_type WHERE oid = type) AND attnum > 0)) FROM types ORDER BY 1))))
                FROM unnest((SELECT ?::oid[])) wanted, LATERAL (SELECT * FROM pg_class WHERE oid = wanted OFFSET 0) root))""";

    /**
     * The result of one catalog read: the publication and some tables, as of one snapshot.
     *
     * @param sound whether the publication's options include every kind of change
     * @param tables the tables by OID. A dropped table is absent
     */
    public record Reading(
            Snapshot snapshot, Publication.Version publication, boolean sound, Map<Long, SourceTable> tables) {}

    /**
     * The MVCC snapshot of a catalog read, which determines the transactions that it has seen. pgoutput sends only the
     * low 32 bits of a transaction id. That suffices, because a slot keeps PostgreSQL from advancing by 2^31 ids.
     *
     * @param next the snapshot's {@code xmax}: no transaction from this id on had ended
     * @param open the lower ids of transactions that were still in progress
     * @param micros the source's time, in microseconds since the epoch
     */
    public record Snapshot(int next, Set<Integer> open, long micros) {

        /**
         * Parses the result of {@code pg_current_snapshot()}.
         *
         * @param text {@code XMIN:XMAX:OPEN,...}
         */
        static Snapshot parse(String text, long micros) {
            List<Integer> ids = Stream.of(text.split("[:,]"))
                    .map(id -> (int) Long.parseLong(id))
                    .toList();
            return new Snapshot(ids.get(1), Set.copyOf(ids.subList(2, ids.size())), micros);
        }

        public boolean sees(long xid) {
            return (int) xid - next < 0 && !open.contains((int) xid);
        }
    }

    /** Parses a table name given by the user. Double quotes are removed, and the schema defaults to {@code public}. */
    public static TableName parseName(String given) {
        if (given.contains("://")) {
            throw new UsageException("expected SCHEMA.TABLE, found an address");
        }
        return TableNames.parseWritable((given.contains(".") ? "" : "public.") + given.replace("\"", ""));
    }

    /**
     * Returns the OIDs of the relations that currently have these {@code SCHEMA.TABLE} names, by name. Unknown names
     * are omitted.
     */
    public Map<String, Long> resolve(Collection<String> names) throws SQLException {
        Map<String, Long> oids = new HashMap<>();
        for (List<String> row : source.sql().run("""
                SELECT name, c.oid FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
                JOIN (SELECT DISTINCT unnest(?::text[]) AS name) names ON name = nspname || '.' || relname""", (Object) names.toArray(String[]::new))) {
            if (oids.put(row.get(0), Long.valueOf(row.get(1))) != null) {
                throw FollowException.refusal("two tables have the name " + row.get(0), "Rename one of them");
            }
        }
        return oids;
    }

    /** Reads the tables that currently have these names. Unknown names are omitted. */
    public Map<TableName, SourceTable> readNamed(List<TableName> names) throws IOException, SQLException {
        Map<String, Long> oids = resolve(names.stream().map(TableName::toString).toList());
        Map<Long, SourceTable> tables = read(oids.values()).tables();
        Map<TableName, SourceTable> found = new HashMap<>();
        for (TableName name : names) {
            SourceTable table = tables.get(oids.getOrDefault(name.toString(), 0L));
            if (table != null) {
                found.put(name, table);
            }
        }
        return found;
    }

    public Reading read(Collection<Long> oids) throws SQLException, IOException {
        String ids = oids.stream().map(String::valueOf).collect(Collectors.joining(",", "{", "}"));
        ResponseFields all = ResponseFields.parse(
                source.sql().value(DESCRIPTION, source.name().inSource(), ids).getBytes(UTF_8));
        Map<Long, SourceTable> tables = new LinkedHashMap<>();
        for (ResponseFields description : objects(all, "tables")) {
            SourceTable table = parse(description, all.text("user"));
            tables.put(table.oid(), table);
        }
        return new Reading(
                Snapshot.parse(all.text("snapshot"), all.number("micros")),
                new Publication.Version(all.number("publication", 0), all.number("version", 0), all.number("owner", 0)),
                all.isTrue("sound"),
                tables);
    }

    private SourceTable parse(ResponseFields table, String user) throws IOException {
        List<ResponseFields> members = objects(table, "members");
        ResponseFields root = members.get(0);
        List<SourceDefinition.Column> columns = new ArrayList<>();
        List<String> omitted = new ArrayList<>();
        for (ResponseFields column : objects(table, "columns")) {
            String generated = column.text("generated");
            if (generated.isEmpty() || (generated.equals("s") && source.version() >= GENERATED_COLUMNS_VERSION)) {
                columns.add(SourceDefinition.parseColumn(column));
            } else {
                omitted.add(column.text("name"));
            }
        }
        // Include in the digest whether the table is a partition of another published table. As long as it is such a
        // partition, pgoutput sends its changes under the parent's OID.
        List<String> files = new ArrayList<>(List.of(table.number("constraint", 0) + " " + table.has("within")));
        Set<Long> oids = new HashSet<>();
        boolean full = true;
        long estimate = 0;
        for (ResponseFields member : members) {
            files.add(member.text("files"));
            oids.add(member.number("oid"));
            full &= member.text("identity").equals("f");
            estimate += member.text("kind").equals("r") ? Math.max(0, member.number("rows")) : 0;
        }
        List<String> key = root.items("key", String.class);
        ResponseFields types = table.object("types");
        List<String> attributes = types.items("attributes", String.class);
        SourceDefinition definition = new SourceDefinition(
                columns,
                (int) table.number("last_number"),
                Collections.disjoint(key, omitted) ? key : List.of(),
                digest(files),
                types.items("labels", String.class),
                attributes.isEmpty() ? "" : digest(attributes));
        return new SourceTable(
                table.text("name"),
                root.text("name"),
                root.number("oid"),
                root.text("kind").equals("p"),
                oids,
                omitted,
                root.isTrue("deferrable"),
                full,
                root.isTrue("primary"),
                table.number("membership", 0),
                estimate,
                definition,
                findProblem(table, members, omitted, user));
    }

    private static String digest(List<String> lines) {
        return HexFormat.of()
                .formatHex(Sha256.create().digest(String.join("\0", lines).getBytes(UTF_8)), 0, 16);
    }

    private @Nullable FollowException findProblem(
            ResponseFields table, List<ResponseFields> members, List<String> omitted, String user) throws IOException {
        String name = table.text("name");
        String sqlName = members.get(0).text("name");
        boolean partitioned = members.get(0).text("kind").equals("p");
        if (!partitioned && members.size() > 1) {
            return FollowException.refusal(
                    name + " is a parent by inheritance",
                    "Follow its children, or separate each of them",
                    "ALTER TABLE " + members.get(1).text("name") + " NO INHERIT " + sqlName + ";");
        } else if (table.has("within")) {
            String publication = source.name().inSource();
            return FollowException.refusal(
                    "the publication " + publication + " sends the rows of " + name + " as those of "
                            + table.text("within"),
                    "Capture only one of them. If the connector has both, run it with --remove --table " + name
                            + ". If it has neither, run",
                    "ALTER PUBLICATION " + publication + " DROP TABLE " + table.text("within") + ";");
        }
        String remedy = table.has("membership")
                ? "PostgreSQL may refuse its updates and deletes until you run follow with --remove --table " + name
                        + ", or"
                : "Run";
        List<FollowException> problems = new ArrayList<>();
        for (ResponseFields member : members) {
            if (!member.text("kind").matches("[rp]")) {
                return noTable(member);
            }
            if (!member.isTrue("logged")) {
                problems.add(FollowException.refusal(
                        member.text("name") + " is unlogged",
                        "Run",
                        "ALTER TABLE " + member.text("name") + " SET LOGGED;"));
            }
            try {
                requireKey(member, partitioned, omitted, remedy);
            } catch (FollowException problem) {
                problems.add(problem);
                if (member.text("kind").equals("p")) {
                    break; // Skip the partitions, which inherit their keys from this table.
                }
            }
        }
        addMissingRights(table, sqlName, user, problems);
        return problems.isEmpty() ? null : FollowException.all(problems);
    }

    public FollowException missing(TableName name) throws SQLException {
        String nearest = Spelling.nearest(
                name.toString(),
                source.sql().run("SELECT schemaname || '.' || tablename FROM pg_tables").stream()
                        .map(row -> row.get(0))
                        .toList());
        return FollowException.refusal(
                "PostgreSQL has no table " + name + (nearest == null ? "" : " (did you mean " + nearest + "?)"),
                "Name it as SCHEMA.TABLE");
    }

    private static FollowException noTable(ResponseFields member) throws IOException {
        String name = member.text("name");
        String kind = member.text("kind");
        return FollowException.refusal(
                name + " is "
                        + (kind.matches("[vm]") ? "a view" : kind.equals("f") ? "a foreign table" : "no table")
                        + ", so PostgreSQL's log does not have its rows",
                "Follow the tables that hold them");
    }

    /**
     * Throws unless a table or partition has a usable key and replica identity. PostgreSQL rejects updates of a
     * published table whose old rows it cannot identify.
     */
    private void requireKey(ResponseFields member, boolean partitioned, List<String> omitted, String remedy)
            throws IOException {
        String name = member.text("name");
        String alter = "ALTER TABLE " + name;
        String identity = member.text("identity");
        List<String> key = member.items("key", String.class);
        // A partitioned table needs its primary key as the identity, because a later partition inherits the primary
        // key, but not a replica identity.
        if (identity.equals("n")
                || (identity.equals("i") && (key.isEmpty() || (partitioned && !member.isTrue("primary"))))) {
            throw FollowException.refusal(
                    name + " needs a primary key as its replica identity",
                    remedy,
                    alter + " REPLICA IDENTITY DEFAULT;");
        }
        if (key.isEmpty() && member.has("unique")) {
            ResponseFields unique = member.object("unique");
            // Suggest REPLICA IDENTITY USING INDEX, which leaves the application's schema unchanged. Do not suggest it
            // for a table with REPLICA IDENTITY FULL, which it would replace.
            boolean usable = unique.isTrue("filled") && !partitioned && !identity.equals("f");
            throw FollowException.refusal(
                    name + " has no primary key, but a unique index on (" + unique.text("columns") + ")"
                            + (unique.isTrue("filled") ? "" : ", which can become one if no row has a null there"),
                    remedy,
                    alter
                            + (usable
                                    ? " REPLICA IDENTITY USING INDEX " + unique.text("index") + ";"
                                    : " ADD PRIMARY KEY (" + unique.text("columns") + ");"));
        }
        if (key.isEmpty()) {
            throw FollowException.refusal(
                    name + " has no primary key",
                    remedy + (partitioned ? "" : " one of these"),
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
                    remedy,
                    alter + " DROP CONSTRAINT NAME, ADD PRIMARY KEY ("
                            + key.stream().map(SqlSession::identifier).collect(Collectors.joining(", ")) + ");");
        }
        if (member.isTrue("deferrable") && !identity.equals("f")) {
            throw FollowException.refusal(name + " has a deferrable key", remedy, alter + " REPLICA IDENTITY FULL;");
        }
        if (identity.equals("f") && fullFails) {
            throw FollowException.refusal(
                    name + " has a virtual column in its replica identity",
                    remedy,
                    alter + " REPLICA IDENTITY DEFAULT;");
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

    private static void addMissingRights(ResponseFields table, String name, String user, List<FollowException> problems)
            throws IOException {
        if (!table.isTrue("readable")) {
            problems.add(FollowException.refusal(
                    "the user " + user + " may not read " + name,
                    "Let an admin run",
                    "GRANT USAGE ON SCHEMA " + table.text("schema") + " TO " + user + ";",
                    "GRANT SELECT ON " + name + " TO " + user + ";"));
        }
        if (table.isTrue("hidden")) {
            problems.add(FollowException.refusal(
                    "row security may hide rows of " + name, "Let an admin run", "ALTER ROLE " + user + " BYPASSRLS;"));
        }
    }

    public static List<ResponseFields> objects(ResponseFields parent, String name) throws IOException {
        try {
            return parent.objects(name, each -> each);
        } catch (MalformedException e) {
            throw new IOException(e.getMessage(), e);
        }
    }
}
