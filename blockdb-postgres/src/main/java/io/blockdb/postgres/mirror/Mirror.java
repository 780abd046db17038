package io.blockdb.postgres.mirror;

import io.blockdb.base.TableName;
import io.blockdb.client.wire.EntryCalls.WatchedEntry;
import io.blockdb.postgres.LedgerServer;
import io.blockdb.postgres.sql.SqlSession;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Replicates BlockDB's change stream to PostgreSQL over one connection. Rows and stream position are committed in the
 * same transaction, and only at batch boundaries. After any failure, a new instance therefore resumes at the stored
 * position.
 */
final class Mirror {

    private static final long COMMIT_NANOS = TimeUnit.MILLISECONDS.toNanos(200);
    private static final long IDLE_COMMIT_NANOS = TimeUnit.SECONDS.toNanos(5);

    /**
     * The lock timeout for replacing a view. The replacement waits for running queries, and all new queries queue
     * behind it, so it gives up quickly.
     */
    private static final int VIEW_WAIT_MILLIS = 100;

    private final LedgerServer server;
    private final SqlSession sql;
    private final MirrorCatalog catalog;
    private final String schema;
    private final MirrorProgress progress;
    private final List<MirroredTable> tables = new ArrayList<>();

    /** For each table, the number of field columns that its views currently have. */
    private final Map<MirroredTable, Integer> shownColumns = new HashMap<>();

    private final Set<MirroredTable> busyViews = new HashSet<>();
    private long copied;

    /**
     * Whether newly added tables were backfilled to the stored position. That position may lie inside a batch that also
     * writes to a new table. The first commit therefore waits until the stream has caught up, so that no batch is half
     * visible.
     */
    private boolean backfilled;

    Mirror(LedgerServer server, SqlSession sql, String schema, MirrorProgress progress) {
        this.server = server;
        this.sql = sql;
        this.schema = schema;
        this.catalog = new MirrorCatalog(sql, schema);
        this.progress = progress;
    }

    /** The number of entries that this instance has copied. */
    long copied() {
        return copied;
    }

    /**
     * Creates the missing tables and views, and opens the change stream at the mirror's stored position. These changes
     * are not committed yet.
     */
    MirrorFeed prepare(List<TableName> names, boolean rebuild) throws IOException, SQLException {
        catalog.lock();
        List<String> known = catalog.tableNames();
        if (!names.stream().map(TableName::toString).toList().containsAll(known)) {
            throw new UsageException("the schema has a copy of the tables " + known
                    + ": name each with --table, or choose another --schema");
        }
        List<MirroredTable> added = new ArrayList<>();
        for (TableName name : names) {
            MirroredTable table = catalog.table(name);
            boolean isNew = !known.contains(name.toString());
            if (isNew
                    || (rebuild
                            && sql.value("SELECT to_regclass(?)", table.entries())
                                    .isEmpty())) {
                sql.execute(
                        table.createTable() + ";" + table.createIndexes() + ";" + table.defineViews("CREATE", table));
                catalog.saveTable(table);
                added.add(table);
            } else if (rebuild) {
                new ErasedRows(sql, schema).save(table);
                sql.execute(table.defineViews("CREATE OR REPLACE", table) + "; TRUNCATE " + table.entries());
            }
            tables.add(table);
            shownColumns.put(table, table.shownColumns(sql));
        }
        MirrorPosition position = rebuild ? null : catalog.position();
        if (position == null && !rebuild && !known.isEmpty()) {
            throw new SQLException("the copy's position in _mirror was removed: --rebuild copies everything again");
        }
        if (position != null && !added.isEmpty()) {
            backfill(added, position);
            backfilled = true;
        }
        return new MirrorFeed(server, tables, position, progress);
    }

    /** Copies the entries of newly added tables up to the position that the other tables have reached. */
    private void backfill(List<MirroredTable> added, MirrorPosition position) throws IOException, SQLException {
        RowWriter rows = new RowWriter(sql, added, new ErasedRows(sql, schema), progress::warning);
        try (MirrorFeed feed = new MirrorFeed(server, added, null, progress)) {
            feed.replay(position, (ledger, entry, before) -> {
                if (before) {
                    rows.add(ledger, entry);
                    copied++;
                }
            });
        }
        rows.flush();
    }

    /**
     * Copies entries from the change stream and commits them periodically, until a failure occurs.
     *
     * @param once whether to return once it has copied all entries that existed when the stream was opened
     * @param committed runs after each commit
     */
    void follow(MirrorFeed feed, boolean once, Runnable committed) throws IOException, SQLException {
        RowWriter rows = new RowWriter(sql, tables, new ErasedRows(sql, schema), progress::warning);
        long committedAt = System.nanoTime();
        WatchedEntry uncommitted = null;
        for (boolean caughtUp = false; !(once && caughtUp); ) {
            WatchedEntry entry = feed.poll();
            if (entry != null) {
                rows.add(feed.ledgerOf(entry), entry);
                copied += entry.entry().revision().table().isSystem() ? 0 : 1;
                uncommitted = entry;
            }
            long waited = System.nanoTime() - committedAt;
            boolean due = uncommitted != null || !caughtUp
                    ? entry == null || waited >= COMMIT_NANOS
                    : waited >= IDLE_COMMIT_NANOS;
            if (!due || !feed.isBetweenBatches() || (uncommitted == null && !feed.isConnected())) {
                continue;
            }
            if (backfilled && !feed.position().hasReached(feed.end())) {
                continue;
            }
            rows.flush();
            long lag =
                    uncommitted == null ? 0 : Math.max(0, System.currentTimeMillis() * 1000 - uncommitted.timestamp());
            commit(feed.position(), lag);
            committed.run();
            committedAt = System.nanoTime();
            uncommitted = null;
            if (caughtUp) {
                progress.showFollowing(copied, lag);
            } else if (feed.position().hasReached(feed.end())) {
                caughtUp = true;
                if (!once) {
                    progress.note("the copy is up to date, and follows the ledger until Ctrl-C");
                }
            } else {
                progress.showCatchingUp(feed.position(), feed.end());
            }
        }
    }

    private void commit(MirrorPosition position, long lag) throws SQLException {
        for (MirroredTable table : tables) {
            int columns = table.columns().size();
            if (shownColumns.getOrDefault(table, 0) < columns) {
                catalog.saveTable(table);
                if (sql.executeWithin(VIEW_WAIT_MILLIS, table.defineViews("CREATE OR REPLACE", table))) {
                    shownColumns.put(table, columns);
                    busyViews.remove(table);
                } else if (busyViews.add(table)) {
                    progress.note("table '" + table.name()
                            + "' gets its new columns later, because a transaction uses its views");
                }
            }
        }
        catalog.savePosition(position, lag);
        sql.commit();
    }
}
