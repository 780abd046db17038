package io.blockdb.server;

import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.bucket.Buckets;
import io.blockdb.db.BackupEncryption;
import io.blockdb.db.BackupRefusedException;
import io.blockdb.db.BlockDb;
import io.blockdb.db.ContinuousBackup;
import io.blockdb.db.MemberFiles;
import io.blockdb.db.Options;
import io.blockdb.db.Restore;
import io.blockdb.db.RestoreRequest;
import io.blockdb.db.copies.BackupWriterFile;
import io.blockdb.db.format.Break;
import io.blockdb.db.format.BreaksFile;
import io.blockdb.io.DiskFileSystem;
import io.blockdb.server.Machine.Answer;
import io.blockdb.testing.Directories;
import io.blockdb.testing.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A backup copy has a value whose erasure only the encrypted continuous backup has. */
@Tag("gate")
class FirstStartTest {
    private static final String READ = "/api/v1/get/17?table=people";

    @TempDir
    Path root;

    private final Map<String, String> settings = new HashMap<>(Machines.SMALL);
    private Machine machine;
    private Path bucket;
    private BackupEncryption keys;

    @BeforeEach
    void configure() throws IOException {
        machine = new Machine("node1", root.resolve("data"), Ports.reserveForMember(), false);
        bucket = root.resolve("bucket");
        keys = BackupEncryption.generate(root.resolve("backup.key"), false);
        settings.put("backup.url", bucket.toString());
        settings.put("backup.key_file", root.resolve("backup.key").toString());
        settings.put("database.backup_dir", root.resolve("copies").toString());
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

    private Answer post(String route, String json) throws Exception {
        return await(() -> machine.send("POST", "/api/v1/" + route, json), Answer::succeeded);
    }

    private Answer erase() throws Exception {
        return post("erase/revisions", "{'table':'people','key':'17','revisions':'all','reason':'asked'}");
    }

    private void copyAndErase() throws Exception {
        post("tables", "{'name':'people','erasable':true}");
        post("put", "{'table':'people','key':'17','value':'private'}");
        post("backup", "{'name':'nightly'}");
        post("backup", "{'name':'year-end'}");
        await(this::erase, answer -> answer.field("backup_pending").equals("false"));
    }

    private void loseTheDisk() throws IOException {
        machine.close();
        Directories.delete(machine.directory);
    }

    private void restoreTheCopy() throws IOException {
        loseTheDisk();
        Path copy = root.resolve("copies/nightly");
        if (Restore.hasShards(copy, Options.defaults())) {
            Restore.restoreShards(copy, machine.directory, Options.defaults(), List.of(), (done, total) -> {});
        } else {
            Restore.restore(copy, machine.directory, Options.defaults(), null, (done, total) -> {});
        }
    }

    private void restoreTheBucket(@Nullable Long height) throws IOException {
        loseTheDisk();
        ContinuousBackup.restore(
                Buckets.open(bucket.toString(), Map.of()),
                keys,
                machine.directory,
                Options.defaults(),
                new RestoreRequest(List.of(), height, null, RestoreRequest.Mode.STRICT),
                (done, total) -> {},
                note -> {});
    }

    private void assertRefused(String difference) {
        String message = assertThrows(BackupRefusedException.class, this::start).getMessage();
        for (String part : List.of(difference, "restore " + bucket, "set a new backup.url", "gets no more erasures")) {
            assertTrue(message.contains(part), message);
        }
    }

    private void refusesAndBothWaysOnWork() throws Exception {
        start();
        copyAndErase();
        restoreTheCopy();
        assertRefused("has only");
        assertRefused("has only");

        settings.put("backup.url", root.resolve("new").toString());
        start();
        await(() -> machine.get(READ), Answer::succeeded);
        await(this::erase, answer -> answer.field("backup_pending").equals("false"));
        assertTrue(erase().body().contains("year-end"), "the refused start has kept the list of copies");

        restoreTheBucket(null);
        settings.put("backup.url", bucket.toString());
        start();
        await(() -> machine.get(READ), answer -> answer.status() == 410);
    }

    @Test
    void aSingleServerRefuses() throws Exception {
        refusesAndBothWaysOnWork();
    }

    @Test
    @Tag("full")
    void aServerWithShardsRefuses() throws Exception {
        settings.put("cluster.shards", "3");
        refusesAndBothWaysOnWork();
    }

    @Test
    @Tag("full")
    void onlyALostShardIsCompared() throws Exception {
        settings.put("cluster.shards", "3");
        settings.put("cluster.node_id", machine.name);
        start();
        copyAndErase();
        for (int i = 0; i < 12; i++) {
            post("put", "{'key':'later" + i + "','value':'v'}");
        }
        try (Machine survivor = machine) {
            loseShardTwo(survivor);
            machine = new Machine("node2", root.resolve("restored"), Ports.reserveForMember(), false);
            Files.createDirectories(machine.directory);
            settings.put("cluster.peers", survivor.entry() + "," + machine.entry());
            survivor.start(settings);
            settings.put("cluster.node_id", machine.name);
            restoreTheCopy();
            assertRefused("shard 2 has only");

            restoreTheBucket(null);
            start();
            await(() -> survivor.get(READ), answer -> answer.status() == 410);
        }
    }

    private static void loseShardTwo(Machine member) throws IOException {
        member.close();
        Directories.delete(member.directory.resolve("shards/2"));
        Directories.delete(member.directory.resolve("raft/shard-2"));
        try (Stream<Path> groups = Files.list(member.directory.resolve("raft/groups"))) {
            Directories.delete(groups.filter(group -> group.toString().endsWith("0002"))
                    .findAny()
                    .orElseThrow());
        }
        MemberFiles.request(member.directory, MemberFiles.Recovery.TOGETHER);
    }

    @Test
    void theContinuousBackupKeepsTheListOfCopies() throws Exception {
        start();
        copyAndErase();
        long sequence = Long.parseLong(machine.get("/api/v1/erasures").field("erased_sequence"));
        assertEquals(List.of(), Directories.filesWith(bucket, "year-end"));
        restoreTheBucket(null);
        try (BlockDb db = BlockDb.open(machine.directory, Options.defaults())) {
            assertEquals(
                    List.of(root.resolve("copies/nightly"), root.resolve("copies/year-end")),
                    db.copiesOf(sequence).backups());
        }
    }

    /** Leaves the directory as it was before the erasure. */
    private void eraseAndCopyTheDirectoryBack() throws Exception {
        start();
        post("tables", "{'name':'people','erasable':true}");
        post("put", "{'table':'people','key':'17','value':'private'}");
        machine.close();
        Directories.copy(machine.directory, root.resolve("by-hand"));
        start();
        await(this::erase, answer -> answer.field("backup_pending").equals("false"));
        loseTheDisk();
        Directories.copy(root.resolve("by-hand"), machine.directory);
    }

    @Test
    void aDirectoryThatWasCopiedBackIsRefused() throws Exception {
        eraseAndCopyTheDirectoryBack();
        assertRefused("has only");
        settings.put("backup.url", root.resolve("new").toString());
        start();
    }

    @Test
    void aMemberThatWasCopiedBackStops() throws Exception {
        settings.put("cluster.shards", "2");
        eraseAndCopyTheDirectoryBack();
        machine.start(settings);
        assertTrue(machine.awaitFailure().getMessage().contains("is ahead"));
        assertRefused("is ahead");
    }

    @Test
    void theOriginalGoesOnIfARestoredCopyHasTakenItsBackup() throws Exception {
        start();
        copyAndErase();
        machine.close();
        Directories.copy(machine.directory, root.resolve("original"));
        restoreTheBucket(null);
        start();
        post("put", "{'key':'trial','value':'only'}");
        loseTheDisk();
        Directories.copy(root.resolve("original"), machine.directory);
        start();
        Machines.awaitCause(machine, "is ahead");
        assertEquals(410, machine.get(READ).status());
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void aLostDirectoryBeginsNoDatabaseBesideItsBackup(int shards) throws Exception {
        settings.put("cluster.shards", Integer.toString(shards));
        start();
        copyAndErase();
        loseTheDisk();
        assertRefused("found none");
        assertNull(MemberFiles.ledgerId(machine.directory));
        assertRefused("found none");
        settings.put("backup.url", root.resolve("new").toString());
        start();
    }

    @Test
    void offlineWritesDoNotHideThatARestoredCopyDivergesFromItsBackup() throws Exception {
        start();
        copyAndErase();
        restoreTheCopy();
        try (BlockDb db = BlockDb.open(machine.directory, Options.defaults())) {
            for (byte key = 1; key < 5; key++) {
                db.put(new byte[] {key}, new byte[1]);
            }
        }
        assertRefused("has another block");
    }

    @Test
    @Tag("posix")
    void aBucketThatAnswersLaterStopsTheServer() throws Exception {
        start();
        copyAndErase();
        restoreTheCopy();
        hideTheBucket();
        start();
        assertEquals(200, machine.get(READ).status());
        await(() -> machine.get("/health"), health -> health.body().contains("fails, and is tried again"));

        bringTheBucketBack();
        assertTrue(machine.awaitFailure().getMessage().contains("is ahead"));
        assertEquals(0, machine.get(READ).status());

        Files.delete(bucket);
        assertRefused("has only");
        settings.put("backup.url", root.resolve("new").toString());
        start();
    }

    @Test
    @Tag("posix")
    void aDiskThatIsMountedLaterStopsTheServer() throws Exception {
        start();
        copyAndErase();
        restoreTheCopy();
        Files.move(bucket, root.resolve("away"));
        Files.createSymbolicLink(bucket, root.resolve("not-mounted"));
        start();
        await(() -> machine.get("/health"), health -> health.body().contains("fails, and is tried again"));

        bringTheBucketBack();
        assertTrue(machine.awaitFailure().getMessage().contains("is ahead"));
    }

    @Test
    void aRestoredCopyBeginsNoBackupInAnEmptyMountPoint() throws Exception {
        start();
        await(() -> BackupWriterFile.onDisk(machine.directory).read().url(), url -> !url.isEmpty());
        copyAndErase();
        restoreTheCopy();
        Files.move(bucket, root.resolve("away"));
        start();
        await(() -> machine.get("/health"), health -> health.body().contains("is empty now"));

        Files.move(root.resolve("away"), bucket);
        assertTrue(machine.awaitFailure().getMessage().contains("is ahead"));
    }

    private void hideTheBucket() throws IOException {
        Files.move(bucket, root.resolve("away"));
        Files.writeString(bucket, "a file is in the way");
    }

    /** A link takes the file's place in one step, so no server finds the place empty. */
    private void bringTheBucketBack() throws IOException {
        Files.move(
                Files.createSymbolicLink(root.resolve("link"), root.resolve("away")),
                bucket,
                StandardCopyOption.ATOMIC_MOVE);
    }

    /** Starts a cluster from the copy while the bucket is away. Each member has written to that URL before, as survivors have. */
    private void formFromTheCopy(Machines cluster, Break.Kind recorded) throws Exception {
        start();
        copyAndErase();
        byte[] writer = Files.readAllBytes(machine.directory.resolve("BACKUP_WRITER"));
        restoreTheCopy();
        hideTheBucket();
        Break restored =
                BreaksFile.read(new DiskFileSystem(), machine.directory).get(0);
        BreaksFile.write(
                new DiskFileSystem(),
                machine.directory,
                List.of(new Break(recorded, restored.blocks(), restored.since(), restored.at(), "", "", "")));
        Files.move(machine.directory, root.resolve("node1"));
        cluster.settings.putAll(settings);
        for (int i = 0; i < 3; i++) {
            cluster.members.add(cluster.create(Ports.reserveForMember()));
        }
        for (Machine member : cluster.members) {
            cluster.start(member);
        }
        for (Machine member : cluster.members) {
            await(() -> member.get(READ), Answer::succeeded);
            // The member's own first update of the file would replace this one.
            await(() -> BackupWriterFile.onDisk(member.directory).read().id(), id -> !id.isEmpty());
            Files.write(member.directory.resolve("BACKUP_WRITER"), writer);
        }
        bringTheBucketBack();
    }

    @Test
    @Tag("full")
    @Tag("posix")
    void aBucketThatAnswersLaterStopsAllMembers() throws Exception {
        try (Machines cluster = new Machines(root, 1, false)) {
            formFromTheCopy(cluster, Break.Kind.RESTORED);
            for (Machine member : cluster.members) {
                assertTrue(member.awaitFailure().getMessage().contains("is ahead"));
                member.close();
                assertThrows(BackupRefusedException.class, () -> cluster.start(member));
            }
        }
    }

    @Test
    @Tag("full")
    @Tag("posix")
    void aRecoveredClusterGoesOnButNoMemberResumes() throws Exception {
        try (Machines cluster = new Machines(root, 1, false)) {
            formFromTheCopy(cluster, Break.Kind.RECOVERED);
            for (Machine member : cluster.members) {
                await(
                        () -> member.send("POST", "/api/v1/erasures/resume", "{}"),
                        answer -> answer.status() == 409 && answer.body().contains("is ahead"));
                await(() -> member.get(READ), Answer::succeeded);
            }
        }
    }

    @Test
    void aPointInTimeRestoreAndADetachedCopyMayStart() throws Exception {
        start();
        copyAndErase();
        restoreTheBucket(1L);
        start();
        machine.close();
        Files.delete(machine.directory.resolve("PAST"));
        assertRefused("on purpose, with --at or --salvage, set a new backup.url. Otherwise");
        MemberFiles.detach(machine.directory);
        start();
    }

    @Test
    @Tag("full")
    void aMemberRefusesOnlyIfNoSurvivorHasTheBlocks() throws Exception {
        try (Machines cluster = new Machines(root, 1, false)) {
            cluster.settings.putAll(settings);
            cluster.form();
            machine = cluster.members.get(0);
            copyAndErase();
            restoreTheCopy();
            cluster.start(machine);
            machine.awaitOpen();
            assertEquals(410, machine.get(READ + "&consistency=eventual").status());

            restoreTheCopy();
            for (Machine other : cluster.othersThan(machine)) {
                other.close();
                Directories.delete(other.directory);
            }
            for (Machine member : cluster.members) {
                cluster.start(member);
            }
            assertThrows(BackupRefusedException.class, machine::awaitOpen);

            restoreTheBucket(null);
            cluster.start(machine);
            await(() -> cluster.otherThan(machine).get(READ), answer -> answer.status() == 410);
        }
    }
}
