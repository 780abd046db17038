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
 * Upgrades the stored state of a release 0.3.0 connector, keeping its slot, publication, epoch and position, even in
 * the middle of a transaction.
 *
 * <p>That release stored all tables in the source's record, each with a catalog fingerprint instead of a definition. An
 * unchanged fingerprint proves that the table has not been migrated since its last comparison, so the current
 * definition can be adopted without another comparison.
 */
public final class Takeover {

    /**
     * The query that computes a table's catalog fingerprint. It must give exactly the string that release 0.3.0 stored.
     */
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

    /**
     * Converts a state of release 0.3.0: each table gets its current definition, and is put in doubt if its fingerprint
     * has changed. The caller stores the result with a conditional write, or only uses it for a read-only check.
     */
    public static FollowState convert(Source source, FollowState old) throws SQLException, IOException {
        // Read fingerprints and definitions in one snapshot, so that no migration can fall between them.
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
        // Release 0.3.0 did not store the publication's owner. If the publication's version differs, a new owner cannot
        // be distinguished from changed options. Keep the old version then, so that the difference is reported as a
        // gap.
        Publication.Version now = reading.publication();
        boolean unaltered = now.oid() == old.publication().oid()
                && now.version() == old.publication().version();
        return old.with(tables).with(unaltered ? now : old.publication()).takenOver();
    }

    /**
     * Parses the tables in a state of release 0.3.0. Each gets a stand-in definition with only the key columns, and the
     * fingerprint as its {@code files}, so it equals no real definition.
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

    /** Extracts the publication's version from a state of release 0.3.0, which stores it with each captured table. */
    static Publication.Version parsePublication(ResponseFields state) throws IOException {
        long version = 0;
        for (ResponseFields table : SourceCatalog.objects(state, "tables")) {
            version = table.text("status").equals("removed") ? version : membership(table, 1);
        }
        return new Publication.Version(state.number("publication"), version, 0);
    }

    /**
     * Parses one half of a table's field {@code membership}, {@code OID/VERSION}: the OID of its
     * {@code pg_publication_rel} row (0) or the publication's version (1). Returns 0 if the field has another form.
     */
    private static long membership(ResponseFields table, int part) throws IOException {
        String[] parts = table.text("membership").split("/", -1);
        return parts.length == 2 ? Long.parseLong(parts[part]) : 0;
    }
}
