package io.blockdb.cli.follow;

import io.blockdb.base.TableName;
import io.blockdb.client.wire.JsonTree;
import io.blockdb.client.wire.ResponseFields;
import io.blockdb.service.Moment;
import java.io.IOException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * How much of PostgreSQL's log the ledger has. Each batch writes it.
 *
 * @param lsn the ledger has all commits before it; 0 while the slot is being created
 * @param last the newest transaction with changes, by which the follower recognises the log
 * @param partial how much the ledger has of that transaction; null if all
 */
record Position(
        FollowState state,
        long lsn,
        LogMessage.Begin last,
        @Nullable Partial partial) {

    static final String KEY = "position";
    static final String STATE_KEY = "source";
    static final LogMessage.Begin NO_TRANSACTION = new LogMessage.Begin(0, 0, 0);

    /** @param traced whether the last part had the short-lived rows of the next one */
    record Partial(long parts, long changes, boolean traced) {}

    static Position beforeSlot(FollowState state) {
        return new Position(state, 0, NO_TRANSACTION, null);
    }

    Position with(FollowState changed) {
        return new Position(changed, lsn, last, partial);
    }

    Position advancedTo(long later) {
        return new Position(state, Math.max(lsn, later), last, partial);
    }

    byte[] toJson() {
        return JsonTree.write(json -> {
            json.writeStringField("lsn", Source.lsnText(lsn));
            json.writeStringField("commit", Source.lsnText(last.lsn()));
            json.writeNumberField("micros", last.micros());
            json.writeNumberField("xid", last.xid());
            if (partial != null) {
                json.writeNumberField("parts", partial.parts());
                json.writeNumberField("changes", partial.changes());
                json.writeBooleanField("traced", partial.traced());
            }
        });
    }

    /** Returns null if the table has no position. */
    static @Nullable Position read(Moment moment, TableName table) throws IOException {
        byte[] position = StoredRow.read(moment, new RowKey(table, KEY)).value();
        byte[] state = StoredRow.read(moment, new RowKey(table, STATE_KEY)).value();
        if (position == null && state == null) {
            return null;
        }
        try {
            ResponseFields json = ResponseFields.parse(Objects.requireNonNullElse(position, new byte[0]));
            return new Position(
                    FollowState.parse(ResponseFields.parse(Objects.requireNonNullElse(state, new byte[0]))),
                    Source.lsn(json.text("lsn")),
                    new LogMessage.Begin(Source.lsn(json.text("commit")), json.number("micros"), json.number("xid")),
                    json.has("parts")
                            ? new Partial(json.number("parts"), json.number("changes"), json.isTrue("traced"))
                            : null);
        } catch (IOException | IllegalArgumentException e) {
            throw FollowException.refusal(
                    "somebody else has changed the table '" + table + "': " + e.getMessage(),
                    "Put the follower's last values of '" + KEY + "' and '" + STATE_KEY
                            + "' back; 'history' shows them");
        }
    }
}
