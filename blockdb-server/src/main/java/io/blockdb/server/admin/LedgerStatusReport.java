package io.blockdb.server.admin;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.blockdb.base.LedgerId;
import io.blockdb.db.Stats;
import io.blockdb.proof.ShardLayout;
import io.blockdb.server.metrics.ReplicaStats;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/**
 * The statistics and integrity status of all ledgers, each taken from one replica.
 *
 * @param stats the totals; null if this member's database is not open yet
 * @param verified whether all blocks were verified, and no corruption was found
 * @param integrity a description of the worst verification result among the ledgers
 * @param shards the status of each shard; empty without shards
 */
public record LedgerStatusReport(@Nullable Stats stats, boolean verified, String integrity, List<Shard> shards) {
    /**
     * The status of one shard.
     *
     * @param shard the shard's number
     * @param ledgerId the id of the shard's ledger
     * @param available whether a replica has responded
     * @param figures that replica's statistics; null if none has responded
     */
    public record Shard(
            int shard,
            LedgerId ledgerId,
            boolean available,
            @JsonUnwrapped @Nullable ShardStats figures) {}

    record ShardStats(
            String nodeId,
            long blocks,
            long entries,
            String headHash,
            long signedBlocks,
            long ledgerBytes,
            long indexBytes,
            long totalSizeBytes,
            long pendingErasures,
            String integrity) {
        static ShardStats of(Reporter.Condition response) {
            ReplicaStats all = response.figures();
            return new ShardStats(
                    all.nodeId(),
                    all.blocks(),
                    all.entries(),
                    all.headHash(),
                    all.signedBlocks(),
                    all.disk().ledger(),
                    all.disk().index(),
                    all.disk().total(),
                    all.pendingErasures(),
                    response.integrity().text(isPartial(response)));
        }
    }

    static LedgerStatusReport of(@Nullable Stats stats, IntegrityTracker.IntegrityStatus integrity) {
        boolean partial = stats != null && integrity.isPartial(stats.scrub());
        return new LedgerStatusReport(stats, integrity.verified(), integrity.text(partial), List.of());
    }

    private static boolean isPartial(Reporter.Condition response) {
        return response.integrity().isPartial(response.figures().scrub());
    }

    /**
     * Combines the responses of the shards into one report.
     *
     * @param first the statistics of shard 0 on this member; null if it is not open
     * @param responses the response of each shard that has responded, keyed by shard number
     */
    static LedgerStatusReport of(
            String member,
            @Nullable Stats first,
            ShardLayout layout,
            SortedMap<Integer, Reporter.Condition> responses) {
        List<Shard> shards = new ArrayList<>();
        IntegrityTracker.IntegrityStatus worst = null;
        String where = "";
        for (int shard = 0; shard < layout.count(); shard++) {
            Reporter.Condition response = responses.get(shard);
            shards.add(new Shard(
                    shard, layout.ledger(shard), response != null, response == null ? null : ShardStats.of(response)));
            IntegrityTracker.IntegrityStatus status =
                    response == null ? IntegrityTracker.IntegrityStatus.NOTHING : response.integrity();
            if (worst == null || IntegrityTracker.IntegrityStatus.WORST_FIRST.compare(status, worst) < 0) {
                worst = status;
                where = response == null
                        ? "shard " + shard + " does not answer"
                        : response.figures().name();
            }
        }
        List<ReplicaStats> all =
                responses.values().stream().map(Reporter.Condition::figures).toList();
        boolean verified = Objects.requireNonNull(worst).verified();
        String text = worst.text(responses.values().stream().anyMatch(LedgerStatusReport::isPartial));
        return new LedgerStatusReport(
                first == null ? null : ReplicaStats.total(member, first, all),
                verified,
                verified ? text : text + " (" + where + ")",
                shards);
    }

    /** Returns a warning for each shard that has not responded. */
    public List<String> warnings() {
        return shards.stream()
                .filter(shard -> !shard.available)
                .map(shard -> "shard " + shard.shard + " does not answer, so the totals lack it; see /cluster/status")
                .toList();
    }
}
