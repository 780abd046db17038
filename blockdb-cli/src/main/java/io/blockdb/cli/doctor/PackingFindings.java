package io.blockdb.cli.doctor;

import io.blockdb.cli.backend.DatabaseStatistics;
import io.blockdb.cli.backend.ShardDirectories;
import io.blockdb.cli.backend.remote.Health;
import io.blockdb.cli.backend.remote.RemoteDatabase;
import io.blockdb.db.Options;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Advises packing where it is off and the ledger has a full segment. A failure to ask is a finding elsewhere. */
final class PackingFindings {
    private PackingFindings() {}

    static List<Finding> of(Path directory) {
        ShardDirectories shards = new ShardDirectories(directory, Options.defaults());
        boolean wanted = shards.held().stream()
                .map(shard -> shards.directory(shard).resolve("ledger"))
                .anyMatch(ledger ->
                        Files.exists(ledger.resolve("0000000002.seg")) && !Files.exists(ledger.resolve("PACKING")));
        return wanted ? advise("run 'pack', or give its server database.packing = \"on\"") : List.of();
    }

    static List<Finding> of(RemoteDatabase server) {
        try {
            boolean off = server.execute(Health.call()).duties().stream()
                    .anyMatch(duty ->
                            duty.name().equals("packing") && duty.state().equals("off"));
            if (!off) {
                return List.of();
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
                "off: the ledger takes more space than it needs",
                how + ". Release 0.4.0 cannot open the data afterwards; see docs/growth.md#packing"));
    }
}
