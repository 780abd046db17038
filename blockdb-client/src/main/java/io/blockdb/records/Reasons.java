package io.blockdb.records;

import io.blockdb.base.Author;
import io.blockdb.client.Key;
import io.blockdb.client.Table;
import io.blockdb.client.rows.JsonText;
import io.blockdb.client.rows.RowChange;
import io.blockdb.records.LedgerException.Reason;
import io.blockdb.service.SourceRecords.RelayPeriod;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * Records the reasons of SQL transactions. A reason may contain personal data, so it cannot be part of an author or a
 * marker, which are never erased. It is a record with a random key in an erasable table, and travels in the outbox as
 * one more inserted row. A relay of release 0.6.0, which knows no reasons, therefore delivers it too.
 */
final class Reasons {
    static final String TABLE = "blockdb_reasons";
    static final String FIELD = "reason";

    private Reasons() {}

    /** Returns the insert that records a reason. Each outbox row needs its own. */
    static RowChange insert(String reason) {
        return RowChange.of(
                Key.of(TABLE, UUID.randomUUID().toString()),
                null,
                JsonText.object(Map.of(FIELD, JsonText.quote(reason))));
    }

    /**
     * Creates the table if it is missing, and marks its initial load as complete. Without that mark, readers would
     * report a recording gap that never ends.
     */
    static void prepare(Backend ledger) {
        try {
            if (ledger.table(TABLE).isEmpty()) {
                ledger.create(new Table(TABLE, Table.Policy.VERSIONED, true));
            }
        } catch (LedgerException e) {
            if (e.reason() != Reason.REFUSED) {
                throw e;
            }
        }
        // If the caller may not create the table, this check says how an admin does.
        ledger.requireTableForRows(TABLE);
        Markers markers = new Markers(ledger);
        if (markers.lastComparison(TABLE).isEmpty()) {
            Instant now = Instant.now();
            RelayPeriod load = RelayPeriod.between(now, now);
            Key key = Markers.key(load.key(RelayPeriod.COMPARED_PREFIX, TABLE, "created"));
            markers.writeOnce(List.of(), key, Markers.tagged(key, load.fields()), Author.NONE);
        }
    }

    /** Returns whether the caller may read the table, which need not exist. */
    static boolean mayRead(Backend ledger) {
        try {
            var unused = ledger.findAll(List.of(Key.of(TABLE, FIELD)));
            return true;
        } catch (LedgerException e) {
            if (e.reason() != Reason.REFUSED) {
                throw e;
            }
            return false;
        }
    }
}
