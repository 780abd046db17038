package io.blockdb.db.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.bucket.Bucket;
import io.blockdb.db.BackupRefusedException;
import io.blockdb.db.BucketReport;
import io.blockdb.db.ContinuousBackup;
import io.blockdb.db.RestoreRequest.Mode;
import io.blockdb.db.fixtures.BackupScene;
import io.blockdb.db.fixtures.BackupScene.Restored;
import io.blockdb.db.fixtures.MemoryBucket;
import io.blockdb.testing.Sample;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What a check and the health say of a continuous backup is true of all its objects. */
@Tag("gate")
class BackupCheckTest {
    /** Adds a bundle of stamps, loose ones, and a list of members. */
    private static BackupScene withFiles(int shards, boolean encrypted) throws IOException {
        BackupScene scene = new BackupScene(shards, encrypted).withAllKindsOfObjects();
        scene.dataDirectory.put("MEMBERS", "ledger\n127.0.0.1:9000\n".getBytes(UTF_8));
        String first = scene.stamp(0);
        scene.backup.copyStamps(scene.dataDirectory);
        scene.bucket.damage(first, scene.random);
        ContinuousBackup next = scene.writer(scene.bucket);
        scene.settle(next);
        scene.write();
        scene.stamp(0);
        scene.stamp(shards - 1);
        next.copy();
        next.copyStamps(scene.dataDirectory);
        assertEquals(1, scene.bucket.names("stamps/").size());
        return scene;
    }

    private static void assertFiles(BackupScene scene, Restored restored, BucketReport promised) throws IOException {
        for (String name : scene.dataDirectory.names("")) {
            if (name.equals("MEMBERS")
                    || promised.ledgers().stream()
                            .anyMatch(ledger -> name.contains(ledger.ledgerId().toString())
                                    && Long.parseLong(name.substring(name.length() - 16)) <= ledger.blocks())) {
                assertArrayEquals(
                        scene.dataDirectory.content(name),
                        restored.files().content(BackupScene.RESTORED.resolve(name)),
                        name);
            }
        }
    }

    @ParameterizedTest
    @CsvSource({"1,false", "2,false", "1,true", "2,true"})
    void aCheckPassesOnlyIfARestoreIsCompleteAndFailsAtEachDamagedObject(int shards, boolean encrypted)
            throws IOException {
        try (BackupScene scene = withFiles(shards, encrypted)) {
            Set<String> needed = scene.objectsOfARestore();
            List<String> names = scene.bucket.names("");
            for (long place : Sample.places(0, 2L * names.size() - 1, 3)) {
                String name = names.get((int) place / 2);
                boolean lose = place % 2 == 0;
                assertDoesNotThrow(
                        () -> harm(scene, name, lose, needed.contains(name)), (lose ? "lost " : "damaged ") + name);
            }
        }
    }

    private static void harm(BackupScene scene, String name, boolean lose, boolean needed) throws IOException {
        MemoryBucket bucket = scene.bucket.copy();
        if (lose) {
            bucket.lose(name);
        } else {
            bucket.damage(name, scene.random);
        }
        BucketReport promised;
        try {
            promised = scene.verify(bucket);
        } catch (BackupRefusedException found) {
            if (!name.matches("(values/)?packs/.*|steps/.*|points/.*|values/[0-9].*")) {
                assertEquals(1, scene.restore(bucket, Mode.STRICT).result().damagedObjects());
                scene.settle(scene.writer(bucket));
                assertFiles(scene, scene.restore(bucket, Mode.STRICT), scene.verify(bucket));
            }
            return;
        }
        // Only an object that a pack or a bundle has replaced may be damaged unnoticed.
        assertTrue(lose || (!needed && name.matches("(steps|points|anchors|packs/interim)/.*")));
        Restored restored = scene.restore(bucket, Mode.STRICT);
        assertEquals(promised.time(), restored.result().report().time());
        assertEquals(
                BackupScene.blocks(promised),
                BackupScene.blocks(restored.result().report()));
        assertEquals(List.of(), restored.lost());
        assertFiles(scene, restored, promised);
        if (!name.equals(scene.bucket.names("points/").get(0))) {
            scene.assertExact(restored);
        }
    }

    @Test
    void aMalformedTimeStampFailsTheCheckEvenWithoutAnInventory() throws IOException {
        try (BackupScene scene = withFiles(1, false)) {
            scene.bucket.names("values/inventory/").forEach(scene.bucket::lose);
            scene.assertWhole(scene.bucket);
            String stamp = Collections.max(scene.bucket.names("anchors/"));
            scene.bucket.change(stamp, new byte[scene.bucket.content(stamp).length]);
            assertTrue(assertThrows(BackupRefusedException.class, () -> scene.verify(scene.bucket))
                    .getMessage()
                    .contains(stamp));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"anchors/", "stamps/"})
    void aWriterThatLacksALostStampDoesNotHideTheLoss(String prefix) throws IOException {
        try (BackupScene scene = withFiles(1, false)) {
            // The bundle has replaced this stamp. Its damage keeps the form, and nothing lists its checksum.
            String first = Collections.min(scene.bucket.names("anchors/"));
            String intact = new String(scene.dataDirectory.content(first), UTF_8);
            scene.bucket.change(first, intact.replaceFirst("AAAA", "AAAB").getBytes(UTF_8));
            scene.dataDirectory.names("anchors/").forEach(scene.dataDirectory::lose);
            scene.bucket.lose(Collections.max(scene.bucket.names(prefix)));
            scene.write();
            scene.settle(scene.writer(scene.bucket));
            scene.stamp(0);
            scene.settle(scene.writer(scene.bucket));
            assertTrue(assertThrows(BackupRefusedException.class, () -> scene.verify(scene.bucket))
                    .getMessage()
                    .contains("to accept the loss"));
            scene.bucket.names("values/inventory/").forEach(scene.bucket::lose);
            scene.settle(scene.writer(scene.bucket));
            scene.assertWhole(scene.bucket);
        }
    }

    @Test
    void aDamagedStampOfTheDatabaseReplacesNoIntactOne() throws IOException {
        try (BackupScene scene = withFiles(1, false)) {
            String stamp = Collections.max(scene.bucket.names("anchors/"));
            byte[] intact = scene.dataDirectory.content(stamp);
            scene.dataDirectory.damage(stamp, scene.random);
            scene.settle(scene.writer(scene.bucket));
            assertArrayEquals(
                    intact,
                    scene.restore(scene.bucket, Mode.STRICT).files().content(BackupScene.RESTORED.resolve(stamp)));
        }
    }

    @Test
    void packingDoesNotReinitializeAnEmptiedBucket() throws IOException {
        try (BackupScene scene = new BackupScene(1)) {
            scene.work(1, Duration.ofMinutes(10));
            scene.bucket.names("").forEach(scene.bucket::lose);
            scene.backup.maintenance().pack(scene.dataDirectory);
            assertThrows(BackupRefusedException.class, scene.backup::copy);
        }
    }

    @Test
    void packsAndLocksGoOnAfterABlockOfTheFuture() throws IOException {
        try (BackupScene scene = new BackupScene(1)) {
            scene.pass(Duration.ofDays(3650));
            scene.write();
            scene.pass(Duration.ofDays(-3650));
            scene.settle(scene.backup);
            assertEquals(List.of(), scene.bucket.names("packs/"), "a new step is not packed at once");
            for (Duration pause : List.of(Duration.ofHours(1), Duration.ofDays(7))) {
                scene.pass(pause);
                // A new writer must learn the age from the bucket.
                scene.settle(scene.writer(scene.bucket));
                assertEquals(
                        1,
                        scene.bucket
                                .names(pause.toDays() == 0 ? "packs/interim/" : "packs/final/")
                                .size());
            }
            ContinuousBackup writer = scene.writer(scene.bucket);
            for (int month = 0; month < 5; month++) {
                scene.pass(Duration.ofDays(30));
                scene.settle(writer);
            }
            assertEquals(List.of(), scene.bucket.names("steps/"));
            scene.bucket.loseUnlocked(scene.clock.instant());
            assertEquals(
                    scene.blocks(),
                    BackupScene.blocks(
                            scene.restore(scene.bucket, Mode.SALVAGE).result().report()));
        }
    }

    @Test
    void theEarliestLockIsTheOneThatTheBucketStates() throws IOException {
        try (BackupScene scene = withFiles(2, false)) {
            ContinuousBackup writer = scene.writer(scene.bucket);
            scene.settle(writer);
            scene.write();
            writer.copy();
            scene.pass(Duration.ofMinutes(10));
            scene.settle(writer);
            scene.pass(Duration.ofMinutes(10));
            scene.settle(writer);
            Instant earliest = Instant.MAX;
            for (String name : scene.objectsOfARestore()) {
                Instant end = scene.bucket.read(name, null, 0).lockedUntil();
                earliest = end == null || end.isAfter(earliest) ? earliest : end;
            }
            assertEquals(earliest, writer.maintenance().lockedUntil());
            assertNull(writer.maintenance().unlocked());

            scene.bucket.ignoreRenewals(true);
            scene.pass(BackupScene.LOCK.plusDays(1));
            scene.settle(writer);
            assertTrue(writer.maintenance().unlocked().contains("its lock has ended"));
            scene.bucket.ignoreRenewals(false);
            scene.pass(Duration.ofMinutes(1));
            scene.settle(writer);
            assertNull(writer.maintenance().unlocked());
        }
    }

    /** Does the work of a server, whose duties fail one by one. */
    private static void workDespiteFailures(BackupScene scene, ContinuousBackup writer) throws IOException {
        scene.pass(Duration.ofMinutes(1));
        writer.copy();
        writer.erase();
        try {
            scene.settle(writer);
        } catch (Bucket.RefusedException refused) {
            refused.rethrowUnlessArchived();
        }
    }

    @ParameterizedTest
    @CsvSource({"1,packs/final/0000000000000000", "2,packs/"})
    void archivedPacksHoldUpOnlyTheirOwnErasures(int shards, String archived) throws IOException {
        try (BackupScene scene = new BackupScene(shards).withAllKindsOfObjects()) {
            List<String> frozen = scene.bucket.names("").stream()
                    .filter(name -> name.contains(archived))
                    .toList();
            scene.bucket.hook((verb, name) -> {
                if (verb.equals("get") && frozen.contains(name)) {
                    throw Bucket.RefusedException.archived(name);
                }
            });
            ContinuousBackup writer = scene.writer(scene.bucket);
            scene.erase(scene.kept.size() - 1);
            workDespiteFailures(scene, writer);
            assertEquals(0, writer.erasuresLeft());

            byte[] old = scene.kept.get(0).bytes();
            scene.erase(0);
            workDespiteFailures(scene, writer);
            List<Long> pendingFrom = writer.erasedBelow();
            for (int round = 0; round < 3; round++) {
                scene.write();
                workDespiteFailures(scene, writer);
                byte[] fresh = scene.kept.get(scene.kept.size() - 1).bytes();
                assertNotEquals(List.of(), scene.bucket.having(fresh));
                scene.erase(scene.kept.size() - 1);
                workDespiteFailures(scene, writer);
                assertEquals(List.of(), scene.bucket.having(fresh));
                assertEquals(pendingFrom, writer.erasedBelow(), "the old erasure is not done");
                assertTrue(writer.maintenance().archived().contains("values/packs/"));
            }
            assertNotEquals(List.of(), scene.bucket.having(old));
            assertNull(writer.maintenance().damage());

            scene.bucket.unhook();
            workDespiteFailures(scene, writer);
            assertEquals(0, writer.erasuresLeft());
            assertNull(writer.maintenance().archived());
            scene.assertWhole(scene.bucket);
        }
    }
}
