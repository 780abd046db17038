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
 * Turns the changes of one transaction into parts. After a restart, it skips what the ledger has of them.
 *
 * <p>Each run of changes that fits into a batch becomes up to three kinds of parts, in this order:
 *
 * <ol>
 *   <li><i>corrections</i>, without a user: the rows from before the changes, where the records differ from them
 *   <li><i>traces</i>: the rows that the changes have both inserted and deleted
 *   <li>their net effect
 * </ol>
 *
 * Only the last one counts its changes as done. So a restart meets them again, and finds the corrections in the ledger.
 */
final class SourceTransaction {

    /** A reference that says this could pass for a mark, and a search would take it for one. */
    private static final Pattern IMITATION = Pattern.compile(
            Stream.of(Doubt.Mark.values()).map(mark -> mark.text).collect(Collectors.joining("|")),
            Pattern.CASE_INSENSITIVE);

    private static final int CORRECTIONS_WEIGHT_MAX = 2 << 20;
    private static final int REPEATED_MESSAGES_WEIGHT_MAX = 1 << 20;

    private final LogMessage.Begin begin;
    private final Position start;
    private final PreviousVersionCheck judge;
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

    /** The origin of the row that the last change has deleted from a partitioned table. */
    private @Nullable RowKey justDeleted;

    SourceTransaction(LogMessage.Begin begin, Position position, PreviousVersionCheck judge, TableFamilies families) {
        this.begin = begin;
        this.start = position.dated(begin.micros());
        this.judge = judge;
        watcher = judge.watcher();
        store = judge.store();
        resumed = Objects.requireNonNullElse(position.partial(), new Position.Partial(0, 0, false));
        written = resumed;
        claims = new PartClaims(authors, store.state().has(FollowOption.AUTHORS));
        previewScope = new TriggerScope(families);
        scope = new TriggerScope(families);
    }

    /** Takes each message of the transaction before any of them is applied. */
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

    void describe(LogMessage.Context context) throws IOException {
        if (!authors.hasChanges()) {
            return;
        }
        if (changes < resumed.changes() && context.fromTrigger() && claims.weight() >= REPEATED_MESSAGES_WEIGHT_MAX) {
            // The ledger has these logins already. A part that ended here would set the position back.
            claims.forgetLogins();
        }
        if (!effect.hasWeightLeft(claims.weight())) {
            endPart(changes);
        }
        Claim claim = context.claim();
        claims.name(claim);
        scope.add(claim);
        // Release 0.4.0 kept only the last message of a part.
        // So a resumed transaction repeats those of its earlier parts.
        if (!context.fromTrigger()
                && (changes >= resumed.changes() || claims.weight() < REPEATED_MESSAGES_WEIGHT_MAX)) {
            claims.keep(JsonText.normalize(context.text()));
        }
    }

    /** Call it before each change that is applied. */
    void findUser(long relation) throws SQLException {
        claims.nameUserOfChange(scope.claimFor(relation));
    }

    /** Lists a key under the present user. The part must have room for the change. */
    private void attribute(RowKey key) {
        claims.changed(key.table(), key.text(), key.weight());
    }

    /** Counts a change, and returns whether the ledger lacks it. */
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
            // The insert that may follow must be in the same part.
            makeRoom(from.weight() + (target.partitioned() ? WriteLimits.VALUE_BYTES : 0));
            NetEffect.Row row = effect.find(from, old);
            if (row == null) {
                obey(from, judge.ofOldRow(target, format, from, change.before(), true));
            } else {
                judgeRemoval(format, from, row, change.before());
            }
            // The trace of a duplicate would delete the row that keeps the key.
            effect.remove(
                    from,
                    row,
                    row == null
                            || !target.keysMayRepeat()
                            || !store.get(from, judge.upcoming()).exists());
            refresh(from);
            justDeleted = !target.partitioned() ? null : row == null ? from : row.origin();
        } else if (to != null) {
            // The log shows a move to another partition as a delete and an insert.
            RowKey origin = deleted != null && deleted.table().equals(table) ? deleted : null;
            RowFormat.Value value = format.value(change.after(), Map.of());
            if (origin == null) {
                makeRoom(to.weight() + value.json().length);
            }
            doubtIfIncomplete(table, value, true);
            judgeNewKey(target, to);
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
     * Leaves out a change whose row has no key that the follower can identify or may show. The record keeps its user.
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

    /** @param old the value that tells rows under one deferrable key apart; otherwise null */
    private void update(
            RelationDecoder.Target target,
            RowFormat format,
            LogMessage.Change change,
            RowKey from,
            RowKey to,
            byte @Nullable [] old)
            throws IOException {
        NetEffect.Row row = effect.find(from, old);
        if (row == null && judge.mayBeErased(from)) {
            makeRoom(to.weight());
            effect.notes().add(Notes.Kind.WITHHELD, to);
            if (judge.isFresh(to)) {
                // The row has moved to a key that the comparison would skip.
                watcher.doubt(to.table(), Doubt.Cause.UNCERTAIN);
            }
            return;
        }
        boolean lacksValues = change.after().contains(Cell.UNCHANGED);
        boolean wasFresh = lacksValues && judge.isFresh(from);
        StoredRow earlier = lacksValues ? longValues(from, row, format, wasFresh) : StoredRow.ABSENT;
        RowFormat.Value value = earlier.erased()
                ? new RowFormat.Value(StoredRow.WITHHELD, false, false)
                : format.value(change.after(), earlier.exists() ? JsonText.fields(earlier.value()) : Map.of());
        makeRoom(from.weight() + to.weight() + value.json().length - (row == null ? 0 : row.value().length));
        byte[] known = earlier.value();
        boolean stillUnknown =
                value.incomplete() && lacksValues && (!wasFresh || (known != null && RowFormat.isIncomplete(known)));
        doubtIfIncomplete(from.table(), value, !from.equals(to) || !stillUnknown);
        row = effect.find(from, old);
        if (row == null) {
            obey(from, judge.ofOldRow(target, format, from, change.before(), !from.equals(to)));
        } else if (!from.equals(to)) {
            judgeRemoval(format, from, row, change.before());
        }
        effect.remove(from, row, false);
        if (!from.equals(to)) {
            refresh(from);
            judgeNewKey(target, to);
        }
        put(to, format, value, row == null ? from : row.origin(), row != null && row.inserted());
    }

    /**
     * Where the values come from that an update has not changed. A migration may have changed those of a stale record.
     */
    private StoredRow longValues(RowKey key, NetEffect.@Nullable Row row, RowFormat format, boolean fresh)
            throws IOException {
        if (row == null) {
            return fresh ? store.getOwn(key, judge.upcoming()) : StoredRow.ABSENT;
        }
        // After an ALTER TABLE in this transaction, the log has described the table again.
        return fresh || row.format().equals(format) ? StoredRow.of(0, row.value()) : StoredRow.ABSENT;
    }

    /** Only a comparison completes a record. {@link Freshness#wroteIncomplete} explains the last parameter. */
    private void doubtIfIncomplete(TableName table, RowFormat.Value value, boolean isNew) throws IOException {
        if (value.incomplete()) {
            if (watcher.freshness(table) == null) {
                watcher.doubt(table, Doubt.Cause.UNCERTAIN);
            }
            Objects.requireNonNull(watcher.freshness(table)).wroteIncomplete(isNew);
        }
    }

    /** A row leaves its key after this part has updated it. The update needed no record, but the delete does. */
    private void judgeRemoval(RowFormat format, RowKey key, NetEffect.Row row, List<Cell> before) throws IOException {
        if (!row.inserted() && row.origin().equals(key) && !corrections.containsKey(key) && judge.awaitsChunk(key)) {
            obey(key, judge.ofUncopiedRow(format, key, before));
        }
    }

    private void judgeNewKey(RelationDecoder.Target target, RowKey key) throws IOException {
        if (!effect.touches(key)) {
            obey(key, judge.ofNewKey(target, key));
        }
    }

    private void obey(RowKey key, PreviousVersionCheck.Verdict verdict) throws IOException {
        RowWrite correction = verdict.correction();
        Doubt.Mark needed = verdict.mark();
        if (correction != null && written.traced()) {
            // The traces of these changes were written before a restart, and no correction may follow them.
            obey(key, judge.unknown(key));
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

    private void refresh(RowKey key) throws IOException {
        Freshness freshness = watcher.freshness(key.table());
        if (freshness != null) {
            freshness.refresh(key);
        }
    }

    /**
     * An event replaces no record. The position keeps a replay from coming here, and a chunk follows the inserts that
     * it has seen. So each insert is a new event, even if its key has an equal or an erased one.
     *
     * @param value null for an update
     */
    private void addEvent(RowKey key, RowFormat format, RowFormat.@Nullable Value value) throws IOException {
        makeRoom(2 * key.weight() + (value == null ? 0 : value.json().length));
        modes.put(key.table(), RowWrite.Mode.EVENT);
        if (value == null) {
            effect.notes().add(Notes.Kind.UPDATED_EVENT, key);
            return;
        }
        RowKey free = judge.freeEventKey(key, effect::touches);
        put(free, format, value, free, true);
        attribute(free);
        if (!free.equals(key)) {
            effect.notes().add(Notes.Kind.REUSED_EVENT_KEY, key);
            refresh(key);
        }
        if (value.incomplete() && judge.isFresh(key)) {
            // Only a comparison finds the unknown values, and it skips fresh keys.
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
                obey(key, judge.unknown(key));
            }
        }
        refresh(key);
    }

    /**
     * A restart repeats a truncation that is half done, and finds only the remaining records. It gives the table a new
     * file, as a rewrite does. So the table is in doubt, and the rows that it has deleted are unknown.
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
            makeRoom(2 * row.key().weight());
            store.expect(row.key(), row.stored());
            if (!effect.touches(row.key())) {
                attribute(row.key());
                if (!judge.isFresh(row.key())) {
                    obey(row.key(), judge.unknown(row.key()));
                }
            }
            effect.remove(row.key(), null, false);
        }
    }

    /** Writes the rest, and returns the position after the transaction. */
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

    /** Ends the part before the present change, unless that fits. */
    private void makeRoom(int weight) throws IOException {
        if (!effect.hasRoom(weight + claims.weight())) {
            endPart(changes - 1);
        }
    }

    /** @param applied how many changes of the transaction the ledger has afterwards */
    private void endPart(long applied) throws IOException {
        Map<String, String> claimed = claims.endPart();
        doubtDeferrableKeys();
        writeCorrections();
        writeTraces(claimed);
        write(partial(applied, false), claimed, effect.writes(modes), effect.notes());
        effect = new NetEffect();
        mark = null;
    }

    /** Between two parts, two rows may share a deferrable key, and the ledger can hold only one. */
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
            // After a restart a part may end at another change, so only the ledger says which traces it has.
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
