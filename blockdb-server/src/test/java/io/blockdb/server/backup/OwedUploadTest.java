package io.blockdb.server.backup;

import static io.blockdb.testing.Await.await;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.db.format.DataDirectory;
import io.blockdb.server.http.fixtures.RunningServer;
import io.blockdb.testing.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A crash must not hide from the next process that the backup may lack acknowledged writes. */
@Tag("gate")
class OwedUploadTest {
    private static int put(RunningServer server, String key) throws IOException {
        return server.post("/api/v1/put", "{\"key\":\"" + key + "\",\"value\":\"v\"}")
                .status();
    }

    @Test
    void writesAreRejectedUntilTheOwedUploadIsRecorded(@TempDir Path temp) throws IOException {
        Path directory = temp.resolve("db");
        Path status = directory.resolve(DataDirectory.BACKUP_STATUS);
        Map<String, String> settings = Map.of(
                "backup.url", Files.createDirectory(temp.resolve("backup")).toString());
        try (RunningServer server = new RunningServer(directory, settings)) {
            assertEquals(201, put(server, "first"));
        }
        assertTrue(Files.readString(status).contains("upload_owed=false"));

        // A directory that is not empty cannot be replaced by the temporary file.
        Path obstacle = directory.resolve(DataDirectory.BACKUP_STATUS_TEMPORARY);
        Files.createDirectories(obstacle.resolve("inside"));
        try (RunningServer server = new RunningServer(directory, settings)) {
            assertEquals(503, put(server, "second"));
            assertEquals(200, server.get("/api/v1/get/first").status());

            Directories.delete(obstacle);
            await("writes are accepted", () -> put(server, "second") == 201);
            assertTrue(Files.readString(status).contains("upload_owed=true"));
        }
    }

    @Test
    void theUploadStaysOwedIfCorruptionHidesTheLastWrites(@TempDir Path temp) throws IOException {
        Path directory = temp.resolve("db");
        Map<String, String> settings = Map.of(
                "backup.url", Files.createDirectory(temp.resolve("backup")).toString());
        try (RunningServer server = new RunningServer(directory, settings)) {
            assertEquals(201, put(server, "uploaded"));
        }
        try (RunningServer withoutBackup = new RunningServer(directory, Map.of())) {
            assertEquals(201, put(withoutBackup, "corrupted"));
            assertEquals(201, put(withoutBackup, "hidden"));
        }
        Path segment = directory.resolve("ledger/0000000001.seg");
        Files.writeString(segment, Files.readString(segment, ISO_8859_1).replace("corrupted", "CORRUPTED"), ISO_8859_1);

        // The backup has every block that this server can read.
        try (RunningServer server = new RunningServer(directory, settings)) {
            assertEquals(503, put(server, "rejected"));
        }
        assertTrue(
                Files.readString(directory.resolve(DataDirectory.BACKUP_STATUS)).contains("upload_owed=true"));
    }
}
