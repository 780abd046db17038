package io.blockdb.cli.follow;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.Author;
import io.blockdb.base.TableName;
import io.blockdb.base.TimeText;
import io.blockdb.text.WriteLimits;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Turns the changes of one transaction into parts. After a restart, it skips what the ledger has of them. */
final class SourceTransaction {

    private final LogMessage.Begin begin;
    private final RowStore store;
    private final Position.Partial resumed;
    private final Map<String, String> details = new HashMap<>();
    private final Map<TableName, RowWrite.Mode> modes = new HashMap<>();
    private final Set<TableName> deferrable = new HashSet<>();
    private FollowState state;
    private NetEffect effect = new NetEffect();
    private Author author = Author.NONE;
    private String kind = Part.COMMIT;
    private Position.Partial written;
    private long changes;

    /** The origin of the row that the last change has deleted from a partitioned table. */
    private @Nullable RowKey justDeleted;

    SourceTransaction(LogMessage.Begin begin, Position position, RowStore store) {
        this.begin = begin;
        this.store = store;
        state = position.state();
        resumed = Objects.requireNonNullElse(position.partial(), new Position.Partial(0, 0, false));
        written = resumed;
    }

    void describe(String context) throws IOException {
        String json = JsonText.normalize(context);
        details.put("context", json);
        Map<String, String> fields = JsonText.fields(json.getBytes(UTF_8));
        String user = JsonText.scalar(fields.get("user"));
        author = author(user, JsonText.scalar(fields.get("reference")));
    }

    /** What cannot be part of an author is only in the context. */
    private static Author author(@Nullable String user, @Nullable String reference) {
        try {
            return Author.requested(user, reference);
        } catch (IllegalArgumentException invalid) {
            return reference == null ? Author.NONE : author(user, null);
        }
    }

    /** Counts a change, and returns whether the ledger lacks it. */
    boolean nextChange() {
        return ++changes > resumed.changes();
    }

    void requestComparison(TableName table, FollowState.Status why) {
        state = state.marked(table, why);
    }

    /** Leaves out a change whose row has another key than the records. Only a repair may do that. */
    void skip(TableName table) {
        if (state.table(table).status().compareTo(FollowState.Status.NEW) < 0) {
            throw FollowException.needsRepair("the key of " + table + " was dropped or redefined");
        }
        kind = Part.GAP;
        String cause = "changes of " + table + " are left out, because it had another key";
        details.put("cause", JsonText.quote(cause));
        if (state.incidents().stream().noneMatch(incident -> incident.endsWith(cause))) {
            state = state.after(Part.GAP, cause);
        }
    }

    void apply(SourceTable table, RowFormat format, boolean keysMayRepeat, LogMessage.Change change)
            throws IOException {
        RowKey from = change.before().isEmpty() ? null : new RowKey(table.name(), format.key(change.before()));
        RowKey to = change.after().isEmpty() ? null : new RowKey(table.name(), format.key(change.after()));
        RowKey deleted = justDeleted;
        justDeleted = null;
        if (state.table(table.name()).events()) {
            if (to != null) {
                addEvent(to, from == null ? format.value(change.after(), Map.of()) : null);
            }
            return;
        }
        if (keysMayRepeat) {
            deferrable.add(table.name());
        }
        byte[] old = keysMayRepeat && from != null
                ? format.value(change.before(), Map.of()).json()
                : null;
        if (from != null && to != null) {
            update(from, to, old, format, change.after());
        } else if (from != null) {
            // The insert that may follow must be in the same part.
            makeRoom(from.weight() + (table.partitioned() ? WriteLimits.VALUE_BYTES : 0));
            NetEffect.Row row = effect.find(from, old);
            // The trace of a duplicate would delete the row that keeps the key.
            effect.remove(
                    from, row, row == null || !keysMayRepeat || !store.get(from).exists());
            justDeleted = !table.partitioned() ? null : row == null ? from : row.origin();
        } else if (to != null) {
            // The log shows a move to another partition as a delete and an insert.
            RowKey origin = deleted != null && deleted.table().equals(to.table()) ? deleted : null;
            RowFormat.Value value = format.value(change.after(), Map.of());
            if (origin == null) {
                makeRoom(to.weight() + value.json().length);
            }
            put(to, value, origin == null ? to : origin, true);
        }
    }

    private void update(RowKey from, RowKey to, byte @Nullable [] old, RowFormat format, List<Cell> cells)
            throws IOException {
        NetEffect.Row row = effect.find(from, old);
        StoredRow earlier = !cells.contains(Cell.UNCHANGED)
                ? StoredRow.ABSENT
                : row == null ? store.get(from) : StoredRow.of(0, row.value());
        RowFormat.Value value = earlier.erased()
                ? new RowFormat.Value(StoredRow.WITHHELD, false, false)
                : format.value(cells, earlier.exists() ? JsonText.fields(earlier.value()) : Map.of());
        makeRoom(from.weight() + to.weight() + value.json().length - (row == null ? 0 : row.value().length));
        row = effect.find(from, old);
        effect.remove(from, row, false);
        put(to, value, row == null ? from : row.origin(), row != null && row.inserted());
    }

    /** @param value null for an update */
    private void addEvent(RowKey key, RowFormat.@Nullable Value value) throws IOException {
        makeRoom(key.weight() + (value == null ? 0 : value.json().length));
        modes.put(key.table(), RowWrite.Mode.EVENT);
        if (value == null || effect.find(key, null) != null) {
            effect.notes().add(value == null ? Notes.Kind.UPDATED_EVENT : Notes.Kind.REUSED_EVENT_KEY, key);
        } else {
            put(key, value, key, true);
        }
    }

    private void put(RowKey key, RowFormat.Value value, RowKey origin, boolean inserted) {
        effect.put(key, new NetEffect.Row(value.json(), origin, inserted));
        if (value.hashed()) {
            effect.notes().add(Notes.Kind.HASHED, key);
        }
        if (value.incomplete()) {
            effect.notes().add(Notes.Kind.INCOMPLETE, key);
            requestComparison(key.table(), FollowState.Status.UNCERTAIN);
        }
    }

    /** A restart repeats a truncation that is half done, and finds only the remaining records. */
    void truncate(TableName table) throws IOException {
        justDeleted = null;
        if (state.table(table).events()) {
            return;
        }
        effect.truncate(table);
        RowStore.Cursor records = store.scan(table);
        for (RowStore.Row row = records.next(); row != null; row = records.next()) {
            makeRoom(row.key().weight());
            store.expect(row.key(), row.stored());
            effect.remove(row.key(), null, false);
        }
    }

    /** Writes the rest, and returns the position after the transaction. */
    Position commit(Position before, long endLsn) throws IOException {
        if (changes == 0) {
            return before.advancedTo(endLsn);
        }
        if (written.parts() > 0) {
            doubtDeferrableKeys();
        }
        Position after = new Position(state, endLsn, begin, null);
        if (!effect.isEmpty() || written.parts() > 0 || kind.equals(Part.GAP)) {
            writeTraces();
            write(after, effect.writes(modes), effect.notes());
        }
        return after;
    }

    /** Ends the part before the present change, unless that fits. */
    private void makeRoom(int weight) throws IOException {
        if (!effect.hasRoom(weight)) {
            doubtDeferrableKeys();
            writeTraces();
            write(partial(changes - 1, false), effect.writes(modes), effect.notes());
            effect = new NetEffect();
        }
    }

    /** Between two parts, two rows may share a deferrable key, and the ledger can hold only one. */
    private void doubtDeferrableKeys() {
        for (TableName table : deferrable) {
            modes.put(table, RowWrite.Mode.UNCERTAIN);
            requestComparison(table, FollowState.Status.UNCERTAIN);
        }
    }

    private void writeTraces() throws IOException {
        List<RowWrite> traces = effect.traces();
        if (!traces.isEmpty() && !written.traced()) {
            write(partial(written.changes(), true), traces, new Notes());
        }
    }

    private Position partial(long applied, boolean traced) {
        return new Position(state, begin.lsn(), begin, new Position.Partial(written.parts() + 1, applied, traced));
    }

    private void write(Position after, List<RowWrite> rows, Notes notes) throws IOException {
        details.put("xid", Long.toString(begin.xid()));
        details.put("committed", JsonText.quote(TimeText.of(begin.micros())));
        store.add(new Part(
                after,
                kind,
                begin.lsn(),
                written.parts() + 1,
                after.partial() == null,
                Map.copyOf(details),
                author,
                rows,
                notes));
        written = Objects.requireNonNullElse(after.partial(), written);
    }
}
