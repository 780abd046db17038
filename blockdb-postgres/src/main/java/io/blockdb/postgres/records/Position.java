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
 * How much of PostgreSQL's log the ledger has. Each batch writes it.
 *
 * @param lsn the ledger has all commits before it; 0 while the slot is being created
 * @param last the newest transaction with changes, by which the follower recognises the log
 * @param partial how much the ledger has of that transaction; null if all
 * @param latest the greatest commit time so far, in microseconds. Commit times are not in the order of the log
 */
public record Position(
        FollowState state,
        long lsn,
        LogMessage.Begin last,
        @Nullable Partial partial,
        long latest) {

    public static final String KEY = "position";
    public static final String STATE_KEY = "source";

    /** Followed by a table's name in the ledger, it is the key of that table's state. */
    public static final String TABLE_PREFIX = SourceRecords.TABLE_PREFIX;

    /** How often all definitions are read, so that a migration without any later change is noticed too. */
    public static final Duration CATALOG_PERIOD = Duration.ofSeconds(10);

    public static final LogMessage.Begin NO_TRANSACTION = new LogMessage.Begin(0, 0, 0);

    /** @param traced whether the last part had the short-lived rows of the next one */
    public record Partial(long parts, long changes, boolean traced) {}

    public static Position first(FollowState state) {
        return new Position(state, 0, NO_TRANSACTION, null, 0);
    }

    /** Forgets the log so far, to go on at an LSN after a gap. With 0, the follower creates a new slot. */
    public Position restartedAt(long start) {
        return new Position(state, start, NO_TRANSACTION, null, latest);
    }

    public Position with(FollowState changed) {
        return new Position(changed, lsn, last, partial, latest);
    }

    public Position advancedTo(long later) {
        return new Position(state, Math.max(lsn, later), last, partial, latest);
    }

    /** Takes note of a commit's time. */
    public Position dated(long micros) {
        return new Position(state, lsn, last, partial, Math.max(latest, micros));
    }

    /** The whole second of the source's time that has not yet passed. No request to BlockDB holds two of them. */
    public long second() {
        return (latest + 999_999) / 1_000_000;
    }

    /** A follower that had recorded a commit of some time had read all definitions after the returned time. */
    public static long checkedBefore(long latest) {
        return Math.max(0, latest - 2 * TimeUnit.SECONDS.toMicros(CATALOG_PERIOD.toSeconds()));
    }

    /** @param reached the ledger has every change up to this time of the source; 0 if that is not known */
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

    /** Returns null if the table has no position. */
    public static @Nullable Position read(StoreSnapshot moment, TableName table) throws IOException {
        byte[] position = StoredRow.read(moment, new RowKey(table, KEY)).value();
        byte[] state = StoredRow.read(moment, new RowKey(table, STATE_KEY)).value();
        if (position == null && state == null) {
            return null;
        }
        List<RowStore.Row> records = new ArrayList<>();
        RowStore.Cursor cursor = RowStore.Cursor.of(moment, table, KeyRange.prefix(TABLE_PREFIX.getBytes(UTF_8)));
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
