package io.blockdb.server;

import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.bucket.Buckets;
import io.blockdb.db.BackupEncryption;
import io.blockdb.db.ContinuousBackup;
import io.blockdb.db.Options;
import io.blockdb.db.Restore;
import io.blockdb.db.RestoreRequest;
import io.blockdb.server.Machine.Answer;
import io.blockdb.testing.Directories;
import io.blockdb.testing.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A database that has had a backup key uploads nothing without one, until its operator does what the refusal says. */
@Tag("gate")
class EncryptedBackupTest {
    private static final String REFUSAL = "was encrypted, and it has no key now";

    @TempDir
    Path root;

    private final Map<String, String> settings = new HashMap<>(Machines.SMALL);
    private Machine machine;
    private BackupEncryption keys;

    @BeforeEach
    void configure() throws IOException {
        machine = new Machine("node1", root.resolve("data"), Ports.reserveForMember(), false);
        keys = BackupEncryption.generate(root.resolve("backup.key"), false);
        settings.put("database.backup_dir", root.resolve("copies").toString());
    }

    @AfterEach
    void stop() throws IOException {
        machine.close();
    }

    private Map<String, String> backup(String url, boolean withKey) {
        return Map.of(
                "backup.url",
                root.resolve(url).toString(),
                "backup.key_file",
                withKey ? root.resolve("backup.key").toString() : "",
                "backup.interval",
                "50ms");
    }

    private void start(String url, boolean withKey) throws IOException {
        machine.close();
        settings.putAll(backup(url, withKey));
        machine.start(settings);
        machine.awaitOpen();
    }

    private void awaitUpload(String url) throws Exception {
        await(
                () -> Buckets.open(root.resolve(url).toString(), Map.of()).list("points/", "", 1),
                names -> !names.isEmpty());
    }

    private void assertRefusedUntilTheFileIsDeleted() throws Exception {
        start("plain", false);
        String health = Machines.awaitCause(machine, REFUSAL).body();
        assertFalse(Files.exists(root.resolve("plain/CONTINUOUS")));
        assertTrue(health.contains("To stop encrypting") && health.contains("BACKUP_WRITER"), health);

        Files.delete(machine.directory.resolve("BACKUP_WRITER"));
        start("plain", false);
        awaitUpload("plain");
        start("next", false);
        awaitUpload("next");
    }

    @ParameterizedTest
    @CsvSource({"1,true", "1,false", "2,true", "2,false"})
    void aRestoredDatabaseStillRequiresEncryption(int shards, boolean fromCopy) throws Exception {
        settings.put("cluster.shards", Integer.toString(shards));
        start("encrypted", true);
        awaitUpload("encrypted");
        await(() -> machine.send("POST", "/api/v1/backup", "{'name':'nightly'}"), Answer::succeeded);
        machine.close();
        Directories.delete(machine.directory);
        Path copy = root.resolve("copies/nightly");
        if (!fromCopy) {
            ContinuousBackup.restore(
                    Buckets.open(root.resolve("encrypted").toString(), Map.of()),
                    keys,
                    machine.directory,
                    Options.defaults(),
                    new RestoreRequest(List.of(), null, null, RestoreRequest.Mode.STRICT),
                    (done, total) -> {},
                    note -> {});
        } else if (shards > 1) {
            Restore.restoreShards(copy, machine.directory, Options.defaults(), List.of(), (done, total) -> {});
        } else {
            Restore.restore(copy, machine.directory, Options.defaults(), null, (done, total) -> {});
        }
        assertRefusedUntilTheFileIsDeleted();
    }

    @Test
    void encryptionStaysRequiredEvenIfTheBucketWasNeverReached() throws Exception {
        Files.writeString(root.resolve("encrypted"), "a file is in the way");
        start("encrypted", true);
        Machines.awaitCause(machine, "the continuous backup fails");
        assertRefusedUntilTheFileIsDeleted();
    }

    @Test
    void encryptionStaysRequiredWithAWriterFileOfAnOlderRelease() throws Exception {
        start("encrypted", true);
        awaitUpload("encrypted");
        machine.close();
        Path file = machine.directory.resolve("BACKUP_WRITER");
        Files.write(file, Files.readAllLines(file).subList(0, 3));
        assertRefusedUntilTheFileIsDeleted();
    }

    @ParameterizedTest
    @CsvSource({"encrypted", "plain"})
    void anErasureNamesTheEncryptedBackupThatWasGivenUp(String urlWithoutKey) throws Exception {
        start("encrypted", true);
        await(() -> machine.send("POST", "/api/v1/tables", "{'name':'people','erasable':true}"), Answer::succeeded);
        await(
                () -> machine.send("POST", "/api/v1/put", "{'table':'people','key':'ann','value':'v'}"),
                Answer::succeeded);
        awaitUpload("encrypted");
        start(urlWithoutKey, false);
        Machines.awaitCause(machine, "the continuous backup");
        Files.delete(machine.directory.resolve("BACKUP_WRITER"));
        start("plain", false);
        awaitUpload("plain");

        String erased = machine.send(
                        "POST", "/api/v1/erase", "{'table':'people','key':'ann','reason':'17','wait_ms':0}")
                .body();
        assertTrue(erased.contains("the former continuous backup " + root.resolve("encrypted")), erased);
    }

    @Test
    void aFormerPlainBackupIsNotTakenUpAgain() throws Exception {
        start("old", false);
        awaitUpload("old");
        start("old", true);
        Machines.awaitCause(machine, "leave the key out");
        start("old", false);
        await(() -> machine.get("/health"), health -> health.body().contains("\"state\":\"active\""));
        start("encrypted", true);
        awaitUpload("encrypted");

        start("old", false);
        await(() -> machine.send("POST", "/api/v1/put", "{'key':'confidential','value':'v'}"), Answer::succeeded);
        Machines.awaitCause(machine, REFUSAL);
        machine.close();
        assertEquals(List.of(), Directories.filesWith(root.resolve("old"), "confidential"));
    }

    /** Only one member ever gets the key, and it is down while the others get the URL. */
    @Test
    void membersRememberTheKeyOfOneThatIsDown() throws Exception {
        try (Machines cluster = new Machines(root, 1, false)) {
            cluster.form();
            Machine keyed = cluster.members.get(0);
            List<Machine> others = cluster.othersThan(keyed);
            keyed.close();
            cluster.settings.putAll(backup("encrypted", true));
            cluster.start(keyed);
            for (Machine other : others) {
                await(() -> Files.exists(other.directory.resolve("BACKUP_WRITER")), exists -> exists);
            }
            keyed.close();

            cluster.settings.putAll(backup("plain", false));
            restart(cluster, others);
            // The cluster's health would show one refusal while the other member can still write its file.
            for (Machine other : others) {
                await(() -> other.get("/health"), health -> health.body().contains(REFUSAL));
            }
            assertFalse(Files.exists(root.resolve("plain/CONTINUOUS")));

            for (Machine other : others) {
                Files.delete(other.directory.resolve("BACKUP_WRITER"));
            }
            restart(cluster, others);
            awaitUpload("plain");
        }
    }

    private static void restart(Machines cluster, List<Machine> members) throws IOException {
        for (Machine member : members) {
            member.close();
        }
        for (Machine member : members) {
            cluster.start(member);
        }
    }
}
