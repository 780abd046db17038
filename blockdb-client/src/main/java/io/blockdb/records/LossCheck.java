package io.blockdb.records;

import io.blockdb.base.Author;
import io.blockdb.base.TableName;
import io.blockdb.client.Key;
import io.blockdb.proof.ShardLayout;
import io.blockdb.records.OutboxTable.LastMove;
import io.blockdb.service.SourceRecords;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Detects that the ledger has lost transactions that the relay had already delivered, and writes a recording gap for
 * them. A data directory that was replaced by an older copy has no trace of the loss, so its evidence files would
 * otherwise report a complete history.
 *
 * <p>Thread-safe. All relays of one source derive the same key for a loss, so it is recorded once.
 *
 * @param source the id of the source database that holds the outbox
 * @param before the ids of the newest delivered markers, as stored in the source
 */
record LossCheck(Markers markers, long source, LastMove before) {
    /** The number of recent watermark records to read, which almost certainly includes one from every shard. */
    private static final int WATERMARKS_MAX = 1000;

    /**
     * Checks that the ledger still has the newest delivered markers. If not, records the loss and throws, on every call
     * until the operator accepts the loss or restores a newer backup.
     */
    void run() {
        String prefix = SourceRecords.LOSS_PREFIX + source + "/" + before.moves() + "/";
        if (markers.lacksAny(before.ids())) {
            // Include a row id in the gap's key. The count of moves (deletes of delivered rows) is not unique, because
            // a restored source reuses counts.
            recordLoss(prefix + before.ids().get(0));
            throw Markers.loss();
        }
        // Record an accepted loss that has no recording gap in the ledger. The operator may have accepted it before a
        // relay recorded it, or have restored the ledger again.
        if (before.acceptsLoss()
                && markers.ledger().last(Markers.key(prefix), 1).isEmpty()) {
            recordLoss(prefix + "accepted");
        }
    }

    /**
     * Writes the recording gap for a loss unless its key exists, and makes it durable. The value has no bookkeeping
     * tag, so {@code blockdb-cli log} shows it.
     */
    private void recordLoss(String id) {
        Key key = Markers.key(id);
        try {
            if (markers.ledger().find(key).isEmpty()) {
                markers.writeOnce(
                        List.of(), key, SourceRecords.encodeLoss(survivingWatermark(), Instant.now()), Author.NONE);
            }
            markers.requireSynced(List.of(id));
        } catch (LedgerException e) {
            throw new LedgerException(
                    e.reason(),
                    "the ledger has lost transactions that were relayed to it, and the relay cannot record that: "
                            + e.getMessage(),
                    e);
        }
    }

    /**
     * Returns the start of the recording gap: the earliest of the shards' newest surviving watermarks, or the Unix
     * epoch if a shard has none. The earliest counts because one shard can be rolled back alone, and the other shards
     * then keep later watermarks that are no longer true.
     */
    private Instant survivingWatermark() {
        int shards = markers.ledger().shards();
        Map<Integer, Long> newest = new HashMap<>();
        markers.ledger()
                .last(Markers.key(SourceRecords.REACHED_PREFIX + source + "/"), WATERMARKS_MAX)
                .forEach((key, found) -> newest.merge(
                        ShardLayout.shardOf(TableName.of(key.table()), key.bytes(), shards),
                        SourceRecords.decodeTime(found.value()),
                        Math::max));
        return Instant.EPOCH.plus(newest.size() < shards ? 0 : Collections.min(newest.values()), ChronoUnit.MICROS);
    }
}
