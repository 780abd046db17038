package io.blockdb.cli.follow;

import io.blockdb.base.Author;
import io.blockdb.base.TableName;
import io.blockdb.text.CountFormat;
import java.io.IOException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** Writes the differences between a snapshot and the ledger. The first copy is the repair of an empty table. */
final class TableRepair {

    /** Smaller than a batch may be, so that a copy leaves the server to others too. */
    private static final int ROWS_MAX = 5_000;

    private final TableComparison comparison;
    private final LedgerWriter writer;
    private final FollowProgress progress;
    private List<RowWrite> rows = new ArrayList<>();
    private Notes notes = new Notes();
    private int weight;
    private long parts;
    private long differences;

    /** The ledger must be at the LSN of the snapshot. */
    TableRepair(Source source, SourceSnapshot snapshot, LedgerWriter writer, FollowProgress progress) {
        this.comparison = new TableComparison(source, snapshot, writer, progress);
        this.writer = writer;
        this.progress = progress;
    }

    void run(SourceTable table) throws IOException, SQLException {
        TableName name = table.name();
        FollowState before = writer.position().state();
        boolean events = before.table(name).events();
        FollowState.Status status = before.table(name).status();
        boolean first = status == FollowState.Status.NEW;
        progress.note(first ? "copying " + name : "comparing " + name + ": " + status.cause);
        FollowState during = before.with(table, events, table.key(), status);
        requireErasedRowsInPlace(table, events, status);
        differences = 0;
        comparison.run(table, events, (outcome, key, value, stored) -> {
            if (outcome.differs() || outcome == TableComparison.Outcome.ERASED) {
                RowWrite row = new RowWrite(
                        key,
                        value == null ? null : value.json(),
                        key,
                        events ? RowWrite.Mode.EVENT : RowWrite.Mode.REPLACE);
                if (rows.size() == ROWS_MAX || weight + notes.weight() + row.weight() > Part.WEIGHT_MAX) {
                    write(during, name, status, false);
                }
                if (!outcome.differs() || (events && stored.exists())) {
                    notes.add(outcome.differs() ? Notes.Kind.REUSED_EVENT_KEY : Notes.Kind.WITHHELD, key);
                } else {
                    add(row, stored, value != null && value.hashed());
                }
            }
        });
        FollowState after = during.with(table, events, table.key(), FollowState.Status.FOLLOWED);
        String result = CountFormat.format(differences, "row") + " of " + name;
        write(
                first || differences == 0 ? after : after.after(Part.REPAIR, result + " (" + status.cause + ")"),
                name,
                status,
                true);
        progress.note((first ? "copied " : "repaired ") + result);
    }

    /** Keys can change without a message in the log. An erased row would then look like a new one. */
    private void requireErasedRowsInPlace(SourceTable table, boolean events, FollowState.Status status)
            throws IOException, SQLException {
        boolean rewritten = status == FollowState.Status.CHANGED && !table.partitioned();
        RowKey erased = status == FollowState.Status.UNCERTAIN || (events && !rewritten)
                ? null
                : findErased(writer, table.name());
        if (erased == null) {
            return;
        }
        AtomicReference<RowKey> suspect = new AtomicReference<>();
        Set<TableComparison.Outcome> outcomes = EnumSet.noneOf(TableComparison.Outcome.class);
        comparison.run(table, events, (outcome, key, value, stored) -> {
            outcomes.add(outcome);
            if (value == null && (stored.erased() || rewritten)) {
                suspect.set(stored.erased() ? key : erased);
            }
        });
        RowKey moved = suspect.get();
        if (moved != null && outcomes.contains(TableComparison.Outcome.MISSING)) {
            throw wouldComeBack(moved, events, "if its row has a new key");
        }
    }

    static @Nullable RowKey findErased(RowStore store, TableName table) throws IOException {
        RowStore.Cursor records = store.scan(table);
        RowStore.Row row = records.next();
        while (row != null && !row.stored().erased()) {
            row = records.next();
        }
        return row == null ? null : row.key();
    }

    static FollowException wouldComeBack(RowKey erased, boolean event, String how) {
        return FollowException.refusal(
                "the erased value of " + erased + " would come back " + how,
                event
                        ? "Give the outbox its old name and keys, or use a new outbox"
                        : "Delete or clean the row in PostgreSQL, delete the record in BlockDB, and repeat this command");
    }

    private void add(RowWrite row, StoredRow stored, boolean hashed) {
        writer.expect(row.key(), stored);
        rows.add(row);
        weight += row.weight();
        differences++;
        if (hashed) {
            notes.add(Notes.Kind.HASHED, row.key());
        }
    }

    private void write(FollowState state, TableName table, FollowState.Status status, boolean complete)
            throws IOException {
        // A commit may begin at the LSN of the snapshot, but never one byte before it.
        writer.add(new Part(
                writer.position().with(state),
                status == FollowState.Status.NEW ? Part.COPY : Part.REPAIR,
                comparison.snapshot().lsn() - 1,
                ++parts,
                complete,
                Map.of("table", JsonText.quote(table.toString()), "cause", JsonText.quote(status.cause)),
                Author.NONE,
                rows,
                notes));
        writer.flush();
        rows = new ArrayList<>();
        notes = new Notes();
        weight = 0;
    }
}
