package io.blockdb.db.backup;

import static io.blockdb.db.fixtures.BackupScene.PEOPLE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.blockdb.access.Grant;
import io.blockdb.access.Role;
import io.blockdb.db.BlockDb;
import io.blockdb.db.ContinuousBackup;
import io.blockdb.db.RestoreRequest;
import io.blockdb.db.copies.BackupDifference;
import io.blockdb.db.copies.BackupDifference.Protection;
import io.blockdb.db.copies.BackupDifference.Writes;
import io.blockdb.db.copies.ComparedLedger;
import io.blockdb.db.fixtures.BackupScene;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** A copy of a database is compared with the backup that the original has continued. */
@Tag("gate")
class BackupDifferenceTest {
    private static final List<Grant> READER = List.of(Grant.of(Role.READER));

    interface Change {
        void apply(BlockDb db, String principal) throws IOException;
    }

    private static List<BlockDb> copyOf(BackupScene scene) throws IOException {
        scene.settle(scene.backup);
        BackupScene.Restored restored = scene.restore(scene.bucket, RestoreRequest.Mode.STRICT);
        List<BlockDb> shards = new ArrayList<>();
        for (int shard = 0; shard < scene.shards.size(); shard++) {
            Path place = shard == 0 ? BackupScene.RESTORED : BackupScene.RESTORED.resolve("shards/" + shard);
            shards.add(scene.open(place, scene.options(restored.files())));
        }
        return shards;
    }

    private static BackupDifference compare(BackupScene scene, List<BlockDb> copy) throws IOException {
        List<ComparedLedger> ledgers = new ArrayList<>();
        for (BlockDb db : copy) {
            ledgers.add(new ComparedLedger(ledgers.size(), db.snapshot().height() + 1, db.shardBackups()::frames));
        }
        return ContinuousBackup.difference(
                scene.bucket,
                scene.keyFile.read(),
                ledgers,
                copy.get(0).principals().list());
    }

    @ParameterizedTest
    @CsvSource({"1, false, 0", "1, true, 3", "3, false, 3", "3, true, 0"})
    void bothSidesAreCountedInStepsAndInPacks(int shards, boolean encrypted, int ownWrites) throws IOException {
        try (BackupScene scene = new BackupScene(shards, encrypted)) {
            scene.work(6, Duration.ofMinutes(11)); // The common blocks have erasures, which do not count.
            List<BlockDb> copy = copyOf(scene);
            for (int i = 0; i < ownWrites; i++) {
                copy.get(shards - 1).put(PEOPLE, scene.newKey(PEOPLE, shards - 1), new byte[1]);
            }
            for (long round = 1; round <= 6; round++) {
                scene.write();
                scene.settle(scene.backup);
                assertEquals(
                        new BackupDifference(
                                new Writes(ownWrites, true), new Writes(2 * round * shards, true), Set.of(), ""),
                        compare(scene, copy));
                scene.pass(Duration.ofDays(40));
            }
            scene.erase(scene.kept.size() - 1);
            scene.settle(scene.backup);
            assertEquals(Set.of(Protection.ERASURE), compare(scene, copy).protections());
        }
    }

    @Test
    void anErasureThatBothSidesHaveIsNotLacking() throws IOException {
        try (BackupScene scene = new BackupScene(1)) {
            scene.write();
            scene.write();
            List<BlockDb> copy = copyOf(scene);
            BackupScene.Secret both = scene.kept.get(0);
            copy.get(0).erase(PEOPLE, both.key(), both.sequence(), "too old", "");
            scene.erase(0);
            scene.settle(scene.backup);
            assertEquals(Set.of(), compare(scene, copy).protections());
            scene.erase(0);
            scene.settle(scene.backup);
            assertEquals(Set.of(Protection.ERASURE), compare(scene, copy).protections());
        }
    }

    static Stream<Arguments> changes() {
        return Stream.of(
                row("a new principal", null, (db, id) -> db.principals().add("new", READER, "")),
                row("a new token", null, (db, id) -> db.principals().createToken(id, "more", 0, "")),
                row(
                        "a wider role",
                        null,
                        (db, id) -> db.principals().changeGrants(id, List.of(Grant.of(Role.WRITER)), List.of(), "")),
                row(
                        "a hold",
                        Protection.HOLD,
                        (db, id) -> db.retention().placeHold("case", PEOPLE, new byte[0], "court", "")),
                row(
                        "a lost role",
                        Protection.REVOCATION,
                        (db, id) -> db.principals().changeGrants(id, List.of(), READER, "")),
                row(
                        "a removal",
                        Protection.REVOCATION,
                        (db, id) -> db.principals().remove(id, "")),
                row(
                        "a password",
                        Protection.REVOCATION,
                        (db, id) -> db.principals().setPassword(id, "another long password".toCharArray(), 1000, "")),
                row(
                        "a revoked token",
                        Protection.REVOCATION,
                        (db, id) -> db.principals()
                                .revokeToken(
                                        db.principals().tokens().get(0).principal(),
                                        db.principals().tokens().get(0).id(),
                                        "")),
                row("a retired key", Protection.REVOCATION, (db, id) -> db.rotateKey()));
    }

    private static Arguments row(String name, Protection expected, Change change) {
        return arguments(name, expected, change);
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("changes")
    void onlyWhatTakesSomethingAwayIsAProtection(String name, Protection expected, Change change) throws IOException {
        try (BackupScene scene = new BackupScene(1)) {
            String id = scene.shards.get(0).principals().add("ann", READER, "").id();
            List<BlockDb> copy = copyOf(scene);
            change.apply(scene.shards.get(0), id);
            scene.settle(scene.backup);
            BackupDifference found = compare(scene, copy);
            assertEquals("", found.failure());
            assertTrue(
                    expected == null
                            ? found.protections().isEmpty()
                            : found.protections().contains(expected),
                    name + ": " + found);
        }
    }

    @Test
    void commonUploadsAreNotReadAndALostOneIsAFailure() throws IOException {
        try (BackupScene scene = new BackupScene(1)) {
            scene.work(8, Duration.ofSeconds(1));
            List<BlockDb> copy = copyOf(scene);
            scene.write();
            scene.backup.copy();
            Set<String> read = new ConcurrentSkipListSet<>();
            scene.bucket.hook((verb, name) -> {
                assertTrue(verb.equals("get") || verb.equals("list"), verb);
                if (verb.equals("get") && (name.startsWith("steps/") || name.startsWith("packs/"))) {
                    read.add(name);
                }
            });
            assertEquals(new Writes(2, true), compare(scene, copy).backup());
            assertEquals(1, read.size(), read::toString);

            read.forEach(scene.bucket::lose);
            BackupDifference found = compare(scene, copy);
            assertFalse(found.backup().exact());
            assertTrue(found.failure().contains("missing"), found::toString);
        }
    }
}
