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
 * Copies the feed over one connection to PostgreSQL. Rows and position commit together, and only between batches. So
 * after any failure a new instance continues at the position that it finds.
 */
final class Mirror {

    private static final long COMMIT_NANOS = TimeUnit.MILLISECONDS.toNanos(200);
    private static final long IDLE_COMMIT_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** A change of a view waits for running reports, and all new reports wait behind it. So it gives up soon. */
    private static final int VIEW_WAIT_MILLIS = 100;

    private final LedgerServer server;
    private final SqlSession sql;
    private final MirrorCatalog catalog;
    private final String schema;
    private final MirrorProgress progress;
    private final List<MirroredTable> tables = new ArrayList<>();

    /** The number of fields that the views of a table show. */
    private final Map<MirroredTable, Integer> shown = new HashMap<>();

    private final Set<MirroredTable> busyViews = new HashSet<>();
    private long copied;

    /** The old position may lie inside a batch that goes on in a new table. So the first commit waits for the end. */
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

    /** Creates what the schema lacks, and opens the feed at the position of the copy. Commits none of this. */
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
            shown.put(table, table.shownColumns(sql));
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

    /** Brings new tables to the position of the others. */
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
     * Copies entries until something fails.
     *
     * @param once whether to return at the end of the feed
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
            if (shown.getOrDefault(table, 0) < columns) {
                catalog.saveTable(table);
                if (sql.executeWithin(VIEW_WAIT_MILLIS, table.defineViews("CREATE OR REPLACE", table))) {
                    shown.put(table, columns);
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
