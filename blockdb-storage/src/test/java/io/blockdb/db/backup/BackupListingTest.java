package io.blockdb.db.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.db.ContinuousBackup;
import io.blockdb.db.fixtures.BackupScene;
import io.blockdb.db.fixtures.BackupScene.Secret;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A backup with many packs is listed in slices. That costs the same at any age, and still finds everything. */
@Timeout(300)
@Tag("gate")
class BackupListingTest {
    private static final Duration ROUND = Duration.ofMinutes(10);
    private static final int ROUNDS_A_DAY = 144;

    /** Each pack is full at once, so all are final. Their steps are gone, and the writer is over a day old. */
    private static BackupScene aged(int packs) throws IOException {
        BackupScene scene = new BackupScene(1, Duration.ZERO, 64);
        while (scene.bucket.names("packs/final/").size() < packs) {
            scene.write();
            scene.settle(scene.backup);
        }
        for (int i = 0; i < 2; i++) {
            scene.pass(Duration.ofDays(2));
            scene.settle(scene.backup);
        }
        return scene;
    }

    private static void rounds(BackupScene scene, ContinuousBackup writer, int count) throws IOException {
        for (int i = 0; i < count; i++) {
            scene.pass(ROUND);
            scene.settle(writer);
        }
    }

    /** The names that are listed for ten new packs, and in five idle rounds. */
    private static List<Long> listed(int packs) throws IOException {
        try (BackupScene scene = aged(packs)) {
            scene.bucket.listed.set(0);
            rounds(scene, scene.backup, 5);
            long idle = scene.bucket.listed.getAndSet(0);
            for (int end = scene.bucket.names("packs/").size() + 10;
                    scene.bucket.names("packs/").size() < end; ) {
                scene.write();
                scene.settle(scene.backup);
            }
            long packing = scene.bucket.listed.get();
            scene.assertWhole(scene.bucket);
            return List.of(packing, idle);
        }
    }

    @Test
    void aNewPackAndARoundCostTheSameAtAnyAge() throws IOException {
        List<Long> young = listed(30);
        List<Long> old = listed(120);
        for (int i = 0; i < 2; i++) {
            assertTrue(old.get(i) < 1.2 * young.get(i), "with 30 packs " + young + ", with 120 " + old);
        }
    }

    @Test
    void everyLostPackIsFoundWithinADay() throws IOException {
        try (BackupScene scene = aged(160)) {
            rounds(scene, scene.backup, 1 + scene.random.nextInt(ROUNDS_A_DAY));
            for (int trial = 0; trial < 3; trial++) {
                List<String> names = scene.bucket.names(trial == 1 ? "values/packs/" : "packs/");
                String lost = names.get(scene.random.nextInt(names.size() - 1));
                scene.bucket.lose(lost);
                if (trial == 2) {
                    scene.bucket.names("values/" + stem(lost)).forEach(scene.bucket::lose);
                }
                rounds(scene, scene.backup, ROUNDS_A_DAY);
                assertFalse(scene.bucket.names(stem(lost)).isEmpty(), lost);
                scene.assertWhole(scene.bucket);
            }
        }
    }

    private static String stem(String name) {
        return name.substring(0, name.lastIndexOf('-') + 1);
    }

    /** Erases an old value, and returns what uploads its former object again, as a stalled leader does. */
    private static Runnable eraseOld(BackupScene scene, ContinuousBackup writer) throws IOException {
        int index = scene.kept.size() / 2;
        Secret secret = scene.kept.get(index);
        String name = scene.bucket.having(secret.bytes()).get(0);
        byte[] content = scene.bucket.content(name);
        scene.erase(index);
        scene.settle(writer);
        scene.assertWhole(scene.bucket);
        return () -> {
            scene.bucket.overwrite(name, content, null);
            assertEquals(List.of(name), scene.bucket.having(secret.bytes()));
        };
    }

    @Test
    void aLateUploadOfAFormerLeaderIsDeletedInTheNextRound() throws IOException {
        try (BackupScene scene = aged(60)) {
            ContinuousBackup next = scene.writer(scene.bucket);
            scene.settle(next);
            Runnable upload = eraseOld(scene, next);
            rounds(scene, next, ROUNDS_A_DAY - 3);
            upload.run();
            rounds(scene, next, 1);
            scene.assertWhole(scene.bucket);
        }
    }

    @Test
    void anEvenLaterUploadIsDeletedWithinADay() throws IOException {
        try (BackupScene scene = aged(60)) {
            Runnable upload = eraseOld(scene, scene.backup);
            rounds(scene, scene.backup, scene.random.nextInt(ROUNDS_A_DAY));
            upload.run();
            rounds(scene, scene.backup, ROUNDS_A_DAY);
            scene.assertWhole(scene.bucket);
        }
    }

    @Test
    void aSliceWhoseListingFailsIsNotSkipped() throws IOException {
        try (BackupScene scene = aged(30)) {
            eraseOld(scene, scene.backup).run();
            for (int i = 0; i < 40; i++) {
                scene.pass(ROUND);
                scene.bucket.hook((verb, name) -> {
                    if (verb.equals("list") && name.startsWith("values/packs/final/")) {
                        throw new IOException("the bucket is down");
                    }
                });
                assertThrows(IOException.class, () -> scene.settle(scene.backup));
                scene.bucket.unhook();
                scene.settle(scene.backup);
            }
            scene.assertWhole(scene.bucket);
        }
    }

    @Test
    void mergedInterimPacksLoseTheirValuesAtOnce() throws IOException {
        try (BackupScene scene = new BackupScene(1, Duration.ZERO, 1 << 20)) {
            while (scene.bucket.names("packs/final/").size() < 2 * BackupScene.LISTED_PACKS) {
                scene.work(1, Duration.ofHours(2));
                assertTrue(scene.bucket.names("values/packs/interim/").size() < 2);
            }
            scene.erase(0);
            scene.settle(scene.backup);
            scene.assertWhole(scene.bucket);
        }
    }
}
