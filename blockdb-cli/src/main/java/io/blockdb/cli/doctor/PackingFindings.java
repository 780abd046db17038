package io.blockdb.cli.doctor;

import io.blockdb.cli.backend.DatabaseStatistics;
import io.blockdb.cli.backend.ShardDirectories;
import io.blockdb.cli.backend.remote.Health;
import io.blockdb.cli.backend.remote.RemoteDatabase;
import io.blockdb.client.wire.AdminCalls;
import io.blockdb.db.Options;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * The {@code doctor} check that recommends ledger compression (packing) if it is off and a segment is full. A running
 * cluster member gets the advice even before that. A failed request yields no finding, because other checks report the
 * failure.
 */
final class PackingFindings {
    private PackingFindings() {}

    static List<Finding> of(Path directory) {
        ShardDirectories shards = new ShardDirectories(directory, Options.defaults());
        boolean wanted = shards.held().stream()
                .map(shard -> shards.directory(shard).resolve("ledger"))
                .anyMatch(ledger ->
                        Files.exists(ledger.resolve("0000000002.seg")) && !Files.exists(ledger.resolve("PACKING")));
        return wanted ? advise("run 'pack', or set database.packing = \"on\" on the server") : List.of();
    }

    static List<Finding> of(RemoteDatabase server) {
        try {
            boolean off = server.execute(Health.call()).duties().stream()
                    .anyMatch(duty ->
                            duty.name().equals("packing") && duty.state().equals("off"));
            if (!off) {
                return List.of();
            }
            // Members can differ in this setting, so advise even before the first segment is full.
            if (server.execute(AdminCalls.report("/cluster/health")).number("members") > 1) {
                return advise("set database.packing = \"on\" for each member, and perform a rolling restart");
            }
            DatabaseStatistics statistics = server.statistics();
            return statistics.stats().ledgerSegments()
                            > Math.max(1, statistics.shards().size())
                    ? advise("set database.packing = \"on\", and restart the server")
                    : List.of();
        } catch (IOException e) {
            return List.of();
        }
    }

    private static List<Finding> advise(String how) {
        return List.of(Finding.warning(
                "database",
                "packing",
                "off: full ledger segments are not compressed",
                how + ". Release 0.4.0 cannot open the data afterwards; see docs/operate/growth.md#compression"));
    }
}
