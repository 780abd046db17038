package io.blockdb.postgres.changes;

import io.blockdb.base.Author;
import io.blockdb.base.TableName;
import io.blockdb.base.TimeText;
import io.blockdb.client.rows.JsonText;
import io.blockdb.postgres.authors.Claim;
import io.blockdb.postgres.authors.PartClaims;
import io.blockdb.postgres.authors.TransactionAuthor;
import io.blockdb.postgres.columns.FollowOption;
import io.blockdb.postgres.records.Doubt;
import io.blockdb.postgres.records.Notes;
import io.blockdb.postgres.records.Part;
import io.blockdb.postgres.records.Position;
import io.blockdb.postgres.records.RowKey;
import io.blockdb.postgres.records.RowStore;
import io.blockdb.postgres.records.RowWrite;
import io.blockdb.postgres.records.StoredRow;
import io.blockdb.postgres.rows.Cell;
import io.blockdb.postgres.rows.LogMessage;
import io.blockdb.postgres.rows.RowFormat;
import io.blockdb.text.WriteLimits;
import java.io.IOException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Converts the changes of one PostgreSQL transaction into {@link Part}s, each of which fits into a batch. After a
 * restart, it skips the changes that the ledger already has.
 *
 * <p>Each batch-sized group of changes produces up to three kinds of part, in this order:
 * <ol>
 *   <li><i>corrections</i>, with the connector as author: the rows as they were before the changes, where the records
 *       differ from them
 *   <li><i>traces</i>: inserts of the rows that the changes both inserted and deleted
 *   <li>the net effect of the changes
 * </ol>
 * Only the last kind advances the position's count of applied changes. After a crash before it, the changes are
 * replayed, and the corrections are found to be in the ledger already.
 */
final class SourceTransaction {

    /**
     * Matches the text of an attribution mark, such as "may include a migration". A reference from the application that
     * contains such a text is left out of the author, because readers and searches would mistake it for a real mark.
     */
    private static final Pattern IMITATION = Pattern.compile(
            Stream.of(Doubt.Mark.values()).map(mark -> mark.text).collect(Collectors.joining("|")),
            Pattern.CASE_INSENSITIVE);

    private static final int CORRECTIONS_WEIGHT_MAX = 2 << 20;
    private static final int REPEATED_MESSAGES_WEIGHT_MAX = 1 << 20;

    private final LogMessage.Begin begin;
    private final Position start;
    private final PreviousVersionCheck versionCheck;
    private final MigrationWatcher watcher;
    private final RowStore store;
    private final Position.Partial resumed;
    private final Map<String, String> details = new HashMap<>();
    private final Map<TableName, RowWrite.Mode> modes = new HashMap<>();
    private final Set<TableName> deferrable = new HashSet<>();
    private final Map<RowKey, RowWrite> corrections = new LinkedHashMap<>();
    private final TransactionAuthor authors = new TransactionAuthor(IMITATION);
    private final PartClaims claims;
    private final TriggerScope previewScope;
    private final TriggerScope scope;
    private int correctionsWeight;
    private NetEffect effect = new NetEffect();
    private Doubt.@Nullable Mark mark;
    private String kind = Part.COMMIT;
    private Position.Partial written;
    private long changes;

    /**
     * If the previous change deleted a row from a partitioned table, that row's original key, and otherwise null. An
     * insert that follows may be the same row moving to another partition.
     */
    private @Nullable RowKey justDeleted;

    SourceTransaction(
            LogMessage.Begin begin, Position position, PreviousVersionCheck versionCheck, TableFamilies families) {
        this.begin = begin;
        this.start = position.dated(begin.micros());
        this.versionCheck = versionCheck;
        watcher = versionCheck.watcher();
        store = versionCheck.store();
        resumed = Objects.requireNonNullElse(position.partial(), new Position.Partial(0, 0, false));
        written = resumed;
        claims = new PartClaims(authors, store.state().has(FollowOption.AUTHORS));
        previewScope = new TriggerScope(families);
        scope = new TriggerScope(families);
    }

    /**
     * Examines a message in the first pass over the transaction, which determines the author. Every message must be
     * previewed before any is applied.
     */
    void preview(LogMessage message) throws SQLException {
        if (message instanceof LogMessage.Context context) {
            Claim claim = context.claim();
            authors.add(claim);
            previewScope.add(claim);
        } else if (message instanceof LogMessage.Change change) {
            previewChange(change.relation());
        } else if (message instanceof LogMessage.Truncate truncate) {
            for (long relation : truncate.relations()) {
                previewChange(relation);
            }
        }
    }

    private void previewChange(long relation) throws SQLException {
        authors.addChange();
        if (watcher.nameOf(relation) != null) {
            authors.addUserOfChange(previewScope.claimFor(relation));
        }
    }

    /**
     * Applies a logical decoding message in the second pass over the transaction. The message sets the user of the
     * following changes. If it comes from the application, it is also kept for the transaction record.
     */
    void describe(LogMessage.Context context) throws IOException {
        if (!authors.hasChanges()) {
            return;
        }
        if (changes < resumed.changes() && context.fromTrigger() && claims.weight() >= REPEATED_MESSAGES_WEIGHT_MAX) {
            // These changes are being replayed, so the ledger already has their logins. Drop the logins, because they
            // could fill the transaction part, and ending it here would move the position backwards.
            claims.forgetLogins();
        }
        if (!effect.hasWeightLeft(claims.weight())) {
            endPart(changes);
        }
        Claim claim = context.claim();
        claims.name(claim);
        scope.add(claim);
        // Release 0.4.0 recorded only the last message of each part, so a resumed transaction also records the messages
        // of its earlier parts, up to a size limit.
        if (!context.fromTrigger()
                && (changes >= resumed.changes() || claims.weight() < REPEATED_MESSAGES_WEIGHT_MAX)) {
            claims.keep(JsonText.normalize(context.text()));
        }
    }

    /**
     * Determines the trigger's user for the next change of a table. Must be called before each change that is applied.
     */
    void findUser(long relation) throws SQLException {
        claims.nameUserOfChange(scope.claimFor(relation));
    }

    /**
     * Lists a changed key under the current user in the transaction record. The caller must have reserved space for the
     * change with {@link #ensureCapacity}.
     */
    private void attribute(RowKey key) {
        claims.changed(key.table(), key.text(), key.weight());
    }

    /**
     * Counts the transaction's next change. Returns false if it was already written before a restart, and must be
     * skipped.
     */
    boolean nextChange() {
        return ++changes > resumed.changes();
    }

    void apply(RelationDecoder.Target target, LogMessage.Change change) throws IOException {
        TableName table = target.name();
        RowFormat format = target.format();
        RowKey deleted = justDeleted;
        justDeleted = null;
        if (format == null) {
            skip(table);
            return;
        }
        RowKey from = change.before().isEmpty() ? null : new RowKey(table, format.key(change.before()));
        RowKey to = change.after().isEmpty() ? null : new RowKey(table, format.key(change.after()));
        if (store.state().table(table).events()) {
            if (to != null) {
                addEvent(to, format, from == null ? format.value(change.after(), Map.of()) : null);
            }
            return;
        }
        if (target.keysMayRepeat()) {
            deferrable.add(table);
        }
        byte[] old = target.keysMayRepeat() && from != null
                ? format.value(change.before(), Map.of()).json()
                : null;
        if (from != null && to != null) {
            update(target, format, change, from, to, old);
        } else if (from != null) {
            // In a partitioned table, this delete may be followed by an insert that moves the row to another partition.
            // Reserve space, so that both land in the same batch.
            ensureCapacity(from.weight() + (target.partitioned() ? WriteLimits.VALUE_BYTES : 0));
            NetEffect.Row row = effect.find(from, old);
            if (row == null) {
                applyVerdict(from, versionCheck.ofOldRow(target, format, from, change.before(), true));
            } else {
                checkRemoval(format, from, row, change.before());
            }
            // If the row was inserted under a deferrable key that already has a record, do not write its insert and
            // delete: they would remove the record of the row that keeps the key.
            effect.remove(
                    from,
                    row,
                    row == null
                            || !target.keysMayRepeat()
                            || !store.get(from, versionCheck.upcoming()).exists());
            markFresh(from);
            justDeleted = !target.partitioned() ? null : row == null ? from : row.origin();
        } else if (to != null) {
            // pgoutput sends a row's move to another partition as a delete followed by an insert.
            RowKey origin = deleted != null && deleted.table().equals(table) ? deleted : null;
            RowFormat.Value value = format.value(change.after(), Map.of());
            if (origin == null) {
                ensureCapacity(to.weight() + value.json().length);
            }
            doubtIfIncomplete(table, value, true);
            checkNewKey(target, to);
            put(to, format, value, origin == null ? to : origin, true);
        }
        if (from != null) {
            attribute(from);
        }
        if (to != null && !to.equals(from)) {
            attribute(to);
        }
    }

    /**
     * Skips a change whose key cannot be identified or includes an excluded column, and records a gap for its table.
     * The transaction record still names the user.
     */
    private void skip(TableName table) throws IOException {
        String cause = "changes of " + table + " are left out, because their rows have no usable key";
        if (!JsonText.quote(cause).equals(details.put("cause", JsonText.quote(cause)))) {
            watcher.doubt(table, Doubt.Cause.GAP);
        }
        kind = Part.GAP;
        if (store.state().incidents().stream().noneMatch(incident -> incident.endsWith(cause))) {
            store.store(store.state().after(Part.GAP, cause));
        }
    }

    /**
     * Applies an update, which may move the row from one key to another.
     *
     * @param old the old row's value, which distinguishes rows that share a deferrable key; null for other keys
     */
    private void update(
            RelationDecoder.Target target,
            RowFormat format,
            LogMessage.Change change,
            RowKey from,
            RowKey to,
            byte @Nullable [] old)
            throws IOException {
        NetEffect.Row row = effect.find(from, old);
        if (row == null && versionCheck.mayBeErased(from)) {
            ensureCapacity(to.weight());
            effect.notes().add(Notes.Kind.WITHHELD, to);
            if (versionCheck.isFresh(to)) {
                // This row may be erased, so it is not written. Its new key counts as up to date, and the table
                // comparison would skip that key, so restart the comparison.
                watcher.doubt(to.table(), Doubt.Cause.UNCERTAIN);
            }
            return;
        }
        boolean omitsToastValues = change.after().contains(Cell.UNCHANGED);
        boolean wasFresh = omitsToastValues && versionCheck.isFresh(from);
        StoredRow earlier = omitsToastValues ? toastSource(from, row, format, wasFresh) : StoredRow.ABSENT;
        RowFormat.Value value = earlier.erased()
                ? new RowFormat.Value(StoredRow.WITHHELD, false, false)
                : format.value(change.after(), earlier.exists() ? JsonText.fields(earlier.value()) : Map.of());
        ensureCapacity(from.weight() + to.weight() + value.json().length - (row == null ? 0 : row.value().length));
        byte[] known = earlier.value();
        boolean stillUnknown = value.incomplete()
                && omitsToastValues
                && (!wasFresh || (known != null && RowFormat.isIncomplete(known)));
        doubtIfIncomplete(from.table(), value, !from.equals(to) || !stillUnknown);
        row = effect.find(from, old);
        if (row == null) {
            applyVerdict(from, versionCheck.ofOldRow(target, format, from, change.before(), !from.equals(to)));
        } else if (!from.equals(to)) {
            checkRemoval(format, from, row, change.before());
        }
        effect.remove(from, row, false);
        if (!from.equals(to)) {
            markFresh(from);
            checkNewKey(target, to);
        }
        put(to, format, value, row == null ? from : row.origin(), row != null && row.inserted());
    }

    /**
     * Returns the earlier version of a row that supplies the unchanged TOAST values of an update, or
     * {@link StoredRow#ABSENT} if there is no reliable one. A stale record is not used, because a migration may have
     * changed its row.
     */
    private StoredRow toastSource(RowKey key, NetEffect.@Nullable Row row, RowFormat format, boolean fresh)
            throws IOException {
        if (row == null) {
            return fresh ? store.getOwn(key, versionCheck.upcoming()) : StoredRow.ABSENT;
        }
        // A different format means that this transaction ran ALTER TABLE since it wrote the row, which may have changed
        // the values.
        return fresh || row.format().equals(format) ? StoredRow.of(0, row.value()) : StoredRow.ABSENT;
    }

    /**
     * Puts the table in doubt if a value has unknown columns, which only a table comparison can fill in.
     * {@link Freshness#wroteIncomplete} explains {@code isNew}.
     */
    private void doubtIfIncomplete(TableName table, RowFormat.Value value, boolean isNew) throws IOException {
        if (value.incomplete()) {
            if (watcher.freshness(table) == null) {
                watcher.doubt(table, Doubt.Cause.UNCERTAIN);
            }
            Objects.requireNonNull(watcher.freshness(table)).wroteIncomplete(isNew);
        }
    }

    /**
     * Prepares to delete, or move to another key, a row that this transaction part has already updated. A delete needs
     * an existing record, although the update did not. So if the table comparison has not copied the row yet, a record
     * with unknown values is written first.
     */
    private void checkRemoval(RowFormat format, RowKey key, NetEffect.Row row, List<Cell> before) throws IOException {
        if (!row.inserted()
                && row.origin().equals(key)
                && !corrections.containsKey(key)
                && versionCheck.awaitsChunk(key)) {
            applyVerdict(key, versionCheck.ofUncopiedRow(format, key, before));
        }
    }

    private void checkNewKey(RelationDecoder.Target target, RowKey key) throws IOException {
        if (!effect.touches(key)) {
            applyVerdict(key, versionCheck.ofNewKey(target, key));
        }
    }

    private void applyVerdict(RowKey key, PreviousVersionCheck.Verdict verdict) throws IOException {
        RowWrite correction = verdict.correction();
        Doubt.Mark needed = verdict.mark();
        if (correction != null && written.traced()) {
            // The inserts of these changes' short-lived rows were written before a restart. No correction may follow
            // those inserts, so give the change an attribution mark instead.
            applyVerdict(key, versionCheck.unknown(key));
        } else if (correction != null) {
            if (correctionsWeight + correction.weight() > CORRECTIONS_WEIGHT_MAX) {
                writeCorrections();
            }
            corrections.putIfAbsent(key, correction);
            correctionsWeight += correction.weight();
        }
        if (needed != null) {
            mark = mark == null || needed.compareTo(mark) > 0 ? needed : mark;
            effect.notes().add(Notes.Kind.DOUBTFUL, key);
        }
    }

    private void markFresh(RowKey key) throws IOException {
        Freshness freshness = watcher.freshness(key.table());
        if (freshness != null) {
            freshness.refresh(key);
        }
    }

    /**
     * Records an insert into an outbox table as a new event, under the next free variant of its key. An event never
     * replaces a record, even an equal or erased one. The insert cannot be a duplicate: the position filters out
     * replayed changes, and a comparison applies a chunk only after the inserts that the chunk contains.
     *
     * @param value null for an update, which is only noted in the transaction record
     */
    private void addEvent(RowKey key, RowFormat format, RowFormat.@Nullable Value value) throws IOException {
        ensureCapacity(2 * key.weight() + (value == null ? 0 : value.json().length));
        modes.put(key.table(), RowWrite.Mode.EVENT);
        if (value == null) {
            effect.notes().add(Notes.Kind.UPDATED_EVENT, key);
            return;
        }
        RowKey free = versionCheck.freeEventKey(key, effect::touches);
        put(free, format, value, free, true);
        attribute(free);
        if (!free.equals(key)) {
            effect.notes().add(Notes.Kind.REUSED_EVENT_KEY, key);
            markFresh(key);
        }
        if (value.incomplete() && versionCheck.isFresh(key)) {
            // Only a table comparison can fill in the unknown values. It skips keys that count as up to date, so
            // restart it.
            watcher.doubt(key.table(), Doubt.Cause.UNCERTAIN);
        }
    }

    private void put(RowKey key, RowFormat format, RowFormat.Value value, RowKey origin, boolean inserted)
            throws IOException {
        effect.put(key, new NetEffect.Row(value.json(), format, origin, inserted));
        if (value.hashed()) {
            effect.notes().add(Notes.Kind.HASHED, key);
        }
        if (value.incomplete()) {
            effect.notes().add(Notes.Kind.INCOMPLETE, key);
            if (!inserted) {
                applyVerdict(key, versionCheck.unknown(key));
            }
        }
        markFresh(key);
    }

    /**
     * Applies a {@code TRUNCATE} by deleting each of the table's records, except in an outbox. After a crash, a
     * half-applied truncation is repeated, and finds only the remaining records.
     *
     * <p>Like a rewrite, {@code TRUNCATE} gives the table a new relfilenode. The table is therefore in doubt, and the
     * deletes of stale records are marked, because their old rows are unknown.
     */
    void truncate(TableName table) throws IOException {
        justDeleted = null;
        if (store.state().table(table).events()) {
            return;
        }
        effect.truncate(table).forEach(this::attribute);
        writeCorrections();
        RowStore.Cursor records = store.scan(table);
        for (RowStore.Row row = records.next(); row != null; row = records.next()) {
            ensureCapacity(2 * row.key().weight());
            store.expect(row.key(), row.stored());
            if (!effect.touches(row.key())) {
                attribute(row.key());
                if (!versionCheck.isFresh(row.key())) {
                    applyVerdict(row.key(), versionCheck.unknown(row.key()));
                }
            }
            effect.remove(row.key(), null, false);
        }
    }

    /** Writes the transaction's last part, and returns the position after the transaction. */
    Position commit(long endLsn) throws IOException {
        if (changes == 0) {
            return start.advancedTo(endLsn);
        }
        if (written.changes() > 0) {
            doubtDeferrableKeys();
        }
        Position after = new Position(store.state(), endLsn, begin, null, start.latest());
        if (!effect.isEmpty() || written.parts() > 0 || kind.equals(Part.GAP)) {
            Map<String, String> claimed = claims.endPart();
            writeCorrections();
            writeTraces(claimed);
            write(after, claimed, effect.writes(modes), effect.notes());
        }
        return after;
    }

    /**
     * Ends the transaction part before the current change if the change does not fit into it.
     *
     * @param weight the change's estimated size in bytes
     */
    private void ensureCapacity(int weight) throws IOException {
        if (!effect.hasRoom(weight + claims.weight())) {
            endPart(changes - 1);
        }
    }

    /**
     * Writes the accumulated changes as a part that is not the transaction's last, and begins the next part.
     *
     * @param applied how many of the transaction's changes the ledger has after this part
     */
    private void endPart(long applied) throws IOException {
        Map<String, String> claimed = claims.endPart();
        doubtDeferrableKeys();
        writeCorrections();
        writeTraces(claimed);
        write(partial(applied, false), claimed, effect.writes(modes), effect.notes());
        effect = new NetEffect();
        mark = null;
    }

    /**
     * Puts each changed table that has a deferrable key in doubt. Where a transaction is split into batches, two rows
     * may temporarily share such a key, and the ledger can hold only one of them.
     */
    private void doubtDeferrableKeys() throws IOException {
        for (TableName table : deferrable) {
            modes.put(table, RowWrite.Mode.UNCERTAIN);
            watcher.doubt(table, Doubt.Cause.UNCERTAIN);
        }
    }

    private void writeCorrections() throws IOException {
        if (!corrections.isEmpty()) {
            add(
                    partial(written.changes(), false),
                    Part.MIGRATION,
                    new HashMap<>(),
                    TransactionAuthor.ofFollower("migration"),
                    List.copyOf(corrections.values()),
                    new Notes());
            corrections.clear();
            correctionsWeight = 0;
        }
    }

    private void writeTraces(Map<String, String> claimed) throws IOException {
        List<RowWrite> traces = new ArrayList<>();
        for (RowWrite trace : effect.traces()) {
            // After a restart, the transaction may be split at a different change, so check in the ledger which of
            // these inserts were already written.
            if (!resumed.traced() || !isWritten(trace)) {
                traces.add(trace);
            }
        }
        if (!traces.isEmpty()) {
            write(partial(written.changes(), true), claimed, traces, new Notes());
        }
    }

    private boolean isWritten(RowWrite trace) throws IOException {
        return Arrays.equals(
                trace.value(), store.get(trace.key(), Stream::empty).value());
    }

    private Position partial(long applied, boolean traced) {
        return new Position(
                store.state(),
                begin.lsn(),
                begin,
                new Position.Partial(written.parts() + 1, applied, traced),
                start.latest());
    }

    private void write(Position after, Map<String, String> claimed, List<RowWrite> rows, Notes notes)
            throws IOException {
        Map<String, String> fields = new HashMap<>(details);
        fields.putAll(claimed);
        if (mark != null) {
            fields.put("mark", JsonText.quote(mark.text));
        }
        add(after, kind, fields, authors.withMark(mark == null ? "" : mark.text), rows, notes);
    }

    private void add(
            Position after, String what, Map<String, String> fields, Author author, List<RowWrite> rows, Notes notes)
            throws IOException {
        fields.put("xid", Long.toString(begin.xid()));
        fields.put("committed", JsonText.quote(TimeText.of(begin.micros())));
        long number = written.parts() + 1;
        String key = Part.key(after.state(), begin.lsn(), number);
        store.add(new Part(after, what, key, number, after.partial() == null, fields, author, rows, notes));
        written = Objects.requireNonNullElse(after.partial(), written);
    }
}
