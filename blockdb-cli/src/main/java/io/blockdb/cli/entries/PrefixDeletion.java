package io.blockdb.cli.entries;

import io.blockdb.base.Author;
import io.blockdb.base.TableName;
import io.blockdb.cli.backend.Database;
import io.blockdb.cli.backend.DatabaseProvider;
import io.blockdb.cli.options.CliSession;
import io.blockdb.cli.options.Confirmation;
import io.blockdb.cli.options.UnknownTable;
import io.blockdb.cli.output.Column;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.cli.output.OutputFormat;
import io.blockdb.cli.output.ProgressBar;
import io.blockdb.cli.output.Rows;
import io.blockdb.db.KeyRange;
import io.blockdb.db.RefusedException;
import io.blockdb.db.TableInfo;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.WriteBatch;
import io.blockdb.service.Cut;
import io.blockdb.service.EntryDetail;
import io.blockdb.service.ReadPoint;
import io.blockdb.service.ScanCursor;
import io.blockdb.service.StoreScan;
import io.blockdb.service.StoreSnapshot;
import io.blockdb.text.CountFormat;
import io.blockdb.text.Text;
import io.blockdb.text.WriteLimits;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Implements {@code delete --prefix}, which deletes matching keys of a versioned table in batches. The keys are first
 * counted in a snapshot, for the user's confirmation. Keys that are added after that snapshot are kept.
 *
 * <p>Threading: not thread-safe.
 */
public final class PrefixDeletion {
    private static final int BATCH_KEYS = 1000;
    private static final int BATCH_BYTES = WriteLimits.BATCH_BYTES / 2;

    private static final List<Column> COLUMNS =
            List.of(Column.bytes("prefix", ""), Column.text("table", ""), Column.number("deleted", ""));

    private final CliSession session;
    private final TableName table;
    private final byte[] prefix;
    private final KeyRange range;
    private final Author onBehalfOf;
    private long deleted;
    private boolean uncommitted;

    /** The snapshot whose keys will be deleted, and the number of matching keys in it. */
    private record Plan(Cut cut, long keys) {}

    public PrefixDeletion(CliSession session, TableName table, byte[] prefix, Author onBehalfOf) {
        this.onBehalfOf = onBehalfOf;
        this.session = session;
        this.table = table;
        this.prefix = prefix;
        this.range = KeyRange.prefix(prefix);
    }

    /**
     * Counts the keys, asks for confirmation unless {@code yes} is set, and deletes them. Returns an {@link ExitCode}.
     */
    public int run(DatabaseProvider source, boolean yes, OutputFormat format) throws IOException {
        Plan plan = source.reading(this::plan);
        String keys = CountFormat.format(plan.keys(), "key") + " of table '" + table + "'"
                + (prefix.length == 0 ? "" : " with the prefix '" + Text.shown(prefix) + "'");
        if (plan.keys() > 0) {
            if (!yes
                    && !Confirmation.ask(
                            session, "Delete " + Text.printable(keys) + "?", "this would delete " + keys)) {
                session.messages().line("Nothing was deleted");
                return ExitCode.NO;
            }
            delete(source, plan);
        }
        if (format == OutputFormat.JSON) {
            try (Rows rows = Rows.object(session.out(), COLUMNS, false)) {
                rows.add(prefix, table.toString(), deleted);
            }
        } else {
            session.out()
                    .line(
                            deleted == 0
                                    ? "There was nothing to delete"
                                    : "Successfully deleted " + CountFormat.format(deleted, "key")
                                            + (uncommitted ? " in the open transaction" : ""));
        }
        return ExitCode.DONE;
    }

    private Plan plan(Database db) throws IOException {
        StoreSnapshot now = db.now();
        for (StoreSnapshot.Table listed : now.tables(false)) {
            TableInfo info = listed.info();
            if (info.name().equals(table) && info.policy() != TablePolicy.VERSIONED) {
                throw new RefusedException(
                        RefusedException.Reason.NOT_VERSIONED,
                        List.of(),
                        "table '" + table
                                + "' is write-once: nothing can be deleted from it (only from a versioned table)");
            }
        }
        long keys = now.count(table, range, session.cancellation()::check);
        if (keys == 0) {
            UnknownTable.note(db, table, session.messages());
        }
        return new Plan(now.cut(), keys);
    }

    private void delete(DatabaseProvider source, Plan plan) throws IOException {
        boolean done = false;
        try (ProgressBar bar = new ProgressBar(session, "Deleting")) {
            done = source.signing(db -> {
                try (ScanCursor keys =
                        db.read(ReadPoint.NOW.cut(plan.cut())).scan(StoreScan.of(table, range, EntryDetail.KEY))) {
                    List<byte[]> batch = new ArrayList<>();
                    int bytes = 0;
                    while (keys.next()) {
                        batch.add(keys.key());
                        bytes += keys.key().length;
                        if (batch.size() == BATCH_KEYS || bytes >= BATCH_BYTES) {
                            deleted += delete(db, batch);
                            batch.clear();
                            bytes = 0;
                            bar.show(deleted, plan.keys(), CountFormat.format(deleted, "key"));
                        }
                    }
                    deleted += delete(db, batch);
                }
                return true;
            });
        } finally {
            if (!done && deleted > 0) {
                session.messages()
                        .note(CountFormat.format(deleted, "key") + " were deleted; run the command again to delete the"
                                + " rest");
            }
        }
    }

    /**
     * Deletes those of the given keys that still exist, in one batch, and returns their number. If another client has
     * deleted some keys meanwhile, the batch is retried without those keys.
     */
    private long delete(Database db, List<byte[]> keys) throws IOException {
        List<byte[]> remaining = keys;
        while (!remaining.isEmpty()) {
            WriteBatch batch = new WriteBatch().onBehalfOf(onBehalfOf);
            remaining.forEach(key -> batch.delete(table, key));
            try {
                uncommitted = db.write(batch).height() < 0;
                return remaining.size();
            } catch (RefusedException e) {
                if (e.reason() != RefusedException.Reason.KEY_ABSENT) {
                    throw e;
                }
                List<byte[]> existing = existingKeys(db, remaining);
                if (existing.size() == remaining.size()) {
                    throw e;
                }
                remaining = existing;
            }
        }
        return 0;
    }

    private List<byte[]> existingKeys(Database db, List<byte[]> keys) throws IOException {
        byte[] last = keys.get(keys.size() - 1);
        KeyRange around = KeyRange.between(keys.get(0), Arrays.copyOf(last, last.length + 1));
        Set<ByteBuffer> existing = new HashSet<>();
        try (ScanCursor entries = db.now().scan(StoreScan.of(table, around, EntryDetail.KEY))) {
            while (entries.next()) {
                existing.add(ByteBuffer.wrap(entries.key()));
            }
        }
        return keys.stream()
                .filter(key -> existing.contains(ByteBuffer.wrap(key)))
                .toList();
    }
}
