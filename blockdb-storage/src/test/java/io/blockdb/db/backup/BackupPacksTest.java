package io.blockdb.db.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import io.blockdb.bucket.Bucket;
import io.blockdb.bucket.Buckets;
import io.blockdb.db.BackupRefusedException;
import io.blockdb.db.ContinuousBackup;
import io.blockdb.db.RestoreRequest;
import io.blockdb.db.RestoreRequest.Mode;
import io.blockdb.db.copies.BackupHost;
import io.blockdb.db.copies.BackupInUseException;
import io.blockdb.db.fixtures.BackupScene;
import io.blockdb.db.fixtures.MemoryBucket;
import io.blockdb.db.format.MemberList;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.testing.S3Server;
import io.blockdb.testing.Sample;
import io.blockdb.testing.Seaweed;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Packs replace steps, beside other writers and readers, and the locks never leave a block unprotected. */
class BackupPacksTest {
    private static final Duration MINUTES = Duration.ofMinutes(11);

    private interface Action {
        void run() throws IOException;
    }

    /** Runs an action before one request of this thread, and returns the count of these requests. */
    private static AtomicLong before(long request, MemoryBucket bucket, Action action) {
        AtomicLong count = new AtomicLong();
        Thread test = Thread.currentThread();
        bucket.hook((verb, name) -> {
            if (Thread.currentThread().equals(test) && count.incrementAndGet() == request) {
                action.run();
            }
        });
        return count;
    }

    /** The next round uploads, erases, packs, merges and deletes. */
    private static BackupScene beforeAllKindsOfWork() throws IOException {
        BackupScene scene = new BackupScene(2, Duration.ofDays(2), 1 << 20);
        scene.work(3, MINUTES);
        scene.write();
        scene.erase(0);
        scene.pass(Duration.ofDays(3));
        return scene;
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("full")
    void aLeaderFailsOrStallsAtAnyRequestWhileTheNextOneErasesAndPacks(boolean fails) throws IOException {
        long requests;
        try (BackupScene scene = beforeAllKindsOfWork()) {
            AtomicLong count = before(0, scene.bucket, () -> {});
            scene.settle(scene.backup);
            requests = count.get();
            assertEquals(1, scene.bucket.names("packs/final/").size());
            assertEquals(1, scene.bucket.names("steps/").size(), "only the new step is still locked");
        }
        for (long place : Sample.places(1, requests, 30)) {
            assertDoesNotThrow(() -> interruptLeader(place, fails), "request " + place);
        }
    }

    private static void interruptLeader(long request, boolean fails) throws IOException {
        try (BackupScene scene = beforeAllKindsOfWork()) {
            ContinuousBackup next = scene.writer(scene.bucket);
            before(request, scene.bucket, () -> {
                assertDoesNotThrow(() -> takeOver(scene, next));
                if (fails) {
                    throw new IOException("the leader has crashed");
                }
            });
            try {
                scene.settle(scene.backup);
            } catch (IOException overtaken) {
                assertFalse(overtaken instanceof BackupRefusedException, overtaken::toString);
            }
            scene.bucket.unhook();
            scene.assertExact(scene.restore(scene.bucket, Mode.STRICT));
            scene.pass(MINUTES);
            scene.settle(next);
            scene.assertWhole(scene.bucket);
        }
    }

    private static void takeOver(BackupScene scene, ContinuousBackup next) throws IOException {
        ContinuousBackup.verify(scene.bucket, scene.trusted(), BackupScene.QUIET);
        scene.erase(0);
        scene.erase(scene.kept.size() - 1);
        scene.settle(next);
        assertEquals(0, next.erasuresLeft());
        scene.assertWhole(scene.bucket);
        scene.pass(Duration.ofDays(scene.random.nextInt(2) * 8L));
        scene.settle(next);
    }

    @Test
    void uploadsGoOnWhileAPackOrAnErasureWaitsForTheBucket() throws IOException {
        try (BackupScene scene = beforeAllKindsOfWork()) {
            Set<String> held = new HashSet<>();
            scene.bucket.hook((verb, name) -> {
                if (verb.equals("put") && name.contains("packs/") && held.size() < 5 && held.add(name)) {
                    scene.write();
                    assertTrue(assertTimeoutPreemptively(Duration.ofMinutes(2), () -> scene.backup.copy()));
                    assertEquals(
                            scene.blocks(),
                            BackupScene.blocks(ContinuousBackup.verify(scene.bucket, List.of(), BackupScene.QUIET)));
                }
            });
            scene.settle(scene.backup);
            assertEquals(5, held.size(), "an erasure, and both objects of a pack and of a merge");
            scene.assertWhole(scene.bucket);
        }
    }

    @Test
    @Tag("soak")
    void packsReplaceStepsOnARealServer() throws Exception {
        Bucket bucket = Buckets.open(Seaweed.shared().url(Seaweed.shared().newBucket(true), "db"), S3Server.VARIABLES);
        try (BackupScene scene = new BackupScene(2, Duration.ZERO, 1 << 20)) {
            ContinuousBackup writer = scene.writer(bucket);
            for (int round = 0; round < 5; round++) {
                scene.write();
                scene.erase(0);
                scene.settle(writer);
            }
            bucket.delete(bucket.list("values/packs/final/", "", 1).get(0));
            scene.pass(Duration.ofDays(8));
            scene.settle(writer);
            for (String replaced : List.of("steps/", "packs/interim/", "values/0/", "values/packs/interim/")) {
                bucket.versions(replaced, version -> fail(version.toString()));
            }
            scene.assertExact(scene.restore(bucket, Mode.STRICT));
        }
    }

    @Test
    void anErasureFindsAPackThatAnotherLeaderHasMerged() throws IOException {
        try (BackupScene scene = new BackupScene(1)) {
            scene.work(2, Duration.ZERO);
            scene.pass(Duration.ofDays(8));
            scene.settle(scene.writer(scene.bucket));
            assertEquals(1, scene.bucket.names("packs/final/").size());
            scene.erase(0);
            scene.backup.copy();
            scene.backup.erase();
            scene.assertWhole(scene.bucket);
        }
    }

    @Test
    @Tag("full")
    void aRestoreGoesOnWhenItsObjectsAreReplaced() throws IOException {
        long requests;
        try (BackupScene scene = beforeAllKindsOfWork()) {
            AtomicLong count = before(0, scene.bucket, () -> {});
            scene.restore(scene.bucket, Mode.STRICT);
            requests = count.get();
        }
        for (long place : Sample.places(1, requests, 6)) {
            try (BackupScene scene = beforeAllKindsOfWork()) {
                before(place, scene.bucket, () -> scene.settle(scene.backup));
                BackupScene.Restored restored =
                        assertDoesNotThrow(() -> scene.restore(scene.bucket, Mode.STRICT), "request " + place);
                assertEquals(List.of(), restored.lost(), "request " + place);
                assertFalse(restored.result().isReadOnly());
            }
        }
    }

    @Test
    void stepsStayIfTheirPackWasDamagedSinceItWasWritten() throws IOException {
        try (BackupScene scene = new BackupScene(1, Duration.ZERO, 1 << 20)) {
            scene.work(2, Duration.ZERO);
            scene.bucket.damage(scene.bucket.names("packs/").get(0), scene.random);
            scene.bucket.hook((verb, name) -> {
                if (verb.equals("delete") && name.startsWith("steps/")) {
                    scene.assertWhole(scene.bucket.copy());
                }
            });
            scene.pass(Duration.ofHours(25));
            scene.settle(scene.backup);
            assertEquals(List.of(), scene.bucket.names("steps/"));
        }
    }

    @Test
    void anUploadWithALongObjectLockDoesNotCauseHourlyReadsOfItsPack() throws IOException {
        try (BackupScene scene = new BackupScene(1)) {
            scene.work(2, Duration.ZERO);
            scene.pass(Duration.ofHours(25));
            scene.settle(scene.backup);
            assertEquals(1, scene.bucket.names("steps/").size());
            AtomicInteger reads = new AtomicInteger();
            scene.bucket.hook((verb, name) -> reads.addAndGet(verb.equals("get") && name.startsWith("packs/") ? 1 : 0));
            for (int pass = 0; pass < 10; pass++) {
                scene.pass(Duration.ofHours(2));
                scene.settle(scene.backup);
            }
            assertTrue(reads.get() <= 2, "its monthly turn and a look at its lock, but found " + reads);
        }
    }

    @Test
    void nothingIsDeletedForAPackThatWasNotStoredRight() throws IOException {
        try (BackupScene scene = beforeAllKindsOfWork()) {
            Set<String> seen = new HashSet<>(scene.bucket.names("packs/"));
            scene.bucket.hook((verb, name) -> {
                if (verb.equals("get") && name.startsWith("packs/") && seen.add(name)) {
                    scene.bucket.damage(name, scene.random);
                }
            });
            for (int start = 0; start < 3; start++) {
                assertThrows(IOException.class, () -> scene.settle(scene.writer(scene.bucket)));
            }
            assertEquals(4, scene.bucket.names("steps/").size());
            scene.assertExact(scene.restore(scene.bucket, Mode.STRICT));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("full")
    void everyBlockStaysLockedWhetherPackingWorksOrNot(boolean works) throws IOException {
        try (BackupScene scene = new BackupScene(1, Duration.ofDays(20), 1 << 20)) {
            scene.work(7, MINUTES);
            scene.bucket.hook((verb, name) -> {
                if (!works && verb.equals("put") && name.contains("packs/")) {
                    throw new IOException("no pack fits");
                }
            });
            for (int round = 0; round < 300; round++) {
                scene.pass(Duration.ofHours(4));
                try {
                    scene.settle(scene.backup);
                } catch (IOException e) {
                    assertFalse(works, e::toString);
                }
                if (round == 5 || round % 60 == 59) {
                    MemoryBucket attacked = scene.bucket.copy();
                    attacked.loseUnlocked(scene.clock.instant().plus(Duration.ofDays(1)));
                    assertEquals(
                            scene.blocks(),
                            BackupScene.blocks(scene.restore(attacked, Mode.SALVAGE)
                                    .result()
                                    .report()));
                }
            }
            assertEquals(works, scene.bucket.names("steps/").isEmpty());
            assertEquals(works, scene.bucket.names("packs/interim/").isEmpty());
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("gate")
    void withoutARightOrWithAnOlderMemberItWritesTheFirstFormat(boolean olderMember) throws IOException {
        try (BackupScene scene = new BackupScene(1, BackupScene.LOCK, 3000)) {
            AtomicBoolean older = new AtomicBoolean(olderMember);
            scene.bucket.allowDeletesOnlyBelow(olderMember ? "" : "values/");
            ContinuousBackup writer = scene.writer(scene.bucket, new BackupHost() {
                @Override
                public String name() {
                    return "cluster";
                }

                @Override
                public String packsBlocked() {
                    return older.get() ? "a member is older" : null;
                }
            });
            for (int round = 0; round < 8; round++) {
                scene.pass(MINUTES);
                scene.write();
                scene.settle(writer);
            }
            assertNotNull(writer.maintenance().packsBlocked());
            assertEquals(List.of(), scene.bucket.names("packs/"));
            assertEquals(List.of(1L, 90L), versionAndDaysOfNewestPoint(scene));

            older.set(false);
            scene.bucket.allowDeletesOnlyBelow("");
            scene.pass(Duration.ofDays(2));
            scene.settle(writer);
            scene.erase(0);
            scene.settle(writer);
            assertNull(writer.maintenance().packsBlocked());
            assertTrue(scene.bucket.names("packs/final/").size() > 1);
            assertEquals(List.of(2L, 1L), versionAndDaysOfNewestPoint(scene));
            scene.pass(Duration.ofHours(1));
            scene.settle(writer);
            scene.pass(Duration.ofDays(2));
            scene.settle(writer);
            assertEquals(8, scene.bucket.names("steps/").size(), "only the steps with the full lock stay");
            scene.assertWhole(scene.bucket);
        }
    }

    private static List<Long> versionAndDaysOfNewestPoint(BackupScene scene) throws IOException {
        Bucket.Content point = scene.bucket.read(scene.bucket.names("points/").get(0), null, 1 << 20);
        return List.of(
                (long) point.bytes()[1],
                Duration.between(scene.clock.instant(), point.lockedUntil())
                        .plusSeconds(1)
                        .toDays());
    }

    @Test
    @Tag("gate")
    void pointInTimeRestoreOfShardsWorksAfterRestorePointsArePacked() throws IOException {
        try (BackupScene scene = new BackupScene(2, Duration.ZERO, 1 << 20)) {
            Map<Long, List<Long>> past = new TreeMap<>();
            for (int round = 0; round < 4; round++) {
                scene.work(3, Duration.ofSeconds(1));
                past.put(scene.now(), scene.blocks());
                scene.pass(MINUTES);
            }
            scene.pass(Duration.ofDays(8));
            scene.settle(scene.backup);
            assertTrue(scene.bucket.names("points/").size() <= 2, "only the points of the last upload are in no pack");
            for (Map.Entry<Long, List<Long>> then : past.entrySet()) {
                RestoreRequest request = new RestoreRequest(scene.trusted(), null, then.getKey(), Mode.STRICT);
                assertEquals(
                        then.getValue(),
                        BackupScene.blocks(scene.restore(scene.bucket, new MemoryFileSystem(), request)
                                .result()
                                .report()));
            }
        }
    }

    @Test
    @Tag("gate")
    void aRestoreWaitsForTheBucketAndContinuesAfterAnInterruption() throws IOException {
        try (BackupScene scene = new BackupScene(1, Duration.ZERO, 1 << 20)) {
            for (int round = 0; round < 105; round++) {
                scene.write();
                scene.backup.copy();
            }
            AtomicInteger busy = new AtomicInteger(2);
            scene.bucket.hook((verb, name) -> {
                if (busy.getAndDecrement() > 0) {
                    throw new Bucket.UnavailableException("slow down");
                } else if (name.equals("steps/0000000/000/000/103")) {
                    throw new IOException("interrupted");
                }
            });
            MemoryFileSystem files = new MemoryFileSystem();
            RestoreRequest request = new RestoreRequest(scene.trusted(), null, null, Mode.STRICT);
            assertEquals(
                    "interrupted",
                    assertThrows(IOException.class, () -> scene.restore(scene.bucket, files, request))
                            .getMessage());
            scene.bucket.unhook();
            scene.erase(0);
            scene.backup.copy();
            scene.backup.erase();

            MemoryBucket rest = scene.bucket.copy();
            rest.names("steps/").subList(0, 100).forEach(rest::lose);
            scene.assertExact(scene.restore(rest, files.processCrashClone(), request));

            MemoryFileSystem damaged = files.processCrashClone();
            damaged.corrupt(Path.of("/mnt/restored/RESTORING/ledger/0000000001.seg"), 5000, 1);
            scene.assertExact(scene.restore(scene.bucket, damaged, request));

            scene.settle(scene.backup);
            scene.assertExact(scene.restore(scene.bucket, files, request));
        }
    }

    @Test
    void aSecondWriterIsRejectedWhileTheOriginalHoldsTheLease() throws IOException {
        try (BackupScene scene = new BackupScene(1)) {
            ContinuousBackup trial = scene.writer(scene.bucket, () -> "trial");
            for (int minute = 0; minute < 5; minute++) {
                scene.backup.copy();
                List<String> before = scene.bucket.names("");
                assertThrows(BackupInUseException.class, trial::copy);
                assertFalse(trial.maintenance().pack(scene.dataDirectory));
                assertEquals(before, scene.bucket.names(""));
                scene.pass(Duration.ofMinutes(1));
            }
            scene.backup.release();
            assertThrows(BackupInUseException.class, trial::copy, "the original may only restart");
            scene.pass(Duration.ofMinutes(3));
            assertTrue(trial.copy());
            assertThrows(BackupInUseException.class, scene.backup::copy);
            trial.release();
            assertTrue(scene.writer(scene.bucket, () -> "successor").copy());
        }
    }

    @Test
    void aBucketThatCannotEraseTakesNoNewBackup() throws IOException {
        try (BackupScene scene = new BackupScene(1)) {
            scene.bucket.allowDeletesOnlyBelow("nothing");
            assertThrows(BackupRefusedException.class, scene.backup::copy);
            assertEquals(List.of(), scene.bucket.names(""));
            scene.bucket.allowDeletesOnlyBelow("");
            scene.backup.copy();
            scene.bucket.allowDeletesOnlyBelow("nothing");
            scene.work(2, MINUTES);
            assertNotNull(scene.backup.maintenance().unfit());
            scene.assertWhole(scene.bucket);
        }
    }

    @Test
    void timeStampsAreBundledAndRepaired() throws IOException {
        try (BackupScene scene = new BackupScene(1, Duration.ZERO, 1 << 20)) {
            String stamps = "anchors/" + scene.trusted().get(0).origin().ledgerId() + "/stamps/%016d";
            for (int size = 2; size < 502; size++) {
                scene.dataDirectory.put(stamps.formatted(size), new byte[] {(byte) size});
            }
            scene.dataDirectory.put(MemberList.FILE_NAME, "a, b".getBytes(UTF_8));
            scene.work(1, MINUTES);
            assertEquals(List.of(), scene.bucket.names("anchors/"));
            scene.dataDirectory.put(stamps.formatted(1), new byte[] {1});
            scene.settle(scene.backup);
            for (String name :
                    List.of(stamps.formatted(1), scene.bucket.names("stamps/").get(0))) {
                scene.bucket.damage(name, scene.random);
                scene.pass(Duration.ofDays(30));
                scene.settle(scene.backup);
                MemoryFileSystem files =
                        scene.restore(scene.bucket, Mode.STRICT).files();
                for (int size = 1; size <= 2; size++) {
                    assertArrayEquals(
                            new byte[] {(byte) size},
                            files.content(BackupScene.RESTORED.resolve(stamps.formatted(size))));
                }
                assertArrayEquals(
                        "a, b".getBytes(UTF_8), files.content(BackupScene.RESTORED.resolve(MemberList.FILE_NAME)));
            }
        }
    }
}
