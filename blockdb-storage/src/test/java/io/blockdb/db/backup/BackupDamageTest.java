package io.blockdb.db.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.bucket.Bucket;
import io.blockdb.db.BackupRefusedException;
import io.blockdb.db.BlockDb;
import io.blockdb.db.ContinuousBackup;
import io.blockdb.db.OpenPart;
import io.blockdb.db.Operation;
import io.blockdb.db.Principals;
import io.blockdb.db.RestoreRequest;
import io.blockdb.db.RestoreRequest.Mode;
import io.blockdb.db.RevisionScope;
import io.blockdb.db.ShardLedger;
import io.blockdb.db.fixtures.BackupScene;
import io.blockdb.db.fixtures.BackupScene.Restored;
import io.blockdb.db.fixtures.MemoryBucket;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.proof.CommitRecord;
import io.blockdb.testing.Sample;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Objects of a continuous backup are lost. A writer repairs them, or a salvage names exactly the loss. */
class BackupDamageTest {
    private static final String FIRST_PACK = "packs/final/0000000000000000-";

    private enum Harm {
        LOSE,
        DAMAGE,
        HIDE,
        OVERWRITE;

        void apply(MemoryBucket bucket, String name, Random random) {
            switch (this) {
                case LOSE -> bucket.lose(name);
                case DAMAGE -> bucket.damage(name, random);
                case HIDE -> bucket.overwrite(name, null, null);
                case OVERWRITE -> bucket.overwrite(name, new byte[] {1}, null);
            }
        }
    }

    private interface Trial {
        void run(String name, Harm harm) throws IOException;
    }

    /** A full run tries all cases, and the others a third. */
    private static void forEachObjectAndHarm(BackupScene scene, Trial trial) {
        List<String> names = scene.bucket.names("");
        Harm[] harms = Harm.values();
        for (long place : Sample.places(0, (long) names.size() * harms.length - 1, 3)) {
            String name = names.get((int) place / harms.length);
            Harm harm = harms[(int) place % harms.length];
            assertDoesNotThrow(() -> trial.run(name, harm), harm + " " + name);
        }
    }

    @ParameterizedTest
    @CsvSource({"1,false", "2,false", "1,true", "2,true"})
    @Tag("gate")
    void aWriterRepairsEachObject(int shards, boolean encrypted) throws IOException {
        try (BackupScene scene = new BackupScene(shards, encrypted).withAllKindsOfObjects()) {
            forEachObjectAndHarm(scene, (name, harm) -> {
                MemoryBucket bucket = scene.bucket.copy();
                harm.apply(bucket, name, scene.random);
                ContinuousBackup writer = scene.writer(bucket);
                scene.settle(writer);
                assertNull(writer.maintenance().damage());
                scene.assertWhole(bucket);
            });
        }
    }

    @ParameterizedTest
    @CsvSource({"1,false", "2,false", "1,true", "2,true"})
    @Tag("full")
    void aSalvageNamesExactlyWhatEachObjectHad(int shards, boolean encrypted) throws IOException {
        try (BackupScene scene = new BackupScene(shards, encrypted).withAllKindsOfObjects()) {
            forEachObjectAndHarm(scene, (name, harm) -> {
                MemoryBucket bucket = scene.bucket.copy();
                harm.apply(bucket, name, scene.random);
                boolean gone = harm == Harm.LOSE || harm == Harm.DAMAGE;
                Restored restored;
                try {
                    restored = scene.restore(bucket, gone ? Mode.SALVAGE : Mode.STRICT);
                } catch (BackupRefusedException nothingIsLeft) {
                    assertTrue(gone && name.startsWith(FIRST_PACK), nothingIsLeft::toString);
                    return;
                }
                scene.assertExact(restored);
                for (Map<String, String> line : restored.lost()) {
                    if (line.get("lost").equals("object")) {
                        assertEquals(
                                name.replaceAll("-[0-9]{9}$", ""),
                                line.get("name").replaceAll("-[0-9]{9}$", ""));
                    }
                }
                if (name.startsWith("values/") || name.startsWith("packs/interim/")) {
                    assertEquals(
                            scene.blocks(), BackupScene.blocks(restored.result().report()));
                }
                if (restored.result().isReadOnly() && !name.startsWith("points/")) {
                    refused("--salvage", () -> scene.restore(bucket, Mode.STRICT));
                }
            });
        }
    }

    @Test
    @Tag("gate")
    void aSalvageGoesOnWithoutAnObjectThatCannotBeRead() throws IOException {
        try (BackupScene scene = new BackupScene(1).withAllKindsOfObjects()) {
            for (String prefix : List.of("packs/final/", "values/packs/final/", "steps/", "values/0/")) {
                String bad = Collections.max(scene.bucket.names(prefix));
                failReads(scene.bucket, bad, new IOException("Input/output error"));
                String advice = assertThrows(IOException.class, () -> scene.restore(scene.bucket, Mode.STRICT))
                        .getMessage();
                assertTrue(advice.contains(bad) && advice.contains("--salvage"), advice);
                Restored restored = scene.restore(scene.bucket, Mode.SALVAGE);
                scene.assertExact(restored);
                assertTrue(
                        restored.lost()
                                .contains(Map.of(
                                        "lost",
                                        "object",
                                        "name",
                                        bad,
                                        "reason",
                                        "the object cannot be read: Input/output error")),
                        restored.lost()::toString);

                failReads(scene.bucket, bad, new Bucket.RefusedException("no right", true));
                assertThrows(Bucket.RefusedException.class, () -> scene.restore(scene.bucket, Mode.SALVAGE));
            }
        }
    }

    private static void failReads(MemoryBucket bucket, String object, IOException failure) {
        bucket.hook((verb, name) -> {
            if (verb.equals("get") && name.equals(object)) {
                throw failure;
            }
        });
    }

    @Test
    @Tag("gate")
    void aRestoreFallsBackToTheIncrementalUploadsOfATruncatedPack() throws IOException {
        try (BackupScene scene = new BackupScene(2, Duration.ZERO, 16 << 20)) {
            scene.settle(scene.backup);
            for (int i = 0; i < 100; i++) {
                byte[] value = new byte[30_000];
                scene.random.nextBytes(value);
                scene.shards.get(i % 2).put(scene.newKey(TableName.DEFAULT, i % 2), value);
            }
            scene.work(1, Duration.ZERO);
            scene.assertWhole(scene.bucket);
            String pack = scene.bucket.names("packs/").get(0);
            byte[] most = scene.bucket.readRange(pack, null, 0, 2_500_000);
            scene.bucket.lose(pack);
            scene.bucket.put(pack, most);
            Restored restored = scene.restore(scene.bucket, Mode.STRICT);
            assertEquals(1, restored.result().damagedObjects());
            scene.assertExact(restored);
        }
    }

    private static void refused(String reason, Executable action) {
        String message = assertThrows(BackupRefusedException.class, action).getMessage();
        assertTrue(message.contains(reason), message);
    }

    @ParameterizedTest
    @CsvSource({"1,false", "2,false", "2,true"})
    @Tag("full")
    void aWriterRepairsManyObjectsAtOnceAndStillErases(int shards, boolean encrypted) throws IOException {
        try (BackupScene scene = new BackupScene(shards, Duration.ofDays(20), 12_000, encrypted)) {
            ContinuousBackup writer = scene.backup;
            scene.work(8, Duration.ofMinutes(11));
            for (int round = 0; round < Sample.size("blockdb.backup.rounds", 4, 10); round++) {
                scene.write();
                writer.copy();
                scene.erase(scene.random.nextInt(scene.kept.size()));
                int oneIn = 1 + scene.random.nextInt(6);
                for (String name : scene.bucket.list("", "CONTINUOUS", Integer.MAX_VALUE)) {
                    if (scene.random.nextInt(oneIn) == 0) {
                        Harm.values()[scene.random.nextInt(4)].apply(scene.bucket, name, scene.random);
                    }
                }
                writer = scene.random.nextBoolean() ? writer : scene.writer(scene.bucket);
                for (int month = 0; month < 2; month++) {
                    scene.pass(Duration.ofDays(30));
                    scene.settle(writer);
                }
                assertNull(writer.maintenance().damage());
                assertEquals(0, writer.erasuresLeft());
                scene.assertWhole(scene.bucket);
            }
        }
    }

    @Test
    void objectsOfOtherProgramsStopNeitherARestoreNorAWriter() throws IOException {
        try (BackupScene scene = new BackupScene(1).withAllKindsOfObjects()) {
            Set<String> foreign = new TreeSet<>();
            for (String name : scene.bucket.names("")) {
                String folder = name.substring(0, name.lastIndexOf('/') + 1);
                foreign.addAll(List.of(name + ".bak", folder + "#index", folder + "Thumbs.db"));
            }
            foreign.forEach(name -> scene.bucket.overwrite(name, new byte[] {1}, null));
            for (Mode mode : Mode.values()) {
                Restored restored = scene.restore(scene.bucket, mode);
                assertEquals(List.of(), restored.lost());
                scene.assertExact(restored);
            }
            scene.erase(0);
            scene.work(3, Duration.ofDays(15));
            scene.settle(scene.writer(scene.bucket));
            assertTrue(scene.bucket.names("").containsAll(foreign));
            refused("no erasure reaches", () -> scene.assertWhole(scene.bucket));
            foreign.stream().filter(name -> name.matches("values/.*bak")).forEach(scene.bucket::lose);
            scene.assertWhole(scene.bucket);
        }
    }

    @Test
    void aRunningWriterDoesNotRepairTheBackupOfAnotherDatabase() throws IOException {
        try (BackupScene scene = new BackupScene(1);
                BackupScene other = new BackupScene(1)) {
            scene.work(4, Duration.ZERO);
            scene.bucket.names("").forEach(scene.bucket::lose);
            other.shards.get(0).put("other".getBytes(UTF_8), new byte[1]);
            ContinuousBackup second = other.writer(scene.bucket, () -> "other");
            second.copy();
            second.release();
            List<String> before = scene.bucket.names("");
            scene.write();
            refused("another history", scene.backup::copy);
            assertEquals(before, scene.bucket.names(""));
            other.assertWhole(scene.bucket);
        }
    }

    @Test
    void anIdleWriterReportsALossUntilItIsRepaired() throws IOException {
        try (BackupScene scene = new BackupScene(1).withAllKindsOfObjects()) {
            scene.bucket.lose(scene.bucket.names(FIRST_PACK).get(0));
            scene.bucket.hook((verb, name) -> {
                if (verb.equals("put") && name.startsWith("packs/")) {
                    throw new IOException("the bucket is full");
                }
            });
            scene.pass(Duration.ofMinutes(10));
            assertThrows(IOException.class, () -> scene.settle(scene.backup));
            assertTrue(scene.backup.maintenance().damage().startsWith(FIRST_PACK));
            scene.bucket.unhook();
            scene.settle(scene.backup);
            assertNull(scene.backup.maintenance().damage());
            scene.assertWhole(scene.bucket);
        }
    }

    @Test
    @Tag("gate")
    void afterAllUnlockedObjectsAreDeletedASalvageTakesNewCredentials() throws IOException {
        try (BackupScene scene = new BackupScene(1).withAllKindsOfObjects()) {
            scene.bucket.loseUnlocked(scene.clock.instant());
            Restored restored = scene.restore(scene.bucket, Mode.SALVAGE);
            scene.assertExact(restored);
            assertEquals(0, restored.result().lostEntries());
            assertEquals(scene.kept.size() + 1, restored.result().lostValues());
            assertEquals(
                    scene.erased.size(),
                    restored.result().report().ledgers().get(0).valuesErased());
            assertEquals("_credentials", restored.lost("value", 0).get(0).get("table"));

            restored.files().delete(BackupScene.RESTORED.resolve("PAST"));
            Principals principals = scene.open(BackupScene.RESTORED, scene.options(restored.files()))
                    .principals();
            Principals.Issued token =
                    principals.createToken(principals.named("root").id(), "new", 0, "");
            assertNotNull(principals.byToken(token.text(), scene.now()));
        }
    }

    @Test
    void aSalvageEndsBeforeAnOpenTransactionThatHasLostAValue() throws IOException {
        try (BackupScene scene = new BackupScene(2)) {
            scene.write();
            scene.backup.copy();
            List<Long> before = scene.blocks();
            List<Operation> part = List.of(
                    new Operation.Put(BackupScene.PEOPLE, scene.newKey(BackupScene.PEOPLE, 1), new byte[] {1}, 0),
                    new Operation.Prepare(
                            "0".repeat(32), scene.shards.get(1).shard().layout().ledger(0), 1));
            scene.shards.get(1).shard().write("", part, List.of(), null);
            scene.backup.copy();
            scene.bucket.lose(scene.bucket.names("values/1/").get(1));
            Restored restored = scene.restore(scene.bucket, Mode.SALVAGE);
            assertEquals(before, BackupScene.blocks(restored.result().report()));
            scene.assertExact(restored);
        }
    }

    @Test
    void aRestoreToThePastEndsBeforeAnOpenTransactionWhoseValueWasErased() throws IOException {
        try (BackupScene scene = new BackupScene(2)) {
            scene.write();
            scene.backup.copy();
            List<Long> before = scene.blocks();
            ShardLedger home = scene.shards.get(0).shard();
            ShardLedger other = scene.shards.get(1).shard();
            byte[] key = scene.newKey(BackupScene.PEOPLE, 1);
            Operation put = new Operation.Put(BackupScene.PEOPLE, key, new byte[] {1}, 0);
            other.write(
                    "", List.of(put, new Operation.Prepare("open", home.layout().ledger(0), 1)), List.of(), null);
            scene.backup.copy();
            RestoreRequest then = new RestoreRequest(scene.trusted(), null, scene.now(), Mode.STRICT);

            OpenPart open = other.open(scene.shards.get(1).snapshot()).get(0);
            CommitRecord.Part part = new CommitRecord.Part(home.layout().ledger(1), open.sequence(), 1, open.digest());
            long decision = scene.shards.get(0).stats().entries();
            home.write("", List.of(new Operation.Decide("open", List.of(part))), List.of(), null);
            other.write("", List.of(new Operation.EndPart("open", decision)), List.of(), null);
            scene.shards.get(1).eraseRevisions(BackupScene.PEOPLE, key, RevisionScope.ALL, "asked", "");
            scene.settle(scene.backup);

            Restored restored = scene.restore(scene.bucket, new MemoryFileSystem(), then);
            assertEquals(before, BackupScene.blocks(restored.result().report()));
            assertTrue(scene.lastNote.contains("ends before a transaction"), scene.lastNote);
        }
    }

    @Test
    void aReadOnlyRestoreResolvesPreparedTransactionsDecidedAtTheirHomeShard() throws IOException {
        try (BackupScene scene = new BackupScene(2)) {
            ShardLedger home = scene.shards.get(0).shard();
            ShardLedger other = scene.shards.get(1).shard();
            List<byte[]> keys = new ArrayList<>();
            for (String id : List.of("committed", "aborted", "undecided")) {
                keys.add(scene.newKey(TableName.DEFAULT, 1));
                Operation put = new Operation.Put(TableName.DEFAULT, keys.get(keys.size() - 1), new byte[] {1}, 0);
                other.write(
                        "", List.of(put, new Operation.Prepare(id, home.layout().ledger(0), 1)), List.of(), null);
            }
            OpenPart first = other.open(scene.shards.get(1).snapshot()).get(0);
            CommitRecord.Part part =
                    new CommitRecord.Part(home.layout().ledger(1), first.sequence(), 1, first.digest());
            home.write("", List.of(new Operation.Decide("committed", List.of(part))), List.of(), null);
            home.write("", List.of(new Operation.EndTransaction("aborted", false, "test")), List.of(), null);
            scene.backup.copy();
            RestoreRequest then = new RestoreRequest(scene.trusted(), null, scene.now(), Mode.STRICT);
            Path shard = BackupScene.RESTORED.resolve("shards/1");
            BlockDb whole = scene.open(
                    shard,
                    scene.options(scene.restore(scene.bucket, Mode.STRICT).files()));
            assertEquals(scene.blocks().get(1), whole.stats().blocks(), "a restore to the end adds no block");
            scene.write();
            scene.backup.copy();

            Restored restored = scene.restore(scene.bucket, new MemoryFileSystem(), then);

            BlockDb db = scene.open(shard, scene.options(restored.files()).withReadOnly(true));
            assertEquals(
                    List.of("undecided"),
                    db.shard().open(db.snapshot()).stream()
                            .map(OpenPart::transaction)
                            .toList());
            assertArrayEquals(new byte[] {1}, db.get(keys.get(0)));
            assertNull(db.get(keys.get(1)));
            assertEquals(List.of(), db.verify((done, total, blocks) -> {}).failures());
        }
    }

    @Test
    void blocksThatTheKeyHasNotSignedAreRefusedOrDropped() throws IOException {
        try (BackupScene scene = new BackupScene(1)) {
            scene.work(2, Duration.ZERO);
            scene.backup.release();
            BlockDb keyless = scene.open(
                    BackupScene.RESTORED,
                    scene.options(scene.restore(scene.bucket, Mode.STRICT).files()));
            ContinuousBackup other = new ContinuousBackup(
                    scene.bucket,
                    Duration.ZERO,
                    List.of(keyless.shardBackups()),
                    () -> List.of(keyless.snapshot().height()));
            keyless.put("invoice".getBytes(UTF_8), "forged".getBytes(UTF_8));
            BackupScene.Secret secret = scene.kept.get(0);
            keyless.erase(BackupScene.PEOPLE, secret.key(), secret.sequence(), "forged", "");
            other.copy();
            assertNotNull(other.maintenance().unsigned());
            refused("--drop-unsigned", () -> scene.restore(scene.bucket, Mode.STRICT));

            keyless.replaceLostKey();
            other.copy();
            refused("0 of the given signers", () -> scene.restore(scene.bucket, Mode.STRICT));
            Restored restored = scene.restore(scene.bucket, Mode.DROP_UNSIGNED);
            assertTrue(restored.lost("entry", 0).stream().anyMatch(line -> "forged".equals(line.get("value"))));
            BlockDb db = scene.open(
                    BackupScene.RESTORED, scene.options(restored.files()).withReadOnly(true));
            assertEquals(scene.blocks(), List.of(db.stats().blocks()));
            assertArrayEquals(secret.bytes(), db.get(BackupScene.PEOPLE, secret.key()));
        }
    }
}
