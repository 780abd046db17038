package io.blockdb.server.ledgers;

import io.blockdb.server.anchors.Anchors;
import io.blockdb.server.metrics.Warnings;
import io.blockdb.server.node.Node;
import java.nio.file.Path;
import java.time.InstantSource;
import org.jspecify.annotations.Nullable;

/**
 * All that a face can ask of whole ledgers. A server has one, because its parts answer other members.
 *
 * @param proofs receipts, checkpoints and keys
 * @param blocks the blocks themselves
 * @param activity the newest writes, and those of one batch
 * @param tiles the ledger tree as a tiled log
 * @param reports verification, lists and figures
 * @param upkeep erasures and backups
 * @param backup the continuous backup
 * @param members the members of the cluster
 * @param holders the way to a ledger that this member does not hold
 */
public record Ledgers(
        Proofs proofs,
        Blocks blocks,
        Activity activity,
        Tiles tiles,
        Reports reports,
        Upkeep upkeep,
        BackupTask backup,
        Members members,
        Holders holders) {
    /**
     * The ledgers of a node.
     *
     * @param warnings where damage is reported
     * @param backups the directory for backups; null if none are written
     * @param backup the continuous backup, which the caller closes
     */
    public static Ledgers of(
            Node node,
            Anchors anchors,
            InstantSource clock,
            Warnings warnings,
            @Nullable Path backups,
            BackupTask backup) {
        Blocks blocks = new Blocks(node);
        Proofs proofs = new Proofs(node, anchors);
        return new Ledgers(
                proofs,
                blocks,
                new Activity(node, proofs),
                new Tiles(node, blocks),
                new Reports(node, new Integrity(node, clock, warnings), backup),
                new Upkeep(node, backups, backup),
                backup,
                new Members(node),
                new Holders(node));
    }
}
