package io.blockdb.postgres.ledger;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.TableName;
import io.blockdb.client.wire.ResponseFields;
import io.blockdb.client.wire.Write;
import io.blockdb.db.KeyRange;
import io.blockdb.postgres.LedgerServer;
import io.blockdb.postgres.records.Notes;
import io.blockdb.postgres.records.Part;
import io.blockdb.postgres.records.Position;
import io.blockdb.postgres.records.RowKey;
import io.blockdb.postgres.records.RowStore;
import io.blockdb.postgres.records.TableState;
import io.blockdb.postgres.source.ConnectorName;
import io.blockdb.service.Bookkeeping;
import io.blockdb.service.SourceRecords;
import io.blockdb.service.StoreSnapshot;
import java.io.IOException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Builds the writes to the connector's position table and transaction table. Routine values get a {@link Bookkeeping}
 * tag, which hides them from {@code log} and the console. A tag's checksum covers the replaced value, so this class
 * caches the values of the position table. If another client writes to that table, the next tag for the key is wrong,
 * which merely leaves that entry visible.
 *
 * <p>Threading: not thread-safe.
 */
final class OwnRecords {

    private final ConnectorName name;
    private final Map<String, byte @Nullable []> stored = new HashMap<>();

    /** The position table's values that the request under construction will write, by key. */
    private final Map<String, byte @Nullable []> pending = new HashMap<>();

    /**
     * The watermark: the ledger has every change up to this source time, in microseconds since the epoch. 0 if none is
     * recorded.
     */
    private long watermarkMicros;

    /** Whether the stored table states may come from an older release, which does not record gaps. */
    private boolean lacksBreaks;

    OwnRecords(ConnectorName name, StoreSnapshot snapshot) throws IOException {
        this.name = name;
        RowStore.Cursor cursor = RowStore.Cursor.of(snapshot, name.position(), KeyRange.all());
        for (RowStore.Row row = cursor.next(); row != null; row = cursor.next()) {
            stored.put(row.key().text(), row.stored().value());
        }
        byte[] position = stored.get(Position.KEY);
        watermarkMicros = position == null ? 0 : ResponseFields.parse(position).number("reached", 0);
        lacksBreaks = position != null && watermarkMicros == 0;
    }

    /** Sets the watermark that subsequent positions carry. The ledger must have all changes up to this source time. */
    void reach(long micros) {
        watermarkMicros = micros;
    }

    /**
     * Returns the writes for the recording gaps that an older release left unrecorded, derived from the history of the
     * table states. They must be committed before any state changes.
     */
    List<Write> earlierBreaks(LedgerServer server, @Nullable Position at) throws IOException {
        List<Write> writes = new ArrayList<>();
        if (lacksBreaks && at != null && !at.state().legacy()) {
            for (TableName table : at.state().tables().keySet()) {
                TableBreaks derived = TableBreaks.derive(server, name.position(), table);
                writes.addAll(changedBreaks(table.toString(), known -> derived));
            }
        }
        lacksBreaks = false;
        return writes;
    }

    /**
     * Applies a function to a table's recording gaps, and returns the write that stores the result, or no write if
     * nothing changed.
     */
    List<Write> changedBreaks(String table, UnaryOperator<TableBreaks> change) {
        String key = SourceRecords.BREAKS_PREFIX + table;
        TableBreaks known = TableBreaks.parse(pending.getOrDefault(key, stored.get(key)));
        TableBreaks next = change.apply(known);
        return next.equals(known) ? List.of() : List.of(tagged(key, next.toJson(), null));
    }

    /** Begins a new request, discarding the values of writes that were built but not committed. */
    void beginRequest() {
        pending.clear();
    }

    /**
     * Returns the write that stores a position with the current watermark.
     *
     * @param expected the sequence that the stored position must have; null for all but the first batch of a request
     */
    Write position(Position position, @Nullable Long expected) {
        return tagged(Position.KEY, position.toJson(watermarkMicros), expected);
    }

    /**
     * Returns the writes for the table states that differ between two positions. A table's changed recording gaps are
     * written before its state, so that no state becomes durable without its gaps.
     */
    List<Write> changedTables(@Nullable Position before, Position next) {
        Map<TableName, TableState> old = before == null || before.state().legacy()
                ? Map.of()
                : before.state().tables();
        List<Write> writes = new ArrayList<>();
        if (!next.state().tables().equals(old)) {
            long confirmed = watermarkMicros > 0 ? watermarkMicros : Position.checkedBefore(next.latest());
            // The time at which open recording gaps end. Normally it is the position's latest commit time, which is
            // that of the WAL marker before the end of the comparison, or later. An upgrade from 0.3.0 has no marker,
            // and uses the local clock.
            long now = before != null && before.state().legacy()
                    ? ChronoUnit.MICROS.between(Instant.EPOCH, Instant.now())
                    : next.latest();
            next.state().tables().forEach((table, state) -> {
                if (!state.equals(old.get(table))) {
                    writes.addAll(changedBreaks(
                            table.toString(), breaks -> breaks.after(old.get(table), state, confirmed, now)));
                    writes.add(tagged(Position.TABLE_PREFIX + table, state.toJson(), null));
                }
            });
        }
        return writes;
    }

    /** Returns the write for the source's state if it differs between two positions, and otherwise no write. */
    List<Write> changedSource(@Nullable Position before, Position next) {
        if (before != null && next.state().equals(before.state())) {
            return List.of();
        }
        byte[] json = next.state().toJson();
        boolean changed = before == null
                || before.state().legacy()
                || !Arrays.equals(json, before.state().toJson());
        return changed ? List.of(tagged(Position.STATE_KEY, json, null)) : List.of();
    }

    private Write tagged(String key, byte[] json, @Nullable Long expected) {
        byte[] bytes = key.getBytes(UTF_8);
        byte[] value = Bookkeeping.tag(bytes, pending.getOrDefault(key, stored.get(key)), json);
        pending.put(key, value);
        return new Write(name.position(), bytes, value, 0, 0, expected);
    }

    /** Returns the write of a part's transaction record, tagged as bookkeeping if the part is routine. */
    Write record(String key, Part part, Set<RowKey> written, Notes notes) {
        byte[] bytes = key.getBytes(UTF_8);
        byte[] json = part.toJson(written, notes);
        return new Write(
                name.transactions(),
                bytes,
                isRoutine(part, notes) ? Bookkeeping.tag(bytes, null, json) : json,
                0,
                0,
                null);
    }

    /**
     * Returns whether a part's transaction record may be hidden from listings, because the entries of its rows already
     * show everything of interest. Those entries can show an attribution mark only if their author has an end user.
     */
    private static boolean isRoutine(Part part, Notes notes) {
        return (part.kind().equals(Part.COMMIT) || part.kind().equals(Part.COPY))
                && !part.details().containsKey("users")
                && !part.details().containsKey("overruled_users")
                && (notes.keys().isEmpty()
                        || (part.author().hasEndUser() && notes.keys().keySet().equals(Set.of(Notes.Kind.DOUBTFUL))));
    }

    /** Updates the cached values of the position table after a batch was committed. */
    void committed(List<Write> writes) {
        TableName table = name.position();
        for (Write write : writes) {
            if (write.table().equals(table)) {
                stored.put(new String(write.key(), UTF_8), write.value());
            }
        }
    }
}
