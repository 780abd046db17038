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
 * Finds out whether the ledger has lost relayed rows, and records that there. A data directory that was copied back
 * does not know of its loss, so its evidence would otherwise call the history unbroken.
 *
 * <p>Threading: any thread. The relays of one source choose the same key, so they record a loss once.
 *
 * @param source the id of the outbox
 */
record LossCheck(Markers markers, long source, LastMove before) {
    /** So many reached times almost surely include one of each shard. */
    private static final int TIMES_MAX = 1000;

    /** Fails while the ledger lacks rows, unless the operator has accepted that. */
    void run() {
        String prefix = SourceRecords.LOSS_PREFIX + source + "/" + before.moves() + "/";
        if (markers.lacksAny(before.ids())) {
            // A restored source counts its moves again, so the key also has the id of a row.
            record(prefix + before.ids().get(0));
            throw Markers.loss();
        }
        // The operator may have been faster than the relay, or have restored the ledger once more.
        if (before.acceptsLoss()
                && markers.ledger().last(Markers.key(prefix), 1).isEmpty()) {
            record(prefix + "accepted");
        }
    }

    /** The value has no tag of bookkeeping, so {@code log} shows it. */
    private void record(String id) {
        Key key = Markers.key(id);
        try {
            if (markers.ledger().find(key).isEmpty()) {
                markers.writeOnce(
                        List.of(), key, SourceRecords.encodeLoss(completeUntil(), Instant.now()), Author.NONE);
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
     * The newest reached time that has survived in every shard, or the epoch. One shard can go back alone, and the
     * others then keep times that are no longer true.
     */
    private Instant completeUntil() {
        int shards = markers.ledger().shards();
        Map<Integer, Long> newest = new HashMap<>();
        markers.ledger()
                .last(Markers.key(SourceRecords.REACHED_PREFIX + source + "/"), TIMES_MAX)
                .forEach((key, found) -> newest.merge(
                        ShardLayout.shardOf(TableName.of(key.table()), key.bytes(), shards),
                        SourceRecords.decodeTime(found.value()),
                        Math::max));
        return Instant.EPOCH.plus(newest.size() < shards ? 0 : Collections.min(newest.values()), ChronoUnit.MICROS);
    }
}
