package io.blockdb.postgres.compare;

import io.blockdb.base.TableName;
import io.blockdb.base.TimeText;
import io.blockdb.client.rows.JsonText;
import io.blockdb.postgres.changes.Freshness;
import io.blockdb.postgres.changes.KeySet;
import io.blockdb.postgres.changes.MigrationWatcher;
import io.blockdb.postgres.columns.HashSecret;
import io.blockdb.postgres.ledger.LedgerWriter;
import io.blockdb.postgres.progress.FollowProgress;
import io.blockdb.postgres.records.Doubt;
import io.blockdb.postgres.records.FollowState;
import io.blockdb.postgres.records.Notes;
import io.blockdb.postgres.records.Part;
import io.blockdb.postgres.records.Position;
import io.blockdb.postgres.records.RowKey;
import io.blockdb.postgres.records.RowStore;
import io.blockdb.postgres.records.RowWrite;
import io.blockdb.postgres.records.StoredRow;
import io.blockdb.postgres.records.TableState;
import io.blockdb.postgres.rows.Cell;
import io.blockdb.postgres.rows.ChunkReader;
import io.blockdb.postgres.rows.RowFormat;
import io.blockdb.postgres.source.FollowException;
import io.blockdb.postgres.source.Source;
import io.blockdb.postgres.source.SourceDefinition;
import io.blockdb.postgres.source.SourceTable;
import io.blockdb.text.CountFormat;
import java.io.IOException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.FutureTask;
import org.jspecify.annotations.Nullable;

/**
 * Ends the doubt of one table while the stream goes on. It writes the differences between rows and records, without a
 * user. The initial load is the repair of an empty table.
 *
 * <p>It works in steps, and the stream passes a watermark between two steps. A chunk is read in one step and applied in
 * the next. By then, the stream has applied every change that the chunk has seen. So if a key is still stale, nobody
 * has changed its row since the cut, and the chunk has that row as it is at the position. A fresh key needs nothing
 * from the chunk, apart from unknown values. A record that is stale after the last chunk has no row.
 *
 * <p>Threading: one thread at a time.
 */
public final class TableRepair {

    /** Smaller than a batch may be, so that a copy leaves the server to others too. */
    private static final int ROWS_MAX = 5_000;

    /** How many records a step scans. */
    private static final int SCAN_MAX = 20_000;

    enum Step {
        /** The next step must wait for a watermark. */
        WORKED,
        /** The table is locked or being altered. */
        BLOCKED,
        DONE
    }

    /**
     * The comparison cannot go on until a person acts. It has written nothing wrong, and other tables are not affected.
     */
    static final class HaltException extends Exception {
        private static final long serialVersionUID = 1L;

        final FollowException refusal;

        HaltException(FollowException refusal) {
            super(refusal);
            this.refusal = refusal;
        }
    }

    private enum Phase {
        /** Looks for stale and erased records. */
        SURVEY,
        CHUNKS,
        /** Finds the records without a row. */
        SWEEP
    }

    private final Source source;
    private final MigrationWatcher watcher;
    private final LedgerWriter writer;
    private final HashSecret secret;
    private final FollowProgress progress;
    private final TableName name;
    private final Freshness freshness;
    private final Doubt doubt;
    private final TableComparison comparison;

    /** Whether a migration of a whole table may have changed its keys. */
    private final boolean rewritten;

    private Phase phase = Phase.SURVEY;
    private RowStore.@Nullable Cursor records;
    private ChunkReader reader;
    private ChunkReader.@Nullable Chunk chunk;
    private long disturbancesAtChunk;
    private long disturbancesAtPass;

    /** If there is none, a stale key has no record, and nothing is left to delete. That keeps an initial load quick. */
    private boolean hasStaleRecords;

    /** Null unless the present pass only looks for an erased row under a new key. */
    private @Nullable Probe probe;

    private Position position;
    private List<RowWrite> rows = new ArrayList<>();
    private Notes notes = new Notes();
    private int weight;
    private long parts;
    private long compared;
    private long differences;

    /** The differences that only fill values which the stream has left unknown. */
    private long fills;

    /** Keys can change without a message in the log. An erased row would then look like a new one. */
    private static final class Probe {
        final RowKey erased;
        final KeySet present = new KeySet();
        boolean foundNewRow;

        Probe(RowKey erased) {
            this.erased = erased;
        }
    }

    /** The stream must have passed the table's cut. */
    TableRepair(
            Source source,
            MigrationWatcher watcher,
            LedgerWriter writer,
            HashSecret secret,
            FollowProgress progress,
            TableName name) {
        this.source = source;
        this.watcher = watcher;
        this.writer = writer;
        this.secret = secret;
        this.progress = progress;
        this.name = name;
        freshness = Objects.requireNonNull(watcher.freshness(name));
        assert freshness.isPastCut();
        doubt = Objects.requireNonNull(state().doubt());
        comparison = new TableComparison(writer, name, state().events(), isCopy() || doubt.cause() == Doubt.Cause.GAP);
        SourceTable table = watcher.found(name);
        rewritten = doubt.cause() == Doubt.Cause.MIGRATION && table != null && !table.partitioned();
        reader = new ChunkReader(source, secret, null);
        position = writer.position();
    }

    private TableState state() {
        return writer.state().table(name);
    }

    /** Whether its work still counts. A new cause of doubt makes it useless. */
    boolean isCurrent() {
        return freshness.equals(watcher.freshness(name));
    }

    /**
     * Does a bounded piece of the work.
     *
     * @param reached between two transactions, and after a watermark that was emitted after the last step
     */
    Step step(Position reached) throws IOException, SQLException, HaltException {
        assert isCurrent() && reached.partial() == null;
        position = reached;
        SourceTable table = watcher.found(name);
        if (table == null) {
            recordDrop();
            return Step.DONE;
        }
        requireComparable(table);
        if (phase == Phase.SURVEY && !survey()) {
            return Step.WORKED;
        }
        ChunkReader.Chunk ready = chunk;
        chunk = null;
        if (ready != null && !ready.last()) {
            // PostgreSQL reads the next chunk while BlockDB takes this one.
            // Writing does not use the source's connection.
            reader.pass(ready);
            FutureTask<ChunkReader.@Nullable Chunk> next = reader.readInBackground(table, state().choice());
            apply(ready);
            writePending();
            Step step = accept(ChunkReader.await(next), table);
            progress.showComparing(source, name, compared, table.estimate());
            return step;
        } else if (ready != null) {
            apply(ready);
            phase = Phase.SWEEP;
        }
        if (phase == Phase.SWEEP && sweep()) {
            if (probe == null && freshness.disturbances() == disturbancesAtPass) {
                finish();
                return Step.DONE;
            }
            // After a probe comes the real pass. After a disturbed one, another fills the unknown values that are left.
            probe = null;
            beginPass();
        }
        writePending();
        return phase == Phase.CHUNKS ? accept(reader.read(table, state().choice()), table) : Step.WORKED;
    }

    /** No row may wait beyond its step, because the stream may change it then. */
    private void writePending() throws IOException {
        if (!rows.isEmpty() || !notes.keys().isEmpty()) {
            write(writer.state(), false);
        }
    }

    private void requireComparable(SourceTable table) throws HaltException {
        SourceDefinition definition = table.definition();
        if (table.problem() != null) {
            throw new HaltException(table.problem());
        } else if (state().choice()
                .forRows(definition.numberedColumns(), definition.key(), secret)
                .exposesKey()) {
            throw new HaltException(FollowException.refusal(
                    "the key " + definition.key() + " of " + name + " has a column that is left out",
                    "Give the table another key, or run follow with --remove --table " + name));
        }
    }

    /** The cut has passed, so the ledger has the table's last change. */
    private void recordDrop() throws IOException {
        writer.store(position);
        writer.record(
                writer.state().with(name, state().ended(TableState.Status.DROPPED)),
                Part.DROPPED,
                Map.of("table", JsonText.quote(name.toString())));
        watcher.ended(name);
        progress.note(state().sourceName() + " was dropped. Its records stay in '" + name + "'");
    }

    /** Returns whether it is done. */
    private boolean survey() throws IOException, HaltException {
        if (records == null) {
            progress.note(isCopy() ? "copying " + name : "comparing " + name + ": " + doubt.cause().text);
            records = writer.scan(name);
        }
        boolean rekeyed = !state().definition().hasKeyOf(doubt.before());
        boolean keysMayDiffer =
                rekeyed || (doubt.cause() != Doubt.Cause.UNCERTAIN && (rewritten || !comparison.events()));
        for (int left = SCAN_MAX; probe == null && (keysMayDiffer || !hasStaleRecords); left--) {
            if (left == 0) {
                return false;
            }
            RowStore.Row record = records.next();
            if (record == null) {
                break;
            }
            hasStaleRecords = hasStaleRecords || !freshness.isFresh(record.key());
            if (record.stored().erased() && rekeyed) {
                throw halt(record.key(), "under the new key");
            } else if (record.stored().erased() && keysMayDiffer) {
                probe = new Probe(record.key());
                hasStaleRecords = true;
            }
        }
        beginPass();
        return true;
    }

    private void beginPass() {
        if (probe == null) {
            freshness.clearErasures();
        }
        phase = Phase.CHUNKS;
        records = null;
        reader = new ChunkReader(source, secret, null);
        disturbancesAtPass = freshness.disturbances();
        compared = 0;
    }

    /** Keeps a chunk that this step has read, unless the table was migrated meanwhile. */
    private Step accept(ChunkReader.@Nullable Chunk read, SourceTable table) throws IOException, SQLException {
        disturbancesAtChunk = freshness.disturbances();
        watcher.read(List.of(name));
        chunk = isCurrent() && state().definition().equals(table.definition()) ? read : null;
        return chunk == null ? Step.BLOCKED : Step.WORKED;
    }

    private void apply(ChunkReader.Chunk read) throws IOException {
        compared += read.rows().size();
        RowFormat format = read.format();
        Map<RowKey, List<Cell>> stale = new LinkedHashMap<>();
        Map<RowKey, List<Cell>> fresh = new LinkedHashMap<>();
        Probe probing = probe;
        for (Map.Entry<RowKey, List<Cell>> row : comparison.keyed(read).entrySet()) {
            RowKey key = row.getKey();
            boolean isStale =
                    probing == null ? freshness.refresh(key) : probing.present.add(key) && !freshness.isFresh(key);
            (isStale ? stale : fresh).put(key, row.getValue());
        }
        if (probing != null) {
            writer.lookUp(List.copyOf(stale.keySet()), (key, stored) -> probing.foundNewRow |= !stored.exists());
            return;
        }
        if (hasStaleRecords) {
            comparison.compare(format, stale, this::repair);
        } else {
            for (Map.Entry<RowKey, List<Cell>> row : stale.entrySet()) {
                add(row.getKey(), format.value(row.getValue(), Map.of()), StoredRow.ABSENT);
            }
        }
        // A value that is still unknown was set by no change since the cut. So the chunk has it, however old it is.
        if (freshness.hasIncomplete() && freshness.disturbances() == disturbancesAtChunk) {
            writer.lookUp(List.copyOf(fresh.keySet()), (key, stored) -> {
                byte[] json = stored.value();
                if (json != null && RowFormat.isIncomplete(json)) {
                    RowFormat.Value filled = format.fill(json, Objects.requireNonNull(fresh.get(key)));
                    if (!Arrays.equals(filled.json(), json)) {
                        add(key, filled, stored);
                        fills++;
                    }
                }
            });
        }
    }

    private void repair(TableComparison.Outcome outcome, RowKey key, RowFormat.Value value, StoredRow stored)
            throws IOException {
        if (outcome == TableComparison.Outcome.ERASED) {
            makeRoom(key.weight());
            notes.add(Notes.Kind.WITHHELD, key);
            if (comparison.events() && mayLackInserts()) {
                progress.warnOnce("rows of " + name + " have the keys of erased events, so they are not recorded."
                        + " --check lists them. If one is a new event, delete it and insert it again");
            }
        } else if (outcome == TableComparison.Outcome.CHANGED && comparison.events() && !mayLackInserts()) {
            makeRoom(key.weight());
            notes.add(Notes.Kind.UPDATED_EVENT, key.inSource());
        } else if (outcome == TableComparison.Outcome.OLDER_EVENT && mayLackInserts()) {
            makeRoom(key.weight());
            notes.add(Notes.Kind.POSSIBLY_NEW_EVENT, key.inSource());
        } else if (outcome.differs()) {
            add(key, value, stored);
            if (comparison.events() && !key.equals(key.inSource())) {
                notes.add(Notes.Kind.REUSED_EVENT_KEY, key.inSource());
                notes.add(Notes.Kind.POSSIBLY_OLD_EVENT, key);
            }
        }
    }

    /** Otherwise the stream has brought each event, and a row that differs was only updated or migrated. */
    private boolean mayLackInserts() {
        return switch (doubt.cause()) {
            case REPAIR, GAP, COPY -> true;
            case UNCERTAIN, MIGRATION, COLUMNS -> false;
        };
    }

    /** Returns whether it is done. A record that was stale when the scan began, and still is, has not changed. */
    private boolean sweep() throws IOException, HaltException {
        if (!hasStaleRecords || (probe == null ? comparison.events() : !probe.foundNewRow)) {
            return true;
        }
        if (records == null) {
            records = writer.scan(name);
        }
        for (int left = SCAN_MAX; left > 0; left--) {
            RowStore.Row record = records.next();
            if (record == null) {
                // Later passes meet only fresh keys.
                hasStaleRecords = probe != null;
                return true;
            }
            RowKey key = record.key();
            if (freshness.isFresh(key)) {
                continue;
            }
            if (probe == null) {
                add(key, null, record.stored());
            } else if (!probe.present.contains(key.inSource())
                    && (record.stored().erased() || rewritten)) {
                throw halt(record.stored().erased() ? key : probe.erased, "if its row has a new key");
            }
        }
        return false;
    }

    private HaltException halt(RowKey erased, String how) {
        return new HaltException(wouldComeBack(erased, comparison.events(), how));
    }

    public static FollowException wouldComeBack(RowKey erased, boolean event, String how) {
        return FollowException.refusal(
                "the erased value of " + erased + " would come back " + how,
                event
                        ? "Give the outbox its old name and keys, or use a new outbox"
                        : "Delete or clean the row in PostgreSQL, delete the record in BlockDB, and repeat this command");
    }

    /** @param value null for a delete */
    private void add(RowKey key, RowFormat.@Nullable Value value, StoredRow stored) throws IOException {
        RowWrite row = new RowWrite(
                key,
                value == null ? null : value.json(),
                key,
                comparison.events() ? RowWrite.Mode.EVENT : RowWrite.Mode.REPLACE);
        makeRoom(row.weight());
        writer.expect(key, stored);
        rows.add(row);
        weight += row.weight();
        differences++;
        if (value != null && value.hashed()) {
            notes.add(Notes.Kind.HASHED, key);
        }
    }

    private void makeRoom(int more) throws IOException {
        if (rows.size() == ROWS_MAX || weight + notes.weight() + more > Part.WEIGHT_MAX) {
            write(writer.state(), false);
        }
    }

    private boolean isCopy() {
        return doubt.cause() == Doubt.Cause.COPY;
    }

    private void finish() throws IOException {
        FollowState after = writer.state().with(name, state().with((Doubt) null));
        String result = CountFormat.format(differences, "row") + " of " + name;
        write(
                isCopy() || differences == 0
                        ? after
                        : after.after(Part.REPAIR, result + " (" + doubt.cause().text + ")"),
                true);
        watcher.ended(name);
        progress.note((isCopy() ? "copied " : "repaired ") + result);
    }

    private void write(FollowState state, boolean complete) throws IOException {
        if (doubt.cause() == Doubt.Cause.REPAIR && differences > fills) {
            // The break comes first, because after a crash the written rows would differ no more.
            writer.storeUndatedGap(name);
        }
        Map<String, String> details = new HashMap<>(MigrationWatcher.describe(doubt));
        details.put("table", JsonText.quote(name.toString()));
        if (complete) {
            details.put("until", JsonText.quote(TimeText.of(position.latest())));
        }
        writer.record(
                position.with(state), isCopy() ? Part.COPY : Part.REPAIR, ++parts, complete, details, rows, notes);
        rows = new ArrayList<>();
        notes = new Notes();
        weight = 0;
    }
}
