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
 * Builds the writes to the follower's own two tables, with the tags by which lists for people leave them out. A tag
 * covers the value that it replaces, so this keeps the values of the table of positions. After a foreign write one tag
 * is wrong, and that entry only stays visible.
 *
 * <p>Threading: one thread at a time.
 */
final class OwnRecords {

    private final ConnectorName name;
    private final Map<String, byte @Nullable []> stored = new HashMap<>();

    /** The values of the request that is being built. */
    private final Map<String, byte @Nullable []> pending = new HashMap<>();

    /** The ledger has every change of the source up to this time; 0 if the position does not say. */
    private long reached;

    /** Whether the stored states may be of an older release, which keeps no breaks. */
    private boolean lacksBreaks;

    OwnRecords(ConnectorName name, StoreSnapshot moment) throws IOException {
        this.name = name;
        RowStore.Cursor cursor = RowStore.Cursor.of(moment, name.position(), KeyRange.all());
        for (RowStore.Row row = cursor.next(); row != null; row = cursor.next()) {
            stored.put(row.key().text(), row.stored().value());
        }
        byte[] position = stored.get(Position.KEY);
        reached = position == null ? 0 : ResponseFields.parse(position).number("reached", 0);
        lacksBreaks = position != null && reached == 0;
    }

    /** Lets the following positions carry a time of the source. The ledger must have all changes up to it. */
    void reach(long micros) {
        reached = micros;
    }

    /** The breaks that an older release has left unrecorded. They must be written before any state changes. */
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

    /** The record of a table's breaks, if a function changes it. */
    List<Write> changedBreaks(String table, UnaryOperator<TableBreaks> change) {
        String key = SourceRecords.BREAKS_PREFIX + table;
        TableBreaks known = TableBreaks.parse(pending.getOrDefault(key, stored.get(key)));
        TableBreaks next = change.apply(known);
        return next.equals(known) ? List.of() : List.of(tagged(key, next.toJson(), null));
    }

    /** Forgets the writes that were built, but not committed. */
    void beginRequest() {
        pending.clear();
    }

    /** @param expected the sequence that the position must have; null inside a chain */
    Write position(Position position, @Nullable Long expected) {
        return tagged(Position.KEY, position.toJson(reached), expected);
    }

    /**
     * The states of the tables that differ between two positions. Each follows its breaks, so no state is durable
     * without them.
     */
    List<Write> changedTables(@Nullable Position before, Position next) {
        Map<TableName, TableState> old = before == null || before.state().legacy()
                ? Map.of()
                : before.state().tables();
        List<Write> writes = new ArrayList<>();
        if (!next.state().tables().equals(old)) {
            long confirmed = reached > 0 ? reached : Position.checkedBefore(next.latest());
            // A comparison ends with a watermark, whose commit gives the time. A takeover has none.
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

    /** The state of the source, if it differs between two positions. */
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

    /** The record of a part, in the table of transactions. */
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

    /** Whether the entries of a part's rows say all that people must see. Only an end user can carry a mark. */
    private static boolean isRoutine(Part part, Notes notes) {
        return (part.kind().equals(Part.COMMIT) || part.kind().equals(Part.COPY))
                && !part.details().containsKey("users")
                && !part.details().containsKey("overruled_users")
                && (notes.keys().isEmpty()
                        || (part.author().hasEndUser() && notes.keys().keySet().equals(Set.of(Notes.Kind.DOUBTFUL))));
    }

    /** Takes note of a batch that the ledger has. */
    void committed(List<Write> writes) {
        TableName table = name.position();
        for (Write write : writes) {
            if (write.table().equals(table)) {
                stored.put(new String(write.key(), UTF_8), write.value());
            }
        }
    }
}
