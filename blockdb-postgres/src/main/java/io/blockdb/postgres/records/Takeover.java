package io.blockdb.postgres.records;

import io.blockdb.base.TableName;
import io.blockdb.client.wire.ResponseFields;
import io.blockdb.postgres.columns.ColumnChoice;
import io.blockdb.postgres.source.Publication;
import io.blockdb.postgres.source.Source;
import io.blockdb.postgres.source.SourceCatalog;
import io.blockdb.postgres.source.SourceDefinition;
import io.blockdb.postgres.source.SourceTable;
import java.io.IOException;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;

/**
 * Continues a follower of release 0.3.0 with its slot, publication, epoch and position, even inside a transaction.
 *
 * <p>That release kept all tables in the record of the source, each with a fingerprint and no definition. An unchanged
 * fingerprint proves that nothing has happened since its last comparison. Then the present definition is as good as one
 * from that time.
 */
public final class Takeover {

    /** This must give exactly the text that 0.3.0 has stored. */
    private static final String FINGERPRINT = """
            WITH RECURSIVE root AS (SELECT * FROM pg_class WHERE oid = ?::oid), tree(oid, link) AS (
                SELECT oid, '' FROM root
                UNION ALL SELECT inhrelid, i.xmin::text FROM pg_inherits i JOIN tree ON inhparent = tree.oid
            ), types(oid) AS (
                SELECT reltype FROM root
                UNION SELECT unnest(ARRAY[typbasetype, typelem]
                    || ARRAY(SELECT atttypid FROM pg_attribute WHERE attrelid = typrelid AND attnum > 0)
                    || ARRAY(SELECT rngsubtype FROM pg_range WHERE oid IN (rngtypid, rngmultitypid)))
                FROM types JOIN pg_type USING (oid)
            )
            SELECT left(encode(sha256(convert_to(concat(
                ARRAY(SELECT (oid, relfilenode, link) FROM tree JOIN pg_class USING (oid) ORDER BY oid),
                ARRAY(SELECT (attname, atttypid, a.xmin) FROM types JOIN pg_type USING (oid)
                      JOIN pg_attribute a ON attrelid = typrelid AND attnum > 0 ORDER BY attrelid, attnum),
                ARRAY(SELECT (enumlabel, e.xmin) FROM pg_enum e JOIN types ON enumtypid = types.oid ORDER BY e.oid),
                ARRAY(SELECT oid FROM pg_constraint WHERE conrelid = root.oid AND contype = 'p')), 'UTF8')), 'hex'), 32)
            FROM root""";

    private Takeover() {}

    /** Gives each table a definition. The result is stored with one conditional write, or by a check not at all. */
    public static FollowState convert(Source source, FollowState old) throws SQLException, IOException {
        // Fingerprints and definitions come from one snapshot, so no migration fits between them.
        source.sql().execute("BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY");
        SourceCatalog.Reading reading = new SourceCatalog(source).read(old.oids(old.followed()));
        Map<TableName, TableState> tables = new TreeMap<>();
        for (TableName name : old.followed()) {
            TableState known = old.table(name);
            SourceTable found = reading.tables().get(known.oid());
            boolean same = found != null
                    && found.definition().hasKeyOf(known.definition())
                    && source.sql()
                            .value(FINGERPRINT, known.oid())
                            .equals(known.definition().files());
            TableState judged = same ? known : known.doubted(Doubt.Cause.MIGRATION, 0);
            tables.put(name, found == null ? judged : judged.seenAs(found));
        }
        source.sql().execute("COMMIT");
        // 0.3.0 did not store the owner. If the version differs, a new owner cannot be told from new options.
        Publication.Version now = reading.publication();
        boolean unaltered = now.oid() == old.publication().oid()
                && now.version() == old.publication().version();
        return old.with(tables).with(unaltered ? now : old.publication()).takenOver();
    }

    /**
     * Each definition has only the key's columns, and the fingerprint in the place of its files. It equals no real one.
     */
    static Map<TableName, TableState> parseTables(ResponseFields state) throws IOException {
        Map<TableName, TableState> tables = new TreeMap<>();
        for (ResponseFields table : SourceCatalog.objects(state, "tables")) {
            List<String> key = table.items("key", String.class);
            String[] types = table.text("key_types").split(",", -1);
            List<SourceDefinition.Column> columns = IntStream.range(0, Math.min(key.size(), types.length))
                    .mapToObj(i -> new SourceDefinition.Column(0, key.get(i), Long.parseLong(types[i])))
                    .toList();
            SourceDefinition definition =
                    new SourceDefinition(columns, 0, key, table.text("fingerprint"), List.of(), "");
            String status = table.text("status");
            Doubt.Cause cause = switch (status) {
                case "followed", "removed" -> null;
                case "uncertain" -> Doubt.Cause.UNCERTAIN;
                case "changed" -> Doubt.Cause.MIGRATION;
                case "repair" -> Doubt.Cause.REPAIR;
                case "new" -> Doubt.Cause.COPY;
                default -> throw new IOException("expected the status of a table, found '" + status + "'");
            };
            tables.put(
                    TableName.of(table.text("name")),
                    new TableState(
                            table.isTrue("events"),
                            table.items("oids", Long.class),
                            List.of(table.text("name")),
                            status.equals("removed") ? TableState.Status.REMOVED : TableState.Status.FOLLOWED,
                            membership(table, 0),
                            definition,
                            ColumnChoice.ALL,
                            false,
                            cause == null ? null : new Doubt(cause, 0, definition, "")));
        }
        return tables;
    }

    /** Each followed table has the publication's version. */
    static Publication.Version parsePublication(ResponseFields state) throws IOException {
        long version = 0;
        for (ResponseFields table : SourceCatalog.objects(state, "tables")) {
            version = table.text("status").equals("removed") ? version : membership(table, 1);
        }
        return new Publication.Version(state.number("publication"), version, 0);
    }

    /** A part of {@code PLACE/VERSION}. */
    private static long membership(ResponseFields table, int part) throws IOException {
        String[] parts = table.text("membership").split("/", -1);
        return parts.length == 2 ? Long.parseLong(parts[part]) : 0;
    }
}
