package io.blockdb.server;

import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.bucket.Bucket;
import io.blockdb.bucket.Buckets;
import io.blockdb.db.BackupRefusedException;
import io.blockdb.db.BlockDb;
import io.blockdb.db.ContinuousBackup;
import io.blockdb.db.Options;
import io.blockdb.db.copies.BackupHost;
import io.blockdb.db.copies.BackupWriterFile;
import io.blockdb.db.copies.BucketPolicy;
import io.blockdb.server.Machine.Answer;
import io.blockdb.testing.Directories;
import io.blockdb.testing.Ports;
import io.blockdb.testing.Together;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A copy of a server's machine has its path, its settings and so its continuous backup. */
@Tag("gate")
class CloneTest {
    private static final String ERASE = "{'table':'people','key':'17','revisions':'all','reason':'test','wait_ms':0}";
    private static final String PAUSED = "has blocks that this database lacks. Set a new backup.url";

    @TempDir
    Path root;

    private final Map<String, String> settings = new HashMap<>(Machines.SMALL);
    private Machine machine;
    private Path backup;

    @BeforeEach
    void configure() throws IOException {
        machine = new Machine("node1", root.resolve("disks/data"), Ports.reserveForMember(), false);
        backup = root.resolve("backup");
        settings.put("backup.url", backup.toString());
        settings.put("backup.interval", "50ms");
    }

    @AfterEach
    void stop() throws IOException {
        machine.close();
    }

    private void start() throws IOException {
        machine.close();
        machine.start(settings);
        machine.awaitOpen();
    }

    private void post(String route, String json) throws Exception {
        await(() -> machine.send("POST", "/api/v1/" + route, json), Answer::succeeded);
    }

    private void put(String key) throws Exception {
        post("put", "{'table':'people','key':'" + key + "','value':'value of " + key + "'}");
    }

    private void fill() throws Exception {
        post("tables", "{'name':'people','policy':'versioned','erasable':true,'erase_after':'365d'}");
        put("17");
        awaitUpload("17");
    }

    private boolean isUploaded(String key) throws IOException {
        return Files.exists(backup)
                && !Directories.filesWith(backup, "value of " + key).isEmpty();
    }

    private void awaitUpload(String key) throws Exception {
        await(() -> isUploaded(key), uploaded -> uploaded);
    }

    private static String awaitHealth(Machine asked, String part) throws Exception {
        return await(() -> asked.get("/health").body(), health -> health.contains(part));
    }

    private void putBack(String snapshot) throws IOException {
        Directories.delete(root.resolve("disks"));
        Files.move(root.resolve(snapshot), root.resolve("disks"));
    }

    private Path conflictFile() {
        return machine.directory.resolve("BACKUP_CONFLICT");
    }

    @Test
    void aCloneLeavesTheBackupAloneUntilTheOperatorAllowsIt() throws Exception {
        start();
        fill();
        machine.close();
        Directories.copy(machine.directory, root.resolve("original"));
        Bucket bucket = Buckets.open(backup.toString(), Map.of());
        // Two servers of one machine cannot have the same path, so the library plays the original.
        try (BlockDb db = BlockDb.open(root.resolve("original"), Options.defaults())) {
            ContinuousBackup original = new ContinuousBackup(
                    bucket,
                    BucketPolicy.of(Duration.ZERO),
                    sameName(),
                    List.of(db.shardBackups()),
                    () -> List.of(db.snapshot().height()));
            original.copy();
            start();
            post("erase/revisions", ERASE);
            awaitHealth(machine, "normal after a crash");
            await(
                    () -> {
                        original.forget(); // The next copy renews the lease.
                        original.copy();
                        return machine.get("/health").body();
                    },
                    health -> health.contains("one of the two is a clone"));
            original.release();
        }
        List<String> objects = bucket.list("", "", 1000);
        start();
        put("18");
        awaitHealth(machine, "one of the two is a clone");
        assertEquals(objects, bucket.list("", "", 1000));
        assertTrue(isUploaded("17"));

        Files.delete(conflictFile());
        awaitUpload("18");
    }

    private BackupHost sameName() {
        return new BackupHost() {
            @Override
            public String name() throws IOException {
                return "server "
                        + BackupWriterFile.onDisk(machine.directory).read().id() + " on " + machine.directory;
            }

            @Override
            public String token() {
                return "original";
            }
        };
    }

    /** The clone writes the backup while production is down. Production then takes two writes before its backup disk is there. */
    private void fork(boolean cloneErases) throws Exception {
        start();
        fill();
        machine.close();
        Directories.copy(root.resolve("disks"), root.resolve("production"));
        start();
        put("trial");
        if (cloneErases) {
            post("erase/revisions", ERASE);
        }
        awaitUpload("trial");
        machine.close();
        putBack("production");
        Files.move(backup, root.resolve("away"));
        start();
        put("18");
        put("19");
        awaitHealth(machine, "is empty now");
        Files.move(root.resolve("away"), backup);
    }

    private void assertANewUrlKeepsTheWrites() throws Exception {
        backup = root.resolve("new");
        settings.put("backup.url", backup.toString());
        start();
        awaitUpload("19");
        assertFalse(machine.get("/health").body().contains(PAUSED));
        assertFalse(Files.exists(conflictFile()));
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void aHarmlessForkServesWithoutBackupAndBackgroundErasure(int shards) throws Exception {
        settings.put("cluster.shards", Integer.toString(shards));
        fork(false);
        String counts = "this database has 2 writes and the backup has 1 write.";
        awaitHealth(machine, counts);
        start();
        awaitHealth(machine, counts);
        put("20");
        machine.close();
        assertFalse(isUploaded("18"));

        Files.move(backup, root.resolve("away"));
        start();
        awaitHealth(machine, PAUSED);
        assertANewUrlKeepsTheWrites();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void aForkThatLacksAnErasureIsRefused(int shards) throws Exception {
        settings.put("cluster.shards", Integer.toString(shards));
        fork(true);
        String reason = machine.awaitFailure().getMessage();
        assertTrue(
                reason.contains("has erasures that this database lacks") && reason.contains("loses 2 writes"), reason);
        assertThrows(BackupRefusedException.class, this::start);
        assertANewUrlKeepsTheWrites();
    }

    @Test
    void aHarmlessForkStartsDespiteARefusalStoredByThePreviousRelease() throws Exception {
        fork(false);
        machine.close();
        Files.deleteIfExists(conflictFile());
        BackupWriterFile file = BackupWriterFile.onDisk(machine.directory);
        file.write(new BackupWriterFile.Content(file.read().id(), backup.toString(), "", "it is ahead", false, "", ""));
        Files.move(backup, root.resolve("away"));
        assertThrows(BackupRefusedException.class, this::start);
        Files.move(root.resolve("away"), backup);
        start();
        awaitHealth(machine, PAUSED);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void startupFailsUntilTheBackupMatchesTheDatabaseAgain(int shards) throws Exception {
        settings.put("cluster.shards", Integer.toString(shards));
        start();
        fill();
        machine.close();
        Directories.copy(root.resolve("disks"), root.resolve("older"));
        Directories.copy(backup, root.resolve("matching"));
        start();
        put("18");
        awaitUpload("18");
        machine.close();
        putBack("older");
        if (shards == 1) {
            assertThrows(BackupRefusedException.class, this::start);
        } else {
            machine.start(settings);
            machine.awaitFailure();
        }
        Directories.delete(backup);
        assertThrows(BackupRefusedException.class, this::start);
        Files.move(root.resolve("matching"), backup);
        start();
        put("19");
        awaitUpload("19");
        assertFalse(Files.exists(conflictFile()));
    }

    @Test
    void aLostDirectoryStaysRefusedUntilItIsRestored() throws Exception {
        start();
        fill();
        machine.close();
        Directories.delete(machine.directory);
        assertThrows(BackupRefusedException.class, this::start);
        Path away = Files.move(backup, root.resolve("away"));
        assertThrows(BackupRefusedException.class, this::start);
        ContinuousBackup.restore(
                Buckets.open(away.toString(), Map.of()),
                machine.directory,
                Options.defaults(),
                List.of(),
                null,
                null,
                (done, total) -> {});
        start();
    }

    @Test
    void theBackupContinuesOnADiskThatIsMountedLate() throws Exception {
        start();
        fill();
        machine.close();
        assertALateDiskIsContinued();
    }

    private void assertALateDiskIsContinued() throws Exception {
        Files.move(backup, root.resolve("away"));
        start();
        put("18");
        awaitHealth(machine, "is empty now");
        assertTrue(machine.get("/metrics").body().contains("blockdb_backup_stopped 1"), "the critical alert fires");
        Files.move(root.resolve("away"), backup);
        awaitUpload("18");
        assertTrue(machine.get("/metrics").body().contains("blockdb_backup_stopped 0"));
    }

    @Test
    void aRestoredServerBeginsNoSecondBackupInAnEmptyMountPoint() throws Exception {
        start();
        fill();
        machine.close();
        Directories.delete(machine.directory);
        ContinuousBackup.restore(
                Buckets.open(root.resolve("./backup").toString(), Map.of()),
                machine.directory,
                Options.defaults(),
                List.of(),
                null,
                null,
                (done, total) -> {});
        assertALateDiskIsContinued();
    }

    @Test
    @Tag("full")
    void nothingIsErasedByAgeUntilTheBackupIsCompared() throws Exception {
        start();
        fill();
        machine.close();
        Files.move(backup, root.resolve("away"));
        start();
        post("tables", "{'name':'visits','erasable':true,'erase_after':'1s'}");
        post("put", "{'table':'visits','key':'1','value':'held elsewhere'}");
        awaitHealth(machine, "may have a hold that this database lacks");
        assertEquals(200, machine.get("/api/v1/get/1?table=visits").status());
        Files.move(root.resolve("away"), backup);
        await(() -> machine.get("/api/v1/get/1?table=visits").status(), status -> status == 410);
    }

    @Test
    @Tag("full")
    void aLeaderThatHasNeverSeenTheBackupAsksTheOtherMembers() throws Exception {
        try (Machines cluster = formCluster(1)) {
            awaitSeenByAll(cluster);
            Together.close(cluster.members);
            Files.move(backup, root.resolve("away"));
            startAll(cluster);
            Machine leader = awaitAny(cluster, "is empty now");
            Files.delete(BackupWriterFile.onDisk(leader.directory).path());
            // An erasure that waits makes the leader try again and again.
            Answer erased = await(
                    () -> leader.send("POST", "/api/v1/erase/revisions", ERASE.replace(":0", ":5000")),
                    Answer::succeeded);
            assertEquals("true", erased.field("backup_pending"));
            assertFalse(Files.exists(backup));
        }
    }

    private static void awaitSeenByAll(Machines cluster) throws Exception {
        for (Machine member : cluster.members) {
            await(() -> BackupWriterFile.onDisk(member.directory).read().url(), url -> !url.isEmpty());
        }
    }

    private Machines formCluster(int shards) throws Exception {
        Machines cluster = new Machines(root.resolve("disks"), shards, false);
        cluster.settings.putAll(settings);
        cluster.form();
        machine = cluster.members.get(0);
        fill();
        return cluster;
    }

    private static void startAll(Machines cluster) throws IOException {
        for (Machine member : cluster.members) {
            cluster.start(member);
        }
    }

    /** Waits until the health of a member says something, and returns that member. */
    private static Machine awaitAny(Machines cluster, String part) throws Exception {
        return await(
                () -> {
                    for (Machine member : cluster.members) {
                        if (member.get("/health").body().contains(part)) {
                            return member;
                        }
                    }
                    return null;
                },
                member -> member != null);
    }

    @Test
    @Tag("full")
    void aLeaderInheritsTheLeaseOnlyFromRunningMembers() throws Exception {
        try (Machines cluster = formCluster(1)) {
            Machine leader = awaitAny(cluster, "\"backup\":{\"state\":\"active\"");
            leader.close();
            machine = cluster.otherThan(leader);
            put("18");
            awaitUpload("18");
            for (Machine member : cluster.othersThan(leader)) {
                // Health keeps the last reason for which a task has paused.
                assertFalse(member.get("/health").body().contains("holds the lease"));
            }

            // Without the bucket nobody releases the lease, as in a power failure.
            Path away = Files.move(backup, root.resolve("away"));
            Together.close(cluster.members);
            Directories.delete(Files.createDirectories(backup)); // A request that was under way may have created it.
            Files.move(away, backup);
            startAll(cluster);
            awaitAny(cluster, "normal after a crash");
            put("19");
            awaitUpload("19");
        }
    }

    @Test
    @Tag("full")
    void allMembersOfAForkServeAndPauseTheirErasure() throws Exception {
        try (Machines cluster = formCluster(3)) {
            awaitSeenByAll(cluster);
            Together.close(cluster.members);
            Directories.copy(root.resolve("disks"), root.resolve("production"));
            startAll(cluster);
            for (String key :
                    List.of("trial", "second trial")) { // The second upload follows the restore point of the first.
                put(key);
                awaitUpload(key);
            }
            Together.close(cluster.members);
            putBack("production");
            Files.move(backup, root.resolve("away"));
            startAll(cluster);
            put("18");
            Files.move(root.resolve("away"), backup);
            for (Machine member : cluster.members) {
                awaitHealth(member, PAUSED);
            }

            Machine leader = awaitAny(cluster, "writing the continuous backup has stopped");
            leader.close();
            machine = awaitAny(cluster, "writing the continuous backup has stopped");
            put("19");
        }
    }
}
