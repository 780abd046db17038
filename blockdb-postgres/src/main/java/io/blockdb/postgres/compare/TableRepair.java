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
 * Resynchronises the records of one table in doubt with its PostgreSQL rows, while replication continues. It writes the
 * differences with the connector as author. The initial load is the repair of an empty ledger table.
 *
 * <p>The repair runs in steps, and the stream passes a WAL marker between any two. A chunk of rows is read in one step
 * and applied in the next, by which time the stream has applied every change that the chunk contains. A key is
 * <i>fresh</i> if the stream or an earlier chunk has brought it up to date, and otherwise <i>stale</i> (see
 * {@link Freshness}). A stale key's row has not changed since the table's cut-off LSN, so the chunk has the row as it
 * is at the current position. A fresh key takes nothing from the chunk except values that are unknown in its record. A
 * record that is still stale after the last chunk has no row, and is deleted unless it is an outbox event.
 *
 * <p>Threading: not thread-safe.
 */
public final class TableRepair {

    /**
     * The maximum number of rows in one batch. It is below the server's limit, so that an initial load leaves capacity
     * for other clients.
     */
    private static final int ROWS_MAX = 5_000;

    /** The maximum number of ledger records that one scan reads in a step. */
    private static final int SCAN_MAX = 20_000;

    enum Step {
        /** The step made progress. The next one must wait until the stream has passed a new WAL marker. */
        WORKED,
        /** The step made no progress, because the table is locked or being altered. */
        BLOCKED,
        DONE
    }

    /**
     * Thrown when a table's comparison cannot continue until an operator intervenes. Everything that the comparison has
     * written so far is correct, and other tables are not affected.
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
        /** Scans the ledger table for stale and erased records. */
        SURVEY,
        CHUNKS,
        /** Scans the ledger table for records whose rows no longer exist. */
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

    /** Whether the table was migrated and is not partitioned, so that a rewrite may have changed all its keys. */
    private final boolean rewritten;

    private Phase phase = Phase.SURVEY;
    private RowStore.@Nullable Cursor records;
    private ChunkReader reader;
    private ChunkReader.@Nullable Chunk chunk;
    private long disturbancesAtChunk;
    private long disturbancesAtPass;

    /**
     * Whether the ledger table has stale records, which are not known to equal their rows. If it has none, rows can be
     * written without a lookup and nothing needs deleting, which keeps an initial load fast.
     */
    private boolean hasStaleRecords;

    /** The state of the current pass if it is a read-only search for an erased row under a new key; otherwise null. */
    private @Nullable Probe probe;

    private Position position;
    private List<RowWrite> rows = new ArrayList<>();
    private Notes notes = new Notes();
    private int weight;
    private long parts;
    private long compared;
    private long differences;

    /** How many of the written differences only filled in values that the stream had left unknown. */
    private long filledRows;

    /**
     * A read-only pass over a table with erased records, which checks whether an erased row may have a new key. A
     * migration can change keys without logging the rows, and the erased row would then be copied again as a new one.
     */
    private static final class Probe {
        final RowKey erased;
        final KeySet present = new KeySet();
        boolean foundNewRow;

        Probe(RowKey erased) {
            this.erased = erased;
        }
    }

    /** Begins the comparison of a table in doubt. The stream must already have passed the table's cut-off LSN. */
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

    /**
     * Returns whether this comparison is still valid. A new cause of doubt invalidates it, and the table must be
     * compared from the start.
     */
    boolean isCurrent() {
        return freshness.equals(watcher.freshness(name));
    }

    /**
     * Performs a bounded amount of work, such as applying one chunk and reading the next.
     *
     * @param reached the stream's position. It must be between two transactions, and past a WAL marker that was emitted
     *     after the previous step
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
            // Read the next chunk from PostgreSQL while writing this one to BlockDB. That is safe, because writing does
            // not use the PostgreSQL connection.
            reader.pass(ready);
            FutureTask<ChunkReader.@Nullable Chunk> next = reader.readInBackground(table, state().choice());
            apply(ready);
            writePending();
            Step step = keepChunk(ChunkReader.await(next), table);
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
            // Start another pass over the table. Either this pass was a read-only probe, or the stream wrote unknown
            // values during it, which must be filled in.
            probe = null;
            beginPass();
        }
        writePending();
        return phase == Phase.CHUNKS ? keepChunk(reader.read(table, state().choice()), table) : Step.WORKED;
    }

    /**
     * Writes the buffered differences. None may stay buffered after its step, because the stream may then change the
     * same row.
     */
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

    /**
     * Records that the table was dropped. The stream has passed the cut-off LSN, so the ledger has the table's last
     * change.
     */
    private void recordDrop() throws IOException {
        writer.store(position);
        writer.record(
                writer.state().with(name, state().ended(TableState.Status.DROPPED)),
                Part.DROPPED,
                Map.of("table", JsonText.quote(name.toString())));
        watcher.ended(name);
        progress.note(state().sourceName() + " was dropped. Its records stay in '" + name + "'");
    }

    /** Continues the scan for stale and erased records, and returns whether it has finished. */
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

    /**
     * Keeps a chunk for the next step, unless the read failed or a new catalog read shows that the table was migrated
     * meanwhile.
     */
    private Step keepChunk(ChunkReader.@Nullable Chunk read, SourceTable table) throws IOException, SQLException {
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
        // Fill in the unknown values of records that are otherwise up to date. No change since the cut-off LSN has set
        // those values, so the chunk has them right even if its row is older than the record.
        if (freshness.hasIncomplete() && freshness.disturbances() == disturbancesAtChunk) {
            writer.lookUp(List.copyOf(fresh.keySet()), (key, stored) -> {
                byte[] json = stored.value();
                if (json != null && RowFormat.isIncomplete(json)) {
                    RowFormat.Value filled = format.fill(json, Objects.requireNonNull(fresh.get(key)));
                    if (!Arrays.equals(filled.json(), json)) {
                        add(key, filled, stored);
                        filledRows++;
                    }
                }
            });
        }
    }

    private void repair(TableComparison.Outcome outcome, RowKey key, RowFormat.Value value, StoredRow stored)
            throws IOException {
        if (outcome == TableComparison.Outcome.ERASED) {
            ensureCapacity(key.weight());
            notes.add(Notes.Kind.WITHHELD, key);
            if (comparison.events() && mayLackInserts()) {
                progress.warnOnce("rows of " + name + " have the keys of erased events, so they are not recorded."
                        + " --check lists them. If one is a new event, delete it and insert it again");
            }
        } else if (outcome == TableComparison.Outcome.CHANGED && comparison.events() && !mayLackInserts()) {
            ensureCapacity(key.weight());
            notes.add(Notes.Kind.UPDATED_EVENT, key.inSource());
        } else if (outcome == TableComparison.Outcome.OLDER_EVENT && mayLackInserts()) {
            ensureCapacity(key.weight());
            notes.add(Notes.Kind.POSSIBLY_NEW_EVENT, key.inSource());
        } else if (outcome.differs()) {
            add(key, value, stored);
            if (comparison.events() && !key.equals(key.inSource())) {
                notes.add(Notes.Kind.REUSED_EVENT_KEY, key.inSource());
                notes.add(Notes.Kind.POSSIBLY_OLD_EVENT, key);
            }
        }
    }

    /**
     * Returns whether the connector may have missed inserts into the outbox. If not, the stream has delivered every
     * event, and a row that differs was only updated or migrated.
     */
    private boolean mayLackInserts() {
        return switch (doubt.cause()) {
            case REPAIR, GAP, COPY -> true;
            case UNCERTAIN, MIGRATION, COLUMNS -> false;
        };
    }

    /**
     * Continues the scan for records that have no row, and returns whether the scan has finished. It deletes those
     * records. In a read-only probe it deletes nothing, and halts if such a record suggests that an erased row has a
     * new key. The scan's snapshot may be old, which is safe because a record that is still stale has not changed
     * since.
     */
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
                // No stale record remains for later passes, unless this pass was only a probe.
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

    /**
     * Buffers the write of one difference.
     *
     * @param value the row's value, or null to delete the record
     */
    private void add(RowKey key, RowFormat.@Nullable Value value, StoredRow stored) throws IOException {
        RowWrite row = new RowWrite(
                key,
                value == null ? null : value.json(),
                key,
                comparison.events() ? RowWrite.Mode.EVENT : RowWrite.Mode.REPLACE);
        ensureCapacity(row.weight());
        writer.expect(key, stored);
        rows.add(row);
        weight += row.weight();
        differences++;
        if (value != null && value.hashed()) {
            notes.add(Notes.Kind.HASHED, key);
        }
    }

    private void ensureCapacity(int more) throws IOException {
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
        if (doubt.cause() == Doubt.Cause.REPAIR && differences > filledRows) {
            // Record the gap before writing the rows. After a crash, the rows would no longer differ, and the gap would
            // go unnoticed.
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
