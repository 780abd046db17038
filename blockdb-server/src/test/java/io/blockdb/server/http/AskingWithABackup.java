package io.blockdb.server.http;

import io.blockdb.db.BackupEncryption;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.db.copies.CopyList;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** Meets the fields that only a server with a continuous backup has. */
record AskingWithABackup(Asking asking) {
    void everything(Path root) throws IOException {
        Path key = Files.createDirectories(root).resolve("key");
        BackupEncryption.generate(key, false);
        try (BlockDb db = BlockDb.open(root.resolve("data"), Options.defaults())) {
            var ofFormerMember = new CopyList.Copy("former", "nightly", 999_999_999_999_999_999L, 1_000, 0);
            var unused = db.shardBackups().updateCopies("node1", new CopyList(List.of(ofFormerMember)));
        }
        try (RunningServer server = new RunningServer(
                root.resolve("data"),
                Map.of("backup.url", root.resolve("copy").toString(), "backup.key_file", key.toString()))) {
            asking.of(server.port(), null);
            server.post("/api/v1/tables", "{\"name\":\"people\",\"policy\":\"versioned\",\"erasable\":true}");
            server.post("/api/v1/put", "{\"table\":\"people\",\"key\":\"ann\",\"value\":\"Basel\"}");
            asking.request("erase")
                    .body("{\"table\":\"people\",\"key\":\"ann\",\"reason\":\"asked\"}")
                    .expect(200);
            server.post("/api/v1/put", "{\"table\":\"people\",\"key\":\"ann\",\"value\":\"Bern\"}");
            asking.request("eraseRevisions")
                    .body("{\"table\":\"people\",\"key\":\"ann\",\"revisions\":\"all\",\"reason\":\"asked\"}")
                    .expect(200);
            asking.request("health").expect(200);
        }
    }
}
