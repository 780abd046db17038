package io.blockdb.server;

import io.blockdb.base.LedgerId;
import io.blockdb.db.MemberFiles;
import io.blockdb.db.format.DataDirectory;
import io.blockdb.server.config.ClusterSettings;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.settings.DatabaseSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Checks that the data directory contains the ledger named by {@code database.ledger_id}, before the server opens the
 * database or listens. Without this check, a lost volume or a wrong path would start an empty ledger. That ledger would
 * have no admin, and would take over the URL of the continuous backup.
 */
final class LedgerIdCheck {
    private LedgerIdCheck() {}

    /**
     * Throws if a ledger id is configured and the data directory does not contain that ledger. A cluster member without
     * a ledger passes, because it checks the id itself before it joins or forms a cluster.
     */
    static void require(ServerConfig config) throws IOException {
        LedgerId expected = config.get(DatabaseSettings.LEDGER_ID).orElse(null);
        if (expected == null) {
            return;
        }
        Path directory = config.get(DatabaseSettings.DATA_DIR);
        LedgerId found = MemberFiles.ledgerId(directory);
        if (found == null ? mayJoin(config, directory) : found.equals(expected)) {
            return;
        }
        throw new IOException("database.ledger_id: expected ledger " + expected + " in " + directory.toAbsolutePath()
                + ", found " + (found == null ? "none" : "ledger " + found)
                + ". Mount its volume, or specify its directory with --data-dir. BLOCKDB_DATA_DIR, which"
                + " the container image sets, overrides the configuration file. "
                + (found == null
                        ? "If the ledger is lost, run 'blockdb-cli restore'"
                        : "To serve this other ledger, give it its own settings and its own backup"));
    }

    /**
     * Returns whether a server without a ledger could get one from a cluster. A former member qualifies even without
     * peers in its settings, because its cluster can invite it.
     */
    private static boolean mayJoin(ServerConfig config, Path directory) {
        return !config.peers().isEmpty()
                || config.get(ClusterSettings.JOIN).isPresent()
                || (config.clustered() && Files.exists(DataDirectory.memberMarkIn(directory)));
    }
}
