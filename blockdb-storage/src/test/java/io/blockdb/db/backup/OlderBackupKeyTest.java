package io.blockdb.db.backup;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.db.BackupEncryption;
import io.blockdb.db.BackupRefusedException;
import io.blockdb.db.BlockDb;
import io.blockdb.db.ContinuousBackup;
import io.blockdb.db.ErasedException;
import io.blockdb.db.RestoreRequest;
import io.blockdb.db.RestoreRequest.Mode;
import io.blockdb.db.RestoreResult;
import io.blockdb.db.fixtures.BackupScene;
import io.blockdb.db.fixtures.BackupScene.Restored;
import io.blockdb.db.fixtures.KeyFile;
import io.blockdb.io.MemoryFileSystem;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A backup key that was saved some time ago, and perhaps by another program, restores what it opens. */
class OlderBackupKeyTest {
    private static String refusal(Executable action) {
        return assertThrows(BackupRefusedException.class, action).getMessage();
    }

    /** Uploads a write and an erasure with a new key, and then loses that key. Returns its id. */
    private static String goOnWithALostKey(BackupScene scene) throws IOException {
        KeyFile saved = scene.keyFile;
        scene.keyFile = saved.withNewKey(scene.random);
        String id = scene.keyFile.read().ids().get(0);
        scene.pass(Duration.ofMinutes(2));
        scene.write();
        scene.erase(0);
        ContinuousBackup writer = scene.writer(scene.bucket);
        writer.copy();
        writer.erase();
        scene.keyFile = saved;
        return id;
    }

    private static Restored restoreAt(BackupScene scene, long time) throws IOException {
        return scene.restore(
                scene.bucket, new MemoryFileSystem(), new RestoreRequest(scene.trusted(), null, time, Mode.STRICT));
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    @Tag("gate")
    void aSalvageTakesAllThatWasUploadedBeforeTheChange(int shards) throws IOException {
        try (BackupScene scene = new BackupScene(shards, true).withAllKindsOfObjects()) {
            List<Long> before = scene.blocks();
            BackupScene.Secret secret = scene.kept.get(0);
            String id = goOnWithALostKey(scene);
            for (Executable whole : List.<Executable>of(
                    () -> scene.verify(scene.bucket), () -> scene.restore(scene.bucket, Mode.STRICT))) {
                String message = refusal(whole);
                assertTrue(message.contains("needs the key " + id) && message.contains("--salvage"), message);
            }

            Restored restored = scene.restore(scene.bucket, Mode.SALVAGE);

            assertEquals(before, BackupScene.blocks(restored.result().report()));
            assertEquals(List.of(id), restored.result().missingKeys());
            List<Map<String, String>> objects = restored.lost().stream()
                    .filter(line -> line.get("lost").equals("object"))
                    .toList();
            assertTrue(objects.stream().anyMatch(line -> line.get("name").startsWith("steps/")), objects::toString);
            objects.forEach(line -> assertEquals("the object needs the backup key " + id, line.get("reason")));
            Path place = BackupScene.RESTORED.resolve(secret.shard() == 0 ? "" : "shards/" + secret.shard());
            BlockDb db = scene.open(place, scene.options(restored.files()).withReadOnly(true));
            assertEquals(List.of(), db.verify((done, total, blocks) -> {}).failures());
            assertThrows(ErasedException.class, () -> db.get(BackupScene.PEOPLE, secret.key()));
        }
    }

    @Test
    void theResultIsReadOnlyAlthoughNoLossCanBeSeen() throws IOException {
        try (BackupScene scene = new BackupScene(1, true)) {
            scene.backup.copy();
            KeyFile saved = scene.keyFile;
            scene.keyFile = saved.withNewKey(scene.random);
            scene.write();
            scene.writer(scene.bucket).copy();
            scene.keyFile = saved;
            RestoreResult result = scene.restore(scene.bucket, Mode.SALVAGE).result();
            assertEquals(0, result.lostEntries() + result.lostValues());
            assertTrue(result.isReadOnly());
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void aRestoreToThePastPassesOverAMissingKeyButNotOverDamage(int shards) throws IOException {
        try (BackupScene scene = new BackupScene(shards, true)) {
            scene.write();
            scene.backup.copy();
            List<Long> then = scene.blocks();
            long time = scene.now();
            scene.pass(Duration.ofSeconds(5));
            scene.write();
            scene.backup.copy();
            String id = goOnWithALostKey(scene);

            RestoreResult result = restoreAt(scene, time).result();
            assertEquals(then, BackupScene.blocks(result.report()));
            assertEquals(List.of(id), result.missingKeys());

            String step = scene.bucket.names("steps/").get(1);
            scene.bucket.change(step, new byte[100]);
            assertTrue(refusal(() -> restoreAt(scene, time)).contains(step));
        }
    }

    @Test
    void aKeyFileIsReadAsAnEditorOrAPasswordManagerHasSavedIt(@TempDir Path temp) throws IOException {
        Path file = temp.resolve("backup.key");
        BackupEncryption.generate(file, false);
        List<String> ids = BackupEncryption.generate(file, true).ids();
        String text = Files.readString(file);
        for (byte[] saved : List.of(
                ("\uFEFF" + text).getBytes(UTF_8),
                text.getBytes(UTF_16),
                ("\uFEFF" + text.replace("\n", "\r\n")).getBytes(UTF_16LE),
                text.replace('\n', ' ').getBytes(UTF_8),
                text.replace("\n", "").getBytes(UTF_8),
                text.replace(' ', '\n').getBytes(UTF_8),
                text.replace(' ', '\u00a0').getBytes(UTF_8))) {
            Files.write(file, saved);
            assertEquals(ids, BackupEncryption.read(file).ids());
            assertEquals(
                    ids,
                    BackupEncryption.read(file, new ByteArrayInputStream(saved)).ids());
            BackupEncryption.generate(file, true);
            assertEquals(ids, BackupEncryption.read(file).ids().subList(1, 3));
        }
        Files.writeString(file, text.substring(0, text.length() - 2));
        String message = assertThrows(IOException.class, () -> BackupEncryption.read(file))
                .getMessage();
        assertTrue(message.startsWith("line 2 of"), message);
        assertFalse(message.contains(text.substring(100, 120)), message);
    }
}
