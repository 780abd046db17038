package io.blockdb.server.http.openapi;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.db.BackupEncryption;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.copies.CopyList;
import io.blockdb.proof.Checkpoint;
import io.blockdb.server.http.fixtures.RunningServer;
import io.blockdb.service.Predecessors;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** Meets the fields that only a server with a continuous backup and a predecessor has. */
record AskingWithABackup(Asking asking) {
    void everything(Path root) throws IOException {
        Path key = Files.createDirectories(root).resolve("key");
        BackupEncryption.generate(key, false);
        try (BlockDb db = BlockDb.open(root.resolve("data"), Options.defaults())) {
            var ofFormerMember = new CopyList.Copy("former", "nightly", 999_999_999_999_999_999L, 1_000, 0);
            var unused = db.shardBackups().updateCopies("node1", new CopyList(List.of(ofFormerMember)));
            Checkpoint previous = db.checkpoint();
            db.createTable(TableName.of("held"), TablePolicy.VERSIONED, true);
            db.retention()
                    .placeHold(Predecessors.name(previous), TableName.of("held"), new byte[0], previous.note(), "");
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
            String absent = asking.request("eraseRevisions")
                    .body("{\"table\":\"people\",\"key\":\"bob\",\"revisions\":\"all\",\"reason\":\"asked\"}")
                    .expect(404)
                    .body();
            assertTrue(absent.contains("repeat the erasure there"), absent);
            String held = asking.request("placeHold")
                    .body("{\"name\":\"case\",\"table\":\"held\",\"reason\":\"r\"}")
                    .expect(201)
                    .body();
            assertTrue(held.contains("repeat the hold there"), held);
            String released = asking.request("releaseHold")
                    .with("name", "case")
                    .expect(200)
                    .body();
            assertTrue(released.contains("repeat the release there"), released);
            asking.request("health").expect(200);
        }
    }
}
