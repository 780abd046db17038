package io.blockdb.server.admin;

import io.blockdb.server.anchors.AnchorScheduler;
import io.blockdb.server.backup.BackupTask;
import io.blockdb.server.metrics.NodeDuties;
import io.blockdb.server.metrics.Warnings;
import io.blockdb.server.node.Node;
import io.blockdb.server.proofs.BlockService;
import io.blockdb.server.proofs.ProofService;
import io.blockdb.server.proofs.TileService;
import java.nio.file.Path;
import java.time.InstantSource;
import org.jspecify.annotations.Nullable;

/**
 * The services that operate on whole ledgers, for all client interfaces. A server has only one instance, because the
 * services also register to handle calls from other members.
 *
 * @param proofs serves receipts, checkpoints and public keys
 * @param blocks serves blocks and their headers
 * @param activity lists recent writes, and the writes of one batch
 * @param tiles serves the ledger's Merkle tree as a tiled log
 * @param reports verifies ledgers, and reports on their status, erasures and indexes
 * @param maintenance erases values, rotates keys and writes snapshot backups
 * @param backup the continuous backup
 * @param members reports on and changes the cluster's membership
 * @param holders forwards requests for shards of which this member has no replica
 */
public record LedgerServices(
        ProofService proofs,
        BlockService blocks,
        ActivityService activity,
        TileService tiles,
        ReportService reports,
        MaintenanceService maintenance,
        BackupTask backup,
        MembershipService members,
        LedgerRequestForwarder holders) {
    /**
     * Creates the services for a node.
     *
     * @param warnings receives warnings about corruption
     * @param backups the directory for snapshot backups; null if they are disabled
     * @param backup the continuous backup, which the caller must close
     * @param duties the background tasks that reports show
     */
    public static LedgerServices of(
            Node node,
            AnchorScheduler anchors,
            InstantSource clock,
            Warnings warnings,
            @Nullable Path backups,
            BackupTask backup,
            NodeDuties duties) {
        BlockService blocks = new BlockService(node);
        ProofService proofs = new ProofService(node, anchors);
        return new LedgerServices(
                proofs,
                blocks,
                new ActivityService(node, proofs),
                new TileService(node, blocks),
                new ReportService(node, new IntegrityTracker(node, clock, warnings), backup, duties),
                new MaintenanceService(node, backups, backup, proofs),
                backup,
                new MembershipService(node),
                new LedgerRequestForwarder(node));
    }
}
