package io.blockdb.db.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.db.BackupEncryption;
import io.blockdb.db.BackupRefusedException;
import io.blockdb.db.ContinuousBackup;
import io.blockdb.db.RestoreRequest;
import io.blockdb.db.RestoreRequest.Mode;
import io.blockdb.db.fixtures.BackupScene;
import io.blockdb.db.fixtures.BackupScene.Restored;
import io.blockdb.db.fixtures.KeyFile;
import io.blockdb.db.fixtures.MemoryBucket;
import io.blockdb.io.MemoryFileSystem;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An encrypted continuous backup hides its content, refuses changes, and never takes a wrong key for damage. */
@Tag("gate")
class BackupEncryptionTest {
    private static String refusal(Executable action) {
        return assertThrows(BackupRefusedException.class, action).getMessage();
    }

    private static List<String> withoutMark(MemoryBucket bucket) {
        return bucket.names("").stream()
                .filter(name -> !name.equals("CONTINUOUS"))
                .toList();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void onlyTheKeyShowsWhatTheObjectsHave(int shards) throws Exception {
        try (BackupScene scene = new BackupScene(shards, true).withAllKindsOfObjects()) {
            scene.stamp(0);
            scene.backup.copyStamps(scene.dataDirectory);
            List<byte[]> secrets = new ArrayList<>(
                    List.of("authority".getBytes(UTF_8), "people".getBytes(UTF_8), "key-".getBytes(UTF_8)));
            secrets.addAll(List.of("paid".getBytes(UTF_8), "original".getBytes(UTF_8)));
            scene.kept.forEach(secret -> secrets.add(secret.bytes()));
            for (byte[] secret : secrets) {
                assertNotEquals(List.of(), scene.bucket.having(secret, scene.keyFile));
                // Four given bytes turn up by chance.
                assertTrue(scene.bucket.having(secret).size() <= (secret.length > 4 ? 0 : 1));
            }
            Set<String> salts = new HashSet<>();
            for (String name : withoutMark(scene.bucket)) {
                byte[] object = scene.bucket.content(name);
                assertTrue(scene.keyFile.decrypt(name, object).length <= object.length - 62, name);
                assertTrue(salts.add(HexFormat.of().formatHex(object, 14, 42)), name);
            }
            scene.assertWhole(scene.bucket);
            scene.assertExact(scene.restore(scene.bucket, Mode.STRICT));
        }
    }

    @Test
    void aRestoreToThePastEndsWhereThatOfAPlainBackupDoes() throws IOException {
        try (BackupScene scene = new BackupScene(2, true)) {
            scene.work(3, Duration.ofMinutes(11));
            List<Long> blocks = scene.blocks();
            RestoreRequest then = new RestoreRequest(scene.trusted(), null, scene.now(), Mode.STRICT);
            scene.work(5, Duration.ofDays(30));
            Restored restored = scene.restore(scene.bucket, new MemoryFileSystem(), then);
            assertEquals(blocks, BackupScene.blocks(restored.result().report()));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aMissingOrWrongKeyIsNoDamageAndChangesNothing(boolean encrypted) throws IOException {
        try (BackupScene scene = new BackupScene(1, encrypted).withAllKindsOfObjects()) {
            KeyFile other = KeyFile.NONE.withNewKey(scene.random);
            scene.erase(0);
            scene.pass(Duration.ofDays(1));
            // Each kind of object is once the first that shows it.
            for (String lost : List.of("nothing", "CONTINUOUS", "values/writer/", "points/", "values/", "packs/")) {
                scene.bucket.names(lost).forEach(scene.bucket::lose);
                scene.bucket.hook(
                        (verb, name) -> assertTrue(verb.equals("get") || verb.equals("list"), verb + " " + name));
                for (KeyFile keys : encrypted ? List.of(KeyFile.NONE, other) : List.of(other)) {
                    scene.keyFile = keys;
                    String reason = !encrypted
                            ? "is not encrypted"
                            : keys.equals(other) ? "the key file has only" : "no backup key is given";
                    List<Executable> attempts = new ArrayList<>(List.of(
                            () -> scene.restore(scene.bucket, Mode.SALVAGE),
                            () -> scene.settle(scene.writer(scene.bucket))));
                    if (!scene.bucket.names("packs/").isEmpty()) {
                        attempts.add(() -> scene.verify(scene.bucket));
                        attempts.add(() -> scene.restore(scene.bucket, Mode.STRICT));
                    }
                    for (Executable attempt : attempts) {
                        String message = refusal(attempt);
                        assertTrue(message.contains(reason) && !message.contains("salvage"), lost + ": " + message);
                    }
                }
            }
        }
    }

    @Test
    void aWriterWithoutAKeyRejectsAnEncryptedBackupWithOnlyItsMarkerFile() throws IOException {
        try (BackupScene scene = new BackupScene(1, true)) {
            scene.backup.copy();
            withoutMark(scene.bucket).forEach(scene.bucket::lose);
            scene.keyFile = KeyFile.NONE;
            assertTrue(refusal(scene.writer(scene.bucket)::copy).contains("no backup key"));
            assertEquals(List.of("CONTINUOUS"), scene.bucket.names(""));
        }
    }

    @Test
    void aReplacedKeyStillOpensOldObjectsAndItsLossReplacesNone() throws IOException {
        try (BackupScene scene = new BackupScene(2, true).withAllKindsOfObjects()) {
            KeyFile old = scene.keyFile;
            KeyFile both = old.withNewKey(scene.random);
            scene.keyFile = both;
            ContinuousBackup writer = scene.writer(scene.bucket);
            scene.erase(0);
            scene.write();
            scene.pass(Duration.ofMinutes(2));
            scene.settle(writer);
            scene.assertWhole(scene.bucket);
            scene.assertExact(scene.restore(scene.bucket, Mode.STRICT));

            List<String> packs = scene.bucket.names("packs/");
            for (int missing = 0; missing < 2; missing++) {
                scene.keyFile = new KeyFile(List.of(both.lines().get(1 - missing)));
                String need = "needs the key " + both.read().ids().get(missing);
                assertTrue(refusal(() -> scene.verify(scene.bucket)).contains(need));
                ContinuousBackup lacking = scene.writer(scene.bucket);
                assertTrue(refusal(() -> scene.settle(lacking)).contains(need));
                assertNull(lacking.maintenance().damage());
                assertEquals(packs, scene.bucket.names("packs/"));
            }
        }
    }

    /** Changes the last part, and corrects its checksum. */
    private static byte[] forged(String name, byte[] object) {
        ByteBuffer parts = ByteBuffer.wrap(object);
        int start = 0;
        while (name.contains("packs/") && parts.hasRemaining()) {
            start = parts.position() + Integer.BYTES;
            parts.position(start + parts.getInt());
        }
        object[start + 50] ^= 1;
        CRC32C crc = new CRC32C();
        crc.update(object, start, object.length - start - Integer.BYTES);
        return parts.putInt(object.length - Integer.BYTES, (int) crc.getValue()).array();
    }

    @Test
    void aChangedSwappedOrPlainObjectIsRefusedAndReplaced() throws Exception {
        try (BackupScene scene = new BackupScene(1, true).withAllKindsOfObjects()) {
            Set<String> needed = scene.objectsOfARestore();
            needed.remove("CONTINUOUS");
            for (String name : needed) {
                byte[] object = scene.bucket.content(name);
                byte[] neighbour = needed.stream()
                        .filter(other -> !other.equals(name) && other.contains("packs/") == name.contains("packs/"))
                        .min(Comparator.comparingInt(
                                other -> -Arrays.mismatch(other.getBytes(UTF_8), name.getBytes(UTF_8))))
                        .map(scene.bucket::content)
                        .orElseThrow();
                byte[] longer = Arrays.copyOf(object, object.length + 1);
                for (byte[] wrong :
                        List.of(forged(name, object.clone()), neighbour, scene.keyFile.decrypt(name, object), longer)) {
                    MemoryBucket bucket = scene.bucket.copy();
                    bucket.change(name, wrong);
                    String message = assertThrows(BackupRefusedException.class, () -> scene.verify(bucket), name)
                            .getMessage();
                    assertTrue(message.contains(name), message);
                    if (scene.random.nextInt(4) == 0) {
                        scene.settle(scene.writer(bucket));
                        scene.assertWhole(bucket);
                    }
                }
            }
        }
    }

    @Test
    void oldValuesCannotComeBackUnderANewerName() throws IOException {
        try (BackupScene scene = new BackupScene(1, true)) {
            scene.write();
            scene.backup.copy();
            byte[] before = scene.bucket.content(scene.bucket.names("values/0/").get(0));
            scene.erase(0);
            scene.backup.copy();
            scene.backup.erase();
            scene.bucket.change(scene.bucket.names("values/0/").get(0), before);
            assertTrue(refusal(() -> scene.verify(scene.bucket)).contains("another name"));
        }
    }

    @Test
    @Tag("posix")
    void whoeverCouldReadAKeyFileCanReadItAfterANewKey(@TempDir Path temp) throws IOException {
        Path file = temp.resolve("backup.key");
        BackupEncryption.generate(file, false);
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("r--r-----"));
        if (Files.getAttribute(file, "unix:uid").equals(0)) {
            Files.setAttribute(file, "unix:uid", 1234);
            Files.setAttribute(file, "unix:gid", 5678);
        }
        Object before = Files.readAttributes(file, "unix:uid,gid,mode");
        BackupEncryption.generate(file, true);
        assertEquals(before, Files.readAttributes(file, "unix:uid,gid,mode"));
    }

    @Test
    @Tag("posix")
    void aKeyFileIsPrivateNeverOverwrittenAndChecked(@TempDir Path temp) throws IOException {
        Path file = temp.resolve("backup.key");
        String first = BackupEncryption.generate(file, false).ids().get(0);
        assertThrows(FileAlreadyExistsException.class, () -> BackupEncryption.generate(file, false));
        Path link = Files.createSymbolicLink(temp.resolve("link"), file);
        String second = BackupEncryption.generate(link, true).ids().get(0);
        assertEquals(List.of(second, first), BackupEncryption.read(file).ids());
        assertEquals("rw-------", PosixFilePermissions.toString(Files.getPosixFilePermissions(file)));

        String text = Files.readString(file);
        Files.writeString(file, "# ours\r\n\r\n" + text.replace("\n", " \r\n"));
        assertEquals(List.of(second, first), BackupEncryption.read(file).ids());
        String mistyped = text.substring(0, 30) + (text.charAt(30) == '0' ? '1' : '0') + text.substring(31);
        for (String wrong : List.of("", mistyped, text.substring(0, 70), text.substring(17))) {
            Files.writeString(file, wrong);
            String message = assertThrows(IOException.class, () -> BackupEncryption.generate(file, true))
                    .getMessage();
            assertFalse(message.contains(text.substring(35, 60)), message);
            assertArrayEquals(wrong.getBytes(UTF_8), Files.readAllBytes(file));
        }
    }
}
