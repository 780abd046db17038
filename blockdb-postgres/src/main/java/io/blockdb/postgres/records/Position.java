package io.blockdb.postgres.records;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.TableName;
import io.blockdb.client.wire.JsonTree;
import io.blockdb.client.wire.ResponseFields;
import io.blockdb.db.KeyRange;
import io.blockdb.postgres.rows.LogMessage;
import io.blockdb.postgres.source.FollowException;
import io.blockdb.postgres.source.Source;
import io.blockdb.service.SourceRecords;
import io.blockdb.service.StoreSnapshot;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The connector's replication position: how much of PostgreSQL's WAL the ledger contains. It is written atomically with
 * each batch of changes.
 *
 * @param lsn the LSN before which the ledger has all commits; 0 while the replication slot is being created
 * @param last the newest transaction with changes, by which the connector verifies that the WAL has the same history
 * @param partial how much of that transaction the ledger has; null if it has all of it
 * @param latest the highest commit time so far, in microseconds since the epoch. Commit times are not monotonic in WAL
 *     order
 */
public record Position(
        FollowState state,
        long lsn,
        LogMessage.Begin last,
        @Nullable Partial partial,
        long latest) {

    public static final String KEY = "position";
    public static final String STATE_KEY = "source";

    /** The key prefix of table states in the position table. The table's ledger name follows it. */
    public static final String TABLE_PREFIX = SourceRecords.TABLE_PREFIX;

    /** How often all table definitions are reread, so that a migration is detected even if no change follows it. */
    public static final Duration CATALOG_PERIOD = Duration.ofSeconds(10);

    public static final LogMessage.Begin NO_TRANSACTION = new LogMessage.Begin(0, 0, 0);

    /**
     * The progress within a transaction that is written in several parts.
     *
     * @param parts how many parts the ledger has
     * @param changes how many of the transaction's changes the ledger has
     * @param traced whether the last part inserted short-lived rows, which the next part deletes
     */
    public record Partial(long parts, long changes, boolean traced) {}

    public static Position first(FollowState state) {
        return new Position(state, 0, NO_TRANSACTION, null, 0);
    }

    /**
     * Returns a position that resumes at the LSN {@code start} after a gap, with no last transaction. With 0, the
     * connector creates a new replication slot.
     */
    public Position restartedAt(long start) {
        return new Position(state, start, NO_TRANSACTION, null, latest);
    }

    public Position with(FollowState changed) {
        return new Position(changed, lsn, last, partial, latest);
    }

    public Position advancedTo(long later) {
        return new Position(state, Math.max(lsn, later), last, partial, latest);
    }

    /** Returns this position with {@link #latest} raised to a commit's time, if that is later. */
    public Position dated(long micros) {
        return new Position(state, lsn, last, partial, Math.max(latest, micros));
    }

    /**
     * Returns {@link #latest} rounded up to whole seconds. All batches in one request to BlockDB have the same value.
     */
    public long second() {
        return (latest + 999_999) / 1_000_000;
    }

    /**
     * Returns a time, in microseconds since the epoch and at least 0, that precedes the connector's last read of all
     * table definitions. It is two catalog periods before {@code latest}, the commit time of a transaction that the
     * connector has recorded.
     */
    public static long checkedBefore(long latest) {
        return Math.max(0, latest - 2 * TimeUnit.SECONDS.toMicros(CATALOG_PERIOD.toSeconds()));
    }

    /**
     * Serialises the position, without the connector's state.
     *
     * @param reached the watermark: the source time up to which the ledger has every change; 0 if unknown
     */
    public byte[] toJson(long reached) {
        int doubts = state.doubted().size();
        return JsonTree.write(json -> {
            json.writeStringField("lsn", Source.lsnText(lsn));
            json.writeStringField("commit", Source.lsnText(last.lsn()));
            json.writeNumberField("micros", last.micros());
            json.writeNumberField("xid", last.xid());
            json.writeNumberField("latest", latest);
            if (reached > 0) {
                json.writeNumberField("reached", reached);
            }
            if (doubts > 0) {
                json.writeNumberField("doubts", doubts);
            }
            if (partial != null) {
                json.writeNumberField("parts", partial.parts());
                json.writeNumberField("changes", partial.changes());
                json.writeBooleanField("traced", partial.traced());
            }
        });
    }

    /**
     * Reads the position and the connector's state from a position table. Returns null if the table has no position.
     */
    public static @Nullable Position read(StoreSnapshot snapshot, TableName table) throws IOException {
        byte[] position = StoredRow.read(snapshot, new RowKey(table, KEY)).value();
        byte[] state = StoredRow.read(snapshot, new RowKey(table, STATE_KEY)).value();
        if (position == null && state == null) {
            return null;
        }
        List<RowStore.Row> records = new ArrayList<>();
        RowStore.Cursor cursor = RowStore.Cursor.of(snapshot, table, KeyRange.prefix(TABLE_PREFIX.getBytes(UTF_8)));
        for (RowStore.Row row = cursor.next(); row != null; row = cursor.next()) {
            records.add(row);
        }
        try {
            Map<TableName, TableState> tables = new TreeMap<>();
            for (RowStore.Row row : records) {
                tables.put(
                        TableName.of(row.key().text().substring(TABLE_PREFIX.length())),
                        TableState.parse(fields(row.stored().value())));
            }
            ResponseFields json = fields(position);
            return new Position(
                    FollowState.parse(fields(state), tables),
                    Source.lsn(json.text("lsn")),
                    new LogMessage.Begin(Source.lsn(json.text("commit")), json.number("micros"), json.number("xid")),
                    json.has("parts")
                            ? new Partial(json.number("parts"), json.number("changes"), json.isTrue("traced"))
                            : null,
                    json.number("latest", json.number("micros")));
        } catch (IOException | IllegalArgumentException e) {
            throw FollowException.refusal(
                    "somebody else has changed the table '" + table + "': " + e.getMessage(),
                    "Put the connector's last values of '" + KEY + "', '" + STATE_KEY + "' and '" + TABLE_PREFIX
                            + "…' back; 'history' shows them");
        }
    }

    private static ResponseFields fields(byte @Nullable [] json) throws IOException {
        return ResponseFields.parse(Objects.requireNonNullElse(json, new byte[0]));
    }
}
