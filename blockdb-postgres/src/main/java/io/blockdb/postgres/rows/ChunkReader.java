package io.blockdb.postgres.rows;

import io.blockdb.postgres.columns.ColumnChoice;
import io.blockdb.postgres.columns.ColumnFilter;
import io.blockdb.postgres.columns.HashSecret;
import io.blockdb.postgres.source.Source;
import io.blockdb.postgres.source.SourceCatalog;
import io.blockdb.postgres.source.SourceDefinition;
import io.blockdb.postgres.source.SourceTable;
import io.blockdb.postgres.sql.SqlSession;
import java.io.IOException;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import org.jspecify.annotations.Nullable;

/**
 * Reads a PostgreSQL table in chunks, in the order of its key's index (keyset pagination). It holds the table's lock
 * only while PostgreSQL reads one chunk.
 *
 * <p>A single request takes the lock, fills a {@code WITH HOLD} cursor and commits, and the rows are fetched
 * afterwards. Releasing the lock therefore never depends on this process. A client that stalled in the middle of a
 * plain query would keep the lock beyond any timeout.
 *
 * <p>Threading: not thread-safe.
 */
public final class ChunkReader {

    /**
     * The {@code lock_timeout} of a chunk query. It is below PostgreSQL's default {@code deadlock_timeout}, so in a
     * deadlock the connector's query aborts, not the application's.
     */
    private static final int LOCK_MILLIS = 100;

    private static final int STATEMENT_MILLIS = 500;
    private static final int STATEMENT_MILLIS_MAX = 60_000;
    private static final int ROWS_MIN = 16;
    private static final int ROWS_MAX = 20_000;

    /**
     * The approximate limit on the bytes of a chunk. It bounds heap use. It also bounds the duration of the cursor's
     * {@code COMMIT}, which reads the TOAST values and is subject to no timeout.
     */
    private static final long BYTES_MAX = 6 << 20;

    /** The approximate heap overhead of a cell, beyond its text. */
    private static final int CELL_BYTES = 32;

    private static final String QUERY_CANCELED = "57014";

    private final Source source;
    private final HashSecret secret;
    private final @Nullable String snapshot;
    private final TypeConverters types;
    private int rowLimit = 1_000;
    private int statementMillis = STATEMENT_MILLIS;

    /** The key column values after which the next chunk begins; empty for the first chunk. */
    private List<String> lastKey = List.of();

    /**
     * Consecutive rows of a table, in key order.
     *
     * @param last whether the table has no rows after these
     */
    public record Chunk(RowFormat format, List<List<Cell>> rows, boolean last) {}

    /**
     * Creates a reader that starts at the table's first row.
     *
     * @param snapshot the name of an exported snapshot in which all chunks are read; null to read each in a new
     *     snapshot
     */
    public ChunkReader(Source source, HashSecret secret, @Nullable String snapshot) {
        this.source = source;
        this.secret = secret;
        this.snapshot = snapshot;
        this.types = new TypeConverters(source);
    }

    /** Advances the reader past a chunk. Until then, {@link #read} starts at the same row again. */
    public void pass(Chunk chunk) {
        if (!chunk.rows().isEmpty()) {
            lastKey = chunk.format().keyTexts(chunk.rows().get(chunk.rows().size() - 1));
        }
    }

    /**
     * Reads the next chunk. Returns null if the table is locked, the query times out, or the table no longer matches
     * its definition. The chunk is valid only if a later catalog read finds the same definition: a rewritten table
     * looks empty in an older snapshot, and enum labels are converted to text after the lock is released.
     */
    public @Nullable Chunk read(SourceTable table, ColumnChoice choice) throws IOException, SQLException {
        SourceDefinition definition = table.definition();
        try {
            source.sql().execute(declaration(table));
            ColumnFilter filter = choice.forRows(definition.numberedColumns(), definition.key(), secret);
            return fetch(new RowFormat(RowFormat.columnsOf(definition), definition.key(), types, filter));
        } catch (SQLException e) {
            String state = String.valueOf(e.getSQLState());
            boolean migrated = state.matches("42(P01|703)|3F000|22012") || hasChanged(table, e);
            if (!migrated && !state.equals(SqlSession.LOCK_NOT_AVAILABLE) && !state.equals(QUERY_CANCELED)) {
                throw e;
            }
            source.sql().execute("ROLLBACK; CLOSE ALL");
            if (state.equals(QUERY_CANCELED)) {
                // Reduce the chunk size or, if it is at its minimum, raise the timeout. With thousands of partitions,
                // planning alone can exceed the timeout, and the comparison must still finish.
                statementMillis =
                        rowLimit > ROWS_MIN ? statementMillis : Math.min(2 * statementMillis, STATEMENT_MILLIS_MAX);
                rowLimit = Math.max(ROWS_MIN, rowLimit / 8);
            }
            return null;
        }
    }

    /**
     * Runs {@link #read} in a new thread. Until the task is awaited, nobody may use this reader or the source's
     * connection.
     */
    public FutureTask<@Nullable Chunk> readInBackground(SourceTable table, ColumnChoice choice) {
        FutureTask<@Nullable Chunk> task = new FutureTask<>(() -> read(table, choice));
        Thread thread = new Thread(task, "blockdb-follow-chunk");
        thread.setDaemon(true);
        thread.start();
        return task;
    }

    public static @Nullable Chunk await(FutureTask<@Nullable Chunk> task) throws IOException, SQLException {
        try {
            return task.get();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new CancellationException();
        } catch (ExecutionException e) {
            if (e.getCause() instanceof SQLException failure) {
                throw failure;
            } else if (e.getCause() instanceof IOException failure) {
                throw failure;
            }
            throw new IllegalStateException(e.getCause());
        }
    }

    /**
     * Returns whether a failed query is explained by a change of the table's definition. A migration can break the
     * query in many ways, for example with a key type that no longer accepts the last key read.
     */
    private boolean hasChanged(SourceTable table, SQLException failure) throws IOException, SQLException {
        if (SqlSession.isTransient(failure)) {
            return false;
        }
        source.sql().execute("ROLLBACK");
        SourceTable now =
                new SourceCatalog(source).read(List.of(table.oid())).tables().get(table.oid());
        return now == null || !now.definition().equals(table.definition()) || now.problem() != null;
    }

    private String declaration(SourceTable table) throws SQLException {
        SourceDefinition definition = table.definition();
        // For each column, look up whether its values can be long. For key columns, the base type and the schema of its
        // operators are needed too.
        Map<String, List<String>> facts = new HashMap<>();
        for (List<String> row : source.sql().run("""
                SELECT attname, (attstorage <> 'p' OR attlen < 0)::text,
                    format_type(coalesce(nullif(typbasetype, 0), atttypid), -1),
                    (SELECT opcnamespace::regnamespace FROM pg_opclass
                     WHERE opcintype IN (atttypid, typbasetype) AND opcdefault AND atttypid >= 16384 LIMIT 1)
                FROM pg_attribute JOIN pg_type t ON t.oid = atttypid WHERE attrelid = ?::oid AND attnum > 0""", table.oid())) {
            facts.put(row.get(0), row);
        }
        StringJoiner columns = new StringJoiner(", ");
        StringJoiner aliases = new StringJoiner(", ");
        StringJoiner size =
                new StringJoiner(" + ").add(CELL_BYTES * (definition.columns().size() + 1) + "::int8");
        for (SourceDefinition.Column column : definition.columns()) {
            String name = SqlSession.identifier(column.name());
            columns.add(name + " AS c" + column.number());
            aliases.add("c" + column.number());
            if (Boolean.parseBoolean(facts(facts, column.name()).get(1))) {
                // Estimate each row's size. Only a compressed value must be read to find its size.
                size.add(("CASE WHEN pg_catalog.pg_column_compression(%1$s) IS NULL"
                                + " THEN coalesce(pg_catalog.pg_column_size(%1$s), 0)"
                                + " ELSE pg_catalog.octet_length(%1$s::text) END")
                        .formatted(name));
            }
        }
        StringJoiner order = new StringJoiner(", ");
        StringJoiner bound = new StringJoiner(", ");
        Set<String> path = new LinkedHashSet<>(List.of("pg_catalog"));
        for (int i = 0; i < definition.key().size(); i++) {
            List<String> key = facts(facts, definition.key().get(i));
            order.add("t." + SqlSession.identifier(key.get(0)) + "::" + key.get(2));
            bound.add(lastKey.isEmpty() ? "" : SqlSession.literal(lastKey.get(i)) + "::" + key.get(2));
            // Add the operators' schema to the search path, so that > on an extension type such as citext is the
            // operator by which the index sorts.
            path.add(key.get(3).isEmpty() ? "pg_catalog" : key.get(3));
        }
        // The division by zero fails the request if the table's name now belongs to another table. COMMIT materialises
        // the cursor and ignores statement_timeout, so MOVE runs the query first, under the timeout, and leaves its
        // pages cached.
        return """
                BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY; %1$s
                SET LOCAL lock_timeout = %2$s; SET LOCAL statement_timeout = %3$s; SET LOCAL search_path = %4$s, pg_temp;
                SET LOCAL work_mem = '16MB';
                LOCK %5$s IN ACCESS SHARE MODE; SELECT 1 / (%6$s::regclass::oid = %7$s::oid)::int;
                DECLARE chunk SCROLL CURSOR WITH HOLD FOR SELECT %8$s, total FROM (
                    SELECT %9$s, %10$s AS size, pg_catalog.sum(%10$s) OVER (ORDER BY %11$s ROWS UNBOUNDED PRECEDING) AS total
                    FROM %5$s t %12$s ORDER BY %11$s LIMIT %13$s) sized WHERE total - size < %14$s;
                MOVE ALL IN chunk; MOVE ABSOLUTE 0 IN chunk; COMMIT""".formatted(
                        snapshot == null ? "" : "SET TRANSACTION SNAPSHOT " + SqlSession.literal(snapshot) + ";",
                        LOCK_MILLIS,
                        statementMillis,
                        String.join(", ", path),
                        (table.partitioned() ? "" : "ONLY ") + table.sqlName(),
                        SqlSession.literal(table.sqlName()),
                        table.oid(),
                        aliases,
                        columns,
                        size,
                        order,
                        lastKey.isEmpty() ? "" : "WHERE (" + order + ") > (" + bound + ")",
                        rowLimit,
                        BYTES_MAX);
    }

    private static List<String> facts(Map<String, List<String>> facts, String column) throws SQLException {
        List<String> found = facts.get(column);
        if (found == null) {
            throw new SQLException("the column " + column + " has gone", "42703");
        }
        return found;
    }

    private Chunk fetch(RowFormat format) throws SQLException {
        List<List<Cell>> fetched = new ArrayList<>();
        long bytes = 0;
        try (Statement statement = ((Connection) source.sql().driver()).createStatement()) {
            statement.execute("FETCH ALL FROM chunk; CLOSE chunk");
            for (ResultSet result = statement.getResultSet(); result.next(); ) {
                List<Cell> row = new ArrayList<>(format.width());
                for (int i = 1; i <= format.width(); i++) {
                    row.add(Cell.of(result.getString(i)));
                }
                fetched.add(row);
                bytes = result.getLong(format.width() + 1);
            }
        }
        boolean full = bytes >= BYTES_MAX;
        Chunk chunk = new Chunk(format, fetched, !full && fetched.size() < rowLimit);
        // Adapt the row limit to the number of rows that fit into a chunk. PostgreSQL computes the size of every row up
        // to the limit, so a much higher limit would waste work.
        rowLimit = Math.max(ROWS_MIN, Math.min(ROWS_MAX, full ? fetched.size() + 1 : 4 * rowLimit));
        return chunk;
    }
}
