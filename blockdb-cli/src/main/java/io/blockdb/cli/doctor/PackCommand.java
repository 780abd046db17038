package io.blockdb.cli.doctor;

import io.blockdb.cli.backend.OneShotDatabaseProvider;
import io.blockdb.cli.backend.ShardDirectories;
import io.blockdb.cli.options.BaseCommand;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.db.Packing;
import io.blockdb.db.Stats;
import io.blockdb.text.Sizes;
import java.io.IOException;
import java.util.List;
import picocli.CommandLine.Command;

/**
 * The {@code pack} command, which compresses all sealed ledger segments now. A server compresses them in the
 * background, but other commands exit before background compression can run.
 */
@Command(
        name = "pack",
        description = "Compress full ledger segments to save disk space.",
        footer = {
            "",
            "Compresses all shards in a data directory. Stop the server first, and run the command as the directory's",
            "owner. The command also enables background compression for future segments. Records and proofs are",
            "unaffected.",
            "",
            "Compression cannot be undone, and release 0.4.0 and earlier cannot open compressed data.",
            "",
            "Examples:",
            "  blockdb-cli -d /var/lib/blockdb pack"
        })
public final class PackCommand extends BaseCommand {
    @Override
    public Integer call() throws IOException {
        root().requireDirectory("pack", "a server compresses its ledger automatically with database.packing = \"on\"");
        Options options = root().options()
                .withPacking(Packing.ON)
                .withCreateIfMissing(false)
                .withBackgroundErasure(false)
                .withCheckpointIntervalMillis(0)
                .withCheckpointAtClose(false);
        ShardDirectories shards = new ShardDirectories(root().directory(), options);
        // Keep shard 0 open throughout, because its lock prevents a server from opening any shard.
        try (BlockDb first = BlockDb.open(shards.directory(0), options)) {
            List<Integer> held = shards.held();
            pack(first, held.size() == 1 ? "The ledger" : "Shard 0");
            for (int shard : held.subList(1, held.size())) {
                try (BlockDb db = BlockDb.open(shards.directory(shard), ShardDirectories.options(options, shard))) {
                    pack(db, "Shard " + shard);
                }
            }
        }
        return ExitCode.DONE;
    }

    private void pack(BlockDb db, String name) throws IOException {
        OneShotDatabaseProvider.reportRecovery(db, messages());
        Stats before = db.stats();
        try {
            db.pack();
        } finally {
            OneShotDatabaseProvider.warnOfNoDowngrade(db, messages());
        }
        out().line(
                        before.ledgerSegments() < 2
                                ? name + " has no full segment yet. Compression is on"
                                : name + " took " + Sizes.format(before.ledgerBytes()) + ", and now takes "
                                        + Sizes.format(db.stats().ledgerBytes()) + ". Compression is on");
    }
}
