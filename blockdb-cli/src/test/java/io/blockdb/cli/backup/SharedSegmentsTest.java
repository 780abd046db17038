package io.blockdb.cli.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.cli.fixtures.CliHarness;
import io.blockdb.db.BackupOptions;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.db.Packing;
import io.blockdb.server.Server;
import io.blockdb.server.config.ServerConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The warning of {@code backup} about hard links, on a real disk and through a server. */
@Tag("gate")
class SharedSegmentsTest {
    @Test
    void theCommandWarnsOfALinkThatTheServerHasNoRoomToReplace(@TempDir Path temp) throws IOException {
        Path data = temp.resolve("data");
        Path backup = temp.resolve("backups/nightly");
        try (BlockDb db =
                BlockDb.open(data, Options.defaults().withSegmentSize(4096).withPacking(Packing.OFF))) {
            for (int i = 0; db.stats().ledgerSegments() < 2; i++) {
                db.put(new byte[] {(byte) i}, new byte[100]);
            }
            db.backup(backup, BackupOptions.DEFAULT, (done, total) -> {});
        }
        // As earlier releases have left it.
        String first = "ledger/0000000001.seg";
        Files.delete(backup.resolve(first));
        Files.createLink(backup.resolve(first), data.resolve(first));
        long reserve = temp.toFile().getTotalSpace();
        try (Server server = Server.start(ServerConfig.of(Map.of(
                "database.data_dir",
                data.toString(),
                "database.disk_reserve",
                "" + reserve,
                "database.backup_dir",
                temp.resolve("backups").toString(),
                "server.port",
                "0",
                "server.shutdown_timeout",
                "0s")))) {
            CliHarness.Result result = new CliHarness(data)
                    .unset("BLOCKDB_DATA_DIR")
                    .run("--url", "http://127.0.0.1:" + server.port(), "backup", "nightly", "-o", "json");
            assertEquals(0, result.exit(), result.err());
            assertTrue(result.out().contains("\"segments_shared\":1"), result.out());
            assertTrue(result.err().contains("Warning: the backup shares 1 of its ledger segments"), result.err());
        }
    }
}
